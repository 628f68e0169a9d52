import type { Service } from "../../model/api/responses.ts";
import type { Query } from "../api/api.ts";
import type { ClientContext } from "../context.ts";
import { indentContinuationLines } from "../text/escape.ts";

/** Stops, starts or restarts a service, and prints the warnings of the response. */
export async function postServiceAction(
  { api, terminal }: ClientContext,
  { ID }: Service,
  verb: "stop" | "start" | "restart",
  query: Query = {},
): Promise<void> {
  const response = await api.post(`/skein/v1/services/${ID}/${verb}`, { query });
  for (const warning of response?.Warnings ?? []) terminal.warn(`${indentContinuationLines(warning)}\n`);
}
