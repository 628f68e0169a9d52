import type { NodeId, ServiceId } from "../base/id.ts";

/** What becomes of a service's tasks on a node that fails. */
export interface ServiceOutage {
  readonly serviceId: ServiceId;
  /** Its tasks on that node. */
  readonly tasks: number;
  /** How many of them start on which other nodes. */
  readonly moves: ReadonlyMap<NodeId, number>;
  /** Why the others do not run until the node is back. */
  readonly reasons: readonly string[];
}

/** Why a node would run its tasks no longer. */
export type OutageCause = "failure" | "drain";
