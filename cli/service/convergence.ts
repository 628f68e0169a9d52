import type { Node, Service, Task } from "../../model/api/responses.ts";
import { naturalOrder } from "../text/words.ts";

/** The state of the newest task in a slot (or on a node, for a global service). */
export interface SlotView {
  readonly name: string;
  readonly state: string;
  readonly error: string;
  /** The newest task's image pull progress, if the pull is slow. */
  readonly pullProgress?: string;
  /** Set if the newest task uses a cached image because its pull failed. */
  readonly imageWarning?: string;
  readonly isRunning: boolean;
  /** The task failed and will not be replaced. */
  readonly isLost: boolean;
}

type Verdict =
  | { readonly kind: "working" }
  /** The service is in the desired state, but must remain so for the monitor period. */
  | { readonly kind: "settled" }
  | { readonly kind: "failed"; readonly why: string };

export interface Convergence {
  readonly name: string;
  /** The number of tasks that are running or, for a job, complete. */
  readonly running: number;
  readonly wanted: number;
  readonly aim: "running" | "complete";
  readonly slots: readonly SlotView[];
  readonly verdict: Verdict;
  /** The status message of the rolling update in progress, if any. */
  readonly note: string;
  /** How long the service must stay settled to count as converged. */
  readonly watchMs: number;
}

const ended = ["complete", "shutdown", "failed", "rejected", "remove", "orphaned"];
const wantedAlive = ["ready", "running", "complete"];
const defaultWatchNanos = 5e9;

/** A service that a command waits for. */
export interface Awaited {
  readonly id: string;
  /** StartedAt of the update before this command's own. That update's result is ignored. */
  readonly olderUpdate?: string | undefined;
  /** The user requested a rollback, so a completed rollback is a success. */
  readonly isRollback?: boolean;
  /** The pinned image that the service keeps, because the requested tag could not be resolved. */
  readonly keptImage?: string | undefined;
}

/** Computes a service's convergence progress. This is a pure function of the API responses. */
export function viewOf(input: {
  readonly awaited: Awaited;
  readonly service: Service;
  readonly tasks: readonly Task[];
  readonly nodes: readonly Node[];
}): Convergence {
  const { nodes, awaited } = input;
  const isOld = awaited.olderUpdate !== undefined && input.service.UpdateStatus?.StartedAt === awaited.olderUpdate;
  const { UpdateStatus: _, ...withoutStatus } = input.service;
  const service = isOld ? withoutStatus : input.service;
  const tasks = input.tasks.filter((task) => isOfThisIteration(service, task));
  const slots = slotsOf(service, tasks, nodes);
  const { running, wanted } = countsOf(service, tasks, slots);
  if (isStopped(service)) return stopping(service, tasks);
  const watchNanos = service.Spec.UpdateConfig?.Monitor ?? defaultWatchNanos;
  return {
    name: service.Spec.Name,
    running,
    wanted,
    aim: isJob(service) ? "complete" : "running",
    slots,
    verdict: verdictOf(service, slots, { running, wanted, isRollback: awaited.isRollback === true }),
    note: noteOf(service),
    watchMs: isJob(service) ? 0 : watchNanos / 1e6,
  };
}

function isStopped({ Spec }: Service): boolean {
  return Spec.Labels?.["skein.stopped"] === "true";
}

/** A stopped service has converged when none of its tasks remain on a node. */
function stopping(service: Service, tasks: readonly Task[]): Convergence {
  const running = tasks.filter(({ Status, NodeID = "" }) => NodeID !== "" && !ended.includes(Status.State)).length;
  const verdict = { kind: running === 0 ? "settled" : "working" } as const;
  return { name: service.Spec.Name, running, wanted: 0, aim: "running", slots: [], verdict, note: "", watchMs: 0 };
}

function isJob(service: Service): boolean {
  return (service.Spec.Mode.ReplicatedJob ?? service.Spec.Mode.GlobalJob) !== undefined;
}

function isOfThisIteration(service: Service, task: Task): boolean {
  const now = service.JobStatus?.JobIteration?.Index;
  return now === undefined || task.JobIteration?.Index === now;
}

