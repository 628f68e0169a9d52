import type { NodeId } from "../shared/id.ts";

/** Explains whether a node could run the next task of a service. */
export interface NodePlacementResult {
  readonly nodeId: NodeId;
  readonly hostname: string;
  /** The number of the service's live tasks on the node. */
  readonly tasks: number;
  /** Every reason why the node is ineligible. Empty if the node could run the task. */
  readonly reasons: readonly string[];
}
