import type { Service } from "../../model/api/responses.ts";
import type { RolloutScope, RolloutStatus, ServiceWithRollout } from "../../model/api/rollout-responses.ts";
import { UnavailableError } from "../api/api.ts";
import { encodeFilters } from "../api/filters.ts";
import type { ClientContext } from "../context.ts";
import { CliError } from "../error.ts";
import { listServicesLoadingUsers, withLoadingUsers } from "./loading-users.ts";
import { hasRouteLabels } from "./urls.ts";

/** The managers' description of one service's progress. */
export interface Rollout extends RolloutStatus {
  readonly name: string;
  readonly hasRoutes: boolean;
}

/** A service that a command waits for. */
export interface WaitTarget extends RolloutScope {
  /** Set if the requested tag could not be resolved. The service then keeps this pinned image. */
  readonly keptImage?: string | undefined;
  /** Set if the command has scaled a set of members below its majority. Its tasks may then run without being usable. */
  readonly hasLostMajority?: boolean;
  readonly mayBeRemoved?: boolean;
}

const finalResponseGraceMs = 1_000;
/** The maximum delay that Node.js timers support. */
const maxTimerMs = 2 ** 31 - 1;

/**
 * Returns the start time of the service's last update. A command that sends a new spec uses this time to ignore the
 * result of the earlier update. Returns undefined if the earlier update is still running its release command or canary
 * tasks, because it then continues and its result still matters.
 */
export function getPreviousUpdateStartTime({ UpdateStatus }: Service): string | undefined {
  return UpdateStatus?.Phase === undefined ? UpdateStatus?.StartedAt : undefined;
}

export function isStopped({ Spec }: Service): boolean {
  return Spec.Labels?.["skein.stopped"] === "true";
}

/** Returns a function that polls the rollouts. If the managers are unavailable, that function returns the error. */
export function createPoller(
  { api, signal }: ClientContext,
  targets: readonly WaitTarget[],
  timeoutMs: number,
): () => Promise<readonly Rollout[] | UnavailableError> {
  const scopes = targets.map(({ keptImage: _, hasLostMajority: __, mayBeRemoved: ___, ...scope }) => scope);
  const query = {
    filters: encodeFilters([], { id: targets.map(({ id }) => id) }),
    rollout: "true",
    scope: JSON.stringify(scopes.filter((scope) => Object.keys(scope).length > 1)),
  };
  // Allow the last response to arrive slightly after the timeout, because managers delay their responses during a
  // leader election.
  const deadlineMs = Math.ceil(timeoutMs) + finalResponseGraceMs;
  const deadline = timeoutMs > 0 && deadlineMs < maxTimerMs ? AbortSignal.timeout(deadlineMs) : undefined;
  const pollSignal = deadline === undefined ? signal : AbortSignal.any([signal, deadline]);
  const failures = new Map<string, string>();
  const fetchRollouts = async (): Promise<readonly Rollout[]> => {
    const services = await api.poll<readonly ServiceWithRollout[]>("/services", query, pollSignal);
    const loadingIds = await listServicesLoadingUsers(api, services, pollSignal);
    return targets.flatMap((target) => {
      const service = services.find(({ ID }) => ID === target.id);
      if (service === undefined && target.mayBeRemoved === true) return [];
      if (service === undefined) throw new CliError(`service ${target.id} was removed before it converged`);
      const { Name: name, Labels } = service.Spec;
      const rollout = { ...readStatus(service, target), name, hasRoutes: hasRouteLabels(Labels) };
      // Another client's change replaces the status of a rollback, which does not make the failed update a success.
      const earlier = failures.get(target.id);
      if (rollout.Failure !== undefined) failures.set(target.id, rollout.Failure);
      else if (earlier !== undefined) return { ...rollout, Outcome: "failed", Failure: earlier };
      return loadingIds.includes(target.id) ? withLoadingUsers(rollout) : rollout;
    });
  };
  return () =>
    fetchRollouts().catch((error: unknown) => {
      if (error instanceof UnavailableError) return error;
      if (deadline?.aborted === true && !signal.aborted)
        return new UnavailableError("request timed out", { isUnapplied: true });
      throw error;
    });
}

/** During an upgrade, a manager of the previous version sends only `State` and `Message`. */
function readStatus(service: ServiceWithRollout, { previousUpdateStartTime, isRollback }: RolloutScope): RolloutStatus {
  const { RolloutStatus: status, UpdateStatus: update, Spec } = service;
  if (Object.hasOwn(status, "Outcome")) return status;
  const Desired = Spec.Mode.Replicated?.Replicas ?? 1;
  const Done = status.State === "converged" || status.State === "monitoring" ? Desired : 0;
  const counts = { ...status, Goal: "running", Done, Desired, Replicas: [] } as const;
  const isOver = update?.State === (isRollback === true ? "rollback_completed" : "completed");
  if (update === undefined || isOver || update.StartedAt === previousUpdateStartTime)
    return { ...counts, Outcome: status.State, ...(status.State === "failed" && { Failure: status.Message ?? "" }) };
  if (update.Phase === "canary_ready") return { ...counts, Outcome: "held" };
  const isRunning = update.State === "updating" || update.State === "rollback_started";
  return isRunning
    ? { ...counts, Outcome: "starting" }
    : { ...counts, Outcome: "failed", Failure: update.Message ?? "" };
}
