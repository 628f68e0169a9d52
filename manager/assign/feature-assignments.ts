import type { NodeId, ServiceId } from "../../base/id.ts";
import type { Change } from "../../model/cluster/view.ts";
import type { Node } from "../../model/node/node.ts";
import type { AssignmentItem, TaskItem } from "../../model/task/assignment.ts";
import type { Task } from "../../model/task/task.ts";
import type { IndexedView } from "../store/reads.ts";
import type { FaultGuard } from "./fault-guard.ts";
import type { SharedPart } from "./shared-part.ts";

/** The items that a feature adds to each node's assignments. */
export interface FeatureAssignments {
  /** Returns the tasks without a row that the feature runs on the node. The node gets their images, secrets and configs. */
  readonly listTasks?: (view: IndexedView, node: Node) => readonly Task[];
  readonly buildItems?: (view: IndexedView, node: Node, context: ItemContext) => readonly AssignmentItem[];
  /** Returns the nodes whose items may have changed. Called for every Raft entry, so it must be fast. */
  readonly findAffectedNodes?: (view: IndexedView, changes: readonly RowChange[]) => Iterable<NodeId>;
  /** Builds the items that all ingress nodes share. */
  readonly createProxy?: (view: IndexedView, guard: FaultGuard) => ProxyAssignments;
}

export interface ProxyAssignments {
  /** Returns undefined if the node runs no proxy. */
  getPart(view: IndexedView, nodeId: NodeId): SharedPart | undefined;
  /** Returns true if the items or the set of ingress nodes have changed. */
  update(view: IndexedView, changes: readonly RowChange[], changedServices: Iterable<ServiceId>): boolean;
}

export interface ItemContext {
  /** The tasks that have not finished, including the results of `listTasks`. */
  readonly tasks: readonly Task[];
  readonly buildTaskItem: (task: Task) => TaskItem;
  readonly guard: FaultGuard;
}

export type RowChange = Change extends infer One
  ? One extends { row?: infer Row }
    ? One & { readonly before?: Row }
    : never
  : never;
