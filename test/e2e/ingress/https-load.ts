import { Agent, request } from "node:https";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import type { TLSSocket } from "node:tls";

/*
 * A load generator that runs on the client host until its standard input closes. For each address, one client sends
 * short requests over a persistent connection, and other clients send slow requests over new connections. Prints a JSON
 * line per request. Usage: node https-load.ts OPTIONS_JSON
 */

export interface HttpsLoadOptions {
  readonly addresses: readonly string[];
  readonly host: string;
  /** The root certificate in PEM format. */
  readonly ca: string;
  /** The proxy may retry a failed GET request on another task, so use POST to detect every interrupted request. */
  readonly method: "GET" | "POST";
  /** The number of clients per address that send slow requests. The default is 1. */
  readonly slowClients?: number;
}

export interface HttpsResult {
  readonly address: string;
  readonly durationMs: number;
  readonly error?: string;
  readonly serial?: string;
  readonly body?: string;
}

const { addresses, host, ca, method, slowClients = 1 } = JSON.parse(process.argv[2] ?? "") as HttpsLoadOptions; // The cast is safe, because harness.ts writes these options.
const requestIntervalMs = 100;
let isStopping = false;
process.stdin.resume().on("end", () => {
  isStopping = true;
});
await Promise.all(
  addresses.flatMap((address) => [
    runClient(address, 0, true),
    ...Array.from({ length: slowClients }, () => runClient(address, 2, false)),
  ]),
);

async function runClient(address: string, taskSeconds: number, keepAlive: boolean): Promise<void> {
  // Disable TLS session resumption, which would hide a new certificate.
  const agent = new Agent({ keepAlive, ca, servername: host, maxCachedSessions: 0 });
  do {
    const started = performance.now();
    const result = await send(address, `/cgi-bin/wait?${taskSeconds}`, agent).catch((error: unknown) => ({
      error: `${new Date().toISOString()} ${String(error)}`,
    }));
    console.log(JSON.stringify({ address, durationMs: Math.round(performance.now() - started), ...result }));
    await sleep(requestIntervalMs);
  } while (!isStopping);
  agent.destroy();
}

function send(address: string, path: string, agent: Agent): Promise<Pick<HttpsResult, "serial" | "body">> {
  return new Promise((resolve, reject) => {
    const options = { host: address, path, method, agent, headers: { host }, signal: AbortSignal.timeout(30_000) };
    const outgoing = request(options, (response) => {
      const serial = (response.socket as TLSSocket).getPeerCertificate().serialNumber; // The cast is safe, because the agent opens only TLS connections.
      text(response).then((body) => {
        if (response.statusCode === 200 && body.endsWith("\n")) resolve({ serial, body: body.trim() });
        else reject(new Error(`HTTP ${response.statusCode} for ${path}`));
      }, reject);
    });
    outgoing.on("error", reject).end();
  });
}
