import type { PeerItem } from "../../model/task/assignment.ts";
import { getTunnelAddress } from "./tunnel.ts";

/** The settings of a WireGuard device. */
export interface WireguardConfig {
  readonly privateKey: string;
  readonly port: number;
  readonly peers: readonly WireguardPeer[];
}

export interface WireguardPeer {
  readonly publicKey: string;
  readonly presharedKey: string;
  /** Address and port. */
  readonly endpoint: string;
  readonly allowedIps: string;
  /** Whether the device has completed a handshake with the peer at this endpoint. */
  readonly hasHandshake?: boolean;
}

/**
 * The keepalive interval is shorter than the 30-second UDP NAT timeout of many routers, so that the NAT mapping stays
 * open.
 */
const keepaliveSeconds = 25;

interface LocalPeerSettings {
  readonly port: number;
  readonly translatedTo: string | undefined;
  /** Returns the preshared key for a peer, or undefined if the peer's public key is invalid. */
  getPresharedKey(publicKey: string): string | undefined;
}

/** Returns the WireGuard peers for the nodes that have a key. */
export function buildWireguardPeers(nodes: readonly PeerItem[], local: LocalPeerSettings): readonly WireguardPeer[] {
  // If several nodes report the same public key, they share one WireGuard peer. Otherwise a malicious node could report
  // another node's key, and so remove that node's tunnel address from the device.
  const nodesByPublicKey = Map.groupBy(nodes, (node) => node.wireguard?.publicKey);
  return [...nodesByPublicKey].flatMap(([publicKey, nodesWithKey]) => {
    const [node] = nodesWithKey;
    if (publicKey === undefined || node === undefined) return [];
    const presharedKey = local.getPresharedKey(publicKey);
    const allowedIps = nodesWithKey.map(({ slice }) => `${getTunnelAddress(slice)}/32`).join(",");
    return presharedKey === undefined
      ? []
      : [{ publicKey, presharedKey, endpoint: getInitialEndpoint(node, local), allowedIps }];
  });
}

/**
 * Returns a peer's initial endpoint. WireGuard uses this endpoint until it learns the real endpoint. Nodes behind the
 * same router connect directly.
 */
function getInitialEndpoint({ wireguard, dataPathAddress }: PeerItem, local: LocalPeerSettings): string {
  const publicAddress = wireguard?.translatedTo;
  const address = publicAddress === undefined || publicAddress === local.translatedTo ? dataPathAddress : publicAddress;
  return `${address.includes(":") ? `[${address}]` : address}:${local.port}`;
}

/** Parses the output of `wg show DEVICE dump`. */
export function parseDump(dump: string): WireguardConfig {
  const [[privateKey = "", , port] = [], ...rows] = dump
    .split("\n")
    .flatMap((line) => (line ? [line.split("\t")] : []));
  const peers = rows.map(([publicKey = "", presharedKey = "", endpoint = "", allowedIps = "", handshakeAt]) => {
    return { publicKey, presharedKey, endpoint, allowedIps, hasHandshake: handshakeAt !== "0" };
  });
  return { privateKey, port: Number(port), peers };
}

export interface ConfigChange {
  /** The input for `wg addconf`. Empty if no setting has to change. */
  readonly text: string;
  /** The public keys of the peers to remove afterwards. */
  readonly removedKeys: readonly string[];
}

/**
 * Returns only the settings that differ, so that existing WireGuard sessions continue. An endpoint that WireGuard has
 * learned for a peer is kept, even when the peer's key changes. It is replaced only if the peer's endpoint in `desired`
 * differs from its endpoint in `before`.
 */
export function diffConfig(observed: WireguardConfig, desired: WireguardConfig, before = desired): ConfigChange {
  const [current, previous] = [indexByAddress(observed), indexByAddress(before)];
  const local = [
    ...(observed.privateKey === desired.privateKey ? [] : [`PrivateKey = ${desired.privateKey}`]),
    ...(observed.port === desired.port ? [] : [`ListenPort = ${desired.port}`]),
  ];
  const peers = desired.peers.flatMap((peer) => {
    const found = current.get(peer.allowedIps);
    const hasLearnedEndpoint =
      found?.hasHandshake === true && previous.get(peer.allowedIps)?.endpoint === peer.endpoint;
    return formatPeerSection(hasLearnedEndpoint ? { ...peer, endpoint: found.endpoint } : peer, found);
  });
  const desiredPublicKeys = new Set(desired.peers.map(({ publicKey }) => publicKey));
  return {
    text: [...(local.length === 0 ? [] : ["[Interface]", ...local]), ...peers].join("\n"),
    removedKeys: observed.peers.map(({ publicKey }) => publicKey).filter((key) => !desiredPublicKeys.has(key)),
  };
}

function formatPeerSection(peer: WireguardPeer, found: WireguardPeer | undefined): readonly string[] {
  const isSame = (["publicKey", "presharedKey", "endpoint"] as const).every((name) => found?.[name] === peer[name]);
  if (isSame) return [];
  return [
    "[Peer]",
    `PublicKey = ${peer.publicKey}`,
    `PresharedKey = ${peer.presharedKey}`,
    `Endpoint = ${peer.endpoint}`,
    `AllowedIPs = ${peer.allowedIps}`,
    `PersistentKeepalive = ${keepaliveSeconds}`,
  ];
}

function indexByAddress({ peers }: WireguardConfig): ReadonlyMap<string, WireguardPeer> {
  return new Map(peers.map((peer) => [peer.allowedIps, peer]));
}
