import { isIpAddress } from "../../base/ip/address.ts";
import type { Labels } from "../cluster/meta.ts";
import type { Node } from "./node.ts";

/**
 * Engine label with the node's addresses that have left its host, such as `advertise-addr,192.0.2.7,192.0.2.8`. Each
 * entry has a flag, the missing address, and its likely replacement if there is one. Spaces separate the entries.
 */
const missingAddressLabel = "skein.missing-address";

const addressFlags = ["advertise-addr", "listen-addr", "data-path-addr"] as const;

/** An address that the node uses, and that its host had earlier. An address of a NAT gateway is never missing. */
export interface MissingAddress {
  /** The flag of `skein swarm reconnect` that replaces the address. */
  readonly flag: (typeof addressFlags)[number];
  readonly address: string;
  readonly replacement?: string | undefined;
}

export function buildMissingAddressLabel(missing: readonly MissingAddress[]): Labels {
  const entries = missing.map(({ flag, address, replacement = "" }) => [flag, address, replacement].join());
  return entries.length === 0 ? {} : { [missingAddressLabel]: entries.join(" ") };
}

/** Drops invalid entries, because nodes are untrusted, and users paste the addresses into a shell. */
export function getMissingAddresses({ description }: Pick<Node, "description">): readonly MissingAddress[] {
  return (description?.engineLabels[missingAddressLabel]?.split(" ") ?? []).flatMap((entry) => {
    const [name, address = "", replacement = ""] = entry.split(",");
    const flag = addressFlags.find((known) => known === name);
    if (flag === undefined || !isIpAddress(address)) return [];
    return [{ flag, address, ...(isIpAddress(replacement) && { replacement }) }];
  });
}

/** Returns the command that repairs the node. It must run on that node. */
export function formatAddressRepair(missing: readonly MissingAddress[]): string {
  const flags = missing.map(({ flag, replacement = "ADDRESS" }) => `--${flag} ${replacement}`);
  return `skein swarm reconnect ${flags.join(" ")}`;
}
