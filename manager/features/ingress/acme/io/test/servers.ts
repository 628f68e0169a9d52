import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer, request } from "node:https";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { vi } from "vitest";
import { realClock, realRandom } from "../../../../../../base/io/real.ts";
import { freePort } from "../../../../../../raft/test/free-port.ts";
import { createRoot, Issuer } from "../../../../../ca/io/certificate.ts";
import { generateKey, getPublicKey } from "../../../../../ca/io/key.ts";
import { getNodeValidity } from "../../../../../ca/renewal.ts";

/* Real servers on loopback: Pebble as the CA, pebble-challtestsrv as a resolver, and Knot as a primary nameserver. */

/** The DNS servers listen on a second loopback address, because `freePort` keeps the UDP port reserved on 127.0.0.1. */
const dnsHost = "127.0.0.2";

export interface Server {
  stop(): Promise<void>;
}

interface Program {
  readonly files?: Readonly<Record<string, string>>;
  readonly environment?: Readonly<Record<string, string>>;
  readonly listeners: readonly (readonly [host: string, port: number])[];
}

/**
 * Runs a command in a temporary directory. "$DIR" in the contents of a file is replaced with the path of that
 * directory.
 */
async function startProgram([command = "", ...args]: readonly string[], program: Program): Promise<Server> {
  const cwd = mkdtempSync(join(tmpdir(), "skein-acme-"));
  for (const [name, content] of Object.entries(program.files ?? {}))
    writeFileSync(join(cwd, name), content.replaceAll("$DIR", cwd));
  const env = { PATH: `${process.env["PATH"]}:/usr/sbin`, ...program.environment };
  const child = spawn(command, args, { cwd, env, stdio: "ignore" });
  await once(child, "spawn");
  const exited = once(child, "exit");
  const stop = async (): Promise<void> => {
    child.kill("SIGKILL");
    await exited;
    rmSync(cwd, { recursive: true, force: true });
  };
  const requireListener = async ([host, port]: readonly [string, number]): Promise<void> => {
    const socket = connect(port, host);
    await once(socket, "connect");
    socket.destroy();
  };
  await vi
    .waitFor(() => Promise.all(program.listeners.map(requireListener)), 45_000)
    .catch(async (error: unknown) => {
      await stop();
      throw error;
    });
  return { stop };
}

export interface TestResolver extends Server {
  readonly address: string;
  /** Calls the management API, for example "add-a" or "set-txt". */
  manage(action: string, body: object): Promise<void>;
}

/** Names without a record resolve to `defaultAddress`. */
export async function startResolver(defaultAddress = ""): Promise<TestResolver> {
  const [port, managementPort] = [await freePort(), await freePort()];
  const address = `${dnsHost}:${port}`;
  const disabled = ["-http01", "-https01", "-tlsalpn01", "-defaultIPv6"].flatMap((flag) => [flag, ""]);
  const flags = ["-dns01", address, "-management", `127.0.0.1:${managementPort}`, "-defaultIPv4", defaultAddress];
  const listeners = [["127.0.0.1", managementPort] as const, [dnsHost, port] as const];
  const server = await startProgram(["pebble-challtestsrv", ...flags, ...disabled], { listeners });
  const manage = async (action: string, body: object): Promise<void> => {
    const response = await fetch(`http://127.0.0.1:${managementPort}/${action}`, {
      method: "POST",
      body: JSON.stringify(body),
    });
    if (!response.ok) throw new Error(`${action} failed with status ${response.status}`);
  };
  return { ...server, address, manage };
}

export const tsigSecret = Buffer.alloc(32, "tsig").toString("base64");

/**
 * Serves the zone corp.test, with additional `records` in zone file syntax. The keys "acme" (SHA-256) and "long"
 * (SHA-512) may update the zone.
 */
export async function startKnot(
  records: readonly string[] = [],
): Promise<Server & { readonly address: string; readonly port: number }> {
  const port = await freePort();
  const configuration = `
server:
  rundir: $DIR
  listen: ${dnsHost}@${port}
  udp-workers: 1
  tcp-workers: 1
  background-workers: 1
database:
  storage: $DIR
key:
  - id: acme
    algorithm: hmac-sha256
    secret: ${tsigSecret}
  - id: long
    algorithm: hmac-sha512
    secret: ${tsigSecret}
acl:
  - id: update
    key: [acme, long]
    action: update
zone:
  - domain: corp.test
    storage: $DIR
    file: zone
    acl: update
    journal-content: none
`;
  const zone = `$ORIGIN corp.test.\n$TTL 1\n@ SOA ns admin 1 60 60 60 1\n@ NS ns\nns A ${dnsHost}\n${records.join("\n")}\n`;
  const files = { "knot.conf": configuration, zone };
  const server = await startProgram(["knotd", "--config", "knot.conf"], { files, listeners: [[dnsHost, port]] });
  return { ...server, address: `${dnsHost}:${port}`, port };
}

