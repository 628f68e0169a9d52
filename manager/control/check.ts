import { assertPresent } from "../../base/assert.ts";
import type { Cluster } from "../../model/cluster/cluster.ts";
import type { CommandResult } from "../../model/cluster/command.ts";
import type { Rows, TableName } from "../../model/cluster/view.ts";
import { getIpv4Pools } from "../../model/network/addressing.ts";
import type { Network } from "../../model/network/network.ts";
import { getHostSubnets } from "../../model/node/description.ts";
import { SkeinError } from "../../model/shared/error.ts";
import { parseSubnet } from "../../model/shared/ipv4.ts";
import type { Draft } from "../store/draft.ts";

/** Returns the stored object with this ID. Throws NOT_FOUND if it does not exist or is marked for removal. */
export function requireRow<Name extends Exclude<TableName, "cluster">>(
  draft: Draft,
  kind: Name,
  id: string,
): Rows[Name] {
  const row = draft.get(kind, id);
  if (row === undefined || ("removedAt" in row && row.removedAt !== undefined)) {
    throw new SkeinError("NOT_FOUND", { kind, name: id });
  }
  return row;
}

/**
 * Whether the version that the caller sent is at least as new as the latest spec change. Status changes made by the
 * managers are ignored. Always false if the spec changed earlier in this planning cycle, because the caller cannot have
 * seen that change.
 */
export function isVersionCurrent(
  draft: Draft,
  table: TableName,
  { id, meta }: Rows[TableName],
  version: number,
): boolean {
  const { specIndex = draft.touched(table, id) ? 0 : meta.version } = meta;
  return specIndex !== 0 && version >= specIndex && version <= meta.version;
}

/** Throws OUT_OF_SEQUENCE unless `isVersionCurrent`. */
export function requireCurrentVersion(draft: Draft, table: TableName, row: Rows[TableName], version: number): void {
  if (!isVersionCurrent(draft, table, row, version)) throw new SkeinError("OUT_OF_SEQUENCE", {});
}

/** Returns the cluster object. It always exists, except while the cluster's very first command is running. */
export function getCluster(draft: Draft): Cluster {
  return assertPresent(draft.cluster(), "the cluster's row");
}

/** Returns the subnets of all networks, including networks that are being removed. */
export function listSubnets(draft: Draft): readonly string[] {
  return getNetworkSubnets([...draft.networks()]);
}

export function getNetworkSubnets(networks: readonly Network[]): readonly string[] {
  return networks.flatMap(getIpv4Pools).flatMap(({ subnet }) => (isSubnet(subnet) ? [subnet] : []));
}

/** Returns the subnets of the nodes' host networks, without duplicates. */
export function listHostNetworks(draft: Draft): readonly string[] {
  return [...new Set([...draft.nodes()].flatMap(getHostSubnets))].filter(isSubnet);
}

/**
 * Whether the text is a valid subnet. Invalid subnets are skipped, so that one corrupt network cannot block subnet
 * allocation for all other networks.
 */
function isSubnet(text: string): boolean {
  try {
    parseSubnet(text);
    return true;
  } catch {
    return false;
  }
}

export const done: CommandResult = { warnings: [] };
