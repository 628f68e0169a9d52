import { type Script, script, word } from "./script.ts";

/** The names of the interfaces that Skein creates. A restarted skeind recognises them by their prefixes. Linux allows 15 characters. */
export const linkNames = {
  /** The VXLAN between all nodes that carries published ports. */
  mesh: script`mesh0`,
  bridge: script`br0`,
  vxlan: script`vx0`,
  /** The host's side of a task's gateway endpoint. */
  gateway: (endpointId: string): string => `skg${endpointId.slice(0, 12)}`,
  /** The bridge port of a task's overlay endpoint. */
  port: (endpointId: string): string => `skp${endpointId.slice(0, 12)}`,
  /** The host's side of the pair that joins an overlay's namespace to the host. */
  uplink: (vni: number): string => `sku${vni}`,
  /** The other side of that pair. */
  exit: script`up0`,
  /** The side that the engine moves into the container. */
  container: (endpointId: string): string => `skc${endpointId.slice(0, 12)}`,
} as const;

/** The interface group of all gateway endpoints, so that one match in a rule covers every local task. */
export const gatewayGroup = 77;

/**
 * The MAC address of an overlay's bridge on one node; locally administered, like all MACs below. It is set explicitly, because a bridge
 * that takes over the MAC of a port loses its neighbour entries.
 */
export function bridgeMac(vni: number, slice: number): Script {
  // For slices above 255 the upper byte replaces 0xff, and the first byte differs as well. The first 255 nodes of every cluster have MACs
  // that begin with 02:ff.
  const [first, second] = slice < 256 ? [0x02, 0xff] : [0x06, slice >>> 8];
  return mac(first, second, vni >>> 16, vni >>> 8, vni, slice);
}

export function meshMac(slice: number): Script {
  return mac(0x02, 0xee, 0, 0, slice >>> 8, slice);
}

export function gatewayMac(slice: number): Script {
  return mac(0x02, 0xfe, 0, 0, slice >>> 8, slice);
}

/** The MAC address of an overlay's namespace towards the host. */
export function exitMac(slice: number): Script {
  return mac(0x02, 0xfd, 0, 0, slice >>> 8, slice);
}

function mac(...bytes: readonly number[]): Script {
  return word.mac(bytes.map((byte) => (byte & 255).toString(16).padStart(2, "0")).join(":"));
}
