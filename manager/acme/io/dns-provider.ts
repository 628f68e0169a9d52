export interface TxtRecord {
  readonly name: string;
  readonly value: string;
}

/**
 * Both operations are idempotent, and leave other values of the same name alone. A domain and its wildcard are validated
 * through the same name. Errors name the cause and the fix.
 */
export interface DnsProvider {
  addRecord(record: TxtRecord, signal: AbortSignal): Promise<void>;
  removeRecord(record: TxtRecord, signal: AbortSignal): Promise<void>;
}

export const recordTtlSeconds = 60;
