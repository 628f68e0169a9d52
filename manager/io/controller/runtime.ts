import { never } from "../../../base/clock.ts";
import { getErrorMessage } from "../../../base/error.ts";
import type { Change } from "../../../model/cluster/view.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import type { Controller, Job, LeaderPort, Planner } from "./controller.ts";

type RuntimePort = Pick<LeaderPort, "view" | "clock" | "log" | "onCommit" | "signal" | "hasUnrecordedClockChange">;

const defaultRetryMs = 5_000;
/** Limits the effect of a wall clock that drifts, or that moves in steps too small to count as jumps. */
const maxSleepMs = 60_000;
/** Prevents a busy loop if a job succeeds without changing anything, and is therefore listed again. */
const noProgressDelayMs = 100;

/** Runs controllers until leadership is lost. A controller without jobs and without `wakeAt` has no timer. */
export class ControllerRuntime {
  readonly #port: RuntimePort;
  readonly #entries: readonly {
    readonly controller: Controller;
    readonly cluster: JobSet;
    readonly nodes: Map<NodeId, JobSet>;
  }[];
  #commitCount = 0;

  /** Create the runtime once the state includes everything that previous leaders committed. */
  constructor(port: RuntimePort, controllers: readonly Controller[]) {
    this.#port = port;
    this.#entries = controllers.map((controller) => ({
      controller,
      cluster: this.#createJobSet(controller, controller.plan ?? (() => ({ jobs: [] }))),
      nodes: new Map(),
    }));
    if (port.signal.aborted) return;
    const stopListening = port.onCommit((changes) => {
      this.#commitCount += 1;
      this.#wakeWatchers(changes);
    });
    port.signal.addEventListener("abort", () => {
      stopListening();
      for (const { cluster, nodes } of this.#entries) for (const jobs of [cluster, ...nodes.values()]) jobs.stop();
    });
    for (const { cluster } of this.#entries) cluster.wake();
  }

  /**
   * Call this when a node's status report is committed, and when its session closes. Commits are not enough, because a
   * node that reconnects quickly gets a new session while its stored record stays unchanged.
   */
  onSessionChange(id: NodeId): void {
    const row = this.#port.view().node(id);
    this.#wakeWatchers([{ change: { table: "node", id, ...(row && { row }) }, before: row }]);
    for (const { controller, nodes } of this.#entries) {
      const { planNode } = controller;
      if (planNode === undefined) continue;
      const onIdle = (): void => void nodes.delete(id);
      const jobs = nodes.get(id) ?? this.#createJobSet(controller, (context) => planNode(id, context), onIdle);
      nodes.set(id, jobs);
      jobs.wake();
    }
  }

  /** Plans everything again, after a jump of the wall clock. */
  wakeAll(): void {
    for (const { cluster, nodes } of this.#entries) for (const jobs of [cluster, ...nodes.values()]) jobs.wake();
  }

  #wakeWatchers(changes: readonly { readonly change: Change; readonly before?: unknown }[]): void {
    for (const { controller, cluster } of this.#entries) {
      const { watches } = controller;
      try {
        if (watches !== undefined && changes.some(({ change, before }) => watches(change, before))) cluster.wake();
      } catch {
        cluster.wake(); // A stored object is invalid. The plan either skips that object or logs the error.
      }
    }
  }

  #createJobSet({ name }: Controller, plan: Planner, onIdle?: () => void): JobSet {
    return new JobSet(this.#port, { name, plan, onIdle, countCommits: () => this.#commitCount });
  }
}

interface JobSetOptions {
  readonly name: string;
  readonly plan: Planner;
  /** Called when a plan leaves no job and no timer. */
  readonly onIdle: (() => void) | undefined;
  readonly countCommits: () => number;
}

/** Keeps the running jobs in line with one planner. */
class JobSet {
  readonly #port: RuntimePort;
  readonly #options: JobSetOptions;
  readonly #running = new Map<Job["key"], Job>();
  readonly #aborters = new Map<Job["key"], AbortController>();
  #timer: AbortController | undefined;
  #isScheduled = false;

  constructor(port: RuntimePort, options: JobSetOptions) {
    this.#port = port;
    this.#options = options;
  }

  /** Plans asynchronously, because the caller may be applying a Raft entry. Several calls share one plan. */
  wake(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      if (!this.#port.signal.aborted) this.#reconcile();
    });
  }

  stop(): void {
    this.#timer?.abort();
    for (const aborter of this.#aborters.values()) aborter.abort(this.#port.signal.reason);
  }

  #reconcile(): void {
    const { view, clock, log } = this.#port;
    const { name, plan, onIdle } = this.#options;
    const now = clock.now();
    this.#timer?.abort();
    this.#timer = undefined;
    // A plan that saw the new time without the record of its jump would delete what appears to have expired.
    if (this.#port.hasUnrecordedClockChange?.() === true) {
      this.#wakeAfter(noProgressDelayMs);
      return;
    }
    try {
      const { jobs, wakeAt = never } = plan({ view: view(), now, running: this.#running });
      const listed = new Set(jobs.map(({ key }) => key));
      for (const { key, repeatMs } of this.#running.values()) {
        if (repeatMs === undefined || listed.has(key)) continue;
        this.#aborters.get(key)?.abort();
        this.#release(key);
      }
      for (const job of jobs) if (!this.#running.has(job.key)) void this.#run(job);
      if (wakeAt !== never) this.#wakeAfter(wakeAt - now);
      else if (this.#running.size === 0) onIdle?.();
    } catch (error) {
      log("failed to plan a controller's work; retrying", { controller: name, error: getErrorMessage(error) });
      this.#wakeAfter(defaultRetryMs);
    }
  }

  #wakeAfter(ms: number): void {
    this.#timer = new AbortController();
    this.#port.clock.sleep(Math.min(Math.max(ms, 1), maxSleepMs), this.#timer.signal).then(
      () => this.wake(),
      () => undefined, // A later plan has replaced the timer.
    );
  }

  /** Never rejects. */
  async #run(job: Job): Promise<void> {
    const { clock, log } = this.#port;
    const { countCommits } = this.#options;
    const aborter = new AbortController();
    const { signal } = aborter;
    this.#running.set(job.key, job);
    this.#aborters.set(job.key, aborter);
    let lastError: string | undefined;
    do {
      const commits = countCommits();
      let delayMs: number;
      try {
        await job.run(signal);
        lastError = undefined;
        delayMs = job.repeatMs ?? (commits === countCommits() ? noProgressDelayMs : 0);
      } catch (error) {
        const message = getErrorMessage(error);
        if (!signal.aborted && message !== lastError) log(job.failure, { ...job.logFields, error: message });
        lastError = message;
        delayMs = job.getRetryMs?.(error) ?? defaultRetryMs;
      }
      if (delayMs === 0 && job.repeatMs === undefined) break;
      if (!signal.aborted) this.wake();
      await clock.sleep(delayMs, signal).catch(() => undefined); // Rejects only if the job was aborted.
    } while (job.repeatMs !== undefined && !signal.aborted);
    if (signal.aborted) return;
    this.#release(job.key);
    this.wake();
  }

  #release(key: Job["key"]): void {
    this.#running.delete(key);
    this.#aborters.delete(key);
  }
}
