import { assertPresent } from "../base/assert.ts";
import { type MonotonicTime, nanosPerMs, never } from "../base/clock.ts";
import { times } from "../base/limit.ts";
import type { TaskItem, TaskReport } from "../model/task/assignment.ts";
import { drainTimeoutMs } from "../model/task/drain.ts";
import { type TaskState, taskStates } from "../model/task/task.ts";
import { type AwaitedPorts, awaitedPorts } from "./awaited-ports.ts";
import type { ContainerStatus } from "./container.ts";
import { findReportedNames, hasUnreportedNames } from "./reported-names.ts";

/** The worker's complete state for one task. */
export interface TaskFacts {
  /** The task as last assigned. Absent for a container whose task is unknown. */
  readonly item?: TaskItem;
  /** Whether the task has been unassigned, so that its container must be removed. */
  readonly gone: boolean;
  /** The last report about the task, if there is one. */
  readonly report?: TaskReport;
  /** When this process made that report, or loaded it after a restart. */
  readonly reportedAt: MonotonicTime;
  /** The task's container, if there is one. */
  readonly container?: ContainerStatus;
  /** Whether this process has created the container, or finished creating it, with all its networks. */
  readonly containerReady: boolean;
  /** Whether the image was present on this host when last checked. */
  readonly imageReady: boolean;
  /** Whether the container listens on its ports, or the wait for them has timed out. */
  readonly listens?: boolean;
  /** Whether the container must wait for the previous task to release a volume whose options are changing. */
  readonly awaitsVolume?: boolean;
  readonly path: PathFacts;
  readonly stop?: StopProgress;
}

/** Whether the data plane has applied this task's latest assignment. */
export interface PathFacts {
  readonly ready: boolean;
  readonly since: MonotonicTime;
  /** The reason why the data plane is not ready. */
  readonly error?: string;
}

export interface StopProgress {
  readonly because: "wanted" | "unhealthy";
  /** The task's error, if the container is unhealthy for a reason other than its health check. */
  readonly cause?: string;
  readonly since: MonotonicTime;
  /** When to send the stop signal. By then, no load balancer sends traffic to the container. */
  readonly askAt?: MonotonicTime;
  readonly askedAt?: MonotonicTime;
  readonly killedAt?: MonotonicTime;
  /**
   * The time by which the container should have exited: when it was killed, or the end of its grace period if the
   * engine rejected the signal.
   */
  readonly overdueSince?: MonotonicTime;
}

/** A report without its timestamp, which the executor adds. */
export type NewReport = Omit<TaskReport, "timestamp">;

/** The next action for a task. */
export type Step =
  | { readonly do: "report"; readonly report: NewReport }
  | { readonly do: "note"; readonly stop: StopProgress }
  | { readonly do: "pull" | "create" | "start" | "remove" | "forget" }
  /** Wait until the container listens on these ports, up to a timeout. */
  | { readonly do: "listen"; readonly ports: AwaitedPorts }
  | { readonly do: "signal"; readonly signal: string; readonly stop: StopProgress }
  /** Do nothing until that time, or until the task's state changes. */
  | { readonly do: "wait"; readonly until: MonotonicTime };

/** A node rejects its tasks when its data plane has been broken for this long, so that other nodes can run them. */
export const pathPatienceMs = 20_000;
/** How long a stop waits for the data plane. A broken data plane must not keep a task from stopping. */
const pathWaitMs = 3_000;
/** How long a stop waits for the leader to clear `isDraining`. The leader's own timeout is shorter, so this applies without a leader. */
export const drainWaitMs = drainTimeoutMs + 1_000;
const killAgainMs = 10_000;
/** How long a standalone container may take to appear after its address was assigned. */
const makingMs = 30_000;
const rest: Step = { do: "wait", until: never };

/**
 * Decides the next action for a task. It is a pure function of the task's state, so a restarted worker resumes where it
 * left off.
 */
export function step(facts: TaskFacts, now: MonotonicTime): Step {
  if (facts.item?.spec.Runtime === "attachment") return attachment(facts, facts.item, now);
  if (facts.gone || facts.item === undefined) return leave(facts, now);
  const { desiredState } = facts.item;
  const state = stateOf(facts);
  // A terminated task stays terminated. If a user restarts its container, the container is stopped again.
  if (taskStates[state] > taskStates.running) return runs(facts) ? stopping(facts, now, "wanted") : rest;
  if (desiredState === "shutdown" || desiredState === "remove") return shutDown(facts, now);
  switch (state) {
    case "accepted":
      return say(facts, { state: "preparing", message: "preparing" });
    case "preparing":
      return prepare(facts, now);
    case "ready":
      if (facts.container === undefined && hadContainer(facts)) return lost(facts);
      return desiredState === "ready" ? rest : say(facts, starting);
    case "starting":
      return begin(facts, now);
    case "running":
      return keep(facts, now);
    default:
      return say(facts, { state: "accepted", message: "accepted" });
  }
}

/**
 * Handles a standalone container once its address has been assigned. The worker only reports whether the container
 * exists and is running.
 */
