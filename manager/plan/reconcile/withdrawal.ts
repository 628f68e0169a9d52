import { type Instant, never } from "../../../base/clock.ts";
import { getMaximum } from "../../../base/collections.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { conditionRules, findMemberFault, hasHungDisk, mayHaveMemberFault } from "../../../model/node/condition.ts";
import { isImmediateDrain, type Node } from "../../../model/node/node.ts";
import { isReplica } from "../../../model/release/hold.ts";
import { getMajority, isMember, keepsMajority } from "../../../model/service/members.ts";
import { findSlotLock } from "../../../model/service/slot-lock.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import { passesPrimaryCheck } from "../../../model/task/checks.ts";
import { isAvailable, isLive, isRunning, type Task } from "../../../model/task/task.ts";
import { isWithdrawn, type Withdrawal } from "../../../model/task/withdrawal.ts";
import { isPinnedByVolumes } from "../place/volume-affinity.ts";
import { mergeResults, noActions, type ReconcileResult } from "./action.ts";
import type { ReconcileContext } from "./loss.ts";
import { shouldRestart } from "./restart.ts";
import { isStopping } from "./stopping.ts";

/*
 * A primary that cannot commit often keeps its role, and a member cannot move away from its volume. So a member on a
 * faulty node is withdrawn: it stops as in a drain, and its replacement stays pending. This file only marks the tasks.
 */

/** A node must be healthy for this long, so that an intermittent fault does not cause one failover after another. */
const recoveryMs = 60_000;
/** Longer than a failover takes. A set that has not served for this long needs the member. */
const recallMs = 60_000;
/** A clean stop hands over the primary's role faster than its lease expires, so the fence waits for the stop. */
const fenceDelayMs = 10_000;

/** The members that run on healthy nodes. */
interface HealthyMembers {
  /** Whether they could serve alone. */
  readonly areEnough: boolean;
  /** Whether enough of them are ready. */
  readonly areReady: boolean;
  /** Whether they are ready, and include the primary. */
  readonly areServing: boolean;
  /** The last change of a check's result. */
  readonly changedAt: Instant;
}

/** A withdrawal starts only with members that are beyond doubt, but a mere doubt does not end it. */
interface Assessment {
  readonly toLeave: HealthyMembers;
  readonly toStayOut: HealthyMembers;
}

/** Reads all tasks of the service, because each member's fate depends on the other members. */
export function reconcileWithdrawals(context: ReconcileContext): ReconcileResult {
  const { service, view } = context;
  const tasks = isMember(service.spec.TaskTemplate) ? [...view.tasksOfService(service.id)].filter(isReplica) : [];
  if (tasks.length === 0) return noActions;
  const assessment = {
    toLeave: assessHealthyMembers(
      tasks,
      context,
      (node) => node.status.state !== "unknown" && !mayHaveMemberFault(node),
    ),
    toStayOut: assessHealthyMembers(tasks, context, (node) => findMemberFault(node) === undefined),
  };
  return mergeResults(
    [...Map.groupBy(tasks, ({ slot }) => slot).values()].flatMap((slot) => [
      ...slot.filter(isLive).map((task) => markTask(task, slot, assessment, context)),
      ...slot.filter(isStopping).map((task) => fenceTask(task, context)),
    ]),
  );
}

function assessHealthyMembers(
  tasks: readonly Task[],
  context: ReconcileContext,
  isHealthy: (node: Node) => boolean,
): HealthyMembers {
  const { spec } = context.service;
  const { checks, minAvailable } = getServiceSettings(spec);
  const running = tasks.filter((task) => {
    const node = getNode(task, context);
    if (node === undefined || !isRunning(task) || !isMember(task.spec) || task.away !== undefined) return false;
    const isLeaving = isImmediateDrain(node) || findSlotLock(context.service, task.slot) !== undefined;
    return node.status.state !== "down" && !isLeaving && !isWithdrawn(task) && isHealthy(node);
  });
  const ready = running.filter(isAvailable);
  // Only Skein's own checks show that the members can replace each other. They could be shards otherwise.
  const isReplicated = keepsMajority(spec) && (checks.ready ?? checks.primary) !== undefined;
  const needed = isReplicated ? Math.max(getMajority(spec), minAvailable) : Number.POSITIVE_INFINITY;
  // Any of the members may be about to be removed.
  const surplus = Math.max(0, countSlots(tasks.filter(isLive)) - (spec.Mode.Replicated?.Replicas ?? 1));
  const areReady = countSlots(ready) - surplus >= needed;
  return {
    areEnough: countSlots(running) - surplus >= needed,
    areReady,
    areServing: areReady && (checks.primary === undefined || ready.some(passesPrimaryCheck)),
    changedAt: getMaximum(
      running.flatMap(({ status }) => Object.values(status.checks ?? {}).map(({ since }) => since)),
    ),
  };
}

