import { isIpv6 } from "../../../../base/ip/address.ts";
import { type AddressStatus, recordTtlSeconds } from "../../../../model/http/public-dns.ts";

/** The A and AAAA records of one name at the DNS provider. */
export interface NameRecords {
  readonly records: readonly { readonly address: string; readonly ttl: number }[];
  readonly hasCname: boolean;
  readonly isProxied: boolean;
}

export interface RecordChanges {
  readonly removed: readonly string[];
  /** Includes the existing records whose TTL is too long. */
  readonly added: readonly string[];
}

/**
 * Returns the next changes to one name. A removal relies only on records that already exist, so a name never becomes
 * empty, whichever changes fail. Replacing the last record therefore takes two plans.
 */
export function planRecords(
  statuses: readonly AddressStatus[],
  owned: readonly string[],
  records: NameRecords["records"],
): RecordChanges {
  const published = records.map(({ address }) => address);
  const serving = published.filter((address) => ["stable", "serving"].includes(getHealth(statuses, address)));
  const isCurrent = (address: string): boolean =>
    records.some((record) => record.address === address && record.ttl <= recordTtlSeconds);
  return {
    removed: published.filter(
      (address) =>
        owned.includes(address) &&
        getHealth(statuses, address) === "failed" &&
        serving.some((other) => canReplace(other, address)),
    ),
    added: owned.filter((address) => getHealth(statuses, address) === "stable" && !isCurrent(address)),
  };
}

/** An address without a status belongs to no ingress node. */
function getHealth(statuses: readonly AddressStatus[], address: string): AddressStatus["health"] {
  return statuses.find((status) => status.address === address)?.health ?? "failed";
}

/** Nearly every client can fall back to IPv4, but many clients have no IPv6. */
export function canReplace(replacement: string, address: string): boolean {
  return replacement !== address && (isIpv6(address) || !isIpv6(replacement));
}
