import type { ConfiguredService } from "../../../model/service/service.ts";
import type { PlannedService } from "../../../model/stack/stack.ts";
import type { Health } from "../../plan/rollout/health.ts";

/** A service that a revision has written, with its entry in the plan. */
export interface Target {
  readonly entry: PlannedService;
  readonly service: ConfiguredService;
}

export type CheckedTarget = Target & { readonly health: Health };
