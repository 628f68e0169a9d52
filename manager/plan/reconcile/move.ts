import { type Instant, never } from "../../../base/clock.ts";
import { startsReplacementFirst } from "../../../model/labels/update-order.ts";
import { exitedOnItsOwn, isAvailable, isLive, isRunning, type Task } from "../../../model/task/task.ts";
import type { Slot } from "../index/slot.ts";
import { type Action, nothing, type Verdict, wantAll } from "./action.ts";
import { isDisplaced, isLostAnyway, type Judged, type Moment } from "./loss.ts";
import { isOutdated } from "./outdated.ts";
import { asStep, isUpdating, repair, replacement, retryOf, shouldRestart } from "./restart.ts";

/** The result of reconciling a slot whose task is leaving its node. */
export interface MoveVerdict extends Verdict {
  /** If true, updates skip the slot until the task has left its node. */
  readonly isMoving: boolean;
}

/**
 * Performs one step of moving a running task off its node without reducing availability. With start-first, the
 * successor starts before the task stops. Otherwise the task stops once enough other tasks are running. Returns
 * undefined if the slot has no such task, or if the task may stop now.
 */
export function move(slot: Slot, judged: readonly Judged[], moment: Moment): MoveVerdict | undefined {
  // Includes `away` tasks that have not been reported since, because they may be running.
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

/** Creates the leaving task's successor, replaces that successor if it fails or is lost, and otherwise waits for it. */
function bringSuccessor(slot: Slot, leaving: Task, judged: readonly Judged[], moment: Moment): MoveVerdict {
  const { service, view } = moment;
  const others = judged.map(({ task }) => task);
  const last = others.at(-1);
  const successor = { replaces: leaving.id, evacuates: true } as const;
  if (last !== undefined && exitedOnItsOwn(last) && !others.some(isLive) && !shouldRestart(last, slot.tasks)) {
    // The restart policy allows no more attempts, so the last task stays to show the error. An update must still reach
    // every slot.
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
  // A task that waits for the leaving task to stop cannot be its start-first successor, because they would deadlock.
  const stale = live.filter((task) => isOutdated(task, service, view) || task.startAfterTask === leaving.id);
  if (stale.length > 0) return moving(wantAll(stale, "shutdown"));
  if (live.length > 0) return moving([], wakeAt);
  const count = leaving.restart === undefined ? {} : { restart: leaving.restart };
  const start = { kind: "start", slot: slot.number, desired: "running", ...successor, ...count } as const;
  return moving([asStep(start, leaving, service)]);
}

/** While the leaving task must stay, stops the slot's other failed or lost tasks without starting replacements. */
function tidy(slot: Slot, others: readonly Judged[], moment: Moment): MoveVerdict {
  const { actions, wakeAt } = repair({ ...slot, wanted: others.map(({ task }) => task) }, moment, others);
  return moving(
    actions.filter(({ kind }) => kind !== "start"),
    wakeAt,
  );
}

/** Stops a successor that is not running yet if the task that it would replace can stay after all. */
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

/** Whether the restart policy allows a replacement, ignoring the successors attempted since. */
function isToFollow(leaving: Task, { tasks }: Slot): boolean {
  return shouldRestart(leaving, tasks.slice(0, tasks.indexOf(leaving) + 1));
}

function moving(actions: readonly Action[], wakeAt: Instant = never): MoveVerdict {
  return { actions, wakeAt, isMoving: true };
}
