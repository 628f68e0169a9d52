import type { Instant } from "../../../base/clock.ts";
import { times } from "../../../base/limit.ts";
import type { Problem } from "../../../model/api/live.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { Service } from "../../../model/service/service.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import { isAvailable, isDesiredAlive, isTerminal, type Task } from "../../../model/task/task.ts";
import { countTasks } from "../convert-service.ts";

/** How long a task may take to run before that is a problem, unless it says itself what is wrong. */
const startMs = 60_000;

type Finding = Omit<Problem, "id" | "about">;

/** Of a service that is meant to run. It has one id whatever is wrong, so that a webhook hears of it once. */
export function problemsOfTasks(view: View, service: Service, now: Instant): readonly Problem[] {
  const { id, spec } = service;
  const tasks = [...view.tasksOfService(id)];
  const found =
    ofMissing(view, service, tasks, now) ?? ofSuccessors(spec.Name, tasks, now) ?? ofCrashes(spec.Name, tasks, now);
  return found === undefined ? [] : [{ id: `tasks/${id}`, about: { kind: "service", id, name: spec.Name }, ...found }];
}

/**
 * How many tasks run, and how many should. Docker's count for a global service leaves out each node whose task has failed,
 * so that "0/0" would be all that it wants.
 */
export function countRunning(
  view: View,
  service: Service,
  tasks: readonly Task[],
): { readonly running: number; readonly desired: number } {
  const { RunningTasks: running, DesiredTasks: desired } = countTasks(service, tasks);
  if (service.spec.Mode.Global === undefined) return { running, desired };
  const meant = [
    ...tasks.filter((task) => isDesiredAlive(task) && task.away === undefined),
    ...givenUp(view, service, tasks),
  ];
  return { running, desired: new Set(meant.map(placeOf)).size };
}

function ofMissing(view: View, service: Service, tasks: readonly Task[], now: Instant): Finding | undefined {
  const { running, desired } = countRunning(view, service, tasks);
  if (running >= desired) return undefined;
  const blame = blameOf(view, service, tasks, now);
  if (blame === undefined) return undefined;
  const { task, cause } = blame;
  const name = service.spec.Name;
  return {
    level: running === 0 ? "error" : "warning",
    title: running === 0 ? `${name} does not run` : `${name}: ${running} of ${desired} tasks run`,
    cause,
    since: task.away ?? (isDesiredAlive(task) ? failingSince(task, tasks) : task.status.timestamp),
    command: `skein service ${commandFor(task)} ${name}`,
  };
}

function blameOf(
  view: View,
  service: Service,
  tasks: readonly Task[],
  now: Instant,
): { readonly task: Task; readonly cause: string } | undefined {
  const wanted = tasks.filter(isDesiredAlive);
  const here = wanted.filter(({ away }) => away === undefined);
  // A task that has failed before its time to start stays wanted until the next try.
  const waiting = here.filter((task) =>
    isTerminal(task) ? task.desiredState === "ready" && hasFailed(task) : task.status.state !== "running",
  );
  const failing = waiting.find((task) => errorOf(task) !== "");
  if (failing !== undefined) return { task: failing, cause: errorOf(failing) };
  const slow = waiting.find(({ meta }) => now - meta.createdAt > startMs);
  if (slow !== undefined) return { task: slow, cause: `a task is ${slow.status.state} for more than a minute` };
  const [ended] = givenUp(view, service, tasks);
  if (ended !== undefined) {
    return { task: ended, cause: `${ended.status.error ?? "a task has ended"}; the restart policy starts no other` };
  }
  const filled = new Set(here.map(placeOf));
  const lost = wanted.find((task) => !filled.has(placeOf(task)));
  return lost && { task: lost, cause: "a task's node is down, and the service waits for it" };
}

function errorOf({ status, restart }: Task): string {
  return status.error ?? restart?.error ?? "";
}

/** A task that never had a container has no logs. */
function commandFor({ status, away }: Task): string {
  if (status.state === "pending") return "explain";
  return status.state === "rejected" || away !== undefined ? "ps --no-trunc" : "logs";
}

/** The last tasks of slots that the restart policy leaves empty. Those that ended with 0 have done their work. */
function givenUp(view: View, { spec }: Service, tasks: readonly Task[]): readonly Task[] {
  const { Condition = "any", MaxAttempts = 0 } = spec.TaskTemplate.RestartPolicy ?? {};
  if (Condition !== "none" && MaxAttempts === 0) return [];
  const isMeant = (task: Task): boolean => {
    if (task.slot > 0) return task.status.state !== "complete";
    const node = task.nodeId && view.node(task.nodeId);
    const isOpen = node?.spec.Availability === "active" && node.status.state !== "down";
    return isOpen && hasFailed(task) && isSame(task.spec.Placement, spec.TaskTemplate.Placement);
  };
  return [...Map.groupBy(tasks, placeOf).values()]
    .filter((ofSlot) => !ofSlot.some(isDesiredAlive))
    .map((ofSlot) => ofSlot.reduce((last, task) => (task.meta.createdAt >= last.meta.createdAt ? task : last)))
    .filter((task) => task.desiredState !== "remove" && isMeant(task));
}

/** All tasks run, but an update or a move does not go on, because the next task finds no node. */
function ofSuccessors(name: string, tasks: readonly Task[], now: Instant): Finding | undefined {
  const stuck = tasks.find(
    (task) => task.status.state === "pending" && isDesiredAlive(task) && now - task.meta.createdAt > startMs,
  );
  if (stuck?.status.error === undefined) return undefined;
  return {
    level: "warning",
    title: `A new task of ${name} finds no node`,
    cause: stuck.status.error,
    since: stuck.meta.createdAt,
    command: `skein service explain ${name}`,
  };
}

/** After two crashes in a row, a task that runs proves nothing until it has outlived the one before by a minute. */
function ofCrashes(name: string, tasks: readonly Task[], now: Instant): Finding | undefined {
  const doubted = tasks.find((task) => {
    if (!isAvailable(task) || (task.restart?.attempt ?? 0) < 2) return false;
    const ranMs = now - (task.status.runningAt ?? task.status.timestamp);
    const before = ranMs < times.stableAfterMs ? formerOf(task, tasks)[0]?.status : undefined;
    return before?.runningAt !== undefined && ranMs < before.timestamp - before.runningAt + startMs;
  });
  return (
    doubted && {
      level: "warning",
      title: `Tasks of ${name} fail again and again`,
      cause: errorOf(doubted),
      since: failingSince(doubted, tasks),
      command: `skein service logs ${name}`,
    }
  );
}

/** When the task's slot began to fail: its former tasks failed, too, one after the other. */
function failingSince(task: Task, tasks: readonly Task[]): Instant {
  const former = formerOf(task, tasks);
  const first = former.findIndex((one) => !hasFailed(one));
  const failed = first < 0 ? former : former.slice(0, first);
  return failed.at(-1)?.status.timestamp ?? task.meta.createdAt;
}

/** The tasks that the slot had before this one, the latest first. */
function formerOf(task: Task, tasks: readonly Task[]): readonly Task[] {
  return tasks
    .filter((other) => placeOf(other) === placeOf(task) && other.meta.createdAt < task.meta.createdAt)
    .sort((left, right) => right.meta.createdAt - left.meta.createdAt);
}

function hasFailed({ status }: Task): boolean {
  return status.state === "failed" || status.state === "rejected";
}

function placeOf({ slot, nodeId }: Task): number | string | undefined {
  return slot > 0 ? slot : nodeId;
}
