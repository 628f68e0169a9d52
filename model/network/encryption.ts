import type { Cluster } from "../cluster/cluster.ts";
import type { Labels } from "../cluster/meta.ts";
import type { View } from "../cluster/view.ts";
import type { Node } from "../node/node.ts";
import type { TaskSpec } from "../service/spec.ts";
import { asId, type NodeId } from "../shared/id.ts";

/**
 * The names of the swarm-wide encryption settings. The settings are stored as labels in the swarm spec, because Docker
 * clients drop unknown fields.
 */
export const encryptionLabels = {
  /** "true" or "false". Without this label, the cluster is encrypted if its nodes use public addresses. */
  everything: "skein.encrypt",
  port: "skein.encryption-port",
  /** Changing this number rotates all keys. */
  generation: "skein.encryption-generation",
} as const;

/**
 * The steps between an unencrypted and an encrypted cluster, which apply to the routing mesh and all overlay networks.
 * Nodes in adjacent phases can exchange traffic, so the leader takes one step at a time, in either direction.
 *
 * - `probing`: nodes send plaintext, accept both kinds of traffic, and probe each other through WireGuard.
 * - `switching`: nodes send encrypted traffic, and accept both kinds.
 * - `on`: nodes send and accept only encrypted traffic.
 */
export const encryptionPhases = ["probing", "switching", "on"] as const;
export type EncryptionPhase = (typeof encryptionPhases)[number];

/** The cluster's encryption state. Present once encryption has been used. */
export interface ClusterEncryption {
  /**
   * The traffic that is encrypted. "mesh" covers both the routing mesh and encrypted networks. With "nothing", nodes do
   * not run WireGuard.
   */
  readonly covers: "nothing" | "networks" | "mesh";
  /** Absent while only the networks with the `encrypted` option use WireGuard. */
  readonly phase?: EncryptionPhase;
  /** The new nodes that have no proven encrypted path to the cluster yet. See `awaitsEncryption`. */
  readonly waitingNodes?: readonly NodeId[];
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
  /** The phase that the node has applied. A node reports `probing` only together with the result of its probes. */
  readonly phase?: EncryptionPhase;
  /** The first few nodes that do not respond through WireGuard during `probing`. */
  readonly unreachedPeers?: readonly string[];
}

/** The response of `GET /skein/v1/encryption`. */
export interface EncryptionStatus {
  readonly State: "off" | "enabling" | "on" | "disabling";
  /** The reasons why `enabling`, `disabling` or a node's join has not finished, each with its fix. */
  readonly WaitingFor: readonly string[];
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
 * Returns whether the network is encrypted even in an unencrypted cluster. Such a network is marked by a negative VXLAN identifier, which older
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

/** Returns whether the nodes encrypt all overlay traffic that they send, regardless of a network's options. */
export function isClusterEncrypted(holder: Pick<Cluster, "encryption"> | undefined): boolean {
  return holder?.encryption?.phase === "switching" || holder?.encryption?.phase === "on";
}

/** Returns whether the nodes accept both plaintext and encrypted traffic. */
export function isEncryptionChanging(holder: Pick<Cluster, "encryption"> | undefined): boolean {
  return holder?.encryption?.phase === "probing" || holder?.encryption?.phase === "switching";
}

/**
 * Whether the node must exchange no traffic of tasks yet. Such a node gets no networked tasks, no ports of the routing
 * mesh, no HTTP routes and no vote, until the cluster is encrypted and the node has reached a manager through WireGuard.
 */
export function awaitsEncryption(cluster: Pick<Cluster, "encryption"> | undefined, id: NodeId): boolean {
  return cluster?.encryption?.waitingNodes?.includes(id) === true;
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
  return Networks.some(({ Target }) => {
    const network = view.network(asId(Target));
    return isEncrypted(network) || (network?.kind === "overlay" && isClusterEncrypted(view.cluster()));
  });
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
