import type { Readable } from "node:stream";
import type { Labels } from "../../model/cluster/meta.ts";
import type { ReportedVolume, VolumeMetadata, VolumeUsage } from "../../model/cluster/volume.ts";
import type { EngineAttachment, EngineNetwork } from "../../model/network/container-networking.ts";
import type { RegistrySettings } from "../../model/registry/settings.ts";
import type { GenericResource } from "../../model/service/spec.ts";
import type { LimitName } from "../../model/service/unsupported-limits.ts";
import type { ComposeProject, UnusedComposeVolume } from "../../model/stack/compose-takeover.ts";
import type { EngineDiskUsage } from "../../model/usage/disk.ts";
import type { VolumeMark } from "../../model/volume/mark.ts";
import type { RefreshCount } from "../../model/volume/refresh-count.ts";
import type { ContainerState, ContainerStatus, Health } from "../container.ts";
import type { ContainerPlan } from "./plan.ts";

/**
 * The interface to a host's container engine, limited to the methods that a worker needs. All methods throw only
 * EngineError.
 */
export interface Engine {
  readonly volumeStore: VolumeStore;
  readonly compose: ComposeEngine;
  /** Resolves if the engine responds within a few seconds. */
  ping(): Promise<void>;
  /** Resolves when the runtime behind the engine responds. Waits for as long as the engine responds to pings. */
  pingRuntime?(signal: AbortSignal): Promise<void>;
  info(): Promise<EngineInfo>;
  /**
   * Returns a value that changes whenever the engine has stopped all containers: with each start of the engine, or with
   * each boot if live restore is enabled. Throws "away" as soon as the engine has begun to shut down.
   */
  identifyRun(): Promise<string>;
  measureDisk?(signal: AbortSignal): Promise<EngineDiskUsage>;
  /** Returns the ID of the local image with this name, or undefined if there is none. */
  imageId(image: string): Promise<string | undefined>;
  /**
   * Returns the image's registry digest, which is known if the image was pulled or pushed. Returns undefined if the
   * image was only built or loaded locally.
   */
  registryDigest(image: string): Promise<string | undefined>;
  /** Returns the paths that the image declares with `VOLUME`. May throw "absent" if the image does not exist. */
  imageVolumes(image: string): Promise<readonly string[]>;
  /** Pulls an image. The call has no time limit once the registry has responded. */
  pull(image: string, request: PullRequest): Promise<void>;
  /**
   * Removes an image. Throws "conflict" if a container uses the image, or if the image has another tag. Does nothing if
   * the image does not exist.
   */
  removeImage(idOrName: string): Promise<void>;
  /** Returns the tags and the digest references of a local image. The list is empty if the image does not exist. */
  imageNames(idOrName: string): Promise<readonly string[]>;
  /** Adds another name to a local image. The name must include a tag. */
  tagImage(idOrName: string, name: string): Promise<void>;
  /**
   * Removes a name from an image, if the name exists. Removing the last name also removes the image, and throws
   * "conflict" if a container uses that image.
   */
  untagImage(name: string): Promise<void>;
  /**
   * Creates the container on its first network, and returns the container ID. Use `connect` to add the other networks
   * before starting the container. Creation can be slow if a new volume must be populated. With `waitSignal`, the call
   * keeps waiting until that signal aborts or the engine stops responding to pings.
   */
  create(plan: ContainerPlan, waitSignal?: AbortSignal): Promise<string>;
  /** Fills the caches that `create` needs for this spec. The image must be present. */
  prepareCreate?(spec: ContainerPlan["spec"]): Promise<void>;
  /** Applies the container's SELinux label to the given files, which are mounted in the container. */
  relabel?(containerId: string, paths: readonly string[]): Promise<void>;
  connect(containerId: string, attachment: EngineAttachment): Promise<void>;
  /**
   * Starts the container, or does nothing if it is already running. Starting can take long if a remote volume's file
   * server is slow or down. `waitSignal` extends the wait in the same way as for `create`.
   */
  start(containerId: string, waitSignal?: AbortSignal): Promise<void>;
  /** Sends a signal. Does nothing if the container is not running or does not exist. */
  signal(containerId: string, signal: string): Promise<void>;
  /**
   * Pauses the container. The container is unpaused after `maxMs`, or when skeind exits or is killed. Throws "conflict"
   * if the engine rejects the request, for example because the container is already paused.
   */
  pause(containerId: string, maxMs: number): Promise<Pause>;
  /** Returns false if the container was not paused or does not exist. */
  unpause(containerId: string): Promise<boolean>;
  /**
   * Runs a command with `sh -c` in a running container. Aborting the signal kills the command. Errors from `onOutput`
   * are rethrown.
   */
  exec(containerId: string, request: ExecRequest): Promise<ExecResult>;
  /** Runs the container's health check once. The result does not change the container's health status. */
  passesHealthCheck(containerId: string, signal: AbortSignal): Promise<boolean>;
  /** Force-removes the container and its untracked anonymous volumes. Does nothing if the container does not exist. */
  remove(containerId: string): Promise<void>;
  /** Like `events`, but for a single container that has no Skein labels. */
  containerEvents?(containerId: string, signal: AbortSignal): Promise<AsyncIterable<ContainerEvent>>;
  inspect(containerIdOrName: string): Promise<ContainerStatus | undefined>;
  /** Lists all containers with the label, in any state. */
  list(label: string): Promise<readonly ContainerListing[]>;
  /** Lists all running containers, including those that Skein does not manage. */
  listRunning(): Promise<readonly Pick<ContainerStatus, "id" | "name" | "labels" | "mounts">[]>;
  /**
   * Streams the events of all containers that have the given label, until the signal aborts. Throws when the engine
   * becomes unavailable.
   */
  events(label: string, signal: AbortSignal): Promise<AsyncIterable<ContainerEvent>>;
  /** Yields the lines in batches, because a promise for each line would cost more than decoding the line. */
  logs(containerId: string, request: LogRequest, signal: AbortSignal): AsyncIterable<readonly LogLine[]>;
  /**
   * Returns the volume and all containers that mount it, including stopped containers. Returns undefined if the volume
   * does not exist. A tracked host path is a volume whose device is that path. `createVolume` and `removeVolume` only
   * start and stop tracking it.
   */
  volume(name: string): Promise<EngineVolume | undefined>;
  /** Creates a volume of the `local` driver. An existing volume is not changed. */
  createVolume(name: string, labels: Labels): Promise<void>;
  /**
   * Removes a volume. Throws "conflict" if any container mounts it, even a stopped container. Does nothing if the
   * volume does not exist.
   */
  removeVolume(name: string): Promise<void>;
  networks(label: string): Promise<readonly NetworkListing[]>;
  hasNetwork(name: string): Promise<boolean>;
  /**
   * Creates the network if it does not exist, and adds `ownerLabel` to its labels. Throws "conflict" if a different
   * network has the same name and cannot be replaced.
   */
  ensureNetwork(network: EngineNetwork, ownerLabel: string): Promise<void>;
  /** Removes a network. Throws "conflict" if containers use it. Does nothing if the network does not exist. */
  removeNetwork(name: string): Promise<void>;
  /** Closes the connections to the engine. */
  close(): void;
}

