import type { Instant } from "../../base/clock.ts";
import type { Meta } from "../cluster/meta.ts";
import type { ScaleState } from "../labels/features/autoscaling.ts";
import type { UpdateHold } from "../release/hold.ts";
import type { NetworkId, NodeId, ServiceId } from "../shared/id.ts";
import type { StandaloneState } from "../task/standalone.ts";
import type { VolumeMove } from "../volume/move.ts";
import type { Failover } from "../volume/standby.ts";
import type { ComposeOrigin } from "./compose-origin.ts";
import type { FollowState } from "./follow.ts";
import type { JobRuns } from "./job-run.ts";
import type { RebalanceStatus } from "./rebalance.ts";
import type { Revision } from "./revision.ts";
import type { SlotLock } from "./slot-lock.ts";
import type { PortConfig, ServiceMode, ServiceSpec } from "./spec.ts";
import type { AutomaticRollback, UpdateFailure } from "./update-failure.ts";

/** The parts of a spec that determine its tasks. */
export type TaskConfig = Pick<ServiceSpec, "TaskTemplate" | "Networks" | "EndpointSpec">;

/** A spec whose task config cannot be read. `TaskTemplate` stays required, so that no writer can leave it out. */
export type SharedSpec = Omit<ServiceSpec, keyof TaskConfig> & { readonly TaskTemplate: unknown };

/** A service for which the reader has chosen one of its task configs. */
export interface ConfiguredService extends Service {
  readonly spec: ServiceSpec;
}

/**
 * A stored service. During a held update it has two task configs: the replicas run one, and the other waits for a
 * release command or a canary. This type therefore hides the task config, and each reader must choose with
 * `getServingService`, `getRequestedService` or `listConfigs`.
 */
export interface Service {
  readonly id: ServiceId;
  readonly meta: Meta;
  readonly spec: SharedSpec;
  /**
   * Incremented when TaskTemplate or EndpointSpec changes, starting at 1. A task with an older version is out of date.
   */
  readonly specVersion: number;
  readonly previousSpec?: ServiceSpec;
  readonly previousSpecVersion?: number;
  /** The ports of the HTTP routes of older specs whose tasks may still be running. Read it with `getTaskPort`. */
  readonly olderRoutePorts?: readonly {
    readonly specVersion: number;
    readonly routes: readonly { readonly name: string; readonly port: number }[];
  }[];
  /**
   * The current revision. Absent if the spec has never changed. `revisions` holds the revision history without the
   * current revision, sorted by number.
   */
  readonly revision?: Pick<Revision, "number" | "at" | "by" | "base">;
  readonly revisions?: readonly Revision[];
  readonly endpoint: ServiceEndpoint;
  readonly updateStatus?: UpdateStatus;
  /**
   * The last automatic rollback. The record is kept until a user dismisses it or makes another change that replaces the
   * service's tasks. It is not part of `updateStatus`, because scaling resets that field. Read it with
   * `getAutomaticRollback`.
   */
  readonly automaticRollback?: AutomaticRollback;
  /** Incremented for each job run. A run is started by a service update or by the job's schedule. */
  readonly jobIteration?: number;
  readonly jobLastExecution?: Instant;
  /** The run state of a scheduled job. */
  readonly runs?: JobRuns;
  /** The host paths for which the leader has searched the nodes before the first task. */
  readonly searchedPaths?: readonly string[];
  /** The current or most recent move of the service's volumes to another node. */
  readonly move?: VolumeMove;
  readonly failover?: Failover;
  /** The replicas that are kept stopped while their volumes are copied or replaced. */
  readonly holds?: readonly SlotLock[];
  /** Registry credentials as the client sent them (X-Registry-Auth, base64url); never shown to clients. */
  readonly registryAuth?: string;
  /** The credentials of previousSpec, for `registryAuthFrom=previous-spec`. */
  readonly previousRegistryAuth?: string;
  /** The time when the service was last started after a stop. Tasks from before this time are ignored. */
  readonly startedAt?: Instant;
  /** The last stop command, and the value of `startedAt` at that time. Read it with `getStopCause`. */
  readonly lastStop?: { readonly by: "stack" | "service"; readonly startedAt: Instant };
  /**
   * The slot numbers that the service had when it was last stopped or updated, oldest first. Starting and scaling up
   * reuse these slots, and scaling down keeps the first ones, because the slot number determines which volume data a
   * task gets.
   */
  readonly stoppedSlots?: readonly number[];
  readonly rebalance?: RebalanceStatus;
  /** The autoscaling state, if the service is autoscaled. */
  readonly scale?: ScaleState;
  /**
   * The state of automatic image updates (`skein.follow`). It is kept after the label is removed, to preserve the list
   * of rolled-back digests.
   */
  readonly follow?: FollowState;
  /** Absent if no deploy has recorded the compose file of the service. */
  readonly composeFile?: ComposeOrigin;
  /** The access labels that an upgrade has set to `off`, and that deploys keep. */
  readonly keptOpenLabels?: readonly string[];
  readonly restrictedNames?: readonly RestrictedName[];
  /** Set if this service represents a standalone container on the given node. Such a service is hidden from clients. */
  readonly attachedTo?: NodeId;
  /** Set together with `attachedTo`. */
  readonly standalone?: StandaloneState;
  /**
   * The time when a user removed the service. The service is hidden from clients while its tasks stop, and is deleted
   * together with its last task.
   */
  readonly removedAt?: Instant;
}

