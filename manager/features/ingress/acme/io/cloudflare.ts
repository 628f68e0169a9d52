import { createTrustContext } from "../../../../../base/io/outbound-request.ts";
import { asArray, asString } from "../../../../../base/json.ts";
import { listZoneCandidates } from "../state.ts";
import { type DnsProvider, delegationHint, recordTtlSeconds, type TxtRecord } from "./dns-provider.ts";
import { asObject, type JsonObject, parseObject, sanitize, send } from "./http.ts";

const permissionsHint = "the API token needs the permissions Zone:Read and DNS:Edit for the zone";

export class CloudflareProvider implements DnsProvider {
  readonly #apiUrl: string;
  readonly #token: string;
  readonly #trust = createTrustContext(undefined);

  constructor(apiUrl: string, token: string) {
    if (!/^[!-~]+$/.test(token)) throw new Error("the DNS secret must contain only the Cloudflare API token");
    this.#apiUrl = apiUrl;
    this.#token = token;
  }

  async addRecord(record: TxtRecord, signal: AbortSignal): Promise<void> {
    const path = await this.#findRecordsPath(record.name, signal);
    if ((await this.#findRecordIds(path, record, signal)).length > 0) return;
    const body = { type: "TXT", name: record.name, content: `"${record.value}"`, ttl: recordTtlSeconds };
    await this.#call("POST", path, signal, body);
  }

  async removeRecord(record: TxtRecord, signal: AbortSignal): Promise<void> {
    const path = await this.#findRecordsPath(record.name, signal);
    for (const id of await this.#findRecordIds(path, record, signal))
      await this.#call("DELETE", `${path}/${id}`, signal);
  }

  async #findRecordsPath(name: string, signal: AbortSignal): Promise<string> {
    for (const candidate of listZoneCandidates(name).slice(1)) {
      const [zone] = await this.#call("GET", `/zones?name=${candidate}`, signal);
      if (zone !== undefined) return `/zones/${getId(zone)}/dns_records`;
    }
    throw new Error(`Cloudflare has no zone for ${name}: ${permissionsHint}, or ${delegationHint}`);
  }

  async #findRecordIds(path: string, { name, value }: TxtRecord, signal: AbortSignal): Promise<readonly string[]> {
    const records = await this.#call("GET", `${path}?type=TXT&name=${name}&per_page=100`, signal);
    return records.filter(({ content }) => asString(content).replaceAll('"', "") === value).map(getId);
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
    throw new Error(`Cloudflare returned HTTP status ${response.status} (${detail})${fix}`);
  }
}

function getId({ id }: JsonObject): string {
  return encodeURIComponent(asString(id));
}
