import type { Command, CommandResult } from "../../../../model/cluster/command.ts";
import { withOlderRoutePorts } from "../../../../model/http/route-ports.ts";
import { keepCurrentReplicas } from "../../../../model/labels/features/autoscaling.ts";
import { getStartedAt, getStopCause, isStopped, withStoppedLabel } from "../../../../model/labels/stopped.ts";
import { getRequestedService, isHeld } from "../../../../model/release/hold.ts";
import { isSameSpec } from "../../../../model/service/canonical-spec.ts";
import { bindAuthToRegistry, isSameRegistry } from "../../../../model/service/registry-auth.ts";
import { type ConfiguredService, isUpdatePaused } from "../../../../model/service/service.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { requireRow } from "../../../control/check.ts";
import type { Context } from "../../../control/context.ts";
import { getRestoredService } from "../../../control/service/revision.ts";
import {
  checkWithFeatures,
  getRollbackStatus,
  rejectNameOrModeChange,
  validateAndResolveSpec,
} from "../../../control/service/service.ts";
import { withSlotOrder } from "../../../control/service/slot-order.ts";
import { recordComposeOrigin } from "../../../control/service/stack.ts";
import { evaluateHealth } from "../../../plan/rollout/health.ts";
import type { Draft } from "../../../store/draft.ts";
import { findVersion } from "../../../store/service-rollback.ts";
import { describeSkippedJob, runsOnDeploy } from "../jobs.ts";
import { isOnSpec, withForceUpdate } from "../recorded-spec.ts";

/** Rolls a service back to a spec from its stack's history. Like every rollback, it has no release command or canary. */
export function restoreService(
  draft: Draft,
  command: Command & { kind: "restoreStackService" },
  context: Context,
): CommandResult {
  const { id, by, registryAuth } = command;
  const { now } = context;
  const service = withSlotOrder(draft, getRequestedService(requireRow(draft, "service", id)));
  rejectNameOrModeChange(service.spec, command.spec);
  const stop = findReasonToStop(draft, service, command.spec);
  const spec = validateAndResolveSpec(
    draft,
    keepCurrentReplicas(stop === undefined ? command.spec : withStoppedLabel(command.spec, true), service),
    service,
  );
  const message = `rollback to stack revision ${command.to}`;
  if (isSameSpec(service.spec, spec) && !isHeld(service)) {
    if (isUpdatePaused(service)) draft.put("service", { ...service, ...getRollbackStatus(service, message, now) });
    return { warnings: stop === undefined ? [] : [stop] };
  }
  // Routes may move between services, which the order of the steps makes safe.
  const warnings = checkWithFeatures(draft, spec, { service, context, isDeploy: true, isRollback: true });
  const needsAuth = registryAuth !== undefined && !isSameRegistry(service.spec, spec);
  const { jobIteration = 0, jobLastExecution = now } = service;
  const restored = {
    ...getRestoredService(service, findVersion(draft, service, spec), { now, by, message }),
    ...(runsOnDeploy(spec) && !isStopped(spec) && { jobIteration, jobLastExecution }),
    ...getStartedAt(service.spec, spec, now),
    ...(needsAuth && { registryAuth: bindAuthToRegistry(registryAuth, spec) }),
  };
  draft.put("service", withOlderRoutePorts(draft, service, restored));
  recordComposeOrigin(draft, id, command.composeFile);
  const note = stop ?? (runsOnDeploy(spec) ? describeSkippedJob(spec.Name, "update --force") : undefined);
  return { warnings: note === undefined ? warnings : [...warnings, note] };
}

/** Returns a warning if the restored service must be stopped. */
function findReasonToStop(draft: Draft, service: ConfiguredService, target: ServiceSpec): string | undefined {
  const { Name } = target;
  if (isStopped(target)) return undefined;
  if (!runsOnDeploy(target))
    return (getStopCause(service) ?? "spec") === "spec"
      ? undefined
      : `service ${Name} stays stopped. To start it, run: skein service start ${Name}`;
  // The next attempt of an unsuccessful run would use the restored spec.
  const wouldRun =
    evaluateHealth(draft, service).kind !== "running" && !isOnSpec(draft, service.spec, withForceUpdate(target, 0));
  return wouldRun || isStopped(service.spec) ? describeSkippedJob(Name, "start") : undefined;
}
