import type { Labels } from "../model/cluster/meta.ts";

/** One container as the engine describes it. */
export interface ContainerStatus {
  readonly id: string;
  readonly name: string;
  /** Absent until the container has been inspected. */
  readonly hostname?: string;
  readonly labels: Labels;
  readonly state: ContainerState;
  /** 0 unless the container runs. */
  readonly pid: number;
  readonly exitCode: number;
  /** Why the engine could not start the container, or what went wrong when it ended; often "". */
  readonly error: string;
  readonly outOfMemory: boolean;
  readonly health: Health;
  /** The signal that asks the process to stop, from the spec or the image. */
  readonly stopSignal: string;
  readonly tty: boolean;
  /** The TCP ports that the image says it listens on; absent if only the engine's list tells of the container. */
  readonly exposedPorts?: readonly number[];
  /** Absent unless the container runs and was inspected. */
  readonly network?: ContainerNetwork;
}

/** The networks of a running container, according to the engine. */
export interface ContainerNetwork {
  /** The network that the container was created on, or "host" or "none". A disconnect does not change it. */
  readonly mode: string;
  /** The path of the network namespace. */
  readonly namespace: string;
  readonly endpoints: readonly ContainerEndpoint[];
  /** The container has NET_ADMIN, or a runtime such as gVisor, so it may move or remove its own addresses. */
  readonly isSelfManaged: boolean;
}

export interface ContainerEndpoint {
  readonly network: string;
  /** The IPv4 address without prefix length, or "". */
  readonly address: string;
}

/** "none": the container has no health check. */
export type Health = "none" | "starting" | "healthy" | "unhealthy";
/**
 * `running` includes paused, `exited` includes dead and half removed, because all that matters is whether a process
 * exists.
 */
export type ContainerState = "created" | "running" | "exited";
