import { asId } from "../../base/id.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { Labels } from "../cluster/meta.ts";
import type { View } from "../cluster/view.ts";
import type { Node } from "../node/node.ts";
import type { TaskSpec } from "../service/spec.ts";

/**
 * The names of the swarm-wide encryption settings. The settings are stored as labels in the swarm spec, because Docker
 * clients drop unknown fields.
 */
export const encryptionLabels = {
  /** If this label is "true", the routing mesh and all new networks are encrypted. */
  everything: "skein.encrypt",
  port: "skein.encryption-port",
  /** Changing this number rotates all keys. */
  generation: "skein.encryption-generation",
} as const;

/** The cluster's encryption state. Present once encryption has been used. */
export interface ClusterEncryption {
  /**
   * The traffic that is encrypted. "mesh" covers both the routing mesh and encrypted networks. With "nothing", nodes do
   * not run WireGuard.
   */
  readonly covers: "nothing" | "networks" | "mesh";
  /** WireGuard's UDP port on every node. */
  readonly port: number;
  /**
   * The current key generation. A node creates a new key pair if its existing pair belongs to a different generation.
   */
  readonly generation: number;
  /**
   * A random secret that is used to derive a preshared key for each pair of nodes. Empty if the secret has been
   * redacted.
   */
  readonly secret: string;
}

/** The encryption status that a node reports. */
export interface NodeEncryption {
  /** The reason the node cannot encrypt, and how to fix it. Empty if the node can encrypt. */
  readonly problem: string;
  /** Present while the node runs WireGuard. */
  readonly publicKey?: string;
  readonly generation?: number;
}

/** A node's WireGuard details, as sent to its peers. */
export interface PeerEncryption {
  readonly publicKey: string;
  /**
   * The generation of the node's key. It is omitted while the node is not ready, so that the node does not delay a key
   * rotation.
   */
  readonly generation?: number;
  /** If the node is behind NAT, the public address from which it connects to the managers. */
  readonly translatedTo?: string;
}

/** Returns whether the driver options request encryption. As in Docker, the option does not need a value. */
export function requestsEncryption(options: Labels): boolean {
  return (options["encrypted"] ?? "false") !== "false";
}

/**
 * Returns whether the network is encrypted. An encrypted network is marked by a negative VXLAN identifier, which older
 * versions without encryption support reject. A separate flag would be unsafe, because those versions would ignore it
 * and run the network unencrypted.
 */
export function isEncrypted(network: { readonly vni: number } | undefined): boolean {
  return network !== undefined && network.vni < 0;
}

/** Returns the network's actual (positive) VXLAN identifier. */
export function getVni(network: { readonly vni: number }): number {
  return isEncrypted(network) ? -network.vni : network.vni;
}

export function isMeshEncrypted(holder: Pick<Cluster, "encryption"> | undefined): boolean {
  return holder?.encryption?.covers === "mesh";
}

/**
 * Returns the encryption settings from the cluster object or from a node's own settings (`SelfItem`), or undefined if
 * nothing is encrypted.
 */
export function getEncryption(holder: Pick<Cluster, "encryption"> | undefined): ClusterEncryption | undefined {
  return holder?.encryption?.covers === "nothing" ? undefined : holder?.encryption;
}

/**
 * Returns a copy of the cluster object or `SelfItem` assignment with the encryption secret redacted, so that the copy
 * can be stored on disk or displayed.
 */
export function withoutEncryptionSecret<Holder extends Pick<Cluster, "encryption">>(holder: Holder): Holder {
  return holder.encryption === undefined ? holder : { ...holder, encryption: { ...holder.encryption, secret: "" } };
}

/** Returns the reason the node cannot encrypt and how to fix it, or undefined if the node can encrypt. */
export function getEncryptionProblem({ description }: Pick<Node, "description">): string | undefined {
  const problem = description?.encryption?.problem ?? "its Skein version does not support encryption; upgrade the node";
  return problem === "" ? undefined : problem;
}

export function isOnEncryptedNetwork({ Networks = [] }: TaskSpec, view: View): boolean {
  return Networks.some(({ Target }) => isEncrypted(view.network(asId(Target))));
}

/**
 * Returns whether a task must run on a node that supports encryption. If the routing mesh is encrypted, this is true
 * even for tasks without published ports, because the service may publish a port later. Its existing tasks would then
 * receive mesh traffic.
 */
export function needsEncryption(spec: TaskSpec, view: View): boolean {
  const cluster = view.cluster();
  return cluster?.encryption !== undefined && (isMeshEncrypted(cluster) || isOnEncryptedNetwork(spec, view));
}

/** Returns whether the string is a WireGuard key (32 bytes in base64). */
export function isWireguardKey(text: string): boolean {
  return /^[A-Za-z\d+/]{42}[AEIMQUYcgkosw048]=$/.test(text);
}
