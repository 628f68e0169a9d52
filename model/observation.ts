import type { NodeId } from "../base/id.ts";
import type { TaskReport } from "./assignment.ts";
import type { NodeDescription, NodeStatus } from "./node.ts";

/**
 * What the leader learns from nodes, or from their silence. It is input for the leader's decisions, like the users'
 * commands.
 */
export type Observation =
  | { readonly kind: "reports"; readonly nodeId: NodeId; readonly reports: readonly TaskReport[] }
  /** A manager has no space left for its Raft log in `fullDirectory`, or has space again. */
  | { readonly kind: "logDisk"; readonly nodeId: NodeId; readonly fullDirectory: string | undefined }
  | {
      /**
       * `ready`: a session was opened. `disconnected`: a locked manager opened it. `down`: its lease has run out.
       * `unknown`: the leader has changed.
       */
      readonly kind: "nodeStatus";
      readonly nodeId: NodeId;
      readonly state: NodeStatus["state"];
      readonly message: string;
      readonly address?: string;
      readonly dataPathAddress?: string;
      readonly description?: NodeDescription;
    };
