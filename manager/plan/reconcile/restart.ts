import { type Instant, nanosPerMs, never } from "../../../base/clock.ts";
import { maxOf } from "../../../base/extremes.ts";
import type { Service } from "../../../model/service/service.ts";
import { isAssigned, isLive, isTerminal, type Task } from "../../../model/task/task.ts";
import { placeOf, type Slot } from "../index/slot.ts";
import { isAtHome } from "../place/home.ts";
import { merge, nothing, type StartAction, type Verdict, wantAll } from "./action.ts";
import { givenUpAt, isFenced, isHeld, markAway, surplusOf, writersOf } from "./away.ts";
import { nextRestart, startAfterOf } from "./back-off.ts";
import { isDisplaced, type Judged, judge, type Loss, type Moment } from "./loss.ts";
import { isStopping, overAt, waitsForAll } from "./stopping.ts";
import { isBarred, sharesWith } from "./take-over.ts";

/** Stops the lost tasks of a slot and, if the restart policy says so, starts a replacement. */
export function repair(slot: Slot, moment: Moment, judged = judge(slot, moment)): Verdict {
  const { service, allowance } = moment;
  const lost = judged.filter(({ loss }) => loss !== undefined);
  // A task that is away stays wanted: if it turns out to run when its node returns, it is the one that stays.
  const [ended, staying] = [judged.filter(isOver), judged.filter((one) => !isOver(one))];
  const marks = markAway(staying);
  // A task that has only just gone away is no reason to stop the others.
  const surplus =
    marks.length > 0 ? [] : surplusOf(staying.map(({ task }) => task)).filter((task) => allowance.take([task]));
  const actions = [...marks, ...wantAll([...ended.map(({ task }) => task), ...surplus], "shutdown")];
  const wakeAt = Math.min(never, ...judged.map((one) => giveUpTime(one, moment)));
  const newest = lost.at(-1);
  const alive = lost.length < slot.wanted.length;
  // If a global service's node comes back without its task, the node is open again and needs no replacement here.
  const isOpened = slot.nodeId !== undefined && newest?.loss === "gone";
  if (newest === undefined || alive || isOpened || !shouldRestart(newest.task, slot.tasks)) return { actions, wakeAt };
  const retryAt = retryOf(newest);
  if (retryAt > moment.now) {
    const others = actions.filter((action) => action.kind !== "want" || action.task !== newest.task);
    return { actions: others, wakeAt: Math.min(wakeAt, retryAt) };
  }
  const start = replacement(slot, newest.task, newest.loss ?? "ended", moment);
  return { actions: [asStep(start, newest.task, service), ...actions], wakeAt };
}

/**
 * When a slot is tried again whose task failed before it was to start, for example because there is no such image: not
 * before that task's start time. Otherwise the next task would be prepared at once, and registries would be asked
 * without a pause.
 */
export function retryOf({ task, loss }: Judged): Instant {
  return loss === "ended" && task.desiredState === "ready" ? (startAfterOf(task) ?? 0) : 0;
}

function isOver({ loss }: Judged): boolean {
  return loss !== undefined && loss !== "away";
}

/**
 * While an update or a rollback runs, a task that replaces one of a former spec is a step of the update, and is watched
 * as such.
 */
export function asStep(start: StartAction, former: Task, service: Service): StartAction {
  return isUpdating(service) && former.specVersion !== service.specVersion ? { ...start, byUpdate: true } : start;
}

export function isUpdating({ updateStatus }: Service): boolean {
  return updateStatus?.state === "updating" || updateStatus?.state === "rollback_started";
}

/** When a task whose node is down has to be looked at again. */
function giveUpTime({ task, node }: Judged, { service, now }: Moment): Instant {
  const isUntold = !isAssigned(task);
  if ((task.away === undefined && !isUntold) || isTerminal(task) || node?.status.state !== "down") return never;
  const dueAt = givenUpAt(service, node);
  return dueAt > now ? dueAt : never;
}

/**
 * Whether the restart policy lets another task follow a dead or lost one. `siblings` are the tasks of its slot, from
 * which attempts are counted.
 */
