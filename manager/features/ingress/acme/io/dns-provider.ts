export interface TxtRecord {
  readonly name: string;
  readonly value: string;
}

/**
 * Adds and removes TXT records. Both operations are idempotent. They preserve other TXT values with the same name,
 * because a domain and its wildcard use the same name for validation. Errors state the cause and the fix.
 */
export interface DnsProvider {
  addRecord(record: TxtRecord, signal: AbortSignal): Promise<void>;
  removeRecord(record: TxtRecord, signal: AbortSignal): Promise<void>;
}

/** The fix for a name outside the provider's zones. */
export const delegationHint = "delegate the name to a zone of the DNS provider with a CNAME record";

export const recordTtlSeconds = 60;
