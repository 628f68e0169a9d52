import type { Agent, ClientRequest, IncomingMessage, RequestOptions } from "node:http";
import type { Duplex, Readable } from "node:stream";
import { version } from "../../base/version.ts";
import {
  type Api,
  ApiError,
  MissingRouteError,
  type PostOptions,
  type Query,
  readChunks,
  UnavailableError,
} from "../../client/api/api.ts";
import { CliError } from "../../client/error.ts";
import type { ResponseOf } from "../../model/api/route-types.ts";
import type { Loss } from "../../model/cluster/loss.ts";
import { findVersionProblem, isOlderMinor } from "../../model/shared/supported-versions.ts";
import { formatSshUrl, type SshAddress } from "../ssh/address.ts";
import { readCertificateNotice } from "./certificate-notice.ts";
import type { Endpoint } from "./endpoint.ts";
import { type OutageOptions, OutageTracker } from "./outage.ts";
import type { Tls } from "./tls.ts";

const maxApiVersion = "1.50";

interface SendOptions extends PostOptions {
  /** A raw request body, sent instead of JSON. Uploads are never retried. A function lets the caller send it again. */
  readonly upload?: Readable | (() => Readable);
  /**
   * The error from an earlier attempt that the daemon may already have applied. If the daemon does not support
   * idempotency keys, resending the request is unsafe, so the client reports this error instead.
   */
  readonly unknownOutcome?: UnavailableError;
}

type StreamOptions = Pick<SendOptions, "headers"> & { readonly method?: "POST" };

/** Daemon capabilities, read from the ping response. */
interface DaemonCapabilities {
  /** The API path prefix, such as "/v1.41", or "" if the daemon reports no version. */
  readonly prefix: string;
  /** Whether the daemon deduplicates requests by idempotency key. */
  readonly supportsIdempotencyKeys: boolean;
  /** Undefined for a Docker Engine, and for a daemon that is too old to report it. */
  readonly skeinVersion: string | undefined;
}

/** The CLI's connection to a daemon, which also supports uploads and raw connections. */
export interface DaemonApi extends Api {
  readonly endpoint: string;
  /** Present if the connection uses TLS. */
  readonly readTls?: () => Tls;
  /** Present if the daemon is reached over SSH. */
  readonly ssh?: { readonly managers: readonly SshAddress[]; readonly contextName?: string };
  /** Returns an HTTP agent that reuses connections. Defined only if opening a connection is expensive. */
  readonly getAgent?: () => Agent;
  post<Body, const Path extends string = string>(
    path: Path,
    options?: SendOptions,
  ): Promise<ResponseOf<"POST", Path, Body>>;
  stream(path: string, query: Query, signal: AbortSignal, options?: StreamOptions): Promise<IncomingMessage>;
  /** Opens a raw connection to the daemon. The caller implements HTTP and must send `headers` with each request. */
  connect(): Duplex;
  readonly headers: Readonly<Record<string, string>>;
}

/**
 * Creates an API client that negotiates the API version on the first call. If the managers become unavailable during a
 * command, the client waits and retries requests that are safe to retry.
 */
