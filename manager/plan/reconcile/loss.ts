import { type Instant, never } from "../../../base/clock.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getEncryptionProblem, isOnEncryptedNetwork } from "../../../model/network/encryption.ts";
import { isImmediateDrain, type Node } from "../../../model/node/node.ts";
import type { Service } from "../../../model/service/service.ts";
import { isAssigned, isTerminal, type Task } from "../../../model/task/task.ts";
import { constraintsOf, meets } from "../../../scheduler/constraint.ts";
import type { Slot } from "../index/slot.ts";
import { isWaitingAtHome } from "../place/home.ts";
import type { Allowance } from "./availability.ts";
import { givenUpAt, isHeld } from "./away.ts";
import { isOutdated } from "./outdated.ts";
import { isBarred } from "./take-over.ts";

/** What `judge` and `repair` need to know besides the slot. */
export interface Moment {
  readonly service: Service;
  readonly view: View;
  readonly now: Instant;
  readonly allowance: Allowance;
}

/** Why a wanted task has to be replaced: it ended, or its node may or can no longer run it. */
export type Loss = "ended" | "gone" | "down" | "away" | "evicted" | Displacement;

/** The task's node is up and still runs it, but should no longer. */
type Displacement = "drained" | "unfit" | "crowded";

export interface Judged {
  readonly task: Task;
  /** The task's node, if it has one that is still a member. */
  readonly node: Node | undefined;
  readonly loss: Loss | undefined;
}

/** The slot's wanted tasks, and what is wrong with them. */
export function judge(slot: Slot, moment: Moment): readonly Judged[] {
  return slot.wanted.map((task) => {
    const node = task.nodeId === undefined ? undefined : moment.view.node(task.nodeId);
    return { task, node, loss: lossOf(task, node, slot, moment) };
  });
}

function lossOf(task: Task, node: Node | undefined, slot: Slot, { service, view, now }: Moment): Loss | undefined {
  if (task.status.state === "orphaned") return "gone";
  if (isTerminal(task)) return task.away === undefined ? "ended" : "gone";
  if (task.nodeId === undefined || isWaitingAtHome(task, service, view)) return undefined;
  if (task.homeId !== undefined && !isAssigned(task)) return "gone";
  if (node === undefined) return "gone";
  if (node.status.state === "down") {
    // A global service's task cannot go elsewhere: it goes on when the node returns.
    if (slot.nodeId !== undefined) return undefined;
    // A task that has not been started yet can just as well wait on another node.
    if (task.desiredState === "ready") return "down";
    // Users who drain a node that is down do not expect it to return.
    if (node.spec.Availability === "drain" && givenUpAt(service, node) < never) return "down";
    return isHeld(service, node, now) ? undefined : "away";
  }
  // If the policy restarts nothing, no other task would take the place of this one.
  if (task.spec.RestartPolicy?.Condition !== "none" && isBarred(task, view)) return "down";
  if (node.spec.Availability === "drain") return isImmediateDrain(node) ? "evicted" : "drained";
  if (task.crowded === true) return "crowded";
  if (lacksEncryption(task, node, view)) return "unfit";
  const constraints = constraintsOf(task.spec);
  if (constraints.length === 0 || node.spec.Availability === "pause") return undefined;
  if (meets(constraints, node)) return undefined;
  // If an update took away nothing but the constraint, the task was not replaced, and may stay where it is.
  return task.specVersion === service.specVersion || isOutdated(task, service, view) ? "unfit" : undefined;
}

/** Whether the task reaches nobody on one of its networks, because its node cannot encrypt any more. */
function lacksEncryption(task: Task, node: Node, view: View): boolean {
  if (getEncryptionProblem(node) === undefined || !isAssigned(task)) return false;
  return node.status.state === "ready" && isOnEncryptedNetwork(task.spec, view);
}

/** Whether the task has to leave its node, but can go on running there until another runs in its place. */
export function isDisplaced(loss: Loss | undefined): loss is Displacement {
  return loss === "drained" || loss === "unfit" || loss === "crowded";
}

/** Whether the service loses the task in any case, whatever the planner decides. */
export function isLostAnyway({ node, loss }: Judged): boolean {
  return node?.status.state === "down" || (loss !== undefined && !isDisplaced(loss));
}
