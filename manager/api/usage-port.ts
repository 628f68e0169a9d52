import type { NodeId, ServiceId, TaskId } from "../../base/id.ts";
import type { CurrentUsage, MachineUsage, Span, UsageChart } from "../../model/usage/usage.ts";

/** All tasks of a service together, one task, or a whole machine. */
export type UsageSubject = { readonly service: ServiceId } | { readonly node: NodeId; readonly task?: TaskId };

/**
 * What nodes and tasks use. Nodes that do not answer, or whose version cannot, are left out. It knows nothing of rights:
 * routes ask only about rows that their caller sees.
 */
export interface UsagePort {
  /** Asks these nodes what was used in the last seconds. */
  current(nodes: readonly NodeId[]): Promise<ReadonlyMap<NodeId, CurrentUsage>>;
  /** What each machine used in the last minute. */
  machines(): Promise<ReadonlyMap<NodeId, MachineUsage>>;
  chart(subject: UsageSubject, span: Span): Promise<UsageChart>;
}
