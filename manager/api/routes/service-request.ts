import type { ServiceSpec } from "../../../model/service/spec.ts";
import { getLimitWarnings } from "../../../model/service/unsupported-limits.ts";
import type { ReadBackend } from "../backend.ts";
import type { Call } from "../call.ts";

/* Shared by the routes that receive one service spec, and by those that receive a stack. */

/** Returns the warnings that the API adds to those of a command that creates or updates a service. */
export function listSpecWarnings(manager: Pick<ReadBackend, "view">, spec: ServiceSpec): readonly string[] {
  return getLimitWarnings(spec.TaskTemplate, () => manager.view().nodes());
}

/** A missing header and "e30=" (an empty object) both mean that no credentials were sent. */
export function parseRegistryAuth({ headers }: Pick<Call, "headers">): string | undefined {
  const auth = headers["x-registry-auth"] ?? "";
  return auth === "" || /^e30=*$/.test(auth) ? undefined : auth;
}
