import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import { clamp, parseAutoscale, withReplicas } from "../../../model/labels/features/autoscaling.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import { getMode } from "../../../model/service/service.ts";
import type { ServiceId } from "../../../model/shared/id.ts";
import { done, requireRow } from "../../control/check.ts";
import type { CommandTable } from "../../control/commands/definition.ts";
import type { Context } from "../../control/context.ts";
import { withSlotOrder } from "../../control/service/slot-order.ts";
import type { Draft } from "../../store/draft.ts";

type AutoscaleCommand = {
  /** Sent by the autoscaler. Has no effect if the replica count is no longer `from`. */
  readonly kind: "autoscaleService";
  readonly id: ServiceId;
  readonly from: number;
  readonly replicas: number;
  readonly reason: string;
};

declare module "../../../model/cluster/command.ts" {
  interface CommandTypes {
    readonly autoscaling: AutoscaleCommand;
  }
}

export const commands: CommandTable<AutoscaleCommand> = {
  autoscaleService: { access: "admin", audit: "none", apply: autoscaleService },
};

/**
 * Changes a service's replica count. This is not a service update, so the previous spec and any running update are
 * unaffected.
 */
function autoscaleService(
  draft: Draft,
  { id, from, replicas, reason }: Command & { kind: "autoscaleService" },
  { now }: Context,
): CommandResult {
  const service = getRequestedService(requireRow(draft, "service", id));
  const range = parseAutoscale(service.spec);
  const mode = getMode(service.spec.Mode);
  // Do nothing if a user changed the service after the autoscaler read it.
  if (range === undefined || mode.kind !== "replicated" || mode.replicas !== from) return done;
  const spec = withReplicas(service.spec, clamp(replicas, range));
  draft.put("service", {
    ...withSlotOrder(draft, service),
    spec,
    scale: { asked: from, ...service.scale, chosen: { at: now, reason } },
  });
  return done;
}
