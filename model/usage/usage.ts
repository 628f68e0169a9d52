import type { Instant } from "../../base/clock.ts";
import type { Parsed } from "../parse/schema.ts";
import type {
  currentUsageSchema,
  historicalUsageSchema,
  hostUsageSchema,
  taskUsageSchema,
} from "../parse/usage-message.ts";

/** Cumulative usage since a task or host started: CPU in core-seconds, and disk and network I/O in bytes. */
export interface Counters {
  readonly cpu: number;
  readonly read: number;
  readonly written: number;
  readonly received: number;
  readonly sent: number;
}

/** The per-second rates of the counters (so `cpu` is in cores), plus current memory and disk usage in bytes. */
export interface Usage extends Counters {
  /** Excludes reclaimable page cache. */
  readonly memory: number;
  /** Bytes used on the engine's disk. Always 0 for tasks. */
  readonly disk: number;
}

export type HostUsage = Parsed<typeof hostUsageSchema>;

export type TaskUsage = Parsed<typeof taskUsageSchema>;

/** A node's reply on the `usage` topic: its resource usage over the last few seconds. */
export type CurrentUsage = Parsed<typeof currentUsageSchema>;

/**
 * A node's reply on the `usage-history` topic. The request contains the `now` value of the previous reply, or 0 if
 * there was no previous reply.
 */
export type HistoricalUsage = Parsed<typeof historicalUsageSchema>;

export type Span = "hour" | "day";

/**
 * One task's usage history, in the format that is sent and stored. For the history of the host itself, both IDs are "".
 */
export interface PackedSeries extends Readonly<Record<Span, PackedTrack>> {
  readonly task: string;
  readonly service: string;
}

export interface PackedTrack {
  /** The time step of the first sample, counted in steps since the Unix epoch. */
  readonly first: number;
  /** Base64-encoded. */
  readonly samples: string;
}

/** `GET /skein/v1/{nodes,services,tasks}/{id}/usage`. */
export interface UsageChart {
  /** The start time of the first step. */
  readonly from: Instant;
  readonly stepMs: number;
  /** The average usage in each time step, or null if nothing was measured in that step. */
  readonly steps: readonly (Usage | null)[];
}

/** An item of `GET /skein/v1/usage/nodes`. */
export interface NodeUsageSummary extends Usage {
  readonly id: string;
  readonly diskSize: number;
}

/** An item of `GET /skein/v1/usage/tasks`. */
export interface TaskUsageSummary extends Omit<Usage, "disk"> {
  readonly id: string;
  /** Defaults to the node's memory if the task has no limit. */
  readonly memoryLimit: number;
}
