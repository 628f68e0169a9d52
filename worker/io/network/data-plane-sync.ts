import type { Clock, MonotonicTime } from "../../../base/clock.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { abortable } from "../../../base/io/abortable.ts";
import { withTimeout } from "../../../base/io/with-timeout.ts";
import type { Topics } from "../../../model/node/query.ts";
import { drainQuery } from "../../../model/parse/node-queries.ts";
import type { TaskId } from "../../../model/shared/id.ts";
import type { Assignments } from "../../../model/task/assignment.ts";
import { drainTimeoutMs } from "../../../model/task/drain.ts";
import type { DataPlane } from "../../data-plane.ts";
import type { DataPlaneStatus } from "../../step.ts";
import type { Log } from "../log.ts";

export interface DataPlaneSyncOptions {
  readonly dataplane: DataPlane;
  readonly clock: Pick<Clock, "monotonic">;
  readonly log: Log;
  readonly signal: AbortSignal;
  /**
   * Called after each attempt to apply assignments to the data plane, even if the attempt failed. Only tasks that have
   * changed since assignment version `version` are affected by the attempt.
   */
  readonly onChange: (version: number) => void;
}

/**
 * Passes the latest assignments to the data plane, one call at a time, and tracks which version is in effect. This
 * class has no retry timer, because the data plane itself retries after a failure.
 */
export class DataPlaneSync {
  readonly #options: DataPlaneSyncOptions;
  #desired: { readonly version: number; readonly assignments: Assignments } | undefined;
  #appliedVersion = 0;
  #waitingSince: MonotonicTime;
  #error: string | undefined;
  #loop: Promise<void> | undefined;
  /** This promise resolves when new assignments are set or applied. It is then replaced by a new promise. */
  #progress = Promise.withResolvers<void>();
  /** Handlers for the leader's drain requests. */
  readonly topics: Topics = drainQuery.handle(({ taskIds }) =>
    withTimeout(drainTimeoutMs, this.#options.signal, (signal) =>
      this.#waitUntilTasksLeaveLoadBalancers(new Set(taskIds), signal),
    ),
  );

  constructor(options: DataPlaneSyncOptions) {
    this.#options = options;
    this.#waitingSince = options.clock.monotonic();
    options.dataplane.onApplied?.(() => this.#notify());
  }

  /** Sets the assignments to apply. Each call must pass a higher version than the previous call. */
  set(assignments: Assignments, version: number): void {
    if (this.#loop === undefined) this.#waitingSince = this.#options.clock.monotonic();
    this.#desired = { version, assignments };
    this.#loop ??= this.#run();
    this.#notify();
  }

  /** Reports whether the data plane has applied this version of the assignments, or a newer version. */
  getStatus(version: number): DataPlaneStatus {
    const ready = this.#appliedVersion >= version;
    return { ready, since: this.#waitingSince, ...(!ready && this.#error !== undefined && { error: this.#error }) };
  }

  /** Resolves when no apply call is in progress. */
  async idle(): Promise<void> {
    await this.#loop;
  }

  /**
   * Resolves when no load balancer on this node sends traffic to the tasks. The drain request may arrive before the
   * assignments that remove the tasks from the load balancers.
   */
  async #waitUntilTasksLeaveLoadBalancers(tasks: ReadonlySet<TaskId>, signal: AbortSignal): Promise<void> {
    while (this.#desired === undefined || hasBackend(this.#desired.assignments, tasks))
      await abortable(this.#progress.promise, signal);
    const { version } = this.#desired;
    while (this.#appliedVersion < version) await abortable(this.#progress.promise, signal);
  }

  #notify(): void {
    this.#progress.resolve();
    this.#progress = Promise.withResolvers();
  }

  async #run(): Promise<void> {
    const { dataplane, signal, onChange, log, clock } = this.#options;
    while (!signal.aborted) {
      const desired = this.#desired;
      if (desired === undefined || desired.version <= this.#appliedVersion) {
        this.#loop = undefined; // No `set` call can be missed, because there is no `await` between the check and this line.
        return;
      }
      const progress = this.#progress.promise;
      try {
        await dataplane.apply(desired.assignments);
        const before = this.#appliedVersion;
        this.#appliedVersion = desired.version;
        this.#waitingSince = clock.monotonic();
        this.#error = undefined;
        this.#notify();
        onChange(before);
      } catch (error) {
        this.#error = getErrorMessage(error);
        log("warn", "failed to apply assignments to the data plane", { error: this.#error });
        onChange(this.#appliedVersion);
        // Wait until new assignments arrive or the data plane's own retry has succeeded. The wait rejects only when the
        // worker stops.
        await abortable(progress, signal).catch(() => undefined);
      }
    }
  }
}

function hasBackend(assignments: Assignments, tasks: ReadonlySet<TaskId>): boolean {
  return [...assignments.values()].some(
    (item) => "backends" in item && item.backends.some(({ taskId }) => tasks.has(taskId)),
  );
}
