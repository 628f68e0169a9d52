import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer, type IncomingHttpHeaders, type RequestListener, request, type Server } from "node:http";
import { request as httpsRequest } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { text } from "node:stream/consumers";
import { onTestFinished } from "vitest";
import type { Rejection } from "../../../model/http/node-status.ts";
import type { Endpoint, ProxyCertificate, ProxyRoute, ProxyState } from "../../proxy-state.ts";
import { IngressProxy, type ProxyOptions } from "../proxy.ts";

interface Response {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

interface RequestOptions {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** The certificate to trust for an https URL. */
  readonly ca?: string;
}

export interface ProxyHarness {
  readonly proxy: IngressProxy;
  readonly options: ProxyOptions;
  readonly address: string;
  readonly warnings: readonly string[];
  apply(routes: readonly ProxyRoute[], rest?: Partial<ProxyState>): Promise<readonly Rejection[]>;
  /** Sends the path exactly as written, without the normalization of `new URL()`. */
  get(url: string, options?: RequestOptions): Promise<Response>;
  getWorkerPid(): number;
}

const nobody = { uid: 65_534, gid: 65_534 };
let addresses = 0;

/** Returns a loopback address that no other test process uses, so that fixed ports cannot collide. */
export function nextLoopbackAddress(): string {
  addresses += 1;
  return `127.${64 + ((process.pid >> 8) % 128)}.${process.pid % 256}.${addresses}`;
}

/** Creates a real HAProxy instance that is removed when the test ends. */
export function createProxy(overrides: Partial<ProxyOptions> = {}): ProxyHarness {
  const parent = mkdtempSync(`${tmpdir()}/skein-proxy-`);
  chmodSync(parent, 0o755);
  const address = nextLoopbackAddress();
  const warnings: string[] = [];
  const isRoot = process.getuid?.() === 0;
  const options: ProxyOptions = {
    binary: process.env["SKEIN_TEST_HAPROXY"] ?? "haproxy",
    directory: `${parent}/ingress`,
    addresses: [address],
    httpPort: isRoot ? 80 : 8080,
    httpsPort: isRoot ? 443 : 8443,
    user: isRoot ? nobody : undefined,
    log: (message) => warnings.push(message),
    ...overrides,
  };
  const proxy = new IngressProxy(options);
  onTestFinished(async () => {
    await proxy.remove();
    rmSync(parent, { recursive: true });
  });
  return {
    proxy,
    options,
    address,
    warnings,
    apply: (routes, rest) => proxy.apply({ routes, certificates: [], trustedProxies: [], ...rest }),
    getWorkerPid: () => JSON.parse(readFileSync(`${options.directory}/applied.json`, "utf8")).workerPid,
    get: (url, { headers, ...rest } = {}) =>
      new Promise((resolve, reject) => {
        const [, scheme, host = "", path] = /^(\w+):\/\/([^/]+)(.*)$/.exec(url) ?? [];
        const port = scheme === "https" ? options.httpsPort : options.httpPort;
        const target = {
          ...rest,
          host: address,
          port,
          path,
          servername: host,
          headers: { host, ...headers },
          agent: false,
        };
        const outgoing = (scheme === "https" ? httpsRequest : request)(target, (response) => {
          text(response).then(
            (body) => resolve({ status: response.statusCode ?? 0, headers: response.headers, body }),
            reject,
          );
        });
        outgoing.on("error", reject).end();
      }),
  };
}

export interface Task extends Endpoint {
  readonly server: Server;
}

/** Starts an HTTP server. Unless a handler is given, the server responds with its own name and the request URL. */
export async function startTask(name: string, handler?: RequestListener): Promise<Task> {
  const address = nextLoopbackAddress();
  const server = createServer(handler ?? ((incoming, response) => response.end(`${name} ${incoming.url}`)));
  await once(server.listen(0, address), "listening");
  onTestFinished(() => void server.close().closeAllConnections());
  return { address, port: (server.address() as AddressInfo).port, server };
}

export function createRoute(host: string, tasks: readonly Endpoint[], options: Partial<ProxyRoute> = {}): ProxyRoute {
  const endpoints = tasks.map(({ address, port }) => ({ address, port }));
  const id = `${host}${options.path ?? ""}`;
  return { id, hosts: [host], path: "/", isHttps: false, endpoints, replicas: tasks.length, ...options };
}

export function createCertificate(host: string, ...otherNames: readonly string[]): ProxyCertificate {
  const names = [host, ...otherNames].map((name) => `DNS:${name}`).join();
  const args = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -subj /CN=test -addext".split(
    " ",
  );
  return { host, pem: execFileSync("openssl", [...args, `subjectAltName=${names}`], { stdio: "pipe" }).toString() };
}