function attachment(facts: TaskFacts, { desiredState }: TaskItem, now: MonotonicTime): Step {
  if (facts.gone) return { do: "forget" };
  const state = stateOf(facts);
  if (taskStates[state] > taskStates.running) return rest;
  if (desiredState === "shutdown" || desiredState === "remove")
    return say(facts, { state: "shutdown", message: "shutdown" });
  const { report, reportedAt, container } = facts;
  if (state !== "running" && !facts.path.ready) return waitForPath(facts, now);
  const isNews = state !== "running" || (container !== undefined && container.id !== report?.containerId);
  const isStopped = !runs(facts);
  if (isNews || hasUnreportedNames(facts) || (container !== undefined && isStopped !== report?.isStopped))
    return say(facts, { state: "running", message: "attached", isStopped });
  if (container !== undefined) return rest;
  const until = report?.containerId === undefined ? reportedAt + makingMs : now;
  return now < until ? { do: "wait", until } : say(facts, { state: "complete", message: "detached" });
}

/** Returns the report for a task that cannot continue: "rejected" if it never started, and otherwise "failed". */
export function failure(facts: TaskFacts, error: string): NewReport {
  const state = taskStates[stateOf(facts)] < taskStates.starting ? "rejected" : "failed";
  return reportOf(facts, { state, message: facts.report?.message ?? "", error });
}

function prepare(facts: TaskFacts, now: MonotonicTime): Step {
  const { container } = facts;
  // A container from before this process started may lack networks if its creation was interrupted.
  if (container !== undefined && (facts.containerReady || container.state !== "created")) {
    // The "ready" state is reported only if the task is meant to stay in it.
    const waits = facts.item?.desiredState === "ready";
    return say(facts, waits ? { state: "ready", message: "prepared" } : starting);
  }
  if (facts.imageReady && facts.awaitsVolume === true && facts.item?.desiredState === "ready")
    return say(facts, { state: "ready", message: "prepared, waiting for the previous task to release a volume" });
  return make(facts, now);
}

function make(facts: TaskFacts, now: MonotonicTime): Step {
  if (!facts.imageReady) return { do: "pull" };
  return facts.path.ready ? { do: "create" } : waitForPath(facts, now);
}

function begin(facts: TaskFacts, now: MonotonicTime): Step {
  const { container } = facts;
  // A task that waited for a volume creates its container only now. An existing container may lack networks.
  if (!hadContainer(facts) && !facts.containerReady && (container?.state ?? "created") === "created")
    return make(facts, now);
  if (container === undefined) return lost(facts);
  if (container.state === "created") return facts.path.ready ? { do: "start" } : waitForPath(facts, now);
  if (container.state === "exited") return ended(facts, container);
  if (container.health === "unhealthy" || facts.stop !== undefined) return stopping(facts, now, "unhealthy");
  if (container.health === "starting") return rest;
  // A running task receives traffic. A health check is a better readiness signal than open ports.
  const ports = facts.item && awaitedPorts(facts.item, container);
  if (container.health === "none" && ports !== undefined && facts.listens !== true) {
    // DNS records must not wait for the ports: clustered applications resolve their own name and their peers before they listen.
    return facts.report?.isStarted === true ? { do: "listen", ports } : say(facts, { ...starting, isStarted: true });
  }
  return say(facts, { state: "running", message: "started" });
}

function keep(facts: TaskFacts, now: MonotonicTime): Step {
  const { container } = facts;
  if (container === undefined) return lost(facts);
  if (container.state !== "running") return ended(facts, container);
  // Once a stop has begun, it continues even if the container becomes healthy again.
  const unwell = container.health === "unhealthy" || facts.stop !== undefined;
  if (unwell) return stopping(facts, now, "unhealthy");
  return hasUnreportedNames(facts) ? say(facts, { state: "running", message: "started" }) : rest;
}

function shutDown(facts: TaskFacts, now: MonotonicTime): Step {
  return runs(facts) ? stopping(facts, now, "wanted") : say(facts, { state: "shutdown", message: "shutdown" });
}

function leave(facts: TaskFacts, now: MonotonicTime): Step {
  if (facts.container === undefined) return { do: "forget" };
  return runs(facts) ? stopping(facts, now, "wanted") : { do: "remove" };
}

/** Takes the container out of the load balancers, then sends its stop signal, and SIGKILL after the grace period. */
function stopping(facts: TaskFacts, now: MonotonicTime, because: StopProgress["because"]): Step {
  const { stop, container } = facts;
  if (stop === undefined) return { do: "note", stop: { because, since: now } };
  if (stop.askAt === undefined) return drain(facts, stop, now);
  if (now < stop.askAt) return { do: "wait", until: stop.askAt };
  if (isUnkillable(facts, stop, now)) return say(facts, { state: "running", message: "started", error: unkillable });
  if (stop.askedAt === undefined) {
    const { overdueSince: _, ...others } = stop;
    return { do: "signal", signal: container?.stopSignal ?? "SIGTERM", stop: { ...others, askedAt: now } };
  }
  const killAt = stop.killedAt === undefined ? stop.askedAt + graceMs(facts) : stop.killedAt + killAgainMs;
  if (now < killAt) return { do: "wait", until: killAt };
  return { do: "signal", signal: "SIGKILL", stop: { ...stop, killedAt: now, overdueSince: stop.overdueSince ?? now } };
}

