import type { TaskId } from "../base/id.ts";

/** The topic of a DrainRequest. The node replies when its load balancers use none of the tasks. */
export const drainTopic = "drain";

export interface DrainRequest {
  readonly taskIds: readonly TaskId[];
}

/** How long the leader waits for all nodes to confirm that their load balancers no longer use a stopping task. */
export const drainTimeoutMs = 5_000;
/** How long the leader waits instead for a node of an older version, which sends no confirmation. */
export const drainOlderNodeMs = 2_000;