/** The containers and volumes of Docker Compose on the same engine. The methods throw EngineError. */
export interface ComposeEngine {
  listProjects(): Promise<readonly ComposeProject[]>;
  listUnusedVolumes(keys: readonly string[]): Promise<readonly UnusedComposeVolume[]>;
  /** `policy` has the form of `docker run --restart`. */
  setRestartPolicy(containerId: string, policy: string): Promise<void>;
  /** Uses the container's own stop signal and grace period. Does nothing if the container is not running. */
  stop(containerId: string, waitSignal: AbortSignal): Promise<void>;
  /** Does nothing if the container is running. */
  start(containerId: string, waitSignal: AbortSignal): Promise<void>;
  /** Makes every start of the stopped container fail, with an error that names the stack. */
  blockStart(containerId: string, stack: string): Promise<void>;
  /** Does nothing if the container is not blocked. */
  allowStart(containerId: string): Promise<void>;
}

export interface Pause {
  /** Aborts when the pause is over. */
  readonly ended: AbortSignal;
  /** Unpauses the container. Returns false if it was no longer paused. */
  unpause(): Promise<boolean>;
}

/** A request may set `input` or `onOutput`, but not both. */
export interface ExecRequest {
  readonly command: string;
  /** Replaces `command`, and needs no shell in the container. The request must then have no `input` or `onOutput`. */
  readonly args?: readonly string[];
  readonly input?: Readable;
  /**
   * Receives the command's standard output, with backpressure. An exit code of 0 guarantees that all output was
   * delivered.
   */
  readonly onOutput?: (chunk: Uint8Array) => Promise<void>;
  /** Called once the command's process exists, or has failed to start. */
  readonly onStart?: () => void;
  readonly signal: AbortSignal;
}

export interface ExecResult {
  readonly exitCode: number;
  /** The last lines of standard error. If the request has no `onOutput`, standard output is included too. */
  readonly messages: string;
  /** The first line of standard error that looks like an error message. */
  readonly errorLine?: string;
  /** How much of `input` a successful command has left unread, not counting zero bytes, which pad archives. */
  readonly unreadBytes?: number;
}

export interface PullRequest {
  /** The value of the X-Registry-Auth header: base64url-encoded JSON. */
  readonly registryAuth: string | undefined;
  readonly signal: AbortSignal;
  /** Called with pull progress. The first call happens after the registry's first response. */
  readonly onProgress?: (event: PullEvent) => void;
}

