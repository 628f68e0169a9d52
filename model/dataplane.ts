import type { MoreSubnets } from "./addressing.ts";
import type { Labels } from "./meta.ts";

/** A network that must exist on this node's engine before a container can be attached to it. */
export interface EngineNetwork extends MoreSubnets {
  readonly name: string;
  readonly driver: string;
  readonly ipamDriver: string;
  readonly options: Labels;
  readonly labels: Labels;
  readonly subnet: string;
  readonly gateway: string;
  readonly internal: boolean;
  /** The config-only network of this engine that has the subnets and options. */
  readonly configFrom?: string;
}

/**
 * A container's connection to one network. A task's container is created with the first one; the others are connected
 * before it starts.
 */
export interface EngineAttachment {
  readonly network: EngineNetwork;
  /** Without prefix length. */
  readonly address: string;
  readonly ipv6Address?: string;
  /** The user's options for the network's driver. */
  readonly driverOptions?: Labels;
  /** Names that the engine itself resolves to the container. */
  readonly aliases?: readonly string[];
}

/** How the engine must connect a task's container. */
export interface ContainerNetworking {
  readonly attachments: readonly EngineAttachment[];
  /** The address of the container's own name, if that is not the first attachment's. */
  readonly ownAddress?: string;
  /** DNS servers for HostConfig.Dns. */
  readonly dns: readonly string[];
  /** Options for HostConfig.DnsOptions, which come before the user's own. */
  readonly dnsOptions?: readonly string[];
  /**
   * Set for a container on the engine's networks alone: the connection that it needs when one of its ports is published, or
   * if the engine has no bridge.
   */
  readonly gateway?: EngineAttachment;
}

/** A container's network namespace, as the kernel lists it. */
export interface SandboxState {
  readonly interfaces: readonly SandboxInterface[];
  readonly hasDefaultRoute: boolean;
}

interface SandboxInterface {
  readonly name: string;
  /** Such as "veth". */
  readonly kind: string;
  readonly isUp: boolean;
  readonly hasCarrier: boolean;
  /** The IPv4 addresses, and the broadcast addresses of their subnets. */
  readonly addresses: readonly string[];
}
