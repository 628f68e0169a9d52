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
 * Where to listen: the path at which to create a Unix socket, a socket that is open already, as from systemd, or a TCP
 * address, with TLS or without.
 */
export type ApiSocket =
  | string
  | { readonly fd: number }
  | { readonly host: string; readonly port: number; readonly certificate?: CertificateSource };

/** Whom a request is from. Throws SkeinError if they may not call the API. */
export type CallerOf = (request: IncomingMessage) => Caller | Promise<Caller>;

export interface Edge {
  readonly app: FastifyInstance;
  /** Can be called several times, for sockets with callers of different kinds. */
  listen(socket: ApiSocket, callerOf: CallerOf): Promise<Server>;
  close(): Promise<void>;
}

/** The HTTP servers. Fastify serves Skein's routes, and the engine all others; this is decided before a body is read. */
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
  // Fastify gets a server that never listens: the ones that do pass their requests on to it.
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
  /** Calls `go` if whoever sends the request may do so. */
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
      // Its bytes go to TLS, so that nobody would notice when the client closes its side.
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
      // Node removes its own listener, and the client may leave any time, even before it is known who it is.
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
      // Fastify does not close them, because it did not make them listen.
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

/** How callers come in by one socket. */
interface Door {
  readonly callerOf: CallerOf;
  /** On TCP. */
  readonly strangers?: Strangers;
}

/** Like `then`, but at once if the value is there already, so that local requests need not wait for a promise. */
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
  message: "the API speaks TLS at this address: set DOCKER_TLS_VERIFY=1 and DOCKER_CERT_PATH, or write https://",
});

/** The refusal of a caller who is not known. The connection is closed, because nobody else will use it either. */
function toStranger(answer: Answer): Answer {
  const challenge = answer.status === 401 ? { "www-authenticate": "Bearer" } : {};
  return { ...answer, headers: { ...answer.headers, ...challenge, connection: "close" } };
}

function serverFor(socket: ApiSocket, shouldUpgradeCallback: (request: IncomingMessage) => boolean): Server {
  const options = {
    // Uploads of images may take any time.
    requestTimeout: 0,
    keepAliveTimeout: 75_000,
    // As much as Docker accepts: clients such as dockerode also write a request's options into the URL.
    maxHeaderSize: 1024 * 1024,
    requireHostHeader: false,
    shouldUpgradeCallback,
  };
  if (typeof socket === "string" || "fd" in socket) return createServer(options);
  const { certificate } = socket;
  const careful = { ...options, ...forStrangers };
  return certificate === undefined ? createServer(careful) : createTlsServer(careful, certificate);
}

/** What a server needs that others than this machine's users reach. */
const forStrangers = {
  maxHeaderSize: limits.remoteHeaderBytesMax,
  headersTimeout: 30_000,
  // Finds out about clients that have vanished while a stream is silent.
  keepAlive: true,
  keepAliveInitialDelay: 15_000,
} as const;

function registerRoutes(
  app: FastifyInstance,
  { routes, serve, refused, log }: EdgeOptions,
  callerOf: (request: IncomingMessage) => Caller,
): void {
  app.removeAllContentTypeParsers();
  // Nearly every body is JSON. That type is listed by name, because for "*" fastify parses the type of each request
  // again.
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
    // The answer is complete, so nothing is left to abort when the client leaves.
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

/** One error for all requests: it is needed often, and each new one would cost a stack trace. */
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
  const { [callerHeader]: _, ...headers } = endToEnd(request.headers); // Only managers may send it, to each other.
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
 * Whether the path belongs to swarm mode. Skein answers such a path even if it is wrong, because the engine's own swarm
 * mode must never be reached.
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
  const before = process.umask(0o117); // Bound with its final mode, so that not everybody may connect at first.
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
