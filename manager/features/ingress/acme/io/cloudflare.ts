import type { Clock } from "../../../../../base/clock.ts";
import { createTrustContext } from "../../../../../base/io/outbound-request.ts";
import { canonicalAddress, isIpAddress } from "../../../../../base/ip/address.ts";
import { asArray, asString } from "../../../../../base/json.ts";
import { recordTtlSeconds } from "../../../../../model/http/public-dns.ts";
import type { NameRecords } from "../../public-dns/plan-records.ts";
import { listZoneCandidates } from "../state.ts";
import { type DnsProvider, type DnsRecord, delegationHint, RateLimitError } from "./dns-provider.ts";
import { asObject, getRetryAfterMs, type JsonObject, parseObject, sanitize, send } from "./http.ts";

const permissionsHint = "the API token needs the permissions Zone:Read and DNS:Edit for the zone";
const pageSize = 500;
/** The TTL value 1 means "automatic". */
const automaticTtlSeconds = 300;

export class CloudflareProvider implements DnsProvider {
  readonly #apiUrl: string;
  readonly #token: string;
  readonly #trust = createTrustContext(undefined);
  readonly #clock: Pick<Clock, "now">;
  readonly #pathsByName = new Map<string, string>();

  constructor(apiUrl: string, token: string, clock: Pick<Clock, "now">) {
    if (!/^[!-~]+$/.test(token)) throw new Error("the DNS secret must contain only the Cloudflare API token");
    this.#apiUrl = apiUrl;
    this.#token = token;
    this.#clock = clock;
  }

  async addRecord(record: DnsRecord, signal: AbortSignal): Promise<void> {
    const { type, name, value, isProxied = false } = record;
    const path = await this.#findRecordsPath(name, signal);
    const existing = (await this.#readRecords(name, signal)).find((found) => isSameRecord(found, record));
    if (existing === undefined) {
      const data = type === "TXT" ? { content: `"${value}"` } : { content: value, proxied: isProxied };
      await this.#call("POST", path, signal, { type, name, ...data, ttl: isProxied ? 1 : recordTtlSeconds });
    } else if (type !== "TXT" && getTtl(existing) > recordTtlSeconds)
      await this.#call("PATCH", `${path}/${getId(existing)}`, signal, { ttl: recordTtlSeconds });
  }

  async removeRecord(record: DnsRecord, signal: AbortSignal): Promise<void> {
    const path = await this.#findRecordsPath(record.name, signal);
    const all = await this.#readRecords(record.name, signal);
    const removed = all.filter((found) => isSameRecord(found, record));
    // Cloudflare proxies a whole name if one record is proxied, so removing that record would publish the other addresses.
    if (removed.some(({ proxied }) => proxied === true))
      for (const other of all.filter((found) => isAddress(found) && found["proxied"] !== true))
        await this.#call("PATCH", `${path}/${getId(other)}`, signal, { proxied: true, ttl: 1 });
    for (const found of removed) await this.#call("DELETE", `${path}/${getId(found)}`, signal);
  }

  async listRecords(name: string, signal: AbortSignal): Promise<NameRecords> {
    const all = await this.#readRecords(name, signal);
    const records = all.filter(isAddress);
    return {
      records: records.map((record) => ({ address: getValue(record), ttl: getTtl(record) })),
      hasCname: all.some(({ type }) => type === "CNAME"),
      isProxied: records.some(({ proxied }) => proxied === true),
    };
  }

  async #findRecordsPath(name: string, signal: AbortSignal): Promise<string> {
    const known = this.#pathsByName.get(name);
    if (known !== undefined) return known;
    // The name itself may be the apex of a zone, unless it is a challenge name.
    for (const candidate of listZoneCandidates(name).slice(name.startsWith("_") ? 1 : 0)) {
      const [zone] = await this.#call("GET", `/zones?name=${candidate}`, signal);
      if (zone === undefined) continue;
      const path = `/zones/${getId(zone)}/dns_records`;
      this.#pathsByName.set(name, path);
      return path;
    }
    throw new Error(`Cloudflare has no zone for ${name}: ${permissionsHint}, or ${delegationHint}`);
  }

  async #readRecords(name: string, signal: AbortSignal): Promise<readonly JsonObject[]> {
    const path = await this.#findRecordsPath(name, signal);
    const records = await this.#call("GET", `${path}?name=${name}&per_page=${pageSize}`, signal);
    if (records.length >= pageSize)
      throw new Error(`${name} has ${pageSize} or more records: remove the unused records`);
    return records;
  }

  /** Calls the Cloudflare API. Returns the response's `result` field if that field is a list. */
  async #call(method: string, path: string, signal: AbortSignal, body?: object): Promise<readonly JsonObject[]> {
    const headers = { authorization: `Bearer ${this.#token}`, "content-type": "application/json" };
    const request = { headers, body: body === undefined ? "" : JSON.stringify(body), trust: this.#trust, signal };
    const response = await send(method, `${this.#apiUrl}${path}`, request);
    const { success, result, errors } = parseObject(response);
    if (success === true) return asArray(result).map(asObject);
    const messages = asArray(errors).map((error) => asString(asObject(error)["message"]));
    const detail = sanitize(messages.join("; ").replaceAll(this.#token, "***"));
    const fix = [400, 401, 403].includes(response.status) ? `: ${permissionsHint}` : "";
    const message = `Cloudflare returned HTTP status ${response.status} (${detail})${fix}`;
    if (response.status === 429) throw new RateLimitError(message, getRetryAfterMs(response, this.#clock.now()) ?? 0);
    throw new Error(message);
  }
}

function isSameRecord(found: JsonObject, { type, value }: DnsRecord): boolean {
  return found["type"] === type && getValue(found) === value;
}

function isAddress({ type }: JsonObject): boolean {
  return type === "A" || type === "AAAA";
}

function getId({ id }: JsonObject): string {
  return encodeURIComponent(asString(id));
}

function getValue({ content }: JsonObject): string {
  const text = asString(content);
  return isIpAddress(text) ? canonicalAddress(text) : text.replaceAll('"', "");
}

/** Resolvers never receive the address of a proxied record, so they cannot cache that address. */
function getTtl({ ttl, proxied }: JsonObject): number {
  if (proxied === true) return 0;
  return ttl === 1 ? automaticTtlSeconds : Number(ttl);
}
