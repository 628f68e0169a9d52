import { chmod, mkdir } from "node:fs/promises";
import { createServer, type IncomingMessage, type Server } from "node:http";
import { dirname } from "node:path";
import type { Duplex } from "node:stream";
import { type FastifyInstance, type FastifyReply, type FastifyRequest, fastify } from "fastify";
import { assertPresent } from "../../../base/assert.ts";
import { removeStaleSocket } from "../../../base/io/stale-socket.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { limits } from "../../../model/shared/limit.ts";
import { requireEngineRole } from "../../authz/rbac/routes.ts";
import type { DeniedRequestRecorder } from "../authz/denied-requests.ts";
import { type ApiLog, type ApiResponse, type Call, json } from "../call.ts";
import { getEndToEndHeaders } from "../engine/engine.ts";
import { createPassThrough, writeRawError } from "../engine/pass-through.ts";
import type { EngineRouter } from "../engine/router.ts";
import { callerHeader } from "../forwarding/forwarded-call.ts";
import { addDigestHeader, isIdempotent } from "../forwarding/idempotency.ts";
import { checkVersion, splitUrl, splitVersion } from "./api-version.ts";
import { limitConcurrentBodies } from "./body-budget.ts";
import { pageNotFound, toErrorResponse } from "./error-response.ts";
import { createMatcher } from "./match-route.ts";
import { type CertificateSource, createTlsServer } from "./tls-server.ts";
import { UnauthenticatedConnections } from "./unauthenticated-connections.ts";
import { serveUpgrade } from "./upgrade.ts";
import { acceptUploads, getUpload } from "./upload.ts";
import { writeResponse } from "./write-response.ts";

