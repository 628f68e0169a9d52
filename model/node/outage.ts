import type { NodeId, ServiceId } from "../shared/id.ts";

/** The predicted effect of a node outage on one service. */
export interface ServiceOutage {
  readonly serviceId: ServiceId;
  /** The number of the service's tasks on the node. */
  readonly tasks: number;
  /** The number of tasks that would be rescheduled, by destination node. */
  readonly moves: ReadonlyMap<NodeId, number>;
  /** The reasons why the remaining tasks could not be rescheduled. */
  readonly reasons: readonly string[];
}

/** The kind of outage to simulate. */
export type OutageCause = "failure" | "drain";
