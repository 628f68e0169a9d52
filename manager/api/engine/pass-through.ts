import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { type Duplex, pipeline } from "node:stream";
import { hasLostOutput } from "../../../base/io/engine-close.ts";
import { countStreamedBytes } from "../../../base/io/streamed-bytes.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { times } from "../../../model/shared/limit.ts";
import type { ApiResponse } from "../call.ts";
import { checkVersion, splitUrl, splitVersion } from "../http/api-version.ts";
import { commonHeaders, isCommonHeader, writeResponse } from "../http/write-response.ts";
import { type Engine, getEndToEndHeaders, isHopByHop, keepAliveHeader, toEngineUnavailableError } from "./engine.ts";
import type { EngineRouter } from "./router.ts";

/**
 * Proxies every request that Skein does not serve itself, byte for byte, to the local engine or to the engine that has
 * the container.
 */
export interface PassThrough {
  pass(request: IncomingMessage, response: ServerResponse): void;
  /** Handles a protocol upgrade (attach, exec, build sessions). Relays raw bytes in both directions. */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void;
  close(): void;
}

export function createPassThrough(
  engines: EngineRouter,
  toErrorResponse: (request: IncomingMessage, error: unknown) => ApiResponse,
  authenticate: (request: IncomingMessage) => Caller,
): PassThrough {
  const open = new Set<Duplex>();
  return {
    pass(request, response) {
      const proxyRequest = { engines, request, caller: authenticate(request) };
      const needsFiltering = proxyRequest.caller.role !== "admin" && request.method === "GET";
      const respond = needsFiltering ? serveFiltered : proxy;
      const task = isHijack(request) ? hijack(proxyRequest, open) : respond(proxyRequest, response);
      task.catch((error: unknown) => {
        if (response.headersSent || response.destroyed) response.destroy();
        else writeResponse(response, toErrorResponse(request, error), request.method ?? "GET");
      });
    },
    upgrade(request, socket, head) {
      tunnel({ engines, request, caller: authenticate(request) }, { socket, head, open }).catch((error: unknown) =>
        writeRawError(socket, toErrorResponse(request, error)),
      );
    },
    close() {
      for (const socket of open) socket.destroy();
    },
  };
}

interface ProxyRequest {
  readonly engines: EngineRouter;
  readonly request: IncomingMessage;
  readonly caller: Caller;
}

async function proxy(proxyRequest: ProxyRequest, response: ServerResponse): Promise<void> {
  const { request } = proxyRequest;
  const { engine, path } = await resolveTarget(proxyRequest);
  if (response.destroyed) return;
  await new Promise<void>((resolve, reject) => {
    const engineRequest = engine.request({ method: request.method, path, headers: buildRequestHeaders(request) });
    response.once("close", () => {
      engineRequest.destroy(); // The client disconnected, so cancel the engine request.
      resolve();
    });
    let hasResponse = false;
    // Ignore send errors once the engine has responded. The response already explains the error, for example that the
    // engine rejected an upload.
    engineRequest.on("error", (error) => hasResponse || reject(toEngineUnavailableError(error)));
    engineRequest.once("response", (reply) => {
      hasResponse = true;
      response.writeHead(reply.statusCode ?? 500, reply.statusMessage, buildResponseHeaders(reply));
      response.flushHeaders();
      // The HTTP parser copies the body. Unless the copies are counted too, only full garbage collections free them.
      reply.on("data", (chunk: Buffer) => countStreamedBytes(chunk.length));
      pipeline(reply, response, () => resolve()); // If the engine's stream fails, `pipeline` destroys the response and the client sees it truncated.
    });
    request.pipe(engineRequest);
  });
}

