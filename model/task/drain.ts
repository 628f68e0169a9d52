import type { TaskId } from "../../base/id.ts";

/** The topic of a DrainRequest. The node replies once its load balancers no longer use any of the tasks. */
export const drainTopic = "drain";

export interface DrainRequest {
  readonly taskIds: readonly TaskId[];
}

/** How long the leader waits for all nodes to confirm that their load balancers no longer use a stopping task. */
export const drainTimeoutMs = 5_000;
/** The fixed delay used for older nodes, which do not send a confirmation. */
export const drainOlderNodeMs = 2_000;
