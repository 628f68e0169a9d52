import { randomInt } from "node:crypto";
import { connect } from "node:net";
import type { Clock } from "../../../../../base/clock.ts";
import { getErrorMessage } from "../../../../../base/error.ts";
import { withTimeout } from "../../../../../base/io/with-timeout.ts";
import type { ServerAddress } from "../../../../../model/http/server-address.ts";
import type { NameRecords } from "../../public-dns/plan-records.ts";
import { listZoneCandidates } from "../state.ts";
import {
  type DnsResponse,
  decodeResponse,
  encodeNameCheck,
  encodeQuery,
  encodeUpdate,
  signMessage,
  type TsigKey,
  withLengthPrefix,
} from "./dns-message.ts";
import { type DnsProvider, type DnsRecord, delegationHint } from "./dns-provider.ts";

const timeoutMs = 10_000;
const nxDomain = 3;
const notAuth = 9;
const firstTsigError = 16;
const badKey = 17;
const explanations: ReadonlyMap<number, string> = new Map([
  [2, "SERVFAIL: check the nameserver's log"],
  [5, "REFUSED: allow the TSIG key to update TXT records in the zone, and A and AAAA records for --dns-name-add"],
  [
    9,
    "NOTAUTH: allow the TSIG key to update the zone and this record type, and check that --dns-server is its primary nameserver",
  ],
  [16, "BADSIG: check that the DNS secret contains the TSIG key in base64"],
  [17, "BADKEY: check --dns-tsig-key and --dns-tsig-algorithm, and that the key may update the zone"],
  [18, "BADTIME: synchronize the clocks of the managers and the nameserver"],
]);

/** Sends dynamic updates over TCP to the primary nameserver. */
export class Rfc2136Provider implements DnsProvider {
  readonly #server: ServerAddress;
  readonly #key: TsigKey;
  readonly #clock: Pick<Clock, "now">;

  constructor(server: ServerAddress, key: TsigKey, clock: Pick<Clock, "now">) {
    this.#server = server;
    this.#key = key;
    this.#clock = clock;
  }

  addRecord(record: DnsRecord, signal: AbortSignal): Promise<void> {
    return this.#update("add", record, signal);
  }

  removeRecord(record: DnsRecord, signal: AbortSignal): Promise<void> {
    return this.#update("remove", record, signal);
  }

  async listRecords(name: string, signal: AbortSignal): Promise<NameRecords> {
    const zone = await this.#findZone(name, signal);
    const query = (type: "A" | "AAAA"): Promise<DnsResponse> =>
      this.#request(encodeQuery(randomInt(65_536), name, type), signal, nxDomain);
    const [ipv4, ipv6] = [await query("A"), await query("AAAA")];
    if (!ipv4.isAuthoritative)
      throw new Error(`the zone ${zone} delegates ${name} to another nameserver: check --dns-server`);
    // A query cannot distinguish the name's own records from the records of a wildcard.
    const { code } = await this.#request(encodeNameCheck(randomInt(65_536), zone, name), signal, nxDomain);
    const exists = code !== nxDomain;
    const records = exists && !ipv4.hasCname ? [...ipv4.records, ...ipv6.records] : [];
    return { records, hasCname: exists && ipv4.hasCname, isProxied: false };
  }

  async #update(action: "add" | "remove", record: DnsRecord, signal: AbortSignal): Promise<void> {
    const zone = await this.#findZone(record.name, signal);
    await this.#request(encodeUpdate(randomInt(65_536), zone, action, record), signal);
  }

  /** Throws unless the response is authentic, and reports success or `allowedCode`. */
  async #request(message: Buffer, signal: AbortSignal, allowedCode = 0): Promise<DnsResponse> {
    const response = await this.#exchange(message, signal);
    const { code, isAuthentic } = response;
    if (code !== 0 && code !== allowedCode) throw this.#createError(code);
    if (!isAuthentic)
      throw new Error(`the response of the nameserver ${this.#server.host} has no valid TSIG signature`);
    return response;
  }

  async #findZone(name: string, signal: AbortSignal): Promise<string> {
    for (const candidate of listZoneCandidates(name)) {
      const { code, hasSoaAnswer, isAuthentic } = await this.#exchange(
        encodeQuery(randomInt(65_536), candidate, "SOA"),
        signal,
      );
      if (code >= firstTsigError) throw this.#createError(code);
      // Knot DNS 3.4 reports an unknown key with an unsigned NOTAUTH that has no TSIG error code.
      if (code === notAuth && !isAuthentic) throw this.#createError(badKey);
      if (hasSoaAnswer) return candidate;
    }
    throw new Error(
      `the nameserver ${this.#server.host} has no zone for ${name}: check --dns-server, or ${delegationHint}`,
    );
  }

  async #exchange(message: Buffer, signal: AbortSignal): Promise<DnsResponse> {
    const { signed, mac } = signMessage(message, this.#key, this.#clock.now());
    try {
      const response = await withTimeout(timeoutMs, signal, (deadline) => sendOverTcp(this.#server, signed, deadline));
      return decodeResponse(response, this.#key, mac);
    } catch (error) {
      const { host, port } = this.#server;
      const cause = `no valid response from the nameserver ${host} on TCP port ${port} (${getErrorMessage(error)})`;
      throw new Error(`${cause}: check --dns-server and the firewall`, { cause: error });
    }
  }

  #createError(code: number): Error {
    return new Error(`the nameserver ${this.#server.host} responded with ${explanations.get(code) ?? `RCODE ${code}`}`);
  }
}

async function sendOverTcp(server: ServerAddress, message: Buffer, signal: AbortSignal): Promise<Buffer> {
  const socket = connect({ ...server, signal });
  socket.write(withLengthPrefix(message));
  let receivedBytes = Buffer.alloc(0);
  for await (const part of socket as AsyncIterable<Buffer>) {
    receivedBytes = Buffer.concat([receivedBytes, part]);
    if (receivedBytes.length >= 2 && receivedBytes.length >= 2 + receivedBytes.readUInt16BE(0))
      return receivedBytes.subarray(2);
  }
  throw new Error("the connection was closed");
}
