import type { Labels } from "../model/cluster/meta.ts";

/** A container's status, as reported by the engine. */
export interface ContainerStatus {
  readonly id: string;
  readonly name: string;
  /** Absent until the container has been inspected. */
  readonly hostname?: string;
  readonly labels: Labels;
  readonly state: ContainerState;
  /** 0 unless the container is running. */
  readonly pid: number;
  readonly exitCode: number;
  /** The error that the engine reported while starting or running the container. This field is often empty. */
  readonly error: string;
  readonly outOfMemory: boolean;
  readonly health: Health;
  /** Set if `health` is "starting" because no health check has passed since the container was paused. */
  readonly isUncheckedSincePause?: true;
  /** The output of the last failed health check. Absent until the container has been inspected. */
  readonly failedHealthCheck?: string;
  /** The signal that is used to stop the process. It comes from the spec or the image. */
  readonly stopSignal: string;
  readonly tty: boolean;
  /** The TCP ports that the image exposes. Absent if the container has only been listed, not inspected. */
  readonly exposedPorts?: readonly number[];
  /** Absent unless the container is running and has been inspected. */
  readonly network?: ContainerNetwork;
  /** Includes the anonymous volumes that the image declares. Absent until the container has been inspected. */
  readonly mounts?: readonly ContainerMount[];
}

export interface ContainerMount {
  /** Such as "volume" or "bind". */
  readonly type: string;
  /** The volume's name. */
  readonly volume?: string;
  /** The path on the host. */
  readonly source: string;
  /** The path in the container. */
  readonly target: string;
  readonly isWritable: boolean;
}

/** The networks of a running container, according to the engine. */
export interface ContainerNetwork {
  /**
   * The network that the container was created on, or "host" or "none". The value stays the same if the container is
   * disconnected from that network.
   */
  readonly mode: string;
  /** The path of the network namespace. */
  readonly namespace: string;
  readonly endpoints: readonly ContainerEndpoint[];
  /**
   * True if the container can move or remove its own IP addresses. That is the case if it has NET_ADMIN or uses a
   * runtime such as gVisor.
   */
  readonly isSelfManaged: boolean;
}

export interface ContainerEndpoint {
  readonly network: string;
  /** The IPv4 address without prefix length, or "". */
  readonly address: string;
}

/** "none" means that the container has no health check. */
export type Health = "none" | "starting" | "healthy" | "unhealthy";
/**
 * `running` includes paused containers, and `exited` includes dead and partly removed containers. Skein only needs to
 * know whether the container has a process.
 */
export type ContainerState = "created" | "running" | "exited";
