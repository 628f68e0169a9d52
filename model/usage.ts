import type { Instant } from "../base/clock.ts";

/** What a task or a machine has used since it started: seconds of one core, and bytes of disks and networks. */
export interface Counters {
  readonly cpu: number;
  readonly read: number;
  readonly written: number;
  readonly received: number;
  readonly sent: number;
}

/** The counters per second, so that `cpu` is in cores, and the bytes that are in use. */
export interface Usage extends Counters {
  /** Without the files that the kernel keeps in memory only while nobody else needs it. */
  readonly memory: number;
  /** Of the engine's disk. Always 0 for tasks. */
  readonly disk: number;
}

export interface MachineUsage {
  readonly usage: Usage;
  readonly counters: Counters;
  readonly diskSize: number;
}

export interface TaskUsage {
  readonly id: string;
  readonly usage: Usage;
  readonly counters: Counters;
  /** Processes that the kernel has killed for lack of memory. */
  readonly oomKills: number;
}

/** A node's reply on the topic `usage`: what was used in the last seconds. */
export interface CurrentUsage {
  readonly machine: MachineUsage;
  readonly tasks: readonly TaskUsage[];
}

/** A node's reply on the topic `usage-history`, which is asked with the `now` of the former reply, or with 0. */
export interface PastUsage {
  /** By the node's clock, like the steps of the series. */
  readonly now: Instant;
  /** In the last minute. */
  readonly machine: MachineUsage;
  readonly series: readonly PackedSeries[];
}

export type Span = "hour" | "day";

/** The history of one task as it is sent and saved. For the machine itself both ids are "". */
export interface PackedSeries extends Readonly<Record<Span, PackedTrack>> {
  readonly task: string;
  readonly service: string;
}

export interface PackedTrack {
  /** The step of the first sample, counted from 1970. */
  readonly first: number;
  /** In base64. */
  readonly samples: string;
}

/** `GET /skein/v1/{nodes,services,tasks}/{id}/usage`. */
export interface UsageChart {
  /** When the first step began. */
  readonly from: Instant;
  readonly stepMs: number;
  /** The mean of each step; null where nothing was measured. */
  readonly steps: readonly (Usage | null)[];
}

/** An item of `GET /skein/v1/usage/nodes`. */
export interface NodeUse extends Usage {
  readonly id: string;
  readonly diskSize: number;
}

/** An item of `GET /skein/v1/usage/tasks`. */
export interface TaskUse extends Omit<Usage, "disk"> {
  readonly id: string;
  /** The node's memory, if the task has no limit. */
  readonly memoryLimit: number;
}