export function createApi(
  endpoint: Endpoint,
  pinnedVersion: string | undefined,
  outageOptions: OutageOptions,
): DaemonApi {
  const outage = new OutageTracker(outageOptions);
  let capabilities: Promise<DaemonCapabilities> | undefined;
  let hasResponded = false;
  let supportsIdempotencyKeys = false;
  const transport = endpoint.kind === "ssh" ? endpoint.transport : undefined;
  const sendOnce = async (method: string, path: string, options: SendOptions): Promise<IncomingMessage> => {
    capabilities ??= negotiateCapabilities(endpoint, pinnedVersion);
    const daemon = await capabilities;
    // `skein version` must work with every daemon.
    const problem =
      daemon.supportsIdempotencyKeys && findVersionProblem(`the daemon at ${endpoint.text}`, daemon.skeinVersion);
    if (problem && path !== "/version") throw new CliError(problem);
    supportsIdempotencyKeys = daemon.supportsIdempotencyKeys;
    if (options.unknownOutcome !== undefined && !supportsIdempotencyKeys)
      throw new CliError(`${options.unknownOutcome.message}: check whether the command took effect before retrying`);
    const response = await sendRequest(endpoint, method, daemon.prefix + path + formatQuery(options.query), options);
    if ((response.statusCode ?? 0) < 400) return response;
    const error = await toResponseError(response);
    const { skeinVersion } = daemon;
    if (!(error instanceof ApiError) || error.reason !== "page not found" || skeinVersion === undefined) throw error;
    // An upgraded follower forwards the request to a leader that may be older.
    const cause = isOlderMinor(skeinVersion)
      ? `the daemon at ${endpoint.text} runs Skein ${skeinVersion}, which lacks this command:`
      : `${error.message}. If the leader runs an older version of Skein,`;
    throw new MissingRouteError(`${cause} upgrade the cluster with \`skein machine upgrade\``);
  };
  const send = async (method: string, path: string, options: SendOptions): Promise<IncomingMessage> => {
    if (transport === undefined) return sendOnce(method, path, options);
    requireSingleHost(transport.managers, method, path);
    for (let attempt = 1; ; attempt += 1) {
      const { agent } = transport;
      try {
        return await sendOnce(method, path, options);
      } catch (error) {
        // Discard the cached capabilities, because the next connection may reach a manager that runs a different
        // version.
        if (!(error instanceof ApiError)) capabilities = undefined;
        if (transport.managers.length === 1 || !canRetryOnAnotherManager(error)) throw error;
        transport.failOver(agent);
        if (attempt === transport.managers.length || options.upload !== undefined) throw error;
      }
    }
  };
  const requestOnce = async <ResponseBody>(
    method: string,
    path: string,
    options: SendOptions,
  ): Promise<ResponseBody> => {
    const text = await readBody(await send(method, path, options));
    hasResponded ||= isManagerRequest(path);
    outage.end();
    // The response is not validated: it is assumed to match the documented type.
    return (text.trim() === "" ? undefined : parseJsonResponse(text)) as ResponseBody;
  };
  const requestWithRetry = async <ResponseBody>(
    method: string,
    path: string,
    options: SendOptions,
  ): Promise<ResponseBody> => {
    const isWriteRequest = method !== "GET";
    const idempotentOptions = isWriteRequest && isManagerRequest(path) ? withIdempotencyKey(options) : options;
    let shouldWait = false;
    let attemptOptions = idempotentOptions;
    for (;;) {
      try {
        return await requestOnce(method, path, attemptOptions);
      } catch (error) {
        if (!(error instanceof UnavailableError)) throw error;
        const isSafeToRetry =
          !isWriteRequest || error.isUnapplied || (idempotentOptions !== options && supportsIdempotencyKeys);
        // Wait and retry in only two cases: the managers have responded earlier in this command, or this is a write
        // request that may have been applied.
        shouldWait ||= hasResponded || (isWriteRequest && !error.isUnapplied);
        if (!isSafeToRetry || !shouldWait) throw error;
        if (isWriteRequest && !error.isUnapplied) {
          attemptOptions = { ...idempotentOptions, unknownOutcome: error };
          if (transport !== undefined) capabilities = undefined;
        }
        await outage.wait(error);
      }
    }
  };
  return {
    endpoint: endpoint.text,
    ...(endpoint.kind === "tcp" && endpoint.tls !== undefined && { readTls: endpoint.tls }),
    ...(endpoint.kind === "ssh" && {
      ssh: {
        managers: endpoint.transport.managers,
        ...(endpoint.contextName !== undefined && { contextName: endpoint.contextName }),
      },
      getAgent: () => endpoint.transport.agent,
    }),
    get: (path, query, headers) => requestWithRetry("GET", path, { query: query ?? {}, headers: headers ?? {} }),
    poll: async (path, query, signal) => {
      try {
        return await requestOnce("GET", path, { query, signal });
      } catch (error) {
        if (error instanceof UnavailableError) outage.report(error);
        throw error;
      }
    },
    post: (path, options = {}) =>
      (options.upload === undefined ? requestWithRetry : requestOnce)("POST", path, options),
    delete: (path, query) => requestWithRetry("DELETE", path, { query: query ?? {} }),
    stream: (path, query, signal, options) => send(options?.method ?? "GET", path, { ...options, query, signal }),
    connect: () => openConnection(endpoint),
    headers: getAuthHeaders(endpoint),
  };
}

/**
 * Whether the request is handled by the managers. Some requests, such as joining a swarm, are handled by the local node
 * instead.
 */
function isManagerRequest(path: string): boolean {
  return !/^\/(?:swarm\/(?!update)|info|version|distribution|skein\/v1\/(?:status|restore|reconnect|login))/.test(path);
}

/**
 * Rejects requests that modify the node that receives them, if several hosts are configured. After a failover, such a
 * request could reach the wrong node.
 */
function requireSingleHost(hosts: readonly SshAddress[], method: string, path: string): void {
  const changesConnectedNode = /^\/(?:swarm\/(?:init|join|leave|unlock)|skein\/v1\/(?:restore|reconnect))$/.test(path);
  if (hosts.length === 1 || method === "GET" || !changesConnectedNode) return;
  const choices = hosts.map((host) => `-H ${formatSshUrl(host)}`).join(" or ");
  throw new CliError(`this command changes a single node, but the context has several managers: use ${choices}`);
}