/** Serves a read request from a non-admin caller, and removes hidden data from the response. */
async function serveFiltered(proxyRequest: ProxyRequest, response: ServerResponse): Promise<void> {
  const { engine, url } = await resolveTarget(proxyRequest);
  if (response.destroyed) return;
  const cancellation = new AbortController();
  response.once("close", () => cancellation.abort());
  const headers = getEndToEndHeaders(proxyRequest.request.headers);
  const respond = await engine.relay({
    method: "GET",
    url,
    headers,
    body: new Uint8Array(),
    signal: cancellation.signal,
  });
  writeResponse(response, respond, "GET");
}

async function resolveTarget({
  engines,
  request,
  caller,
}: ProxyRequest): Promise<{ engine: Engine; url: string; path: string }> {
  checkVersion(splitVersion(splitUrl(request.url ?? "/").path));
  const { engine, url } = await engines.resolveTarget(request.url ?? "/", caller, AbortSignal.timeout(times.requestMs));
  return { engine, url, path: await engine.translatePath(url) };
}

/**
 * Returns the client's headers with their case and order preserved. `transfer-encoding` is kept, because it determines
 * how Node sends the body.
 */
function buildRequestHeaders(request: IncomingMessage): string[] {
  const headers = getHeaderPairs(request).filter(
    ([name]) => !isHopByHop(name) || name.toLowerCase() === "transfer-encoding",
  );
  const hasHost = headers.some(([name]) => name.toLowerCase() === "host");
  return [...(hasHost ? [] : [["Host", "docker"] as const]), ...headers, ...Object.entries(keepAliveHeader)].flat();
}

function buildResponseHeaders(reply: IncomingMessage): string[] {
  const skeinHeaders = Object.entries(commonHeaders);
  const engineHeaders = getHeaderPairs(reply).filter(([name]) => !isHopByHop(name) && !isCommonHeader(name));
  return [...skeinHeaders, ...engineHeaders].flat();
}

function getHeaderPairs({ rawHeaders }: IncomingMessage): (readonly [string, string])[] {
  const pairs: (readonly [string, string])[] = [];
  for (let at = 0; at + 1 < rawHeaders.length; at += 2) pairs.push([rawHeaders[at] ?? "", rawHeaders[at + 1] ?? ""]);
  return pairs;
}

interface Tunnel {
  readonly socket: Duplex;
  /** The bytes received after the request headers. */
  readonly head: Buffer;
  readonly open: Set<Duplex>;
}

/** Since Node 26, the body of an upgrade request arrives on the request stream instead of in `head`. */
const isBodyOnRequestStream = Number(process.versions.node.split(".")[0]) >= 26;

async function tunnel(proxyRequest: ProxyRequest, { socket, head, open }: Tunnel): Promise<void> {
  const { request, caller } = proxyRequest;
  if (caller.role !== "admin" && !isHijack(request)) {
    // Reject the upgrade, because the engine's response would reach the caller unfiltered.
    throw new SkeinError("BAD_REQUEST", { reason: "this request does not support a protocol upgrade" });
  }
  const { engine, path } = await resolveTarget(proxyRequest);
  const body = isBodyOnRequestStream ? await readRequestBody(request) : undefined;
  const first = Buffer.concat([serializeHead(request, path, body), body ?? Buffer.alloc(0), head]);
  await pipeToEngine(engine, { socket, first, open, onEnd: proxyRequest.engines.execStreams.track(path) });
}

/**
 * Hijacks the connection of an old client that sends no Upgrade header. The engine sends a normal HTTP response, and
 * then both sides exchange raw bytes.
 */
async function hijack(proxyRequest: ProxyRequest, open: Set<Duplex>): Promise<void> {
  const { request } = proxyRequest;
  const { engine, path } = await resolveTarget(proxyRequest);
  const body = await readRequestBody(request);
  const first = Buffer.concat([serializeHead(request, path, body), body]);
  const onEnd = proxyRequest.engines.execStreams.track(path);
  await pipeToEngine(engine, { socket: detachSocket(request.socket), first, open, onEnd });
}

