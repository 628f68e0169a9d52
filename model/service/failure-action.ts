import type { UpdateConfig } from "./spec.ts";

type FailureAction = NonNullable<UpdateConfig["FailureAction"]>;

/** Returns what happens when an update fails. A rollback that fails pauses by default, since it has no way back. */
export function getFailureAction(spec: { readonly UpdateConfig?: UpdateConfig }): FailureAction {
  return spec.UpdateConfig?.FailureAction ?? "rollback";
}