interface ApiServerOptions {
  readonly serve: (call: Call) => Promise<ApiResponse>;
  readonly engines: EngineRouter;
  readonly deniedRequests: DeniedRequestRecorder;
  readonly log: ApiLog;
  readonly routes: readonly RoutePattern[];
  /** Called if none of `routes` matches. The routes of commands are not listed, because they are loaded on demand. */
  readonly hasCommandRoute: (method: string, path: string) => Promise<boolean>;
}
interface RoutePattern {
  readonly method: string;
  readonly path: string;
  readonly canUpgrade?: boolean;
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
export type Authenticator = (request: IncomingMessage) => Caller | Promise<Caller>;

export interface ApiServer {
  readonly app: FastifyInstance;
  /** Starts listening on a socket. Can be called several times, with a different authenticator for each socket. */
  listen(socket: ApiSocket, authenticate: Authenticator): Promise<Server>;
  close(): Promise<void>;
}

/**
 * Creates the HTTP servers. Fastify serves Skein's routes and the engine serves the rest. Requests are routed before
 * their body is read.
 */
export function createApiServer(options: ApiServerOptions): ApiServer {
  const { routes, engines, deniedRequests, log } = options;
  const callers = new WeakMap<IncomingMessage, Caller>();
  const getRequestCaller = (request: IncomingMessage): Caller =>
    assertPresent(callers.get(request), "the caller of a request");
  const handleError = (request: IncomingMessage, error: unknown): ApiResponse => {
    deniedRequests.record(getRequestCaller(request), request, error);
    return toErrorResponse(error, log);
  };
  const passThrough = createPassThrough(engines, handleError, getRequestCaller);
  const matchRoute = createMatcher(routes);
  const isSkeinRoute = (request: IncomingMessage): boolean => {
    const { path } = splitVersion(splitUrl(request.url ?? "/").path);
    return isSwarmPath(path) || matchRoute(request.method ?? "GET", path) !== undefined;
  };
  const canUpgrade = (request: IncomingMessage): boolean => {
    const { path } = splitVersion(splitUrl(request.url ?? "/").path);
    return !isSkeinRoute(request) || matchRoute(request.method ?? "GET", path)?.route.canUpgrade === true;
  };
  // Track upgraded connections here, because Node.js does not close them when the server closes.
  const upgradedSockets = new Set<Duplex>();
  const upgrade = (request: IncomingMessage, socket: Duplex, head: Buffer): void => {
    if (!isSkeinRoute(request)) {
      passThrough.upgrade(request, socket, head);
      return;
    }
    upgradedSockets.add(socket.once("close", () => upgradedSockets.delete(socket)));
    serveUpgrade({ request, caller: getRequestCaller(request), socket, head }, options.serve).catch((error: unknown) =>
      writeRawError(socket.resume(), handleError(request, error)),
    );
  };
  const servers = new Map<Server, ListenerOptions>();
  // Give Fastify an inner server that never listens on a socket. The listening servers pass their requests to this
  // inner server.
  const innerServer = createServer();
  const app = fastify({
    serverFactory: (handler) => innerServer.on("request", handler),
    rewriteUrl: (request) => stripVersionPrefix(request.url ?? "/"),
    exposeHeadRoutes: false,
    bodyLimit: limits.requestBytesMax,
    routerOptions: { maxParamLength: 1_024 },
    forceCloseConnections: true,
  });
  registerRoutes(app, options, getRequestCaller);
  const authorize = (request: IncomingMessage, caller: Caller): void => {
    callers.set(request, caller);
    const { method = "GET", url = "/" } = request;
    if (!isSkeinRoute(request)) requireEngineRole(caller, { method, path: splitVersion(splitUrl(url).path).path });
  };
  /** Authenticates and authorizes the request, and calls `proceed` on success. */
  const handleConnectionRequest = (
    request: IncomingMessage,
    { authenticate, unauthenticated }: ListenerOptions,
    writeError: ErrorWriter,
    proceed: () => void,
  ): void => {
    const onAuthenticated = (caller: Caller): void => {
      unauthenticated?.markAuthenticated(request.socket);
      if (request.socket.destroyed) return;
      try {
        authorize(request, caller);
      } catch (error) {
        writeError(handleError(request, error));
        return;
      }
      proceed();
    };
    awaitIfPromise(
      () => authenticate(request),
      onAuthenticated,
      (error) => writeError(toUnauthenticatedResponse(toErrorResponse(error, log))),
    );
  };
  const serve = (server: Server, listenerOptions: ListenerOptions): void => {
    servers.set(server, listenerOptions);
    server.on("clientError", (error, socket) => {
      const plaintextSocket = isPlaintextRequestError(error)
        ? listenerOptions.unauthenticated?.getTcpSocket(socket)
        : undefined;
      // Destroy the socket once the response is sent, instead of waiting for the client to close the connection. The
      // server would never notice that the client has closed it, because the TLS layer consumes all incoming bytes.
      plaintextSocket?.once("finish", () => plaintextSocket.destroy());
      if (plaintextSocket === undefined) innerServer.emit("clientError", error, socket);
      else writeRawError(plaintextSocket, tlsRequiredResponse);
    });
    server.on("request", (request, response) => {
      const writeError: ErrorWriter = (apiResponse) => writeResponse(response, apiResponse, request.method ?? "GET");
      handleConnectionRequest(request, listenerOptions, writeError, () => {
        if (isSkeinRoute(request)) innerServer.emit("request", request, response);
        else passThrough.pass(request, response);
      });
    });
    server.on("upgrade", (request, socket, head) => {
      // Add an error listener, because Node.js removes its own listener on upgrade. The client can disconnect at any
      // time, even before authentication.
      socket.on("error", () => socket.destroy());
      const writeError: ErrorWriter = (response) => writeRawError(socket, response);
      handleConnectionRequest(request, listenerOptions, writeError, () => upgrade(request, socket, head));
    });
  };
  return {
    app,
    async listen(socket, authenticate) {
      await app.ready();
      const server = createHttpServer(socket, canUpgrade);
      const isTcp = typeof socket === "object" && "host" in socket;
      serve(server, { authenticate, ...(isTcp && { unauthenticated: new UnauthenticatedConnections(server) }) });
      if (typeof socket === "string") await listenOnUnixSocket(server, socket);
      else await startListening(server, "fd" in socket ? socket : { host: socket.host, port: socket.port });
      return server;
    },
    async close() {
      passThrough.close();
      for (const socket of upgradedSockets) socket.destroy();
      deniedRequests.close();
      // Fastify does not close these servers, because it did not start them.
      const closed = [...servers.keys()].map((server) => new Promise((resolve) => server.close(resolve)));
      for (const [server, { unauthenticated }] of servers) {
        server.closeAllConnections();
        unauthenticated?.close();
      }
      await Promise.all(closed);
      await app.close();
    },
  };
}

type ErrorWriter = (response: ApiResponse) => void;

/** The authentication settings of a listening socket. */
interface ListenerOptions {
  readonly authenticate: Authenticator;
  /** Set only for TCP sockets. */
  readonly unauthenticated?: UnauthenticatedConnections;
}

/**
 * Like `Promise.then`, but runs the callback synchronously if the value is not a promise. This avoids a delay for local
 * requests.
 */
function awaitIfPromise<Value>(
  getValue: () => Value | Promise<Value>,
  then: (value: Value) => void,
  otherwise: (error: unknown) => void,
): void {
  let value: Value | Promise<Value>;
  try {
    value = getValue();
  } catch (error) {
    otherwise(error);
    return;
  }
  if (value instanceof Promise) value.then(then, otherwise);
  else then(value);
}

function isPlaintextRequestError(error: Error): boolean {
  return "code" in error && error.code === "ERR_SSL_HTTP_REQUEST";
}

const tlsRequiredResponse = json(400, {
  message: "the API requires TLS at this address: set DOCKER_TLS_VERIFY=1 and DOCKER_CERT_PATH, or use https://",
});

/**
 * Adapts an error response for an unauthenticated caller. The connection is closed, because further requests on it
 * would fail too.
 */
function toUnauthenticatedResponse(response: ApiResponse): ApiResponse {
  const challenge = response.status === 401 ? { "www-authenticate": "Bearer" } : {};
  return { ...response, headers: { ...response.headers, ...challenge, connection: "close" } };
}

function createHttpServer(socket: ApiSocket, shouldUpgradeCallback: (request: IncomingMessage) => boolean): Server {
  const options = {
    // Disable the request timeout, because image uploads can take arbitrarily long.
    requestTimeout: 0,
    keepAliveTimeout: 75_000,
    // Uses Docker's header size limit. The limit must be large, because clients such as dockerode also put a request's
    // options into the URL.
    maxHeaderSize: 1024 * 1024,
    requireHostHeader: false,
    shouldUpgradeCallback,
  };
  if (typeof socket === "string" || "fd" in socket) return createServer(options);
  const { certificate } = socket;
  const remoteOptions = { ...options, ...remoteServerOptions };
  return certificate === undefined ? createServer(remoteOptions) : createTlsServer(remoteOptions, certificate);
}

/** Stricter settings for servers that remote clients can reach. */
const remoteServerOptions = {
  maxHeaderSize: limits.remoteHeaderBytesMax,
  headersTimeout: 30_000,
  // TCP keepalive detects clients that disappear while a stream is idle.
  keepAlive: true,
  keepAliveInitialDelay: 15_000,
} as const;

function registerRoutes(
  app: FastifyInstance,
  { routes, hasCommandRoute, serve, deniedRequests, log }: ApiServerOptions,
  authenticate: (request: IncomingMessage) => Caller,
): void {
  app.removeAllContentTypeParsers();
  // Nearly every request body is JSON, so that type is listed explicitly for speed. With only "*", Fastify would parse
  // the Content-Type header again for every request.
  app.addContentTypeParser(["application/json", "*"], { parseAs: "buffer" }, (_request, body, done) =>
    done(null, body),
  );
  acceptUploads(app);
  limitConcurrentBodies(app, ({ raw }) => authenticate(raw).name);
  const handler = async (request: FastifyRequest, reply: FastifyReply): Promise<void> => {
    const cancellation = new AbortController();
    const abort = (): void => cancellation.abort(clientDisconnectedError);
    reply.raw.once("close", abort);
    if (reply.raw.destroyed) abort(); // The client disconnected while the routes of commands were loading.
    const incoming = { request, caller: authenticate(request.raw), signal: cancellation.signal };
    const response = await dispatchRequest(incoming, serve).catch((error: unknown) => {
      deniedRequests.record(incoming.caller, request, error);
      return toErrorResponse(error, log, { isRepeatable: isIdempotent(request) });
    });
    // The response is complete, so there is nothing to abort when the client disconnects.
    if (response.body instanceof Uint8Array) reply.raw.removeListener("close", abort);
    write(request, reply, response);
  };
  const patterns = new Map(routes.map((route) => [`${route.method} ${route.path}`, route]));
  for (const { method, path } of patterns.values()) app.route({ method, url: path, handler });
  app.route({
    method: ["GET", "POST", "PUT", "DELETE"],
    url: "/*",
    handler: async (request, reply) => {
      if (await hasCommandRoute(request.method, splitUrl(request.url).path)) await handler(request, reply);
      else write(request, reply, pageNotFound);
    },
  });
  app.setNotFoundHandler((request, reply) => write(request, reply, pageNotFound));
  app.setErrorHandler((error, request, reply) =>
    write(request, reply, toErrorResponse(toDockerError(error, request), log)),
  );
}

/**
 * One error object is shared by all requests. Clients disconnect often, and creating a new error each time would
 * capture a stack trace.
 */
export const clientDisconnectedError = new DOMException("This operation was aborted", "AbortError");

interface IncomingCall {
  readonly request: FastifyRequest;
  readonly caller: Caller;
  readonly signal: AbortSignal;
}

const usedConnections = new WeakSet<object>();

async function dispatchRequest(
  { request, caller, signal }: IncomingCall,
  serve: ApiServerOptions["serve"],
): Promise<ApiResponse> {
  const { path, query } = splitUrl(request.originalUrl);
  const version = splitVersion(path);
  checkVersion(version);
  const { method, originalUrl: url } = request;
  const body = Buffer.isBuffer(request.body) ? request.body : Buffer.alloc(0);
  const { [callerHeader]: _, ...headers } = getEndToEndHeaders(request.headers); // Strips the caller header, which only managers may send.
  const opensConnection = !usedConnections.has(request.raw.socket);
  usedConnections.add(request.raw.socket);
  return serve({
    opensConnection,
    method,
    url,
    body,
    ...getUpload(request),
    path: version.path,
    params: {},
    query: new URLSearchParams(query),
    headers: addDigestHeader({ method, url, headers, body }),
    minor: version.minor,
    caller,
    signal,
  });
}

function write(request: FastifyRequest, reply: FastifyReply, response: ApiResponse): void {
  reply.hijack();
  if (!reply.raw.destroyed) writeResponse(reply.raw, response, request.method);
}

function toDockerError(error: unknown, request: FastifyRequest): unknown {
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
 * Whether the path belongs to swarm mode. Skein handles all such paths, including invalid paths, because requests must
 * never reach the engine's built-in swarm mode.
 */
function isSwarmPath(path: string): boolean {
  return /^\/(?:swarm|nodes|services|tasks|secrets|configs|skein)(?:\/|$)/.test(path);
}

function stripVersionPrefix(url: string): string {
  const { path } = splitUrl(url);
  return splitVersion(path).path + url.slice(path.length);
}

async function listenOnUnixSocket(server: Server, path: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await removeStaleSocket(path, (reason) => new SkeinError("UNAVAILABLE", { reason }));
  const before = process.umask(0o117); // Set the umask so that the socket is created with its final permissions. The socket is then never world-accessible, even briefly.
  const listening = startListening(server, path);
  process.umask(before);
  await listening;
  await chmod(path, 0o660);
}

function startListening(server: Server, socket: string | object): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once("error", reject);
    server.listen(socket, () => {
      server.removeListener("error", reject);
      resolve();
    });
  });
}
