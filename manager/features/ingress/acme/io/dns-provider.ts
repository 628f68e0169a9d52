import type { NameRecords } from "../../public-dns/plan-records.ts";

export interface TxtRecord {
  readonly name: string;
  readonly value: string;
}

export interface DnsRecord extends TxtRecord {
  readonly type: "TXT" | "A" | "AAAA";
  /** Whether Cloudflare proxies the traffic to this address. */
  readonly isProxied?: boolean;
}

/**
 * Adds and removes single records. Both operations are idempotent, and preserve the other values of the same name.
 * Errors state the cause and the fix.
 */
export interface DnsProvider {
  /** Also lowers the TTL if the record exists. */
  addRecord(record: DnsRecord, signal: AbortSignal): Promise<void>;
  removeRecord(record: DnsRecord, signal: AbortSignal): Promise<void>;
  /** Reads the name's own address records, without those of a wildcard. Throws instead of returning a partial result. */
  listRecords(name: string, signal: AbortSignal): Promise<NameRecords>;
}

export class RateLimitError extends Error {
  readonly retryAfterMs: number;

  constructor(message: string, retryAfterMs: number) {
    super(message);
    this.retryAfterMs = retryAfterMs;
  }
}

/** The fix for a name outside the provider's zones. */
export const delegationHint = "delegate the name to a zone of the DNS provider with a CNAME record";