interface Exchange {
  readonly path: string;
  /** The decoded payload of a signed request. */
  readonly payload: Readonly<Record<string, unknown>> | undefined;
  readonly response: Reply;
}

export interface Reply {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: string;
}

export interface TestCa extends Server {
  readonly settings: { readonly acmeDirectory: string; readonly acmeCa: string };
  /** All requests so far, with the responses that the client received. */
  readonly exchanges: readonly Exchange[];
  /** Replaces or observes Pebble's responses. */
  intercept: ((path: string, forward: () => Promise<Reply>) => Promise<Reply>) | undefined;
  /** Returns the orders that the CA has created for the host. */
  listOrders(host: string): readonly Exchange[];
}

export interface CaOptions {
  readonly resolver: string;
  readonly httpPort: number;
  readonly command?: string;
  readonly rejectedNoncePercent?: number;
  readonly configuration?: object;
}

/** Starts Pebble behind a reverse proxy that records the requests. */
export async function startCa(options: CaOptions): Promise<TestCa> {
  const [port, pebblePort] = [await freePort(), await freePort()];
  const root = createRoot(realClock.now(), realRandom);
  const key = generateKey();
  const subject = { names: ["localhost"], addresses: ["127.0.0.1"], publicKey: getPublicKey(key) };
  const cert = new Issuer(root).signServer({ ...subject, validity: getNodeValidity(realClock.now(), 0) }, realRandom);
  const pebble = {
    listenAddress: `127.0.0.1:${pebblePort}`,
    certificate: "cert.pem",
    privateKey: "key.pem",
    httpPort: options.httpPort,
    ...options.configuration,
  };
  const program = await startProgram(
    [options.command ?? "pebble", "-config", "pebble.json", "-dnsserver", options.resolver],
    {
      files: { "pebble.json": JSON.stringify({ pebble }), "cert.pem": cert, "key.pem": key },
      environment: {
        PEBBLE_VA_NOSLEEP: "1",
        PEBBLE_AUTHZREUSE: "0",
        PEBBLE_WFE_ORDERS_PER_PAGE: "10",
        PEBBLE_WFE_NONCEREJECT: String(options.rejectedNoncePercent ?? 0),
      },
      listeners: [["127.0.0.1", pebblePort]],
    },
  );
  const exchanges: Exchange[] = [];
  const handle = async (incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> => {
    const { url: path = "", method, headers } = incoming;
    const body = await text(incoming);
    const forward = async (): Promise<Reply> => {
      const target = { host: "127.0.0.1", port: pebblePort, servername: "localhost", ca: root.certificate };
      const [reply] = (await once(request({ ...target, path, method, headers }).end(body), "response")) as [
        IncomingMessage,
      ];
      const { "content-length": _length, "transfer-encoding": _encoding, ...kept } = reply.headers;
      return { status: reply.statusCode ?? 0, headers: kept, body: await text(reply) };
    };
    const response = await (ca.intercept?.(path, forward) ?? forward());
    const payload = body === "" ? "" : Buffer.from(JSON.parse(body).payload, "base64url").toString();
    exchanges.push({ path, payload: payload === "" ? undefined : JSON.parse(payload), response });
    outgoing.writeHead(response.status, response.headers).end(response.body);
  };
  const front = createServer({ cert, key }, (incoming, outgoing) => {
    handle(incoming, outgoing).catch(() => outgoing.destroy());
  });
  await once(front.listen(port, "127.0.0.1"), "listening");
  const ca: TestCa = {
    settings: { acmeDirectory: `https://127.0.0.1:${port}/dir`, acmeCa: root.certificate },
    exchanges,
    intercept: undefined,
    listOrders: (host) =>
      exchanges.filter(
        ({ path, payload, response }) =>
          path === "/order-plz" && response.status === 201 && JSON.stringify(payload).includes(`"${host}"`),
      ),
    stop: async () => {
      front.close().closeAllConnections();
      await program.stop();
    },
  };
  return ca;
}
