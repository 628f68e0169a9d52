import type { View } from "../../../model/cluster/view.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import { getAutomaticRollback } from "../../../model/service/update-failure.ts";
import type { PlannedService } from "../../../model/stack/stack.ts";
import { describeUpdateFailure, type Failed, findUpdateFailure } from "../../plan/rollout/health.ts";
import { type Deploy, findStackService, getSpec } from "./history.ts";
import { isOnSpec } from "./recorded-spec.ts";

/* Detects that the planner or a user has taken a service off its revision. These checks read no tasks. */

export function checkWrittenService(view: View, entry: PlannedService, service: ConfiguredService): Failed | undefined {
  const spec = getSpec(view, entry);
  if (isOnSpec(view, service.spec, spec)) return findUpdateFailure(service);
  const rollback = getAutomaticRollback(service);
  // The service's history omits large specs.
  const failedSpec = service.revisions?.find(({ number }) => number === rollback?.revision)?.spec;
  if (rollback === undefined || (failedSpec !== undefined && !isOnSpec(view, failedSpec, spec)))
    return checkPendingService(view, entry, service) ?? modified("another client changed it or rolled it back");
  return (
    findUpdateFailure(service) ?? {
      kind: "failed",
      cause: rollback.stage === "release" ? "release" : "update",
      message: `the update failed and was rolled back: ${describeUpdateFailure(service.updateStatus?.message.replace(/^(rollback completed: )?(update rolled back: )?/, "") ?? rollback.cause, rollback)}`,
      taskId: rollback.taskId ?? service.updateStatus?.failedHold?.releaseTaskId,
    }
  );
}

/** A revision must not overwrite a version that a user has deployed after it. Rollbacks reuse earlier numbers. */
export function checkPendingService(view: View, entry: PlannedService, service: ConfiguredService): Failed | undefined {
  const { revision = 0, specVersion = 0 } = entry.before ?? {};
  const isNewer = (service.revision?.number ?? 1) > revision && service.specVersion > specVersion;
  return isNewer && !isOnSpec(view, service.spec, getSpec(view, entry))
    ? modified("another client updated it")
    : undefined;
}

/** Whether a user has updated the service after the revision was accepted, as opposed to rolling the service back. */
export function hasNewerVersion(view: View, { stack, plan }: Deploy, name: string): boolean {
  const [entry, service] = [plan.services.find((each) => each.name === name), findStackService(view, stack, name)];
  return entry !== undefined && service !== undefined && checkPendingService(view, entry, service) !== undefined;
}

function modified(event: string): Failed {
  return { kind: "failed", cause: "modified", message: `${event} during the deploy` };
}
