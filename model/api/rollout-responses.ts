import type { Service, UpdateStatus } from "./responses.ts";

/** An entry of `GET /services?rollout=true`, which is a Skein extension. */
export interface ServiceWithRollout extends Service {
  readonly RolloutStatus: RolloutStatus;
}

/** Limits a rollout to the effect of one command. The query parameter `scope` is a JSON list of these. */
export interface RolloutScope {
  readonly id: string;
  /** The `StartedAt` time of the update that preceded the command. That update's result is ignored. */
  readonly previousUpdateStartTime?: string | undefined;
  /** The user requested a rollback, so a completed rollback is a success. */
  readonly isRollback?: boolean;
  /** The command only scaled or started the service, and does not wait for a release command or for canary tasks. */
  readonly ignoresReleaseAndCanary?: boolean;
  /**
   * The slot whose data the command has replaced, or 0 for a global service. Only this slot counts. Its task must keep
   * running, so even exit code 0 is a failure.
   */
  readonly restoredSlot?: number;
  /** The time when the restore ended. The rollout fails if several tasks that were created since then have exited. */
  readonly restoredAt?: string | undefined;
}

/**
 * - `monitoring`: all replicas run, but the monitor period has not ended.
 * - `failed`: a replica has failed, and will not be restarted.
 * - `crash-loop`: a replica keeps exiting, although none of the other listed services is still starting.
 */
type RolloutState = "starting" | "monitoring" | "converged" | "failed" | "crash-loop";

/** Everything that a client prints while it waits for a service. */
export interface RolloutStatus {
  /** `State` and `Message` describe the replicas alone. */
  readonly State: RolloutState;
  readonly Message?: string;
  /** Covers the update too. `held`: the canary tasks run, and the update waits for a promotion. */
  readonly Outcome: RolloutState | "held";
  /** Why the rollout has failed. Already set while a failed update is being rolled back. */
  readonly Failure?: string;
  /**
   * `updated` during a rolling update, whose counts omit the tasks that it has not replaced yet. For `stopped`, `Done`
   * counts the tasks that are left. For `scheduled`, no command waits for the counts.
   */
  readonly Goal: "running" | "updated" | "complete" | "stopped" | "scheduled";
  readonly Done: number;
  readonly Desired: number;
  readonly Replicas: readonly ReplicaStatus[];
  readonly Note?: RolloutNote;
  /** Completes "Waiting for", if nothing else explains why the rollout has paused for a second. */
  readonly WaitingFor?: string;
  /** Set while the replicas wait for a release command or for canary tasks. */
  readonly Phase?: NonNullable<UpdateStatus["Phase"]>;
  /** The task of a release command that has not succeeded, or whose update still waits for another release command. */
  readonly ReleaseTaskID?: string;
}

export interface RolloutNote {
  readonly Kind: "update" | "rollback" | "preparation" | "primary" | "run" | "slot" | "proxies";
  readonly Text: string;
}

/** A replica is identified by its slot, or by its node if the service is global. */
export interface ReplicaStatus {
  readonly Name: string;
  /** The state of the replica's newest task. */
  readonly State: string;
  readonly IsDone: boolean;
  readonly Error?: string;
  /** Set if `Error` contains a changing duration. It stays the same as long as only the duration changes. */
  readonly ErrorID?: string;
  /** Set only if the image pull is slow. */
  readonly PullProgress?: string;
  /** Set if the newest task uses a cached image because its pull failed, or if the service ignores its stop signal. */
  readonly Warning?: string;
  /** Set if the replica is not running, and its last task has exited on its own. */
  readonly Crash?: Crash;
}

export interface Crash {
  readonly TaskID: string;
  readonly Error: string;
}
