import { chmod, mkdir } from "node:fs/promises";
import { createServer, type IncomingMessage, type Server } from "node:http";
import { dirname } from "node:path";
import { type FastifyInstance, type FastifyReply, type FastifyRequest, fastify } from "fastify";
import { assertPresent } from "../../../base/assert.ts";
import { SkeinError } from "../../../base/error.ts";
import { removeStaleSocket } from "../../../base/io/stale-socket.ts";
import { limits } from "../../../base/limit.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import { requireEngineRole } from "../../rights/route-right.ts";
import type { ApiLog } from "../api-log.ts";
import { type Answer, type Call, json } from "../call.ts";
import { isRepeatable, withDigest } from "../change-key.ts";
import { endToEnd } from "../engine/engine.ts";
import type { Engines } from "../engine/engines.ts";
import { createPassThrough, refuseRaw } from "../engine/pass-through.ts";
import { callerHeader } from "../handed-call.ts";
import type { RefusedRequests } from "../refused-requests.ts";
import { checkVersion, splitUrl, splitVersion } from "./api-version.ts";
import { failureAnswer, pageNotFound } from "./failure.ts";
import { createMatcher } from "./match-route.ts";
import { Strangers } from "./strangers.ts";
import { type CertificateSource, createTlsServer } from "./tls-server.ts";
import { acceptUploads, uploadOf } from "./upload.ts";
import { writeAnswer } from "./write-answer.ts";

interface EdgeOptions {
  readonly serve: (call: Call) => Promise<Answer>;
  readonly engines: Engines;
  readonly refused: RefusedRequests;
  readonly log: ApiLog;
  readonly routes: readonly RoutePattern[];
}
interface RoutePattern {
  readonly method: string;
  readonly path: string;
}

/**
 * The listen address: a Unix socket path, an inherited socket (for example from systemd), or a TCP address with
 * optional TLS.
 */
export type ApiSocket =
  | string
  | { readonly fd: number }
  | { readonly host: string; readonly port: number; readonly certificate?: CertificateSource };

/** Identifies the caller of a request. Throws SkeinError if the caller has no API access. */
export type CallerOf = (request: IncomingMessage) => Caller | Promise<Caller>;

export interface Edge {
  readonly app: FastifyInstance;
  /** Can be called several times, for sockets with different authentication. */
  listen(socket: ApiSocket, callerOf: CallerOf): Promise<Server>;
  close(): Promise<void>;
}

/**
 * Creates the HTTP servers. Fastify serves Skein's routes and the engine serves the rest. Requests are routed before
 * their body is read.
 */
