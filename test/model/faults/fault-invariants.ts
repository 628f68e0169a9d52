import type { AppliedChange, State } from "../../../manager/store/state.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { keepsVolumes } from "../../../model/labels/volume-affinity.ts";
import type { ConditionKind } from "../../../model/node/condition.ts";
import type { Node } from "../../../model/node/node.ts";
import { getServingService, isReplica } from "../../../model/release/hold.ts";
import { isCommand } from "../../../model/task/role.ts";
import { isAssigned, isAvailable, isDesiredAlive, isLive, type Task } from "../../../model/task/task.ts";
import { getConstraints, satisfiesConstraints } from "../../../scheduler/constraint.ts";
import { assertInvariant } from "../invariant.ts";
import { checkNoMemberStays, checkWithdrawal } from "../members/withdrawal-invariants.ts";
import type { FaultKind, NodeFaults } from "./node-faults.ts";

/** The real fault without which a condition must not take effect. */
const causes: Partial<Record<ConditionKind, FaultKind>> = {
  "runtime-hung": "hang",
  "no-data-path": "isolated",
  "disk-hung": "frozen",
  "starts-fail": "starts",
  "low-memory": "memory",
};

/** Checks the safeguards of node conditions against the real faults, and adds each situation that occurs to `reached`. */
export class FaultInvariants {
  readonly #faults: NodeFaults;
  readonly #reached: Set<string>;

  constructor(faults: NodeFaults, reached = new Set<string>()) {
    this.#faults = faults;
    this.#reached = reached;
  }

  checkEntry(state: State, changes: readonly AppliedChange[]): void {
    for (const { change, before } of changes) {
      if (change.table === "node" && change.row !== undefined) this.#checkConditions(change.row);
      // The cast is safe because this is a task change.
      if (change.table === "task" && change.row !== undefined)
        this.#checkTask(state, change.row, before as Task | undefined);
    }
  }

  /** Checks that stateless tasks are leaving hung nodes. Call this after the faults have lasted for a minute. */
  checkReaction(state: State): void {
    checkNoMemberStays(state, this.#faults);
    for (const node of state.nodes()) {
      if (node.status.state !== "ready" || !this.#faults.has(node.id, "hang")) continue;
      for (const task of state.tasksOfNode(node.id).filter((other) => isAvailable(other) && isReplica(other))) {
        if (!isInMinority(state, "runtime-hung")) this.#reached.add("task stays during a widespread fault");
        else if (!mayRunTwice(state, task)) this.#reached.add("pinned task stays on a hung node");
        else if (task.spec.ContainerSpec.Mounts === undefined && hasNoOtherReasonToMove(task, node)) {
          const slot = state.tasksOfService(task.serviceId).filter((other) => other.slot === task.slot);
          assertInvariant(
            slot.filter(isDesiredAlive).length > 1,
            `${task.id} stays on a hung node without a successor`,
          );
        }
      }
    }
  }

  /** Checks a container that exited without a leader. `Storage` checks the data of every container that starts. */
  checkLocalRestart(state: State, task: Task, isRestarted: boolean): void {
    const runsOnce =
      task.jobIteration !== undefined || isCommand(task) || task.spec.RestartPolicy?.Condition === "none";
    assertInvariant(!(runsOnce && isRestarted), `${task.id} ran twice without a leader`);
    const service = state.service(task.serviceId);
    const hasData = service !== undefined && keepsVolumes(getServingService(service).spec);
    const kind = runsOnce ? "one-time" : hasData ? "stateful" : "stateless";
    this.#reached.add(`${kind} task ${isRestarted ? "restarts" : "stays down"} without a leader`);
  }

  #checkConditions({ id, conditions = [] }: Node): void {
    for (const { kind, state } of conditions) {
      this.#reached.add(`${kind} ${state}`);
      const cause = causes[kind];
      if (state === "active" && cause !== undefined)
        assertInvariant(this.#faults.hasEverHad(id, cause), `the healthy node ${id} has the condition ${kind}`);
    }
  }

  #checkTask(state: State, task: Task, before: Task | undefined): void {
    for (const situation of checkWithdrawal(state, this.#faults, task, before)) this.#reached.add(situation);
    if (before === undefined && task.replaces?.reason === "evacuation") this.#checkEvacuation(state, task);
    // A hung node is the last resort of other tasks, but a move to such a node gains nothing.
    if (
      task.replaces?.reason === "evacuation" &&
      isLive(task) &&
      isAssigned(task) &&
      (before === undefined || !isAssigned(before))
    )
      assertInvariant(!isActive(getNode(state, task), "runtime-hung"), `${task.id} was moved to a hung node`);
    const { failedOn = [] } = task.restart ?? {};
    assertInvariant(failedOn.length <= 2, `${task.id} follows ${failedOn.length} retries without a backoff`);
    if (isAvailable(task) && failedOn.some((id) => this.#faults.has(id, "mount")))
      this.#reached.add("task with a broken mount starts elsewhere");
  }

  #checkEvacuation(state: State, { replaces }: Task): void {
    const old = replaces && state.task(replaces.taskId);
    const node = old && getNode(state, old);
    if (old === undefined || node === undefined || !hasNoOtherReasonToMove(old, node)) return;
    const kind = (["runtime-hung", "no-data-path", "disk-hung", "packet-loss"] as const).find((other) =>
      isActive(node, other),
    );
    assertInvariant(kind !== undefined, `${old.id} was moved off the healthy node ${node.id}`);
    assertInvariant(isInMinority(state, kind), `${old.id} was moved although half of the nodes have ${kind}`);
    assertInvariant(mayRunTwice(state, old), `${old.id} was moved although it must not run twice`);
    this.#reached.add(`task leaves because of ${kind}`);
  }
}

/** Whether a successor may start although this task has not stopped, because its node cannot stop any task. */
export function isLeftOnHungNode(state: State, task: Task): boolean {
  const node = getNode(state, task);
  return (isActive(node, "runtime-hung") || isActive(node, "disk-hung")) && mayRunTwice(state, task);
}

function hasNoOtherReasonToMove(task: Task, node: Node): boolean {
  return (
    node.spec.Availability !== "drain" && task.crowded !== true && satisfiesConstraints(getConstraints(task.spec), node)
  );
}

function mayRunTwice(state: State, task: Task): boolean {
  const service = state.service(task.serviceId);
  if (service === undefined || task.spec.RestartPolicy?.Condition === "none") return false;
  const { spec } = getServingService(service);
  const hasData = keepsVolumes(spec) && (task.spec.ContainerSpec.Mounts ?? []).length > 0;
  return spec.Mode.Replicated !== undefined && !hasData && getServiceSettings(spec).onLost.kind === "replace";
}

function isInMinority(state: State, kind: ConditionKind | undefined): boolean {
  const nodes = [...state.nodes()].filter(({ status }) => status.state !== "down");
  const affected = nodes.filter(({ conditions }) => conditions?.some((other) => other.kind === kind)).length;
  // The healthy node of a pair outweighs a node that reports its own hang.
  const isHang = kind === "runtime-hung" || kind === "disk-hung";
  return affected * 2 < nodes.length || (isHang && affected === 1 && nodes.length === 2);
}

function isActive(node: Node | undefined, kind: ConditionKind): boolean {
  return node?.conditions?.some((condition) => condition.kind === kind && condition.state === "active") === true;
}

function getNode(state: State, { nodeId }: Task): Node | undefined {
  return nodeId && state.node(nodeId);
}
