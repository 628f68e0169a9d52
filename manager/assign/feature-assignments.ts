import type { Change } from "../../model/cluster/view.ts";
import type { Node } from "../../model/node/node.ts";
import type { Service } from "../../model/service/service.ts";
import type { NodeId, ServiceId } from "../../model/shared/id.ts";
import type { AssignmentItem, TaskItem } from "../../model/task/assignment.ts";
import type { Task } from "../../model/task/task.ts";
import type { IndexedView } from "../store/reads.ts";
import type { FaultGuard } from "./fault-guard.ts";
import type { SharedPart } from "./shared-part.ts";

/** The items that a feature adds to each node's assignments. */
export interface FeatureAssignments {
  /** Returns the work that the node runs for the feature. */
  readonly listJobs?: (view: IndexedView, node: Node, buildTaskItem: (task: Task) => TaskItem) => readonly NodeJob[];
  /** Returns the assignment of a task with the feature's fields. */
  readonly extendTask?: (view: IndexedView, service: Service | undefined, task: Task, item: TaskItem) => TaskItem;
  /** Returns any other items. `tasks` are the node's unfinished tasks, including the tasks of jobs. */
  readonly buildItems?: (view: IndexedView, node: Node, tasks: readonly Task[]) => readonly AssignmentItem[];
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

interface NodeJob {
  readonly item: AssignmentItem;
  /** A task without a row that the job runs. The node also gets its image, secrets and configs. */
  readonly task?: Task;
}

export type RowChange = Change extends infer One
  ? One extends { row?: infer Row }
    ? One & { readonly before?: Row }
    : never
  : never;
