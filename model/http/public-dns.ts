/** The TTL of every DNS record that Skein writes. */
export const recordTtlSeconds = 60;

/** The leader's latest evaluation of one public address. */
export interface AddressStatus {
  readonly address: string;
  /**
   * - `stable`: healthy for long enough to be added.
   * - `serving`: not added, but clients can rely on an existing record.
   * - `uncertain`: neither added nor withdrawn.
   * - `failed`: withdrawn if another address serves the name.
   */
  readonly health: "stable" | "serving" | "uncertain" | "failed";
  readonly reason?: string;
  /** Set if the address itself responds to the leader's probes. */
  readonly isVerified?: true;
  /** Set if the probes fail although the node reports a running proxy. */
  readonly isUnreachable?: true;
}

/** The state of a DNS name whose A and AAAA records Skein maintains. */
export interface ManagedName {
  readonly name: string;
  /** The addresses that Skein may remove. They are committed before the provider is called. */
  readonly owned: readonly string[];
  /** The addresses that the provider last returned. */
  readonly published: readonly string[];
  /** Cloudflare's `proxied` flag. It is stored so that it survives the deletion of all records by another client. */
  readonly isProxied?: true;
  readonly failure?: { readonly message: string; readonly since: number };
}

/** One address of one name in the response of GET /skein/v1/ingress. */
export interface DnsRecordSummary {
  readonly Name: string;
  readonly Address: string;
  readonly Nodes: readonly { readonly ID: string; readonly Hostname: string }[];
  /** A `retained` record belongs to a failed address that no other node can replace. */
  readonly State: "pending" | "published" | "withdrawing" | "withdrawn" | "retained" | "foreign" | "suspended";
  readonly Verified: boolean;
  readonly Message: string;
}
