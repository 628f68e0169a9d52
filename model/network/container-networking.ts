import type { Labels } from "../cluster/meta.ts";
import type { ExtraSubnets } from "./addressing.ts";

/** A network that must exist on this node's engine before a container can be attached to it. */
export interface EngineNetwork extends ExtraSubnets {
  readonly name: string;
  readonly driver: string;
  readonly ipamDriver: string;
  readonly options: Labels;
  readonly labels: Labels;
  readonly subnet: string;
  readonly gateway: string;
  readonly internal: boolean;
  /** The name of the config-only network on this Docker Engine. That network provides the subnets and options. */
  readonly configFrom?: string;
}

/**
 * A container's attachment to one network. The container is created with its first attachment, and the remaining
 * networks are connected before the container starts.
 */
export interface EngineAttachment {
  readonly network: EngineNetwork;
  /** The IPv4 address, without a prefix length. */
  readonly address: string;
  readonly ipv6Address?: string;
  /** The user's options for the network's driver. */
  readonly driverOptions?: Labels;
  /** The container's DNS aliases, which the Docker Engine resolves. */
  readonly aliases?: readonly string[];
  /** Entries of the form TARGET:ALIAS, as in `docker network connect --link`. */
  readonly links?: readonly string[];
}

/** The network configuration to pass to the engine for a task's container. */
export interface ContainerNetworking {
  readonly attachments: readonly EngineAttachment[];
  /** The address that the container's hostname resolves to, if it differs from the first attachment's address. */
  readonly ownAddress?: string;
  /** DNS servers for HostConfig.Dns. */
  readonly dns: readonly string[];
  /** Options for HostConfig.DnsOptions. They precede the user's options. */
  readonly dnsOptions?: readonly string[];
  /**
   * The attachment to the node's gateway network. It is used only if two conditions hold. First, the Docker Engine
   * provides all of the container's networks. Second, the container publishes a port or the engine has no bridge
   * network.
   */
  readonly gateway?: EngineAttachment;
}

/** The state of a container's network namespace, as reported by the kernel. */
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
