import type { ClockSkew } from "../node/clock-skew.ts";
import type { NodeDescription, NodeStatus } from "../node/node.ts";
import type { NodeId } from "../shared/id.ts";
import type { TaskReport } from "../task/assignment.ts";

/**
 * An event that the leader derives from node reports or missed heartbeats. Observations and user commands are the
 * inputs to planning.
 */
export type Observation =
  | { readonly kind: "reports"; readonly nodeId: NodeId; readonly reports: readonly TaskReport[] }
  /**
   * Reports that the disk that holds a manager's Raft log is full. If `fullDirectory` is undefined, the disk has free
   * space again.
   */
  | { readonly kind: "logDisk"; readonly nodeId: NodeId; readonly fullDirectory: string | undefined }
  | { readonly kind: "logStall"; readonly nodeId: NodeId; readonly isStalled: boolean; readonly isBlocked: boolean }
  /** Without `skew`, the clock is right again. */
  | { readonly kind: "clockSkew"; readonly nodeId: NodeId; readonly skew?: Omit<ClockSkew, "since"> }
  | {
      /**
       * `ready`: the node opened a session. `disconnected`: the node opened a session, but is a manager that is waiting
       * for its unlock key. `down`: the node's lease expired. `unknown`: the leader changed.
       */
      readonly kind: "nodeStatus";
      readonly nodeId: NodeId;
      readonly state: NodeStatus["state"];
      readonly message: string;
      readonly address?: string;
      readonly dataPathAddress?: string;
      readonly description?: NodeDescription;
    };
