import type { Clock, Instant, Random } from "../../../base/clock.ts";
import type { Command } from "../../../model/cluster/command.ts";
import type { Change } from "../../../model/cluster/view.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import type { ManagerBackend } from "../../api/backend.ts";
import type { IndexedView } from "../../store/reads.ts";

/** A leader's background work for one feature. The controller lists jobs, and `ControllerRuntime` runs them. */
export interface Controller {
  readonly name: string;
  /**
   * Whether `plan` must be called after this change. This runs for every committed change, so it must be cheap. A
   * session that opens or closes counts as a change of its node.
   */
  readonly watches?: (change: Change, before: unknown) => boolean;
  /** Called at the start, after a watched change, after each run of a job, and at `wakeAt`. */
  readonly plan?: Planner;
  /**
   * Plans one node's jobs, when the node has reported its status or has lost its session, and after each run of these
   * jobs. Use it for work on every node, because listing all nodes for each event would be slow in a large cluster.
   */
  readonly planNode?: (nodeId: NodeId, context: PlanContext) => Plan;
}

/** Has no side effects. It may read the results that the controller's jobs keep in memory. */
export type Planner = (context: PlanContext) => Plan;

export interface PlanContext {
  readonly view: IndexedView;
  readonly now: Instant;
  /** The started jobs by key, including the jobs that are waiting to be retried. */
  readonly running: ReadonlyMap<Job["key"], Job>;
}

export interface Plan {
  readonly jobs: readonly Job[];
  readonly wakeAt?: Instant;
}

export interface Job {
  /** A job is ignored while another job with its key is running. A long poll uses the session's client as its key. */
  readonly key: string | object;
  /**
   * If set, the job runs repeatedly with this delay, and is aborted when a plan no longer lists it. Otherwise the job
   * runs once, and only the loss of leadership aborts it.
   */
  readonly repeatMs?: number;
  /** The log message for a failed run. */
  readonly failure: string;
  readonly logFields?: Readonly<Record<string, unknown>>;
  /** Returns the delay after a failed run. The default is five seconds. */
  readonly getRetryMs?: (error: unknown) => number;
  run(signal: AbortSignal): Promise<unknown>;
}

/** Controllers use no other timers, so that tests can run them on a virtual clock. */
export interface ControllerClock extends Clock {
  /** Rejects with the signal's reason if the signal aborts first. */
  readonly sleep: (ms: number, signal: AbortSignal) => Promise<void>;
}

/** The parts of the leader that controllers use. */
export interface LeaderPort extends Pick<ManagerBackend, "queryClientOf" | "openChannel" | "snapshot"> {
  readonly self: NodeId;
  readonly view: () => IndexedView;
  readonly clock: ControllerClock;
  /** Returns the time that planning cycles use. See `LeaderClock`. */
  readonly getPlanningTime: () => Instant;
  /** Whether the clock has jumped, and `view` does not show that yet. */
  readonly hasUnrecordedClockChange?: () => boolean;
  readonly random: Random;
  readonly log: (message: string, fields: Record<string, unknown>) => void;
  /** Resolves when the change is committed and visible in `view`. */
  readonly submit: (command: Command, signal: AbortSignal) => Promise<unknown>;
  /** Registers a commit listener. Returns a function that removes the listener. */
  readonly onCommit: (
    listener: (changes: readonly { readonly change: Change; readonly before?: unknown }[]) => void,
  ) => () => void;
  /** Aborts when leadership is lost. */
  readonly signal: AbortSignal;
}

/** Loads a planner once `isNeeded` returns true, so that the code of an unused feature takes no memory. */
export function planLazily(isNeeded: (view: IndexedView) => boolean, load: () => Promise<Planner>): Planner {
  let plan: Planner | undefined;
  const run = async (): Promise<void> => {
    plan = await load();
  };
  const loading: Job = { key: "load", failure: "failed to load a controller; retrying", run };
  return (context) => plan?.(context) ?? { jobs: isNeeded(context.view) ? [loading] : [] };
}

/** Calls `work` with a signal that aborts when `signal` aborts, or with a TimeoutError after `ms` on the clock. */
export async function runWithTimeout<Result>(
  clock: ControllerClock,
  ms: number,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const [timer, timeout] = [new AbortController(), new AbortController()];
  clock.sleep(ms, timer.signal).then(
    () => timeout.abort(new DOMException("The operation was aborted due to timeout", "TimeoutError")),
    () => undefined, // The work has ended.
  );
  try {
    return await work(AbortSignal.any([signal, timeout.signal]));
  } finally {
    timer.abort();
  }
}

/** Reports an error in one part of a plan, so that the other parts can continue. */
export function createFailingJob(job: Omit<Job, "run">, error: unknown): Job {
  return { ...job, run: () => Promise.reject(error) };
}