export function createEdge(options: EdgeOptions): Edge {
  const { routes, engines, refused, log } = options;
  const callers = new WeakMap<IncomingMessage, Caller>();
  const callerIn = (request: IncomingMessage): Caller => assertPresent(callers.get(request), "the caller of a request");
  const failed = (request: IncomingMessage, error: unknown): Answer => {
    refused.note(callerIn(request), request, error);
    return failureAnswer(error, log);
  };
  const passThrough = createPassThrough(engines, failed, callerIn);
  const matchRoute = createMatcher(routes);
  const isOurs = (request: IncomingMessage): boolean => {
    const { path } = splitVersion(splitUrl(request.url ?? "/").path);
    return isOwnNoun(path) || matchRoute(request.method ?? "GET", path) !== undefined;
  };
  const servers = new Map<Server, Door>();
  // Fastify gets a server that never listens. The listening servers pass their requests to it.
  const inner = createServer();
  const app = fastify({
    serverFactory: (handler) => inner.on("request", handler),
    rewriteUrl: (request) => rewritten(request.url ?? "/"),
    exposeHeadRoutes: false,
    bodyLimit: limits.requestBytesMax,
    routerOptions: { maxParamLength: 1_024 },
    forceCloseConnections: true,
  });
  registerRoutes(app, options, callerIn);
  const admit = (request: IncomingMessage, caller: Caller): void => {
    callers.set(request, caller);
    const { method = "GET", url = "/" } = request;
    if (!isOurs(request)) requireEngineRole(caller, { method, path: splitVersion(splitUrl(url).path).path });
  };
  /** Authenticates and authorizes the request, and calls `proceed` on success. */
  const enter = (request: IncomingMessage, { callerOf, strangers }: Door, refuse: Refuse, go: () => void): void => {
    const known = (caller: Caller): void => {
      strangers?.forget(request.socket);
      if (request.socket.destroyed) return;
      try {
        admit(request, caller);
      } catch (error) {
        refuse(failed(request, error));
        return;
      }
      go();
    };
    settle(
      () => callerOf(request),
      known,
      (error) => refuse(toStranger(failureAnswer(error, log))),
    );
  };
  const serve = (server: Server, door: Door): void => {
    servers.set(server, door);
    server.on("clientError", (error, socket) => {
      const plain = isWithoutTls(error) ? door.strangers?.connectionOf(socket) : undefined;
      // Incoming bytes go to the TLS layer, so a close by the client would otherwise go unnoticed.
      plain?.once("finish", () => plain.destroy());
      if (plain === undefined) inner.emit("clientError", error, socket);
      else refuseRaw(plain, needsTls);
    });
    server.on("request", (request, response) => {
      const refuse: Refuse = (answer) => writeAnswer(response, answer, request.method ?? "GET");
      enter(request, door, refuse, () => {
        if (isOurs(request)) inner.emit("request", request, response);
        else passThrough.pass(request, response);
      });
    });
    server.on("upgrade", (request, socket, head) => {
      // Node removes its own error listener on upgrade, and the client can disconnect at any time, even before
      // authentication.
      socket.on("error", () => socket.destroy());
      const refuse: Refuse = (answer) => refuseRaw(socket, answer);
      enter(request, door, refuse, () => passThrough.upgrade(request, socket, head));
    });
  };
  return {
    app,
    async listen(socket, callerOf) {
      await app.ready();
      const server = serverFor(socket, (request) => !isOurs(request));
      const isTcp = typeof socket === "object" && "host" in socket;
      serve(server, { callerOf, ...(isTcp && { strangers: new Strangers(server) }) });
      if (typeof socket === "string") await listenAt(server, socket);
      else await listening(server, "fd" in socket ? socket : { host: socket.host, port: socket.port });
      return server;
    },
    async close() {
      passThrough.close();
      refused.close();
      // Fastify does not close these servers, because it did not start them.
      const closed = [...servers.keys()].map((server) => new Promise((resolve) => server.close(resolve)));
      for (const [server, { strangers }] of servers) {
        server.closeAllConnections();
        strangers?.close();
      }
      await Promise.all(closed);
      await app.close();
    },
  };
}

type Refuse = (answer: Answer) => void;

/** The authentication settings of a listening socket. */
interface Door {
  readonly callerOf: CallerOf;
  /** Set only for TCP sockets. */
  readonly strangers?: Strangers;
}

/** Like `then`, but synchronous if the value is not a promise, so that local requests are not delayed. */
function settle<Value>(
  ask: () => Value | Promise<Value>,
  then: (value: Value) => void,
  otherwise: (error: unknown) => void,
): void {
  let value: Value | Promise<Value>;
  try {
    value = ask();
  } catch (error) {
    otherwise(error);
    return;
  }
  if (value instanceof Promise) value.then(then, otherwise);
  else then(value);
}

function isWithoutTls(error: Error): boolean {
  return "code" in error && error.code === "ERR_SSL_HTTP_REQUEST";
}

const needsTls = json(400, {
  message: "the API requires TLS at this address: set DOCKER_TLS_VERIFY=1 and DOCKER_CERT_PATH, or use https://",
});

/**
 * Adapts an error response for an unauthenticated caller. The connection is closed, because further requests on it
 * would fail too.
 */
function toStranger(answer: Answer): Answer {
  const challenge = answer.status === 401 ? { "www-authenticate": "Bearer" } : {};
  return { ...answer, headers: { ...answer.headers, ...challenge, connection: "close" } };
}

function serverFor(socket: ApiSocket, shouldUpgradeCallback: (request: IncomingMessage) => boolean): Server {
  const options = {
    // Image uploads can take arbitrarily long.
    requestTimeout: 0,
    keepAliveTimeout: 75_000,
    // Matches Docker's limit, because clients such as dockerode also put a request's options into the URL.
    maxHeaderSize: 1024 * 1024,
    requireHostHeader: false,
    shouldUpgradeCallback,
  };
  if (typeof socket === "string" || "fd" in socket) return createServer(options);
  const { certificate } = socket;
  const careful = { ...options, ...forStrangers };
  return certificate === undefined ? createServer(careful) : createTlsServer(careful, certificate);
}

/** Stricter settings for servers that remote clients can reach. */
const forStrangers = {
  maxHeaderSize: limits.remoteHeaderBytesMax,
  headersTimeout: 30_000,
  // Detects clients that disappear while a stream is idle.
  keepAlive: true,
  keepAliveInitialDelay: 15_000,
} as const;

