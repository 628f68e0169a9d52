import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import { getStartedAt, isStopped, withStoppedLabel } from "../../../model/labels/stopped.ts";
import { getRequestedService, getServingService, isReplica } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import { compareSlotsOf } from "../../../model/service/slot-order.ts";
import { precondition } from "../../../model/shared/error.ts";
import type { Draft } from "../../store/draft.ts";
import { listDataProblems } from "../../volume/slot-data.ts";
import { getStartWarnings } from "../../volume/writers.ts";
import { done, requireRow } from "../check.ts";
import type { Context } from "../context.ts";
import { getResumedJobFields } from "./job.ts";
import { updateService } from "./service.ts";

const maxWarnings = 10;

/**
 * Stops or starts a service. This is not a service update, so any running update is unaffected. The previous spec gets
 * the label too, because a rollback must not undo this command.
 */
export function stopService(
  draft: Draft,
  { id, stopped, withStack }: Command & { kind: "stopService" },
  { now }: Context,
): CommandResult {
  const service = getRequestedService(requireRow(draft, "service", id));
  const problems = stopped ? listDataProblems(draft, service).filter((problem) => problem !== undefined) : [];
  const warnings = [...new Set(problems)]
    .slice(0, maxWarnings)
    .map((problem) => `service ${service.spec.Name} will wait when it is started again: ${problem}`);
  if (isStopped(service.spec) === stopped) return { ...done, warnings };
  const spec = withStoppedLabel(service.spec, stopped);
  draft.put("service", {
    ...service,
    spec,
    ...(service.previousSpec && { previousSpec: withStoppedLabel(service.previousSpec, stopped) }),
    ...getStartedAt(service.spec, spec, now),
    ...getResumedJobFields(service, spec, now),
    ...(stopped && getStoppedSlots(draft, service)),
    ...(stopped && { lastStop: { by: withStack ? "stack" : "service", startedAt: service.startedAt ?? 0 } }),
  });
  return { ...done, warnings: stopped ? warnings : getStartWarnings(draft, spec) };
}

/**
 * Records the slot numbers of a service that is being stopped, so that each task gets the same volume when the service
 * is started again. Only services with mounts need this.
 */
function getStoppedSlots(draft: Draft, service: Service): Pick<Service, "stoppedSlots"> {
  const { id, spec } = getServingService(service);
  if (spec.Mode.Replicated === undefined || (spec.TaskTemplate.ContainerSpec.Mounts ?? []).length === 0) return {};
  const tasks = [...draft.tasksOfService(id)].filter((task) => isReplica(task) && task.desiredState !== "remove");
  const slots = [...new Set(tasks.map(({ slot }) => slot))].sort(compareSlotsOf(service));
  return slots.length === 0 ? {} : { stoppedSlots: slots };
}

/** Restarts all tasks like `docker service update --force`, but without a version check. */
export function restartService(
  draft: Draft,
  { id }: Command & { kind: "restartService" },
  context: Context,
): CommandResult {
  const service = getRequestedService(requireRow(draft, "service", id));
  const { spec, meta } = service;
  if (isStopped(spec)) throw precondition(`service ${spec.Name} is stopped: start it first`);
  const TaskTemplate = { ...spec.TaskTemplate, ForceUpdate: spec.TaskTemplate.ForceUpdate + 1 };
  const next = { ...spec, TaskTemplate };
  const update = { kind: "updateService", id, version: meta.version, spec: next, rollback: false } as const;
  return updateService(draft, { ...update, registryAuthFrom: "spec" }, context);
}