function markTask(
  task: Task,
  slot: readonly Task[],
  assessment: Assessment,
  context: ReconcileContext,
): ReconcileResult {
  const withdrawal = getNextWithdrawal(task, slot, assessment, context);
  if (!isSame(withdrawal, task.withdrawal))
    return { actions: [{ kind: "withdrawal", task, withdrawal }], wakeAt: never };
  if (!isWithdrawn(task)) return noActions;
  const { state, since } = task.withdrawal;
  const returnAt = state === "recovering" ? since + recoveryMs : never;
  return { actions: [], wakeAt: Math.min(returnAt, getRecallTime(task.withdrawal, assessment.toStayOut)) };
}

function getNextWithdrawal(
  task: Task,
  slot: readonly Task[],
  { toLeave, toStayOut }: Assessment,
  context: ReconcileContext,
): Withdrawal | undefined {
  const { service, view, now } = context;
  const node = getNode(task, context);
  if (node === undefined) return undefined;
  const fault = findMemberFault(node);
  const current = task.withdrawal?.nodeId === node.id ? task.withdrawal : undefined;
  const enter = (state: Withdrawal["state"], cause: string): Withdrawal =>
    current?.state === state ? current : { state, since: now, nodeId: node.id, cause };
  if (current !== undefined && current.state !== "recalled") {
    if (!toStayOut.areEnough) return undefined;
    if (getRecallTime(current, toStayOut) <= now) return enter("recalled", current.cause);
    // A link that is down shows no packet loss.
    if (fault !== undefined || node.status.state === "down") return enter("faulty", current.cause);
    return current.state === "recovering" && current.since + recoveryMs <= now
      ? undefined
      : enter("recovering", current.cause);
  }
  if (fault === undefined || !isPinnedByVolumes(view, task, service)) return undefined;
  // The restart policy may allow no task that could return.
  if (!slot.filter(isLive).every((other) => shouldRestart(other, slot))) return undefined;
  // Replicas are unready while their primary is broken, so a member that serves nothing leaves regardless.
  const mayLeave =
    current === undefined
      ? toLeave.areReady || (toLeave.areEnough && !slot.some((other) => serves(other, node)))
      : toLeave.areServing;
  return mayLeave ? enter("faulty", conditionRules[fault.kind].label) : current;
}

/** A primary that is not ready may still serve its open connections, but only if it can write to its disk. */
function serves(task: Task, node: Node): boolean {
  if (!isRunning(task) || node.status.state === "down") return false;
  return isAvailable(task) || (passesPrimaryCheck(task) && findMemberFault(node)?.kind === "packet-loss");
}

function getRecallTime({ since }: Withdrawal, { areServing, changedAt }: HealthyMembers): Instant {
  return areServing ? never : Math.max(since, changedAt) + recallMs;
}

/** Cuts off a withdrawn task that does not stop. It then cannot renew its lease, and the other members take over. */
function fenceTask(task: Task, context: ReconcileContext): ReconcileResult {
  const node = getNode(task, context);
  if (node === undefined || !isWithdrawn(task) || task.isAbandoned === true) return noActions;
  const cannotStop = node.status.state === "down" || hasHungDisk(node);
  // A stop on a node that has recovered is only slow.
  if (!cannotStop && findMemberFault(node) === undefined) return noActions;
  const fenceAt = cannotStop ? 0 : (task.stoppingSince ?? 0) + fenceDelayMs;
  return fenceAt > context.now
    ? { actions: [], wakeAt: fenceAt }
    : { actions: [{ kind: "fence", task }], wakeAt: never };
}

function getNode({ nodeId }: Task, { view }: ReconcileContext): Node | undefined {
  return nodeId === undefined ? undefined : view.node(nodeId);
}

function countSlots(tasks: readonly Task[]): number {
  return new Set(tasks.map(({ slot }) => slot)).size;
}
