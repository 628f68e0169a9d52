import { resolve4 } from "node:dns";
import { get } from "node:http";
import type { LookupFunction } from "node:net";

/*
 * Requests a URL of the site shop.corp.test ten times a second, until standard input closes. Each request resolves the
 * name again, and tries only the first address, like the clients that suffer most from a dead address.
 */

export interface ClientResult {
  readonly startedAt: number;
  readonly endedAt: number;
  readonly isOk: boolean;
}

const [url = ""] = process.argv.slice(2);

/** Keeps the resolver's order. The C library would prefer the address that is closest to this host's address. */
const lookup: LookupFunction = (host, _, done) =>
  resolve4(host, (error, addresses) => done(error, addresses?.[0] ?? "", 4));

function sendRequest(): void {
  const startedAt = Date.now();
  const report = (isOk: boolean): void =>
    console.log(JSON.stringify({ startedAt, endedAt: Date.now(), isOk } satisfies ClientResult));
  const options = {
    agent: false,
    family: 4,
    lookup,
    headers: { host: "shop.corp.test" },
    signal: AbortSignal.timeout(10_000),
  };
  get(url, options, (response) => report(response.resume().statusCode === 200)).on("error", () => report(false));
}

const timer = setInterval(sendRequest, 100);
process.stdin.resume().on("end", () => clearInterval(timer));
