import { never } from "../../../base/clock.ts";
import type { View } from "../../../model/cluster/view.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { isStopped } from "../../../model/labels/stopped.ts";
import {
  getReportedUpdateState,
  getRequestedService,
  type HeldService,
  hasUnfinishedRelease,
  isCanaryPhase,
  isReplica,
} from "../../../model/release/hold.ts";
import { hasSameContainer } from "../../../model/release/transitions.ts";
import { getMode, type Service } from "../../../model/service/service.ts";
import { getPlanId, type PlannedService } from "../../../model/stack/stack.ts";
import { isAvailable, isLive } from "../../../model/task/task.ts";

/**
 * Finds the first of the release command's dependencies that is not ready. Returns what the command is waiting for,
 * such as "service db to start".
 */
export function findUnreadyDependency(service: Service, names: readonly string[], view: View): string | undefined {
  for (const name of names) {
    const dependency = findDependency(service, name, view);
    if (dependency === undefined) return `service ${name} to be created`;
    const event = getAwaitedEvent(dependency, view);
    if (event !== undefined) return `service ${dependency.spec.Name} to ${event}`;
  }
  return undefined;
}

/**
 * Returns a service whose release command must also succeed before this service's replicas are updated. The wait
 * outlasts a failed stack revision, so that the fix does not repeat the command that has succeeded.
 */
export function findLaterRelease(service: HeldService, view: View): string | undefined {
  const { spec, updateStatus } = service;
  const stack = spec.Labels[stackLabel] ?? "";
  const revision = view.stack(stack)?.revisions.at(-1);
  if (revision === undefined || updateStatus.startedAt > (revision.finishedAt ?? never)) return undefined;
  const entries = view.stackPlan(getPlanId(stack, revision.number))?.services ?? [];
  const own = entries.find(({ name }) => name === spec.Name);
  const planned = own && view.stackSpec(own.specId);
  // A manual update replaces the revision's version, so the revision may never run its later commands.
  if (planned === undefined || !hasSameContainer(getRequestedService(service).spec, planned.spec)) return undefined;
  const names = own?.laterReleases ?? [];
  return entries.find((entry) => names.includes(entry.name) && !isReleased(entry, view))?.name;
}

function isReleased({ name, specId, before }: PlannedService, view: View): boolean {
  const [service, planned] = [view.serviceByName(name), view.stackSpec(specId)];
  if (service === undefined || planned === undefined) return before !== undefined;
  if (isStopped(planned.spec)) return true;
  if (hasUnfinishedRelease(service)) return false;
  const { spec, specVersion } = getRequestedService(service);
  // A user may have fixed the service with an update that is newer than the revision.
  return specVersion > (before?.specVersion ?? 0) || hasSameContainer(spec, planned.spec);
}

/**
 * Looks up a dependency by name. A service in a stack can depend only on services in the same stack. Otherwise the
 * status message of the service would reveal the state of other stacks.
 */
function findDependency({ spec }: Service, name: string, view: View): Service | undefined {
  const stack = spec.Labels[stackLabel];
  if (stack === undefined) return view.serviceByName(name);
  return [`${stack}_${name}`, name]
    .map((candidate) => view.serviceByName(candidate))
    .find((found) => found?.spec.Labels[stackLabel] === stack);
}

function getAwaitedEvent(service: Service, view: View): string | undefined {
  const { spec, updateStatus, jobIteration, runs } = service;
  const mode = getMode(spec.Mode);
  const tasks = [...view.tasksOfService(service.id)].filter(isReplica);
  if (mode.kind === "replicated-job" || mode.kind === "global-job") {
    // Like `stack deploy`, do not wait for the next run of a scheduled job.
    if (runs !== undefined) return undefined;
    const run = tasks.filter((task) => task.jobIteration === jobIteration);
    const completedCount = run.filter(({ status }) => status.state === "complete").length;
    const isDone = completedCount >= (mode.kind === "replicated-job" ? mode.completions : 1) && !run.some(isLive);
    return isDone ? undefined : "complete";
  }
  // `stack deploy` does not wait for a service without replicas either.
  if (mode.kind === "replicated" && mode.replicas === 0) return undefined;
  if (!tasks.some(isAvailable)) return "start";
  if (updateStatus === undefined) return undefined;
  // Wait while the dependency is running its own release command, such as a migration. Also wait during a rolling
  // update of the dependency, because that update may stop the dependency's only task.
  const isMigrating = updateStatus.hold !== undefined && !isCanaryPhase(updateStatus.hold);
  const state = getReportedUpdateState(updateStatus);
  return isMigrating || state === "updating" || state === "rollback_started" ? "finish its update" : undefined;
}
