import { isIpv4 } from "../../base/ip/address.ts";
import { getHostSubnets } from "./description.ts";
import type { Node } from "./node.ts";

/**
 * The result of a node's probes over the routing mesh. `managers`: a manager responded, or there is no other manager.
 * `workers`: only workers responded. `none`: no node responded. `probing`: there is no result yet.
 */
export const meshReachabilityValues = ["probing", "managers", "workers", "none"] as const;
export type MeshReachability = (typeof meshReachabilityValues)[number];

/**
 * Returns whether the node is behind NAT. This is the case if the source address of the node's session differs from its
 * data path address and is outside all of the host's subnets.
 */
export function connectsThroughNat(node: Node): boolean {
  const { address } = node.status;
  if (!isIpv4(address) || address === node.dataPathAddress) return false;
  const localSubnets = ["127.0.0.0/8", ...getHostSubnets(node).filter((network) => !network.includes(":"))];
  return !localSubnets.some((network) => isInSubnet(address, network));
}

/** Returns the additional source addresses of the node's VXLAN packets when it is behind NAT. */
export function getNatSourceAddresses(node: Node): readonly string[] {
  const localAddress: unknown = node.description?.localAddress;
  return [
    ...(typeof localAddress === "string" ? [localAddress] : []),
    ...(connectsThroughNat(node) ? [node.status.address] : []),
  ];
}

/**
 * Returns the reason why the node is unreachable on the data plane. Returns undefined if the node is reachable, or if
 * its version does not send probes.
 *
 * A node behind NAT is considered reachable only if a manager responded to its probes. A worker's response proves
 * nothing, because the worker may be behind the same router. A node without NAT is considered reachable until its
 * probes fail.
 */
export function getUnreachableReason(node: Node): string | undefined {
  const reachability = node.description?.meshReach;
  if (reachability === undefined || reachability === "managers") return undefined;
  const { dataPathAddress, status } = node;
  const isBehindNat = getNatSourceAddresses(node).length > 0;
  if (reachability === "probing")
    return isBehindNat ? "it is behind NAT, and its connectivity check has not finished yet" : undefined;
  if (reachability === "workers" && !isBehindNat) return undefined;
  const prefix = `overlay traffic cannot reach it at ${dataPathAddress}`;
  const encryptionFix = getEncryptionFix(node);
  if (encryptionFix !== undefined) return `${prefix}: ${encryptionFix} (\`skein doctor\` has details)`;
  const fix = connectsThroughNat(node)
    ? `it connects from ${status.address}, so rejoin the node with --advertise-addr set to that address (1:1 NAT), or enable encryption for the swarm`
    : "check the address and open the data plane's UDP port (`skein doctor` has details)";
  return `${prefix}: ${fix}`;
}

/** A firewall that was set up for Swarm leaves WireGuard's port closed. Returns undefined if the node does not use it. */
export function getEncryptionFix({ description }: Node): string | undefined {
  const { phase } = description?.encryption ?? {};
  if (phase !== "on" && phase !== "switching") return undefined;
  return "the cluster is encrypted, so open WireGuard's port (4790/udp by default) between the nodes";
}

/**
 * Returns the manager that tasks prefer when every node is unreachable on the data plane, for example because a user has
 * added a second manager whose UDP port is blocked. Tasks on a single node need no cross-node traffic.
 */
export function findFallbackManager(nodes: Iterable<Node>): Node | undefined {
  let fallbackManager: Node | undefined;
  for (const node of nodes) {
    if (node.status.state === "down") continue;
    if (node.description?.meshReach !== "none") return undefined;
    const isCandidate = node.manager !== undefined && node.spec.Availability === "active";
    if (isCandidate && (fallbackManager === undefined || node.slice < fallbackManager.slice)) fallbackManager = node;
  }
  return fallbackManager;
}

function isInSubnet(address: string, subnet: string): boolean {
  const [base = "", prefix = "32"] = subnet.split("/");
  const getNetworkNumber = (text: string): number =>
    Math.floor(text.split(".").reduce((sum, part) => sum * 256 + Number(part), 0) / 2 ** (32 - Number(prefix)));
  return getNetworkNumber(address) === getNetworkNumber(base);
}