/**
 * Serializes the request headers with "Connection: close". Otherwise a client could reuse the connection after an
 * error, and its next request would reach the engine without passing through Skein's checks.
 */
function serializeHead(request: IncomingMessage, path: string, body: Buffer | undefined): Buffer {
  const droppedHeaders =
    body === undefined ? ["connection"] : ["connection", "content-length", "transfer-encoding", "expect"];
  const keptHeaders = getHeaderPairs(request).filter(([name]) => !droppedHeaders.includes(name.toLowerCase()));
  const isUpgrade = request.headers.upgrade !== undefined;
  const lines = [
    `${request.method ?? "GET"} ${path} HTTP/1.1`,
    ...keptHeaders.map(([name, value]) => `${name}: ${value}`),
    ...(body === undefined ? [] : [`Content-Length: ${body.length}`]),
    `Connection: ${isUpgrade ? "Upgrade, close" : "close"}`,
  ];
  return Buffer.from(`${lines.join("\r\n")}\r\n\r\n`, "latin1");
}

async function readRequestBody(request: IncomingMessage): Promise<Buffer> {
  const parts: Buffer[] = [];
  for await (const part of request) parts.push(Buffer.from(part as Uint8Array)); // The chunks are bytes because no encoding is set.
  return Buffer.concat(parts);
}

/** Detaches the socket from Node's HTTP server, which would parse further bytes as the next request. */
function detachSocket(socket: Socket): Socket {
  socket.on("data", () => undefined); // Adding a data listener makes the HTTP parser release the socket handle.
  for (const event of ["data", "end", "error", "timeout"]) socket.removeAllListeners(event);
  return socket;
}

interface Relay extends Omit<Tunnel, "head"> {
  /** The request, and any input that has arrived with it. */
  readonly first: Buffer;
  /** Only the first call counts. */
  readonly onEnd: (outcome: "complete" | "cut") => void;
}

/**
 * Pipes data between the client and the engine until the engine closes. A half-close by the client is passed on to the
 * engine.
 */
function pipeToEngine(engine: Engine, { socket, first, open, onEnd }: Relay): Promise<void> {
  return new Promise((resolve, reject) => {
    if (socket.destroyed) return resolve(onEnd("complete"));
    const upstream = engine.connect();
    let isConnected = false;
    open.add(socket).add(upstream);
    const end = (): void => {
      open.delete(upstream);
      onEnd("complete");
      resolve();
    };
    upstream.once("error", (error) => {
      if (!isConnected) return reject(toEngineUnavailableError(error));
      onEnd(!upstream.readableEnded && hasLostOutput(upstream, error) ? "cut" : "complete");
      // Closing a socket with unread input would reset the connection, which the client reports as a failure.
      socket.unpipe(upstream).resume().end();
    });
    upstream.once("connect", () => {
      isConnected = true;
      upstream.write(first);
      socket.pipe(upstream);
      upstream.pipe(socket);
    });
    upstream.once("close", end);
    socket.once("error", () => upstream.destroy());
    socket.once("close", () => {
      open.delete(socket);
      upstream.destroy();
    });
  });
}

function isHijack(request: IncomingMessage): boolean {
  if (request.method !== "POST") return false;
  const { path } = splitVersion(splitUrl(request.url ?? "/").path);
  return /^\/containers\/[^/]+\/attach$|^\/exec\/[^/]+\/start$/.test(path);
}

/** Responds to an upgrade request with an error and closes the connection. */
export function writeRawError(socket: Duplex, response: ApiResponse): void {
  if (socket.destroyed || !(response.body instanceof Uint8Array)) return;
  const headers = {
    ...commonHeaders,
    ...response.headers,
    "Content-Length": response.body.length,
    Connection: "close",
  };
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}`);
  socket.write(`HTTP/1.1 ${response.status} Refused\r\n${lines.join("\r\n")}\r\n\r\n`);
  socket.end(response.body);
}