/** Waits until no load balancer uses the container, then schedules the stop signal so that requests in flight can finish. */
function drain(facts: TaskFacts, stop: StopProgress, now: MonotonicTime): Step {
  const isServing = stop.because === "wanted" && stateOf(facts) === "running";
  const isCalled = isServing && !facts.gone && facts.item?.isDraining === true;
  const deadline = stop.since + (isCalled ? drainWaitMs : pathWaitMs);
  if ((isCalled || !facts.path.ready) && now < deadline) return { do: "wait", until: deadline };
  return { do: "note", stop: { ...stop, askAt: now + (isServing ? times.drainMs : 0) } };
}

/** Returns the stop progress after the engine has responded but failed to send the signal. */
export function resisted(facts: TaskFacts, stop: StopProgress, now: MonotonicTime): StopProgress {
  const graceLeftMs = stop.askedAt === undefined ? graceMs(facts) : 0;
  return { ...stop, overdueSince: stop.overdueSince ?? now + graceLeftMs };
}

/** Whether to report the container as unkillable, so that the managers stop waiting for it. */
function isUnkillable({ gone, item, report }: TaskFacts, { overdueSince }: StopProgress, now: MonotonicTime): boolean {
  if (gone || item === undefined || overdueSince === undefined || now < overdueSince + times.unkillableMs) return false;
  return report === undefined || (taskStates[report.state] <= taskStates.running && report.error === undefined);
}

function waitForPath(facts: TaskFacts, now: MonotonicTime): Step {
  const { error, since } = facts.path;
  if (error === undefined) return rest;
  if (now < since + pathPatienceMs) return { do: "wait", until: since + pathPatienceMs };
  return { do: "report", report: failure(facts, `the data plane on this node is not ready: ${error}`) };
}

function ended(facts: TaskFacts, container: ContainerStatus): Step {
  const cause = causeOf(facts, container);
  if (container.exitCode === 0 && cause === "") return say(facts, { state: "complete", message: "finished" });
  const exit = `task: non-zero exit (${container.exitCode})`;
  const error = container.exitCode === 0 ? cause : cause === "" ? exit : `${exit}: ${cause}`;
  // Without a health check, a container has started even if it exited before it was reported as running.
  const message = container.health === "none" ? "started" : (facts.report?.message ?? "");
  return say(facts, { state: "failed", message, error });
}

function causeOf(facts: TaskFacts, container: ContainerStatus): string {
  if (facts.stop?.because === "unhealthy") return facts.stop.cause ?? "dockerexec: unhealthy container";
  // The engine sets this flag if any process in the container was OOM-killed. Exit code 0 means that the container
  // recovered.
  return container.outOfMemory && container.exitCode !== 0 ? "out of memory" : container.error;
}

function lost(facts: TaskFacts): Step {
  const error = `No such container: ${facts.report?.containerId ?? "it was removed outside of Skein"}`;
  return { do: "report", report: failure(facts, error) };
}

/** Whether a container has been reported. Every prepared task has a container, unless it is waiting for a volume. */
function hadContainer({ report }: TaskFacts): boolean {
  return report?.containerId !== undefined;
}

function runs(facts: TaskFacts): boolean {
  return facts.container?.state === "running";
}

function stateOf(facts: TaskFacts): TaskState {
  return facts.report?.state ?? "assigned";
}

function graceMs(facts: TaskFacts): number {
  const nanos = facts.item?.spec.ContainerSpec.StopGracePeriod;
  return nanos === undefined ? times.stopGraceMs : nanos / nanosPerMs;
}

type Said = Pick<TaskReport, "state" | "message" | "error" | "isStarted" | "isStopped">;

/** The error reported for a task whose container cannot be stopped. */
export const unkillable = "failed to stop the container: it is still running long after it was killed";

/** Reported when the task may start. */
const starting: Said = { state: "starting", message: "starting" };

function say(facts: TaskFacts, said: Said): Step {
  return { do: "report", report: reportOf(facts, said) };
}

function reportOf(facts: TaskFacts, said: Said): NewReport {
  const { item, container, report } = facts;
  const hostPorts = item?.ports.filter((port) => port.PublishMode === "host") ?? [];
  const containerId = container?.id ?? report?.containerId;
  return {
    taskId: assertPresent(item, "the assignment of a reported task").id,
    ...said,
    ...(report?.imageWarning !== undefined && { imageWarning: report.imageWarning }),
    ...(containerId !== undefined && { containerId }),
    ...(container?.state === "running" && { pid: container.pid }),
    // After a failed start, the container stays "created" and has an exit code, such as 127 for a missing command.
    ...(container !== undefined &&
      (container.state === "exited" || container.exitCode !== 0) && { exitCode: container.exitCode }),
    ...(hostPorts.length > 0 && { hostPorts }),
    ...findReportedNames(facts),
  };
}