function slotsOf(service: Service, tasks: readonly Task[], nodes: readonly Node[]): readonly SlotView[] {
  const hostnames = new Map(nodes.map((node) => [node.ID, node.Description.Hostname]));
  const { Global, GlobalJob } = service.Spec.Mode;
  const isPerNode = (Global ?? GlobalJob) !== undefined;
  const bySlot = Map.groupBy(tasks, (task) => (isPerNode ? (task.NodeID ?? "") : String(task.Slot ?? 0)));
  const views = [...bySlot].flatMap(([slot, all]) => {
    const view = slotOf(all.toSorted(newestFirst), mayRestart(service));
    return view === undefined ? [] : [{ ...view, name: `${service.Spec.Name}.${hostnames.get(slot) ?? slot}` }];
  });
  return views.toSorted((left, right) => naturalOrder(left.name, right.name));
}

/** `tasks` are the slot's tasks, newest first. Returns undefined if the slot has been removed. */
function slotOf(tasks: readonly Task[], isRestarted: boolean): Omit<SlotView, "name"> | undefined {
  const newest = tasks[0];
  const isAlive = tasks.some(isWantedAlive);
  const state = newest?.Status.State ?? "";
  const isOver = !isAlive && !isRestarted;
  const hasFailed = ["failed", "rejected"].includes(state);
  const isLost = isOver && hasFailed;
  const isDone = isOver && state === "complete";
  if (newest === undefined || !(isAlive || hasFailed || isDone)) return undefined;
  const { Message: message = "", ImageWarning: imageWarning } = newest.Status;
  // Images are pulled in these two states. Their message is the name of the state unless a pull reports progress.
  const isPulling = (state === "preparing" || state === "starting") && message !== "" && message !== state;
  return {
    state,
    ...(isPulling && { pullProgress: message }),
    ...(imageWarning !== undefined && { imageWarning }),
    error: tasks.map((task) => task.Status.Err ?? "").find((error) => error !== "") ?? "",
    isRunning: isDone || tasks.some((task) => task.DesiredState === "running" && task.Status.State === "running"),
    isLost,
  };
}

function isWantedAlive(task: Task): boolean {
  return wantedAlive.includes(task.DesiredState) && !ended.includes(task.Status.State);
}

/** Whether the restart policy replaces every task that exits. */
function mayRestart(service: Service): boolean {
  const policy = service.Spec.TaskTemplate.RestartPolicy;
  return (policy?.Condition ?? "any") === "any" && (policy?.MaxAttempts ?? 0) === 0;
}

function newestFirst(left: Task, right: Task): number {
  return left.CreatedAt < right.CreatedAt ? 1 : left.CreatedAt > right.CreatedAt ? -1 : 0;
}

function countsOf(service: Service, tasks: readonly Task[], slots: readonly SlotView[]) {
  const mode = service.Spec.Mode;
  const completed = tasks.filter((task) => task.Status.State === "complete");
  if (mode.ReplicatedJob !== undefined) {
    const wanted = mode.ReplicatedJob.TotalCompletions ?? mode.ReplicatedJob.MaxConcurrent ?? 1;
    return { running: completed.length, wanted };
  }
  if (mode.GlobalJob !== undefined) {
    return { running: completed.length, wanted: new Set(tasks.map((task) => task.NodeID)).size };
  }
  const running = slots.filter((slot) => slot.isRunning).length;
  if (mode.Global !== undefined) return { running, wanted: slots.length };
  return { running, wanted: mode.Replicated?.Replicas ?? 1 };
}

function verdictOf(
  service: Service,
  slots: readonly SlotView[],
  counts: { readonly running: number; readonly wanted: number; readonly isRollback: boolean },
): Verdict {
  const status = service.UpdateStatus;
  const message = status?.Message ?? "";
  switch (status?.State) {
    case "paused":
      return { kind: "failed", why: `update paused: ${message}` };
    case "rollback_paused":
      return { kind: "failed", why: `rollback paused: ${message}` };
    case "rollback_completed":
      if (!counts.isRollback) return { kind: "failed", why: `the update failed and was rolled back: ${message}` };
      break;
    case "updating":
    case "rollback_started":
      return { kind: "working" };
    default:
      break;
  }
  const lost = slots.find((slot) => slot.isLost);
  if (lost !== undefined) return { kind: "failed", why: `task ${lost.name} failed: ${lost.error || lost.state}` };
  if (isBetweenRuns(service)) return { kind: "settled" };
  return { kind: counts.running >= counts.wanted ? "settled" : "working" };
}

/** Commands do not wait for a scheduled job's next run. */
function isBetweenRuns({ Spec }: Service): boolean {
  return Spec.Labels?.["skein.schedule"] !== undefined;
}

function noteOf(service: Service): string {
  const { State: state, Message: message } = service.UpdateStatus ?? {};
  return state === "updating" || state === "rollback_started" ? (message ?? state) : "";
}
