import type { State } from "../../../manager/store/state.ts";
import { isAvailable, isLive, isRunning, type Task } from "../../../model/task/task.ts";
import { memberFaults, type NodeFaults } from "../faults/node-faults.ts";
import { assertInvariant } from "../invariant.ts";

/* Checks the withdrawal of members against the real faults of their nodes. */

/** Checks a task that an entry has changed. Returns the situations that it has checked. */
export function checkWithdrawal(state: State, faults: NodeFaults, task: Task, before?: Task): readonly string[] {
  const { id, nodeId, withdrawal } = task;
  if (nodeId === undefined || before === undefined) return [];
  if (withdrawal === undefined) return before.withdrawal ? [`a ${before.withdrawal.state} member returns`] : [];
  if (withdrawal.state === "recalled") return ["a member is recalled"];
  // A member on a hung disk is withdrawn and fenced in one entry.
  const fenced = task.isAbandoned === true ? ["a withdrawn member is fenced"] : [];
  assertInvariant(fenced.length === 0 || !isLive(task), `${id} is fenced, although it should run`);
  if (before.desiredState !== "running" || task.desiredState !== "shutdown") return fenced;
  const hadFault = memberFaults.some((kind) => faults.hasEverHad(nodeId, kind));
  assertInvariant(hadFault || faults.hasEverHadLoss, `${id} was withdrawn from the healthy node ${nodeId}`);
  // After the withdrawal, the same entry may stop the service, or replace unready members.
  const stopped = state
    .tasksOfService(task.serviceId)
    .filter((other) => other.slot !== task.slot && other.status.state === "running" && other.withdrawal === undefined)
    .filter(({ stoppingSince }) => stoppingSince === task.stoppingSince);
  const others = [...listOtherMembers(state, task), ...stopped].filter((other) => !hasBrokenDisk(state, other));
  assertInvariant(
    others.length * 2 > countReplicas(state, task),
    `${id} was withdrawn next to ${others.length} members`,
  );
  return [...fenced, `a member is withdrawn because of ${withdrawal.cause}`];
}

/** Call this after the faults have lasted for a minute. */
export function checkNoMemberStays(state: State, faults: NodeFaults): void {
  for (const task of [...state.tasks()].filter(isAvailable)) {
    const isProtected = state.service(task.serviceId)?.spec.Labels["skein.primary.tcp"] !== undefined;
    if (!isProtected || task.withdrawal !== undefined || !hasBrokenDisk(state, task)) continue;
    const others = listOtherMembers(state, task).filter((other) => isAvailable(other) && !hasBrokenDisk(state, other));
    const isStuck = others.length * 2 > countReplicas(state, task) && !faults.hasEverHadLoss;
    assertInvariant(!isStuck, `${task.id} stays on a broken disk next to ${others.length} ready members`);
  }
}

function listOtherMembers(state: State, { serviceId, slot }: Task): readonly Task[] {
  return state
    .tasksOfService(serviceId)
    .filter((task) => task.slot !== slot && isRunning(task) && task.away === undefined);
}

function countReplicas(state: State, { serviceId }: Task): number {
  return state.service(serviceId)?.spec.Mode.Replicated?.Replicas ?? 1;
}

function hasBrokenDisk(state: State, { nodeId }: Task): boolean {
  const { exhaustedDisks = [], hungDisks = [], readOnlyDisks = [] } = (nodeId && state.node(nodeId)?.description) ?? {};
  return exhaustedDisks.length + hungDisks.length + readOnlyDisks.length > 0;
}