interface ServiceEndpoint {
  /** The ports from the spec, including automatically allocated published ports. */
  readonly ports: readonly PortConfig[];
  readonly virtualIps: readonly VirtualIp[];
}

export interface VirtualIp {
  readonly networkId: NetworkId;
  /** Includes the prefix length, such as "10.0.1.2/24". */
  readonly address: string;
  /** Set on dual-stack networks. Includes the prefix length. */
  readonly ipv6Address?: string;
}

export interface UpdateStatus {
  readonly state: "updating" | "paused" | "completed" | "rollback_started" | "rollback_paused" | "rollback_completed";
  readonly startedAt: Instant;
  readonly completedAt?: Instant;
  readonly message: string;
  /**
   * The root cause of a paused update. It is stored separately because `message` uses Docker's wording, which only
   * names the failed task. See `getUpdateFailure`.
   */
  readonly failure?: UpdateFailure;
  /** Set while the update waits for its release command or for the promotion of its canary tasks. */
  readonly hold?: UpdateHold;
  /**
   * Set if a failed release command or canary update caused an automatic rollback. The field is present during and
   * after that rollback.
   */
  readonly failedHold?: UpdateHold;
}

export type Mode =
  | { readonly kind: "replicated"; readonly replicas: number }
  | { readonly kind: "global" }
  | { readonly kind: "replicated-job"; readonly concurrent: number; readonly completions: number }
  | { readonly kind: "global-job" };

/** Converts the mode to a tagged union and fills in Docker's defaults. */
export function getMode(mode: ServiceMode): Mode {
  if (mode.Global !== undefined) return { kind: "global" };
  if (mode.GlobalJob !== undefined) return { kind: "global-job" };
  if (mode.ReplicatedJob !== undefined) {
    const concurrent = mode.ReplicatedJob.MaxConcurrent ?? 1;
    return { kind: "replicated-job", concurrent, completions: mode.ReplicatedJob.TotalCompletions ?? concurrent };
  }
  return { kind: "replicated", replicas: mode.Replicated?.Replicas ?? 1 };
}

/** Returns the task's display and container name: `web.3.<task>` or, for global services, `web.<node>.<task>`. */
export function formatTaskName(serviceName: string, slot: number, nodeId: string | undefined, taskId: string): string {
  return `${serviceName}.${slot === 0 ? (nodeId ?? "") : slot}.${taskId}`;
}

export function isJob({ Mode }: Pick<ServiceSpec, "Mode">): boolean {
  return Mode.ReplicatedJob !== undefined || Mode.GlobalJob !== undefined;
}

/** Whether the service's update or rollback is paused, other than at the release command or canary stage. */
export function isUpdatePaused({ updateStatus }: Pick<Service, "updateStatus">): boolean {
  if (updateStatus?.hold !== undefined) return false;
  return updateStatus?.state === "paused" || updateStatus?.state === "rollback_paused";
}

/**
 * An alias or hostname that was added by a user who is limited to stacks. Other stacks resolve it to this service only
 * if no other service has the name from an unrestricted user, or has had it for longer.
 */
export interface RestrictedName {
  readonly network: string;
  /** As written in the spec, so a hostname can contain templates. */
  readonly name: string;
  readonly since: Instant;
}
