import type { Clock } from "../../base/clock.ts";
import type { View } from "../../model/cluster/view.ts";
import type { skein } from "../../proto/gen/skein.js";
import type { Log, RaftStatus } from "../../raft/io/types.ts";
import type { ManagerOptions } from "./manager.ts";

export type PingResponse = skein.v1.PingResponse.$Properties;

/** A feature's background work on every manager. Unlike a controller, a monitor needs no leader, and cannot write rows. */
export interface ManagerMonitor {
  /** Runs until the signal aborts. A rejection is fatal. */
  run(signal: AbortSignal): Promise<void>;
  /** Returns the state that the monitor shares with the other managers. */
  getPingFields(): PingResponse;
}

export type MonitorStatus = Pick<
  RaftStatus,
  "id" | "conflict" | "members" | "role" | "appliedIndex" | "lastEntry" | "matchIndexes"
>;

export interface MonitorPort {
  readonly options: Pick<ManagerOptions, "clusterId" | "quorumAlertPath">;
  readonly view: () => View;
  readonly status: () => MonitorStatus;
  /**
   * Returns the monotonic time at which this manager lost its leader, or -Infinity if it has had no leader since it
   * started.
   */
  readonly leaderlessSince: () => number | undefined;
  /** Rejects if the manager at this address does not respond. */
  readonly ping: (address: string, signal: AbortSignal) => Promise<PingResponse>;
  readonly clock: Clock;
  readonly log: Log;
}
