import { type Script, script, token } from "../nft/script.ts";

/**
 * The names of the interfaces that Skein creates. After a restart, skeind recognises its interfaces by these name
 * prefixes. Linux limits interface names to 15 characters.
 */
export const linkNames = {
  /** The VXLAN interface that connects all nodes and carries the traffic for published ports. */
  mesh: script`mesh0`,
  /** Exists while encryption is turned on or off, and receives the kind of traffic that mesh0 does not. */
  meshReceiver: script`skein-mesh-in`,
  bridge: script`br0`,
  vxlan: script`vx0`,
  /** An overlay has two VXLANs while encryption is turned on or off. Either of the two may remain. */
  secondVxlan: script`vx1`,
  /** The host's side of a task's gateway endpoint. */
  gateway: (endpointId: string): string => `skg${endpointId.slice(0, 12)}`,
  /** The bridge port of a task's overlay endpoint. */
  port: (endpointId: string): string => `skp${endpointId.slice(0, 12)}`,
  /** The host end of the veth pair that connects an overlay's namespace to the host. */
  uplink: (vni: number): string => `sku${vni}`,
  /** The other end of the `uplink` veth pair, inside the overlay's namespace. */
  exit: script`up0`,
  /** The veth end that the engine moves into the container. */
  container: (endpointId: string): string => `skc${endpointId.slice(0, 12)}`,
} as const;

/** The interface group of all gateway endpoints. A rule can use this group to match every local task at once. */
export const gatewayInterfaceGroup = 77;
/** The interface group of a mesh0 whose connections use conntrack zones. It is set only when mesh0 is created. */
export const zonedMeshInterfaceGroup = 78;

/**
 * Returns the locally administered MAC address of an overlay's bridge on a node. Without an explicit address, the
 * bridge would inherit the MAC address of one of its ports. The bridge would then lose its neighbour entries whenever
 * the inherited address changed.
 */
export function getBridgeMac(vni: number, nodeIndex: number): Script {
  // Node indexes up to 255 use the prefix 02:ff. Higher indexes use 06 followed by the index's high byte.
  const [first, second] = nodeIndex < 256 ? [0x02, 0xff] : [0x06, nodeIndex >>> 8];
  return formatMac(first, second, vni >>> 16, vni >>> 8, vni, nodeIndex);
}

export function getMeshMac(nodeIndex: number): Script {
  return formatMac(0x02, 0xee, 0, 0, nodeIndex >>> 8, nodeIndex);
}

export function getGatewayMac(nodeIndex: number): Script {
  return formatMac(0x02, 0xfe, 0, 0, nodeIndex >>> 8, nodeIndex);
}

/** Returns the MAC address of the overlay namespace's host-facing interface. */
export function getUplinkMac(nodeIndex: number): Script {
  return formatMac(0x02, 0xfd, 0, 0, nodeIndex >>> 8, nodeIndex);
}

/** Returns the MAC address through which down nodes reach a node's tasks. See return-path-rules.ts. */
export function getReturnMac(nodeIndex: number): Script {
  return formatMac(0x02, 0xfc, 0, 0, nodeIndex >>> 8, nodeIndex);
}

function formatMac(...bytes: readonly number[]): Script {
  return token.mac(bytes.map((byte) => (byte & 255).toString(16).padStart(2, "0")).join(":"));
}