function registerRoutes(
  app: FastifyInstance,
  { routes, serve, refused, log }: EdgeOptions,
  callerOf: (request: IncomingMessage) => Caller,
): void {
  app.removeAllContentTypeParsers();
  // Nearly every body is JSON. That type is listed explicitly, because with only "*" Fastify parses the Content-Type of
  // every request again.
  app.addContentTypeParser(["application/json", "*"], { parseAs: "buffer" }, (_request, body, done) =>
    done(null, body),
  );
  acceptUploads(app);
  const handler = async (request: FastifyRequest, reply: FastifyReply): Promise<void> => {
    const gone = new AbortController();
    const abort = (): void => gone.abort(clientGone);
    reply.raw.once("close", abort);
    const asked = { request, caller: callerOf(request.raw), signal: gone.signal };
    const answer = await answerOf(asked, serve).catch((error: unknown) => {
      refused.note(asked.caller, request, error);
      return failureAnswer(error, log, { isRepeatable: isRepeatable(request) });
    });
    // The response is complete, so there is nothing to abort when the client disconnects.
    if (answer.body instanceof Uint8Array) reply.raw.removeListener("close", abort);
    write(request, reply, answer);
  };
  const patterns = new Map(routes.map((route) => [`${route.method} ${route.path}`, route]));
  for (const { method, path } of patterns.values()) app.route({ method, url: path, handler });
  app.setNotFoundHandler((request, reply) => write(request, reply, pageNotFound));
  app.setErrorHandler((error, request, reply) =>
    write(request, reply, failureAnswer(inDockersWords(error, request), log)),
  );
}

/** Shared by all requests, because disconnects are frequent and each new error would capture a stack trace. */
const clientGone = new DOMException("This operation was aborted", "AbortError");

interface Asked {
  readonly request: FastifyRequest;
  readonly caller: Caller;
  readonly signal: AbortSignal;
}

const usedConnections = new WeakSet<object>();

async function answerOf({ request, caller, signal }: Asked, serve: EdgeOptions["serve"]): Promise<Answer> {
  const { path, query } = splitUrl(request.originalUrl);
  const version = splitVersion(path);
  checkVersion(version);
  const { method, originalUrl: url } = request;
  const body = Buffer.isBuffer(request.body) ? request.body : Buffer.alloc(0);
  const { [callerHeader]: _, ...headers } = endToEnd(request.headers); // Strips the caller header, which only managers may send.
  const opensConnection = !usedConnections.has(request.raw.socket);
  usedConnections.add(request.raw.socket);
  return serve({
    opensConnection,
    method,
    url,
    body,
    ...uploadOf(request),
    path: version.path,
    params: {},
    query: new URLSearchParams(query),
    headers: withDigest({ method, url, headers, body }),
    minor: version.minor,
    caller,
    signal,
  });
}

function write(request: FastifyRequest, reply: FastifyReply, answer: Answer): void {
  reply.hijack();
  if (!reply.raw.destroyed) writeAnswer(reply.raw, answer, request.method);
}

function inDockersWords(error: unknown, request: FastifyRequest): unknown {
  const code = error instanceof Error && "code" in error ? error.code : undefined;
  if (code === "FST_ERR_CTP_BODY_TOO_LARGE") {
    const message = `request body is too large: the limit is ${limits.requestBytesMax} bytes`;
    return Object.assign(new Error(message), { statusCode: 413 });
  }
  if (code !== "FST_ERR_CTP_INVALID_MEDIA_TYPE") return error;
  const type = request.headers["content-type"] ?? "";
  const reason = `unsupported Content-Type header (${type}): must be 'application/json'`;
  return new SkeinError("BAD_REQUEST", { reason });
}

/**
 * Whether the path belongs to swarm mode. Skein handles even invalid paths of this kind, because requests must never
 * reach the engine's built-in swarm mode.
 */
function isOwnNoun(path: string): boolean {
  return /^\/(?:swarm|nodes|services|tasks|secrets|configs|skein)(?:\/|$)/.test(path);
}

function rewritten(url: string): string {
  const { path } = splitUrl(url);
  return splitVersion(path).path + url.slice(path.length);
}

async function listenAt(server: Server, path: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await removeStaleSocket(path);
  const before = process.umask(0o117); // The umask gives the socket its final mode from the start, so that it is never world-accessible.
  const bound = listening(server, path);
  process.umask(before);
  await bound;
  await chmod(path, 0o660);
}

function listening(server: Server, socket: string | object): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once("error", reject);
    server.listen(socket, () => {
      server.removeListener("error", reject);
      resolve();
    });
  });
}