/** Whether this manager rejected the request without applying it, and another manager might accept the request. */
function canRetryOnAnotherManager(error: unknown): boolean {
  return (
    error instanceof CliError &&
    /^Error response from daemon: (?:The swarm does not have a leader|This node is not a swarm manager)/.test(
      error.message,
    )
  );
}

/** Adds a random idempotency key. All retries of the request use the same key. */
function withIdempotencyKey(options: SendOptions): SendOptions {
  const { randomBytes } = process.getBuiltinModule("node:crypto");
  return { ...options, headers: { ...options.headers, "idempotency-key": randomBytes(16).toString("hex") } };
}

async function negotiateCapabilities(
  endpoint: Endpoint,
  pinnedVersion: string | undefined,
): Promise<DaemonCapabilities> {
  const response = await sendRequest(endpoint, "HEAD", "/_ping", {});
  await readBody(response); // Drain the response so that the connection can be reused.
  const daemonVersion = String(response.headers["api-version"] ?? "");
  const supportsIdempotencyKeys = String(response.headers["skein-features"] ?? "").includes("idempotency-key");
  const skeinVersion = response.headers["skein-version"]?.toString();
  const features = { supportsIdempotencyKeys, skeinVersion };
  if (pinnedVersion !== undefined) return { prefix: `/v${pinnedVersion}`, ...features };
  if (!/^1\.\d+$/.test(daemonVersion)) return { prefix: "", ...features };
  const minor = Math.min(Number(daemonVersion.slice(2)), Number(maxApiVersion.slice(2)));
  return { prefix: `/v1.${minor}`, ...features };
}

/**
 * Converts an error response to a CliError. A 503 response is treated as temporary if it has a Retry-After header.
 */
export async function toResponseError(response: IncomingMessage): Promise<CliError> {
  const status = response.statusCode ?? 0;
  const { reason, losses } = parseError(await readBody(response), status);
  const isTransient = response.headers["retry-after"] !== undefined;
  const failure = new ApiError(status, reason, losses);
  return status === 503 && isTransient ? new UnavailableError(failure.message, { isUnapplied: true }) : failure;
}

function sendRequest(endpoint: Endpoint, method: string, path: string, options: SendOptions): Promise<IncomingMessage> {
  // Load node:http here. A static import would also load Node's fetch implementation, which doubles the startup time.
  const { request } = process.getBuiltinModule("node:http");
  const body = options.body === undefined ? undefined : JSON.stringify(options.body);
  const headers = {
    "user-agent": `Skein/${version}`,
    ...options.headers,
    ...getAuthHeaders(endpoint),
    ...(body === undefined ? {} : { "content-type": "application/json", "content-length": Buffer.byteLength(body) }),
    // Request keep-alive for uploads. Otherwise, a daemon that rejects the upload early closes the connection, and the
    // client gets EPIPE instead of the daemon's error.
    ...(options.upload === undefined ? {} : { connection: "keep-alive" }),
  };
  const address = endpoint.kind === "tcp" ? { host: endpoint.host, port: endpoint.port } : {};
  return new Promise((resolve, reject) => {
    const clientRequest: ClientRequest = request(
      {
        ...address,
        method,
        path,
        headers,
        ...getConnectionOptions(endpoint),
        ...(options.signal === undefined ? {} : { signal: options.signal }),
      },
      resolve,
    );
    clientRequest.on("error", (error: NodeJS.ErrnoException) => {
      if (options.signal?.aborted === true || error instanceof CliError) reject(error);
      else void toConnectionError(endpoint, error).then(reject);
    });
    if (options.upload === undefined) clientRequest.end(body);
    else sendUpload(typeof options.upload === "function" ? options.upload() : options.upload, clientRequest, reject);
  });
}

function sendUpload(upload: Readable, clientRequest: ClientRequest, reject: (failure: CliError) => void): void {
  upload.on("error", (error) => {
    reject(new CliError(`failed to read the file to upload: ${error.message}`));
    clientRequest.destroy();
  });
  // Close the socket after the response. The daemon keeps the connection open, which would prevent this process from
  // exiting.
  clientRequest.once("socket", (socket) =>
    clientRequest.once("response", (response) => response.once("end", () => socket.destroy())),
  );
  upload.pipe(clientRequest);
}

function getAuthHeaders(endpoint: Endpoint): Record<string, string> {
  return endpoint.kind === "tcp" && endpoint.token !== undefined ? { authorization: `Bearer ${endpoint.token}` } : {};
}

