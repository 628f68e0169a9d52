import { asId } from "../../base/id.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { Labels } from "../cluster/meta.ts";
import type { View } from "../cluster/view.ts";
import type { Node } from "../node/node.ts";
import type { TaskSpec } from "../service/spec.ts";

/** Swarm-wide encryption settings. They are stored as spec labels because Docker clients drop unknown fields. */
export const encryptionLabels = {
  /** "true": the mesh and all new networks are encrypted. */
  everything: "skein.encrypt",
  port: "skein.encryption-port",
  /** Changing this number rotates all keys. */
  generation: "skein.encryption-generation",
} as const;

/** The cluster's encryption state. Present once encryption has been used. */
export interface ClusterEncryption {
  /** "mesh" includes encrypted networks. With "nothing", nodes do not run WireGuard. */
  readonly covers: "nothing" | "networks" | "mesh";
  /** WireGuard's UDP port on every node. */
  readonly port: number;
  /** Nodes regenerate their key pair if it belongs to a different generation. */
  readonly generation: number;
  /** A random secret used to derive the preshared key of each node pair. Empty when redacted. */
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
  /** Absent while the node is not ready, so that key rotation does not wait for it. */
  readonly generation?: number;
  /** The node's public address as seen by the managers, if the node is behind NAT. */
  readonly translatedTo?: string;
}

/** Returns whether the driver options request encryption. As in Docker, the option does not need a value. */
export function requestsEncryption(options: Labels): boolean {
  return (options["encrypted"] ?? "false") !== "false";
}

/**
 * Returns whether the network is encrypted. Encrypted networks have a negated VXLAN identifier. Versions without
 * encryption reject a negative identifier, whereas they would ignore a new field and run the network unencrypted.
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

/** Returns the encryption settings of the cluster or SelfItem, or undefined if nothing is encrypted. */
export function getEncryption(holder: Pick<Cluster, "encryption"> | undefined): ClusterEncryption | undefined {
  return holder?.encryption?.covers === "nothing" ? undefined : holder?.encryption;
}

/** Returns a copy of the cluster or SelfItem with the encryption secret redacted, for storage on disk or display. */
export function withoutSecret<Holder extends Pick<Cluster, "encryption">>(holder: Holder): Holder {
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
 * Returns whether a task needs a node that can encrypt. With an encrypted mesh every task does, because ports can be
 * published without replacing tasks.
 */
export function needsEncryption(spec: TaskSpec, view: View): boolean {
  const cluster = view.cluster();
  return cluster?.encryption !== undefined && (isMeshEncrypted(cluster) || isOnEncryptedNetwork(spec, view));
}

/** Returns whether the string is a WireGuard key (32 bytes in base64). */
export function isWireguardKey(text: string): boolean {
  return /^[A-Za-z\d+/]{42}[AEIMQUYcgkosw048]=$/.test(text);
}
