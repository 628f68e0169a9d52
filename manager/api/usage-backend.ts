import type { NodeId, ServiceId, TaskId } from "../../base/id.ts";
import type { CurrentUsage, MachineUsage, Span, UsageChart } from "../../model/usage/usage.ts";

/** The subject of a usage chart: a service (summed over its tasks), a task, or a whole host. */
export type UsageSubject = { readonly service: ServiceId } | { readonly node: NodeId; readonly task?: TaskId };

/**
 * Provides the resource usage of nodes and tasks. Nodes that are unresponsive or too old are omitted. It does no access
 * control, so routes must request only objects that the caller may see.
 */
export interface UsageBackend {
  /** Requests the usage over the last few seconds from these nodes. */
  current(nodes: readonly NodeId[]): Promise<ReadonlyMap<NodeId, CurrentUsage>>;
  /** Returns each host's usage over the last minute. */
  machines(): Promise<ReadonlyMap<NodeId, MachineUsage>>;
  chart(subject: UsageSubject, span: Span): Promise<UsageChart>;
}
