import { isDeepStrictEqual } from "node:util";
import { assertPresent } from "../../../../../base/assert.ts";
import { backoffDelay } from "../../../../../base/backoff.ts";
import { omit } from "../../../../../base/collections.ts";
import { getErrorMessage } from "../../../../../base/error.ts";
import { isIpv6 } from "../../../../../base/ip/address.ts";
import type { Ingress } from "../../../../../model/http/ingress.ts";
import type { ManagedName } from "../../../../../model/http/public-dns.ts";
import type { Job, LeaderPort } from "../../../../io/controller/controller.ts";
import { type DnsProvider, type DnsRecord, RateLimitError } from "../../acme/io/dns-provider.ts";
import { type NameRecords, planRecords, type RecordChanges } from "../plan-records.ts";

interface SyncPort extends Pick<LeaderPort, "view" | "clock" | "submit"> {
  readonly createProvider: (ingress: Ingress) => DnsProvider;
}

/** Repairs records that were edited at the provider, without using up the provider's rate limit. */
const readPeriodMs = 300_000;
const retryDelays = { first: 5_000, max: 60_000 };

/** Updates the records of one name. It calls the provider only if a change or the periodic read is due. */
export class NameSync implements Job {
  readonly key: string;
  readonly repeatMs = 1_000;
  readonly failure = "failed to update DNS records; retrying";
  readonly logFields: { readonly name: string };
  readonly #port: SyncPort;
  #failureCount = 0;
  /** Kept while it works, because it has looked up the zone, and providers limit the rate of requests. */
  #provider: DnsProvider | undefined;
  /** True if the previous run could not read its own change back. */
  #awaitsChange = false;
  /** The result of the last run that called the provider. Undefined if that run failed. */
  #last:
    | { readonly at: number; readonly settings: Ingress["settings"]; readonly records: NameRecords["records"] }
    | undefined;

  constructor(port: SyncPort, name: string) {
    this.#port = port;
    this.key = name;
    this.logFields = { name };
  }

  readonly getRetryMs = (error: unknown): number =>
    Math.max(
      backoffDelay(retryDelays, this.#failureCount - 1),
      error instanceof RateLimitError ? Math.min(error.retryAfterMs, readPeriodMs) : 0,
    );

  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#port;
    const { settings } = this.#ingress;
    const last = this.#last;
    const isPeriodic = last !== undefined && clock.monotonic() - last.at >= readPeriodMs;
    try {
      await this.#claimAddresses(this.#state.owned, signal);
      if (
        last !== undefined &&
        !isPeriodic &&
        isDeepStrictEqual(last.settings, settings) &&
        isEmpty(this.#plan(last.records))
      )
        return;
      this.#last = undefined;
      if (isPeriodic || !isDeepStrictEqual(last?.settings, settings)) this.#provider = undefined;
      const records = await this.#synchronize(signal);
      this.#awaitsChange = records === undefined;
      if (records === undefined) return;
      await this.#save(omit(this.#state, ["failure"]), signal);
      // A removed address stays owned until the periodic read, because a deposed leader may still add it.
      const { owned, published } = this.#state;
      if (isPeriodic)
        await this.#claimAddresses(
          owned.filter((address) => published.includes(address)),
          signal,
        );
      this.#last = { at: clock.monotonic(), settings, records };
      this.#failureCount = 0;
    } catch (error) {
      this.#failureCount += 1;
      const failure = { message: getErrorMessage(error), since: this.#state.failure?.since ?? clock.now() };
      await this.#save({ ...this.#state, failure }, signal);
      throw error;
    }
  }

  get #ingress(): Ingress {
    return assertPresent(this.#port.view().ingress(), "the ingress row");
  }

  get #state(): ManagedName {
    return (
      this.#ingress.managedNames?.find(({ name }) => name === this.key) ?? { name: this.key, owned: [], published: [] }
    );
  }

  #plan(records: NameRecords["records"]): RecordChanges {
    return planRecords(this.#ingress.publicAddresses ?? [], this.#state.owned, records);
  }

  /** Owns the addresses of all ingress nodes, which also adopts the records that an admin has created for them. */
  #claimAddresses(kept: readonly string[], signal: AbortSignal): Promise<void> {
    const current = this.#ingress.publicAddresses?.map(({ address }) => address) ?? [];
    return this.#save({ ...this.#state, owned: [...new Set([...kept, ...current])].sort() }, signal);
  }

  /** Writes and reads back until nothing is left to change. Returns the final records, or undefined if the next run must read them. */
  async #synchronize(signal: AbortSignal): Promise<NameRecords["records"] | undefined> {
    this.#provider ??= this.#port.createProvider(this.#ingress);
    const provider = this.#provider;
    const applied: RecordChanges[] = [];
    for (;;) {
      const records = await this.#read(provider, signal);
      const changes = this.#plan(records);
      if (isEmpty(changes)) return records;
      if (applied.some((earlier) => isDeepStrictEqual(earlier, changes))) {
        // A server that signs its zone serves a change shortly after it has accepted that change.
        if (!this.#awaitsChange) return undefined;
        throw new Error(
          "the DNS provider accepted a change, but did not keep it: check that no other tool manages the name",
        );
      }
      for (const address of changes.removed) await provider.removeRecord(this.#toRecord(address), signal);
      for (const address of changes.added) await provider.addRecord(this.#toRecord(address), signal);
      applied.push(changes);
    }
  }

  async #read(provider: DnsProvider, signal: AbortSignal): Promise<NameRecords["records"]> {
    const { records, hasCname, isProxied } = await provider.listRecords(this.key, signal);
    const published = records.map(({ address }) => address).sort();
    const state = records.length === 0 ? this.#state : omit(this.#state, ["isProxied"]);
    await this.#save({ ...state, published, ...(isProxied && { isProxied }) }, signal);
    if (hasCname) throw new Error("the name has a CNAME record: delete that record, or list its target instead");
    return records;
  }

  #toRecord(value: string): DnsRecord {
    return { type: isIpv6(value) ? "AAAA" : "A", name: this.key, value, isProxied: this.#state.isProxied === true };
  }

  async #save(state: ManagedName, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    if (!isDeepStrictEqual(state, this.#state)) await this.#port.submit({ kind: "saveManagedName", state }, signal);
  }
}

function isEmpty({ added, removed }: RecordChanges): boolean {
  return added.length + removed.length === 0;
}
