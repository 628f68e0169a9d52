import { never } from "../../../base/clock.ts";
import { getMaximum, getMinimum } from "../../../base/collections.ts";
import type { Node } from "../../../model/node/node.ts";
import type { RunResult } from "../../../model/service/job-run.ts";
import { isLive, type Task } from "../../../model/task/task.ts";
import { findLowestUnusedSlots, groupSlotsByNode, groupSlotsByNumber, type Slot } from "../index/slot.ts";
import { type Action, mergeResults, type ReconcileResult, setDesiredStates } from "./action.ts";
import { isNodeRetained } from "./down-node.ts";
import { acceptsNewTasks, getEligibleNodes } from "./global.ts";
import type { ReconcileContext } from "./loss.ts";
import { promote, repairSlot, shouldRestart } from "./restart.ts";

interface JobInput extends ReconcileContext {
  readonly tasks: readonly Task[];
}

/** A job's reconciliation result, with the run's outcome once it has finished. */
export interface JobResult extends ReconcileResult {
  readonly ended?: RunResult;
}

/**
 * Reconciles a replicated job. The goal is `completions` completed slots, numbered from 0. At most `concurrent` tasks
 * run at a time.
 */
export function reconcileReplicatedJob(
  input: JobInput & { readonly concurrent: number; readonly completions: number },
): JobResult {
  const { current, outdated } = splitByIteration(input);
  const slots = groupSlotsByNumber(current);
  const knownSlotNumbers = new Set(
    slots.filter((slot) => slot.wanted.length > 0 || isFinished(slot)).map(({ number }) => number),
  );
  const activeCount = slots.filter((slot) => slot.wanted.length > 0 && !isSlotDone(slot)).length;
  const open = input.completions - [...knownSlotNumbers].filter((number) => number < input.completions).length;
  const startActions = findLowestUnusedSlots(0, Math.min(open, input.concurrent - activeCount), (number) =>
    knownSlotNumbers.has(number),
  ).map((slot) => ({ kind: "start", slot, origin: "slot", desired: "complete" }) as const);
  const retirementActions = retireTasks(outdated, ({ slot }) => slot < input.completions);
  const result = mergeResults([
    reconcileJobSlots(input, slots),
    { actions: [...retirementActions, ...startActions], wakeAt: never },
  ]);
  const requiredSlots = slots.filter(({ number }) => number < input.completions);
  return requiredSlots.length < input.completions ? result : { ...result, ...getRunOutcome(requiredSlots) };
}

/** Reconciles a global job. The goal is one completed task of the current iteration on each eligible node. */
export function reconcileGlobalJob(input: JobInput): JobResult {
  const { service, view } = input;
  const { current, outdated } = splitByIteration(input);
  const eligibleNodes = getEligibleNodes(service, view.nodes());
  const slots = groupSlotsByNode(current);
  const keptSlots = slots.filter(({ nodeId }) => nodeId !== undefined && eligibleNodes.has(nodeId));
  const tasksOnIneligibleNodes = slots
    .filter((slot) => !keptSlots.includes(slot))
    .flatMap((slot) => slot.wanted.filter(isLive));
  const knownSlotNumbers = new Set(
    keptSlots.filter((slot) => slot.wanted.length > 0 || isFinished(slot)).map(({ nodeId }) => nodeId),
  );
  const startActions = [...eligibleNodes.values()]
    .filter((node) => acceptsNewTasks(node) && !knownSlotNumbers.has(node.id))
    .map(({ id }) => ({ kind: "start", slot: 0, nodeId: id, origin: "slot", desired: "complete" }) as const);
  const retirementActions = retireTasks(outdated, ({ nodeId }) => nodeId !== undefined && eligibleNodes.has(nodeId));
  const actions: readonly Action[] = [
    ...retirementActions,
    ...setDesiredStates(tasksOnIneligibleNodes, "shutdown"),
    ...startActions,
  ];
  const result = mergeResults([reconcileJobSlots(input, keptSlots), { actions, wakeAt: never }]);
  // A job run does not wait for nodes that have failed. If such a node returns and its task is still running, the task
  // continues.
  const requiredSlots = keptSlots.filter(({ nodeId }) => isNodeStillRetained(eligibleNodes.get(nodeId ?? ""), input));
  return requiredSlots.length === 0 || startActions.length > 0
    ? result
    : { ...result, ...getRunOutcome(requiredSlots) };
}

