import type { Labels } from "../../model/cluster/meta.ts";
import type { EngineAttachment, EngineNetwork } from "../../model/network/container-networking.ts";
import type { GenericResource } from "../../model/service/spec.ts";
import type { LimitName } from "../../model/service/unsupported-limits.ts";
import type { ContainerState, ContainerStatus, Health } from "../container.ts";
import type { ContainerPlan } from "./plan.ts";
import type { VolumeStore } from "./volume-store.ts";

/**
 * The container engine of one machine, with only the calls that a worker needs. They throw EngineError and nothing
 * else.
 */
export interface Engine {
  readonly volumeStore: VolumeStore;
  /** Resolves if the engine answers within a few seconds. */
  ping(): Promise<void>;
  info(): Promise<EngineInfo>;
  /** The id of the image that has this name on this machine; undefined if there is none. */
  imageId(image: string): Promise<string | undefined>;
  /** The digest with which this image was pulled or pushed; undefined if it was only built or loaded on this host. */
  registryDigest(image: string): Promise<string | undefined>;
  /** Has no time limit once the registry has responded. */
  pull(image: string, request: PullRequest): Promise<void>;
  /** Throws "conflict" while a container uses the image, or if it has got another name. Does nothing if it is gone. */
  removeImage(idOrName: string): Promise<void>;
  /**
   * Creates the container on its first network, and returns its id; `connect` adds the other networks before the start.
   * Filling a new volume can take long: with `patience` the call waits until that signal aborts, as long as the engine
   * answers pings.
   */
  create(plan: ContainerPlan, patience?: AbortSignal): Promise<string>;
  /** Gives files that the container mounts its SELinux label. */
  relabel?(containerId: string, paths: readonly string[]): Promise<void>;
  connect(containerId: string, leg: EngineAttachment): Promise<void>;
  /** Does nothing if the container runs already. `patience` as for `create`: a volume's server may be slow, or dead. */
  start(containerId: string, patience?: AbortSignal): Promise<void>;
  /** Sends a signal; does nothing if the container does not run or is gone. */
  signal(containerId: string, signal: string): Promise<void>;
  /** Removes the container and its anonymous volumes, even if it runs. Does nothing if it is gone. */
  remove(containerId: string): Promise<void>;
  /** Like `events`, for one container that has none of Skein's labels. */
  containerEvents?(containerId: string, signal: AbortSignal): Promise<AsyncIterable<ContainerEvent>>;
  inspect(containerIdOrName: string): Promise<ContainerStatus | undefined>;
  /** All containers with that label, whatever their state. */
  list(label: string): Promise<readonly ContainerListing[]>;
  /** Events of containers with that label from now on, until the signal aborts. Throws when the engine goes away. */
  events(label: string, signal: AbortSignal): Promise<AsyncIterable<ContainerEvent>>;
  logs(containerId: string, request: LogRequest, signal: AbortSignal): AsyncIterable<LogLine>;
  /** The volume of that name, with the containers that mount it, whatever their state. Undefined if there is none. */
  volume(name: string): Promise<EngineVolume | undefined>;
  /** Throws "conflict" while a container mounts the volume, whatever its state. Does nothing if the volume is gone. */
  removeVolume(name: string): Promise<void>;
  networks(label: string): Promise<readonly NetworkListing[]>;
  hasNetwork(name: string): Promise<boolean>;
  /**
   * Creates the network, with `ownerLabel` beside its own labels, unless the engine has it already. Throws "conflict"
   * if another network has its name and cannot be replaced.
   */
  ensureNetwork(network: EngineNetwork, ownerLabel: string): Promise<void>;
  /** Throws "conflict" while containers use the network. Does nothing if it is gone. */
  removeNetwork(name: string): Promise<void>;
  /** Closes the connections to the engine. */
  close(): void;
}

export interface PullRequest {
  /** The value of the header X-Registry-Auth: JSON in base64url. */
  readonly registryAuth: string | undefined;
  readonly signal: AbortSignal;
  /** The first event follows the registry's first response. */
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
  /** The folder where images and the files of containers are kept. */
  readonly directory: string;
  /** See `VolumeInventory.storeId`. */
  readonly volumeStoreId?: string;
  /** The resource settings that the engine discards, because the kernel cannot enforce them. */
  readonly unsupportedLimits?: readonly LimitName[];
  readonly hasSelinux?: boolean;
  /** Set with userns-remap: the host's IDs of root in containers. */
  readonly remappedRoot?: FileOwner;
}

export interface FileOwner {
  readonly uid: number;
  readonly gid: number;
}

export interface ContainerListing {
  readonly id: string;
  readonly state: ContainerState;
  /** Only meaningful while the container runs. */
  readonly health: Health;
  readonly labels: Labels;
}

export interface EngineVolume {
  readonly driver: string;
  /** The driver options that the volume was created with. */
  readonly options: Labels;
  /** The volume's folder on this machine, which shows its content while a container uses it. */
  readonly folder: string;
  readonly users: readonly VolumeUser[];
}

export interface VolumeUser extends ContainerListing {
  readonly name: string;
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
  /** Unix seconds with fraction, or "". */
  readonly since: string;
}

export interface LogLine {
  readonly stream: "stdout" | "stderr";
  /** RFC 3339 with nanoseconds. */
  readonly timestamp: string;
  /** Includes the line end, if there is one. */
  readonly text: Uint8Array;
}
