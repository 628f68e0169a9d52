import type { KernelChange } from "../netlink/change.ts";
import type { Link } from "../netlink/observed.ts";

/** The settings of a VXLAN interface. Only the MTU can be changed after its creation. */
export interface Vxlan {
  readonly vni: number;
  readonly local: string;
  readonly port: number;
  readonly mtu: number;
}

/** Returns whether the interface exists and has these settings, ignoring the MTU. */
export function matchesVxlanSettings(link: Link | undefined, { vni, local, port }: Vxlan): boolean {
  const data = link?.vxlan;
  // The kernel does not report the local address if it is a wildcard address.
  const reportedLocalAddress = local === "0.0.0.0" || local === "::" ? "" : local;
  return data?.vni === vni && data.local === reportedLocalAddress && data.port === port;
}

/**
 * Returns the change that sets the MTU of an existing interface, or no change if the MTU is already correct. Changing
 * the MTU does not interrupt traffic.
 */
export function planMtuChange(link: Link | undefined, mtu: number): readonly KernelChange[] {
  return link === undefined || link.mtu === mtu ? [] : [{ do: "setMtu", link: link.name, mtu }];
}