function isNodeStillRetained(node: Node | undefined, { service, now }: JobInput): boolean {
  return node !== undefined && isNodeRetained(service, node, now);
}

/**
 * Restarts failed tasks and starts waiting tasks. Once a task has completed, all other tasks in its slot are stopped.
 */
function reconcileJobSlots(input: JobInput, slots: readonly Slot[]): ReconcileResult {
  const [done, open] = [slots.filter(isSlotDone), slots.filter((slot) => !isSlotDone(slot))];
  const repairs = open.map((slot) => ({ slot, ...repairSlot(slot, input) }));
  const steadySlots = repairs.filter(({ actions }) => actions.length === 0).map(({ slot }) => slot);
  // Stop the other tasks in a completed slot. They can exist if a failed node returns and reports a completed task
  // after a replacement has started.
  const surplus = done.flatMap((slot) => setDesiredStates(slot.wanted.filter(isIncomplete), "shutdown"));
  const actions = [...surplus, ...repairs.flatMap((result) => result.actions)];
  const wakeAt = getMinimum(repairs.map((result) => result.wakeAt));
  return mergeResults([{ actions, wakeAt }, promote(steadySlots, input.tasks, input, "complete")]);
}

function isSlotDone(slot: Slot): boolean {
  return slot.tasks.some((task) => task.status.state === "complete");
}

function isIncomplete({ status }: Task): boolean {
  return status.state !== "complete";
}

/** Returns the job run's outcome once every slot has finished and will not be restarted. */
function getRunOutcome(slots: readonly Slot[]): Pick<JobResult, "ended"> {
  if (!slots.every(isFinished)) return {};
  const last = slots.flatMap(({ tasks }) => tasks.find(({ status }) => status.state === "complete") ?? tasks.slice(-1));
  const endedAt = Math.max(0, getMaximum(last.map((task) => task.status.timestamp)));
  const failed = last.find((task) => task.status.state !== "complete")?.status;
  if (failed === undefined) return { ended: { outcome: "complete", endedAt } };
  return { ended: { outcome: "failed", endedAt, ...(failed.error !== undefined && { error: failed.error }) } };
}

function splitByIteration({ service, tasks }: JobInput): { readonly current: Task[]; readonly outdated: Task[] } {
  const isCurrent = (task: Task) => task.jobIteration === service.jobIteration;
  return { current: tasks.filter(isCurrent), outdated: tasks.filter((task) => !isCurrent(task)) };
}

/**
 * Stops the tasks of earlier job runs. If a task's slot still exists in the job, the task and its logs are kept as
 * history. Otherwise they are removed.
 */
function retireTasks(tasks: readonly Task[], hasSlot: (task: Task) => boolean): readonly Action[] {
  return tasks.flatMap((task) => setDesiredStates([task], hasSlot(task) ? "shutdown" : "remove"));
}

/**
 * Whether the slot's last task has finished, successfully or not, and will not be restarted. If the managers stopped
 * the task, the slot has not finished and needs a new task.
 */
function isFinished(slot: Slot): boolean {
  const newest = slot.tasks.at(-1);
  if (newest === undefined) return false;
  if (isSlotDone(slot)) return true;
  // The node was down and has returned, so the slot needs a new task.
  if (slot.nodeId !== undefined && newest.away !== undefined) return false;
  const hasFailed = newest.status.state === "failed" || newest.status.state === "rejected";
  return hasFailed && !shouldRestart(newest, slot.tasks);
}
