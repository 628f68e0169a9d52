import { type Instant, never } from "../../../base/clock.ts";
import { startsReplacementFirst } from "../../../model/labels/update-order.ts";
import { exitedOnItsOwn, isAvailable, isLive, isRunning, type Task } from "../../../model/task/task.ts";
import type { Slot } from "../index/slot.ts";
import { type Action, nothing, type Verdict, wantAll } from "./action.ts";
import { isDisplaced, isLostAnyway, type Judged, type Moment } from "./loss.ts";
import { isOutdated } from "./outdated.ts";
import { asStep, isUpdating, repair, replacement, retryOf, shouldRestart } from "./restart.ts";

/** What is to be done in a slot whose task is leaving its node. */
export interface MoveVerdict extends Verdict {
  /** Updates leave the slot alone until the task has left its node. */
  readonly isMoving: boolean;
}

/**
 * One step in moving a running task from a node that should no longer run it. Nothing that the service needs is stopped
 * on the way: with start-first the successor runs before the task stops, otherwise the task stops once enough others
 * run. Undefined if the slot has no such task, or if the task may stop right now.
 */
export function move(slot: Slot, judged: readonly Judged[], moment: Moment): MoveVerdict | undefined {
  // This includes tasks that were away and have not been reported yet: they may run.
  const displaced = judged.filter(({ task, loss }) => isRunning(task) && isDisplaced(loss)).map(({ task }) => task);
  const leaving = displaced.at(-1);
  if (leaving === undefined) return withdraw(judged);
  const isFirst = startsReplacementFirst(moment.service.spec) && isToFollow(leaving, slot);
  if (!isFirst && moment.allowance.take(displaced)) return undefined;
  const others = judged.filter(({ task }) => !displaced.includes(task));
  if (others.some((one) => isAvailable(one.task) && !isLostAnyway(one))) {
    const spare = displaced.filter((task) => moment.allowance.take([task]));
    return moving(wantAll(spare, "shutdown"));
  }
  return isFirst ? bringSuccessor(slot, leaving, others, moment) : tidy(slot, others, moment);
}

/** Makes the successor of the leaving task, makes another if that fails or is lost, and otherwise waits for it. */
function bringSuccessor(slot: Slot, leaving: Task, judged: readonly Judged[], moment: Moment): MoveVerdict {
  const { service, view } = moment;
  const others = judged.map(({ task }) => task);
  const last = others.at(-1);
  const successor = { replaces: leaving.id, evacuates: true } as const;
  if (last !== undefined && exitedOnItsOwn(last) && !others.some(isLive) && !shouldRestart(last, slot.tasks)) {
    // The restart policy allows no further attempt, and the last task's row stays to tell why. But an update has to
    // reach every slot.
    if (!isUpdating(service) || !isOutdated(leaving, service, view)) return { ...nothing, isMoving: false };
    const again = { ...replacement(slot, last, "ended", moment), ...successor };
    return moving([asStep(again, leaving, service), ...wantAll(others, "shutdown")]);
  }
  const { actions, wakeAt } = repair({ ...slot, wanted: others }, moment, judged);
  if (actions.length > 0) {
    return moving(actions.map((action) => (action.kind === "start" ? { ...action, ...successor } : action)));
  }
  if (judged.some((one) => retryOf(one) > moment.now)) return moving([], wakeAt);
  const live = others.filter(isLive);
  // A task that waits for the leaving task's end cannot be the one for which that task waits.
  const stale = live.filter((task) => isOutdated(task, service, view) || task.startAfterTask === leaving.id);
  if (stale.length > 0) return moving(wantAll(stale, "shutdown"));
  if (live.length > 0) return moving([], wakeAt);
  const count = leaving.restart === undefined ? {} : { restart: leaving.restart };
  const start = { kind: "start", slot: slot.number, desired: "running", ...successor, ...count } as const;
  return moving([asStep(start, leaving, service)]);
}

/**
 * While the leaving task has to stay, tasks beside it in the slot are stopped if they are over, but no new one is
 * started.
 */
function tidy(slot: Slot, others: readonly Judged[], moment: Moment): MoveVerdict {
  const { actions, wakeAt } = repair({ ...slot, wanted: others.map(({ task }) => task) }, moment, others);
  return moving(
    actions.filter(({ kind }) => kind !== "start"),
    wakeAt,
  );
}

/** Stops a successor that does not run yet if the task that it was to replace may stay after all. */
function withdraw(judged: readonly Judged[]): MoveVerdict | undefined {
  const successors = judged.filter(({ task }) => task.evacuates === true && isLive(task));
  if (successors.length === 0) return undefined;
  const staying = judged.filter((one) => isAvailable(one.task) && !isLostAnyway(one));
  const spare = successors.filter(
    (one) => !staying.includes(one) && staying.some(({ task }) => task.id === one.task.replaces),
  );
  const actions = wantAll(
    spare.map(({ task }) => task),
    "shutdown",
  );
  return actions.length === 0 ? undefined : moving(actions);
}

/** Whether the restart policy lets another task follow, without the successors that were tried since. */
function isToFollow(leaving: Task, { tasks }: Slot): boolean {
  return shouldRestart(leaving, tasks.slice(0, tasks.indexOf(leaving) + 1));
}

function moving(actions: readonly Action[], wakeAt: Instant = never): MoveVerdict {
  return { actions, wakeAt, isMoving: true };
}
