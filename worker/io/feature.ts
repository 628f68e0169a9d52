import type * as grpc from "@grpc/grpc-js";
import type { Clock, Instant } from "../../base/clock.ts";
import type { KeyedQueue } from "../../base/io/keyed-queue.ts";
import type { NodeDescription } from "../../model/node/node.ts";
import type { Topics } from "../../model/node/query.ts";
import type { TaskId } from "../../model/shared/id.ts";
import type { AssignmentItem, Assignments, TaskItem } from "../../model/task/assignment.ts";
import type { CopyOwner, RestorePointReason } from "../../model/volume/restore-point.ts";
import type { DataPlane } from "../data-plane.ts";
import type { Engine } from "../engine/engine.ts";
import type { ContainerPlan } from "../engine/plan.ts";
import type { TaskFileDirectories } from "./executor/task-files.ts";
import type { TaskRecord } from "./executor/task-record.ts";
import type { ImageSourceFactory } from "./images/manager.ts";
import type { Log } from "./log.ts";
import type { LogOpener } from "./logs/search.ts";
import type { ChannelHandlers, ChannelOpener } from "./session/channels.ts";
import type { VolumeInstaller } from "./volumes/installer/installer.ts";
import type { VolumeDirectory } from "./volumes/local-directory.ts";

/**
 * The worker's side of an optional feature. worker/features/registry.ts lists all features. The hooks are declared in
 * the order in which the worker first calls them.
 */
export interface WorkerFeature {
  /** The handlers for the leader's queries. */
  readonly topics?: Topics;
  readonly channelHandlers?: ChannelHandlers;
  /** Set by the feature that stores the cluster's images on this node. */
  readonly imageStore?: ImageStore;
  /** Finishes work that a previous process left incomplete. No task starts before this hook resolves. */
  recover?(): Promise<void>;
  /** Receives the saved assignments, which may be out of date. */
  restore?(assignments: Assignments): void;
  /** Returns the node description with the feature's fields. */
  describe?(description: NodeDescription): NodeDescription;
  /** Called after each update from the leader. */
  update?(update: AssignmentUpdate): void;
  /** Called each time the worker has checked all containers, which happens several times a minute. */
  onSynced?(): void;
  /** Returns whether the feature is replacing the volume's data. Nothing else may use the volume during that time. */
  isRestoringVolume?(volume: string): boolean;
  /** Fills an empty directory with an earlier version of a volume, if the feature has one. This shortens a transfer. */
  seedVolume?(request: SeedRequest, signal: AbortSignal): Promise<void>;
  /** Set by the feature that stores standby copies. */
  readonly readStandbyCopy?: StandbyCopyReader;
  /** Stores the files of a standby copy as a restore point. */
  keepRestorePoint?(request: RestorePointRequest, signal: AbortSignal): Promise<void>;
  /** Returns the task IDs of the feature's temporary containers. The worker keeps their secrets and configs. */
  listTemporaryTasks?(): readonly string[];
  /** Called before a task's container is removed. The removal waits for this hook, which must not reject. */
  beforeRemove?(task: TaskRecord): Promise<void>;
  /** Returns the feature's copy of a task's log, if it has one. */
  findLog?(task: TaskId): Promise<LogOpener | undefined>;
  /** Resolves when the feature's work has stopped. The host's signal has already aborted. */
  stop?(): Promise<void>;
  /** Called when the node leaves the swarm, before its containers are removed. */
  beforeLeave?(): Promise<void>;
  /** Called when the node leaves the swarm, after its containers have been removed. */
  afterLeave?(): Promise<void>;
}

export interface SeedRequest {
  readonly standbyId: string;
  readonly name: string;
  readonly directory: VolumeDirectory;
}

/** Calls `work` with the directories of these volumes in the copy. Refreshes wait for `work`, and a failover aborts it. */
export type StandbyCopyReader = <Result>(
  copy: { readonly id: string; readonly names: readonly string[] },
  signal: AbortSignal,
  work: (directories: readonly VolumeDirectory[], signal: AbortSignal) => Promise<Result>,
) => Promise<Result>;

export interface RestorePointRequest {
  readonly owner: CopyOwner;
  readonly reason: RestorePointReason;
  readonly captureId: string;
  readonly capturedAt: Instant;
  /** On the leader's clock, like `capturedAt`. */
  readonly now: Instant;
  readonly volumes: readonly { readonly name: string; readonly directory: VolumeDirectory; readonly bytes: number }[];
}

interface AssignmentUpdate {
  readonly assignments: Assignments;
  /** The changed and removed items. */
  readonly changes: readonly AssignmentItem[];
  /** Whether a leader has sent the complete assignments since this process started. */
  readonly isComplete: boolean;
  /** True for the update that first completes the assignments. */
  readonly isFirst: boolean;
}

export interface ImageStore {
  readonly directory: string;
  /** Returns the size of the stored blobs. */
  bytes(): number;
  readonly createSources: ImageSourceFactory;
  /** Yields the chunks of `source`, and also stores them as a temporary blob. */
  keepCopy(source: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array>;
}

/** The parts of the worker that features may use. A feature must not call the methods while it is being created. */
export interface FeatureHost {
  readonly engine: Engine;
  readonly installer: VolumeInstaller;
  readonly dataplane: DataPlane;
  readonly channels: ChannelOpener;
  readonly clock: Clock;
  readonly log: Log;
  /** Aborts when the worker stops. */
  readonly signal: AbortSignal;
  /** The worker's state directory, which is in memory if autolock is enabled. */
  readonly stateDir: string;
  /** skeind's top-level state directory, which is always on disk. */
  readonly daemonStateDir: string;
  readonly directories: TaskFileDirectories;
  /** The procfs mount point. */
  readonly processes: string;
  /** Keeps two features from pausing the same container at once. The key is the container ID. */
  readonly pauseQueue: KeyedQueue;
  assignments(): Assignments;
  /** Resolves when the condition is true. The condition is evaluated whenever the assignments change. */
  waitFor(condition: () => boolean, signal: AbortSignal): Promise<void>;
  listTasks(): Iterable<TaskRecord>;
  /** Returns the ID of the task's container if it is running. */
  findContainer(task: TaskId): string | undefined;
  /** Pulls the image of a task that may move to this node, and prepares the node for its start. */
  pullImage(task: TaskItem, signal: AbortSignal): Promise<void>;
  /** Pulls the task's image, writes its secrets and configs, and returns the settings for creating its container. */
  prepareContainer(task: TaskItem, signal: AbortSignal): Promise<ContainerPlan>;
  /** Removes the files that `prepareContainer` has written. */
  removeTaskFiles(task: TaskId): Promise<void>;
  /** Removes the networks and files that no task needs, without waiting for the next periodic check. */
  cleanUp(): Promise<void>;
  /** Returns whether the installer or a feature is replacing the volume's data. */
  isRestoringVolume(volume: string): boolean;
  seedVolume(request: SeedRequest, signal: AbortSignal): Promise<void>;
  keepRestorePoint(request: RestorePointRequest, signal: AbortSignal): Promise<void>;
  readonly readStandbyCopy: StandbyCopyReader;
  imageStore(): ImageStore | undefined;
  /** Whether the node receives assignments from a leader, and its data plane keeps up with them. */
  isRoutingCurrent(): boolean;
  /** Returns the connection of the current session, if there is a session. */
  leaderClient(): grpc.Client | undefined;
  /** Sends changed fields of the node description to the leader immediately. */
  updateDescription(fields: Partial<NodeDescription>): void;
  /** Reports an unexpected failure, after which the process exits. */
  onFatal(error: unknown): void;
}