export function shouldRestart(task: Task, siblings: readonly Task[]): boolean {
  const { Condition = "any", MaxAttempts = 0, Window = 0 } = task.spec.RestartPolicy ?? {};
  if (Condition === "none") return false;
  if (Condition === "on-failure" && task.status.state === "complete") return false;
  if (MaxAttempts === 0) return true;
  // For a spec that a rollback brought back, only attempts after the last task of another spec count.
  const others = siblings.filter((one) => one.specVersion !== task.specVersion);
  const left = others.map(({ meta }) => meta.createdAt).filter((at) => at <= task.meta.createdAt);
  const since = maxOf([Window === 0 ? 0 : task.status.timestamp - Window / nanosPerMs, ...left]);
  // Only restarts set startAfter: neither the slot's first task nor one made by an update counts as an attempt.
  const attempts = siblings.filter(
    (one) => one.specVersion === task.specVersion && one.startAfter !== undefined && one.meta.createdAt >= since,
  );
  return attempts.length < MaxAttempts;
}

/**
 * Starts replacements that have waited long enough: for their delay and for their predecessor's end. `tasks` are whole
 * slots, `steady` those of them in which nothing else is to be done.
 */
export function promote(
  steady: readonly Slot[],
  tasks: readonly Task[],
  moment: Moment,
  goal: "running" | "complete",
): Verdict {
  const waiting = steady
    .flatMap((slot) => slot.wanted)
    .filter((task) => task.desiredState === "ready" && !isTerminal(task));
  const { service } = moment;
  const writers = waiting.length === 0 ? undefined : writersOf(service, tasks);
  const stopping =
    waiting.length === 0 || !waitsForAll(service)
      ? undefined
      : Map.groupBy(tasks.filter(isStopping), (task) => placeOf(service, task));
  return merge(
    waiting.map((task) => {
      const place = placeOf(service, task);
      if ((writers?.get(place) ?? []).length > 0) return nothing;
      const dueAt = startOf(task, stopping?.get(place) ?? [], moment);
      if (dueAt <= moment.now) return { actions: [{ kind: "want", task, desired: goal } as const], wakeAt: never };
      return { actions: [], wakeAt: dueAt };
    }),
  );
}

/**
 * When a waiting task may start. `stopping` are the tasks of its slot that it has to wait for besides the one that its
 * row names.
 */
function startOf(task: Task, stopping: readonly Task[], moment: Moment): Instant {
  const { service, view, now } = moment;
  const delayedUntil = startAfterOf(task) ?? now;
  const old = task.startAfterTask === undefined ? undefined : view.task(task.startAfterTask);
  // For a fenced service, `promote` has made sure that no task of the slot may still run.
  if (isFenced(service)) return delayedUntil;
  if (old !== undefined && isLive(old) && isAwaited(task, old, moment)) return never; // The old task is still wanted.
  if (old !== undefined && sharesWith(task, old)) return never; // The old task's worker will end it in any case.
  const awaited = old === undefined ? stopping : [...stopping, old];
  return maxOf([delayedUntil, ...awaited.map((one) => overAt(one, moment, task.homeId))]);
}

/**
 * Whether to wait for a live old task: its node is a member, and is up, may still return, or is the one of the new task
 * too.
 */
function isAwaited({ nodeId }: Task, old: Task, { service, view, now }: Moment): boolean {
  const node = old.nodeId === undefined ? undefined : view.node(old.nodeId);
  return node !== undefined && (node.id === nodeId || isHeld(service, node, now));
}

/**
 * The task that follows a lost one. It waits for the restart delay only if the lost task itself has failed: a task that
 * is moved did nothing wrong, and for the loss of its node the service has waited already. Earlier failures go on
 * counting where the task is moved to.
 */
export function replacement(slot: Slot, lost: Task, loss: Loss, { service, view, now }: Moment): StartAction {
  const neverStarted = lost.desiredState === "ready";
  const moved = { delayMs: 0, ...(lost.restart === undefined ? {} : { restart: lost.restart }) };
  const { delayMs, restart } = loss === "ended" ? nextRestart(lost, service) : moved;
  const due = now + delayMs;
  const startAfter = neverStarted ? Math.max(due, startAfterOf(lost) ?? 0) : due;
  const mayRun =
    loss === "evicted" || isDisplaced(loss) || (loss !== "gone" && loss !== "ended" && isAtHome(lost, service));
  const stopping = mayRun ? lost.id : undefined;
  const before = isBarred(lost, view) ? undefined : lost.startAfterTask;
  const startAfterTask = neverStarted ? before : stopping;
  const place = slot.nodeId === undefined ? {} : { nodeId: slot.nodeId };
  const waitFor = startAfterTask === undefined ? {} : { startAfterTask };
  const count = restart === undefined ? {} : { restart };
  return { kind: "start", slot: slot.number, ...place, desired: "ready", startAfter, ...waitFor, ...count };
}
