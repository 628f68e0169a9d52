import type { Service } from "../../model/api/responses.ts";
import type { Api } from "../api/api.ts";
import { encodeFilters } from "../api/filters.ts";
import { namespaceLabel } from "../compose/convert/stack-plan.ts";

/** Fetches the stack's current services. */
export function listStackServices(api: Api, stack: string): Promise<readonly Service[]> {
  return api.get<readonly Service[]>("/services", {
    filters: encodeFilters([], { label: [`${namespaceLabel}=${stack}`] }),
  });
}