function openConnection(endpoint: Endpoint): Duplex {
  if (endpoint.kind === "ssh") return endpoint.transport.connect();
  const { connect, isIP } = process.getBuiltinModule("node:net");
  if (endpoint.kind === "unix" || endpoint.tls === undefined) return connect(endpoint);
  const { host, port, tls } = endpoint;
  const { connect: connectTls } = process.getBuiltinModule("node:tls");
  return connectTls({ host, port, ...tls(), ...(isIP(host) === 0 && { servername: host }) });
}

const agents = new WeakMap<Endpoint, Agent>();

/** Returns the connection options for a request. */
function getConnectionOptions(endpoint: Endpoint): Pick<RequestOptions, "agent" | "createConnection" | "protocol"> {
  if (endpoint.kind === "ssh") return { agent: endpoint.transport.agent };
  const { connect, isIP } = process.getBuiltinModule("node:net");
  // Bypass the HTTP agent, because the agent looks up the TLS server name, which takes as long as the request itself.
  if (endpoint.kind === "unix" || endpoint.tls === undefined) return { createConnection: () => connect(endpoint) };
  const { host, port, tls } = endpoint;
  const protocol = "https:";
  const cachedAgent = agents.get(endpoint);
  if (cachedAgent !== undefined) return { agent: cachedAgent, protocol };
  // A TLS handshake takes three times as long as a request, so all requests share one connection.
  const { Agent: TlsAgent } = process.getBuiltinModule("node:https");
  const agent = new TlsAgent({ keepAlive: true, host, port, ...tls(), ...(isIP(host) === 0 && { servername: host }) });
  agents.set(endpoint, agent);
  return { agent, protocol };
}

async function toConnectionError(endpoint: Endpoint, error: NodeJS.ErrnoException): Promise<CliError> {
  const isCertificateError = endpoint.kind === "tcp" && error.message.includes("certificate");
  const notice = isCertificateError ? await readCertificateNotice(endpoint) : undefined;
  const reason =
    notice === undefined
      ? describeConnectionError(endpoint, error)
      : `its certificate is not trusted (the node reports: ${notice})`;
  const text = `Cannot connect to the daemon at ${endpoint.text}: ${reason}`;
  const isUnapplied = error.code === "ENOENT" || error.code === "ECONNREFUSED";
  return isUnapplied || error.code === "ECONNRESET" || error.code === "EPIPE"
    ? new UnavailableError(text, { isUnapplied })
    : new CliError(text);
}

function describeConnectionError(endpoint: Endpoint, { code = "", message }: NodeJS.ErrnoException): string {
  const isTls = endpoint.kind === "tcp" && endpoint.tls !== undefined;
  if (isTls && message.includes("wrong version number"))
    return "the server does not use TLS on this port. Check the port number.";
  if (code === "ECONNRESET" && endpoint.kind === "tcp" && !isTls)
    return `${message}. If the daemon uses TLS (usually on port 2376), set DOCKER_TLS_VERIFY=1.`;
  return messagesByErrorCode[code] ?? message;
}

const untrustedCaMessage =
  "its certificate is not signed by the CA in ca.pem. Run `skein swarm ca` on a manager to get the correct CA certificate.";

const messagesByErrorCode: Readonly<Record<string, string>> = {
  ENOENT: "the socket does not exist. Is skeind running? Start it, or specify another daemon with -H or SKEIN_HOST.",
  ECONNREFUSED: "connection refused. Is skeind running?",
  EACCES: "permission denied. Run as root, or as a member of the socket's group.",
  ENOTFOUND: "no such host.",
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: untrustedCaMessage,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: untrustedCaMessage,
  SELF_SIGNED_CERT_IN_CHAIN: untrustedCaMessage,
  DEPTH_ZERO_SELF_SIGNED_CERT: untrustedCaMessage,
  CERT_SIGNATURE_FAILURE: untrustedCaMessage,
};

function formatQuery(query: Query | undefined): string {
  const input = Object.entries(query ?? {}).filter((entry): entry is [string, string] => entry[1] !== undefined);
  return input.length === 0 ? "" : `?${new URLSearchParams(input).toString()}`;
}

function parseError(text: string, status: number | undefined): { reason: string; losses?: readonly Loss[] } {
  try {
    const response: unknown = JSON.parse(text);
    if (typeof response === "object" && response !== null && "message" in response)
      return { reason: String(response.message), losses: (response as { Losses?: readonly Loss[] }).Losses ?? [] };
  } catch {
    // A non-JSON body comes from a proxy or another server, so show it as plain text.
  }
  return { reason: text.trim() === "" ? `HTTP status ${status}` : text.trim() };
}

function parseJsonResponse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new CliError(`invalid JSON response from daemon: ${text.slice(0, 200)}`);
  }
}

async function readBody(response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of readChunks(response)) chunks.push(chunk);
  return Buffer.concat(chunks).toString("utf8");
}
