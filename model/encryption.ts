import { asId } from "../base/id.ts";
import type { Cluster } from "./cluster.ts";
import type { Labels } from "./meta.ts";
import type { Node } from "./node.ts";
import type { TaskSpec } from "./service-spec.ts";
import type { View } from "./view.ts";

/** The swarm's settings for encryption. They are labels of its spec, because Docker's clients drop fields that they do not know. */
export const encryptionLabels = {
  /** "true": the mesh and all new networks are encrypted. */
  everything: "skein.encrypt",
  port: "skein.encryption-port",
  /** A number. When it changes, all keys are replaced. */
  generation: "skein.encryption-generation",
} as const;

/** What the cluster's row says of encryption, once it has been used. */
export interface ClusterEncryption {
  /** With "mesh", encrypted networks are covered as well. With "nothing", nodes run no WireGuard. */
  readonly covers: "nothing" | "networks" | "mesh";
  /** WireGuard's UDP port on every node. */
  readonly port: number;
  /** Nodes whose key pair is of another generation replace it. */
  readonly generation: number;
  /** A random text that goes into the preshared key of each pair of nodes. Empty where it is withheld. */
  readonly secret: string;
}

/** What a node says of its own encryption. */
export interface NodeEncryption {
  /** Why the node cannot encrypt, with the remedy; empty if it can. */
  readonly problem: string;
  /** Present while the node runs WireGuard. */
  readonly publicKey?: string;
  readonly generation?: number;
}

/** What other nodes are told of a node's WireGuard. */
export interface PeerEncryption {
  readonly publicKey: string;
  /** Absent while the node is not ready, so that no rotation waits for it. */
  readonly generation?: number;
  /** The address that managers see the node at, if it is behind address translation. */
  readonly translatedTo?: string;
}

/** Whether a network's driver options ask for encryption. As with Docker, the option needs no value. */
export function asksEncryption(options: Labels): boolean {
  return (options["encrypted"] ?? "false") !== "false";
}

/**
 * Whether a network's row or item is that of an encrypted one. These have their VXLAN identifier negated: versions without encryption
 * would ignore any new field and run the network in clear, but they refuse such a number.
 */
export function isEncrypted(network: { readonly vni: number } | undefined): boolean {
  return network !== undefined && network.vni < 0;
}

/** The VXLAN identifier of a network's row or item, encrypted or not. */
export function vniOf(network: { readonly vni: number }): number {
  return isEncrypted(network) ? -network.vni : network.vni;
}

export function isMeshEncrypted(holder: Pick<Cluster, "encryption"> | undefined): boolean {
  return holder?.encryption?.covers === "mesh";
}

/** The settings of the cluster's row or of a node's own item, while anything is encrypted. */
export function encryptionOf(holder: Pick<Cluster, "encryption"> | undefined): ClusterEncryption | undefined {
  return holder?.encryption?.covers === "nothing" ? undefined : holder?.encryption;
}

/** The cluster's row or a node's own item, as a disk or a reader may have it. */
export function withoutSecret<Holder extends Pick<Cluster, "encryption">>(holder: Holder): Holder {
  return holder.encryption === undefined ? holder : { ...holder, encryption: { ...holder.encryption, secret: "" } };
}

/** The cause and the remedy; undefined for a node that can encrypt. */
export function whyCannotEncrypt({ description }: Pick<Node, "description">): string | undefined {
  const problem = description?.encryption?.problem ?? "its version of Skein has no encryption: upgrade it";
  return problem === "" ? undefined : problem;
}

export function isOnEncryptedNetwork({ Networks = [] }: TaskSpec, view: View): boolean {
  return Networks.some(({ Target }) => isEncrypted(view.network(asId(Target))));
}

/** Whether a task needs a node that can encrypt. With an encrypted mesh all do, because ports are published without new tasks. */
export function needsEncryption(spec: TaskSpec, view: View): boolean {
  const cluster = view.cluster();
  return cluster?.encryption !== undefined && (isMeshEncrypted(cluster) || isOnEncryptedNetwork(spec, view));
}

/** Whether the text is 32 bytes in base64, as WireGuard writes its keys. */
export function isWireguardKey(text: string): boolean {
  return /^[A-Za-z\d+/]{42}[AEIMQUYcgkosw048]=$/.test(text);
}