/** A line of the output of `docker pull`. For a layer that is being downloaded, `current` and `total` are bytes. */
export interface PullEvent {
  readonly id: string;
  readonly status: string;
  readonly current: number;
  readonly total: number;
}

export interface EngineInfo {
  readonly version: string;
  readonly name: string;
  readonly architecture: string;
  readonly os: string;
  readonly cpus: number;
  readonly memoryBytes: number;
  readonly genericResources: readonly GenericResource[];
  readonly labels: Labels;
  readonly plugins: readonly { readonly type: string; readonly name: string }[];
  /** The directory that stores images and container file systems. */
  readonly directory: string;
  /** The engine's data root. It differs from `directory` if containerd stores the images. */
  readonly rootDirectory?: string;
  readonly hasLiveRestore?: boolean;
  /** See `VolumeInventory.storeId`. */
  readonly volumeStoreId?: string;
  /** The resource limits that the engine ignores, because the kernel cannot enforce them. */
  readonly unsupportedLimits?: readonly LimitName[];
  readonly hasSelinux?: boolean;
  /** The default log driver. */
  readonly logDriver?: string;
  /**
   * The engine's registry settings. If absent, Skein does not contact registries itself, and leaves all pulls to the
   * engine.
   */
  readonly registries?: RegistrySettings | undefined;
  /** With userns-remap, the host UID and GID of the containers' root user. */
  readonly remappedRoot?: FileOwner;
}

export interface FileOwner {
  readonly uid: number;
  readonly gid: number;
}

export interface ContainerListing {
  readonly id: string;
  readonly state: ContainerState;
  /** Only meaningful while the container is running. */
  readonly health: Health;
  readonly labels: Labels;
}

export interface EngineVolume {
  readonly driver: string;
  /** The driver options that the volume was created with. */
  readonly options: Labels;
  readonly labels: Labels;
  /** The volume's mount point on this host. The volume's files are visible there while a container uses the volume. */
  readonly directory: string;
  readonly users: readonly VolumeUser[];
}

export interface VolumeUser extends ContainerListing {
  readonly name: string;
  /** Set if the container mounts the volume only in read-only mode. */
  readonly isReadOnly?: true;
}

export interface ContainerEvent {
  readonly containerId: string;
  readonly action: "start" | "die" | "destroy" | "rename" | "health";
  readonly labels: Labels;
}

export interface NetworkListing {
  readonly name: string;
  readonly labels: Labels;
}

export interface LogRequest {
  readonly follow: boolean;
  readonly stdout: boolean;
  readonly stderr: boolean;
  /** "all" or a number. */
  readonly tail: string;
  /** A Unix timestamp in fractional seconds, or an empty string. */
  readonly since: string;
}

export interface LogLine {
  readonly stream: "stdout" | "stderr";
  /** RFC 3339 with nanoseconds. */
  readonly timestamp: string;
  /** Includes the trailing newline, if any. */
  readonly text: Uint8Array;
}

/** Whether the engine responds to a ping. Callers use this after another request has timed out. */
export function respondsToPing(engine: Pick<Engine, "ping">): Promise<boolean> {
  return engine.ping().then(
    () => true,
    () => false,
  );
}

/**
 * Provides access to an engine's named volumes, so that the worker can report them to the leader. The methods throw
 * EngineError.
 */
export interface VolumeStore {
  /** See `VolumeInventory.storeId`. */
  id(): Promise<string>;
  /**
   * Yields the list of named volumes immediately, and again whenever it may have changed. Stops when the signal aborts,
   * and throws when the engine is unavailable.
   */
  watch(signal: AbortSignal): AsyncIterable<readonly ReportedVolume[]>;
  /** Returns the size of the volume's files, or undefined if they are not stored locally or the signal aborts first. */
  measure(name: string, signal: AbortSignal): Promise<VolumeUsage["bytes"]>;
  /** Makes `watch` list a host path, or a volume that the engine has named. Such a volume then outlives its container. */
  track(name: string, labels: Labels): Promise<void>;
  /** Undoes `track`, and keeps the files. */
  untrack(name: string): Promise<void>;
  /** Makes `watch` inspect the volume again, after a change for which the engine sends no event. */
  recheck?(name: string): void;
  /** Returns undefined if the volume does not exist. */
  find(name: string): Promise<StoredMetadata | undefined>;
  /** Stores the mark durably. The mark is deleted with the volume, and is not visible to containers. */
  writeMark(name: string, mark: VolumeMark): Promise<void>;
  /** Stores the count in the same way as a mark. */
  writeRefreshCount(count: RefreshCount): Promise<void>;
}

/** `lastRefresh` is not part of volume reports, because each refresh would then cause a report. */
export type StoredMetadata = VolumeMetadata & { readonly lastRefresh?: RefreshCount };
