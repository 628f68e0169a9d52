import type { Agent, ClientRequest, IncomingMessage, RequestOptions } from "node:http";
import type { Duplex, Readable } from "node:stream";
import { CliFailure } from "../failure.ts";
import { quoted } from "../text/visible.ts";
import { readCertificateNotice } from "./certificate-notice.ts";
import type { Endpoint } from "./endpoint.ts";
import { AwayFailure, Outage, type Patience } from "./outage.ts";

const newestVersion = "1.50";

type Query = Readonly<Record<string, string | undefined>>;

/** An error response from the daemon. `reason` is the daemon's message. */
export class ApiFailure extends CliFailure {
  readonly status: number;
  readonly reason: string;
  constructor(status: number, reason: string) {
    super(`Error response from daemon: ${quoted(reason)}`);
    this.status = status;
    this.reason = reason;
  }
}

interface SendOptions {
  readonly query?: Query;
  readonly body?: unknown;
  /** A raw request body, sent instead of JSON. Uploads are never retried. */
  readonly upload?: Readable;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
}

/** Daemon capabilities, read from the ping response. */
interface Greeting {
  /** The API path prefix, such as "/v1.41", or "" if the daemon reports no version. */
  readonly prefix: string;
  /** Whether the daemon deduplicates requests by idempotency key. */
  readonly knowsKeys: boolean;
}

/** A daemon's REST API. JSON responses are assumed to match the documented types. */
export interface Api {
  readonly endpoint: string;
  get<Answer>(path: string, query?: Query, headers?: SendOptions["headers"]): Promise<Answer>;
  /**
   * Like `get`, but throws UnavailableError immediately if the managers are unavailable. For callers with their own
   * retry loop.
   */
  poll<Answer>(path: string, query: Query, signal: AbortSignal): Promise<Answer>;
  post<Answer>(path: string, options?: SendOptions): Promise<Answer>;
  delete(path: string, query?: Query): Promise<void>;
  /** Returns the response as a stream, which the caller must consume. */
  stream(path: string, query: Query, signal: AbortSignal): Promise<IncomingMessage>;
  /** Opens a raw connection to the daemon. The caller implements HTTP and must send `headers` with each request. */
  connect(): Duplex;
  readonly headers: Readonly<Record<string, string>>;
}

/**
 * Creates an API client that negotiates the API version on the first call. If the managers become unavailable during a
 * command, the client waits and retries requests that are safe to retry.
 */
export function createApi(endpoint: Endpoint, wantedVersion: string | undefined, patience: Patience): Api {
  const outage = new Outage(patience);
  let greeting: Promise<Greeting> | undefined;
  let hasAnswered = false;
  const send = async (method: string, path: string, options: SendOptions): Promise<IncomingMessage> => {
    greeting ??=
      wantedVersion === undefined
        ? greet(endpoint)
        : Promise.resolve({ prefix: `/v${wantedVersion}`, knowsKeys: false });
    const answer = await exchange(endpoint, method, (await greeting).prefix + path + queryText(options.query), options);
    if ((answer.statusCode ?? 0) < 400) return answer;
    throw await refusal(answer);
  };
  const once = async <Answer>(method: string, path: string, options: SendOptions): Promise<Answer> => {
    const text = await textOf(await send(method, path, options));
    hasAnswered ||= isOfManagers(path);
    outage.end();
    return (text.trim() === "" ? undefined : parsed(text)) as Answer; // Assumed to match the documented type.
  };
  const json = async <Answer>(method: string, path: string, options: SendOptions): Promise<Answer> => {
    const isChange = method !== "GET";
    const keyed = isChange && isOfManagers(path) ? withKey(options) : options;
    let isAwaited = false;
    for (;;) {
      try {
        return await once(method, path, keyed);
      } catch (error) {
        if (!(error instanceof AwayFailure)) throw error;
        const isSafe = !isChange || error.isUndone || (keyed !== options && (await greeting)?.knowsKeys === true);
        // Retry only if the managers have responded before, or may already be applying the change.
        isAwaited ||= hasAnswered || (isChange && !error.isUndone);
        if (!isSafe || !isAwaited) throw error;
        await outage.wait(error);
      }
    }
  };
  return {
    endpoint: endpoint.text,
    get: (path, query, headers) => json("GET", path, { query: query ?? {}, headers: headers ?? {} }),
    poll: async (path, query, signal) => {
      try {
        return await once("GET", path, { query, signal });
      } catch (error) {
        if (error instanceof AwayFailure) outage.note(error);
        throw error;
      }
    },
    post: (path, options = {}) => (options.upload === undefined ? json : once)("POST", path, options),
    delete: async (path, query) => {
      await json("DELETE", path, { query: query ?? {} });
    },
    stream: (path, query, signal) => send("GET", path, { query, signal }),
    connect: () => connectionOf(endpoint),
    headers: authorizationOf(endpoint),
  };
}

/** False for requests that the local node handles itself, such as joining a swarm. */
function isOfManagers(path: string): boolean {
  return !/^\/(?:swarm\/(?!update)|info|version|distribution|skein\/v1\/(?:status|restore|reconnect))/.test(path);
}

/** Adds a random idempotency key, which all retries of the request reuse. */
function withKey(options: SendOptions): SendOptions {
  const { randomBytes } = process.getBuiltinModule("node:crypto");
  return { ...options, headers: { ...options.headers, "idempotency-key": randomBytes(16).toString("hex") } };
}

async function greet(endpoint: Endpoint): Promise<Greeting> {
  const answer = await exchange(endpoint, "HEAD", "/_ping", {});
  await textOf(answer); // Drain the response so that the connection can be reused.
  const offered = String(answer.headers["api-version"] ?? "");
  const knowsKeys = String(answer.headers["skein-features"] ?? "").includes("idempotency-key");
  if (!/^1\.\d+$/.test(offered)) return { prefix: "", knowsKeys };
  const minor = Math.min(Number(offered.slice(2)), Number(newestVersion.slice(2)));
  return { prefix: `/v1.${minor}`, knowsKeys };
}

/**
 * A transient 503 has a Retry-After header. Older managers omit the header, so their "no leader" message is matched
 * too.
 */
async function refusal(answer: IncomingMessage): Promise<CliFailure> {
  const status = answer.statusCode ?? 0;
  const reason = messageIn(await textOf(answer), status);
  const passes = answer.headers["retry-after"] !== undefined || reason.includes("does not have a leader");
  const failure = new ApiFailure(status, reason);
  return status === 503 && passes ? new AwayFailure(failure.message, { isUndone: true }) : failure;
}

function exchange(endpoint: Endpoint, method: string, path: string, options: SendOptions): Promise<IncomingMessage> {
  // Not a static import, which would also load the fetch implementation of node:http and double the startup time.
  const { request } = process.getBuiltinModule("node:http");
  const body = options.body === undefined ? undefined : JSON.stringify(options.body);
  const headers = {
    ...options.headers,
    ...authorizationOf(endpoint),
    ...(body === undefined ? {} : { "content-type": "application/json", "content-length": Buffer.byteLength(body) }),
    // Otherwise a daemon that rejects the upload early closes the connection, and its error is lost in an EPIPE.
    ...(options.upload === undefined ? {} : { connection: "keep-alive" }),
  };
  const where = endpoint.kind === "unix" ? {} : { host: endpoint.host, port: endpoint.port };
  return new Promise((resolve, reject) => {
    const call: ClientRequest = request(
      {
        ...where,
        method,
        path,
        headers,
        ...connectionTo(endpoint),
        ...(options.signal === undefined ? {} : { signal: options.signal }),
      },
      resolve,
    );
    call.on("error", (error: NodeJS.ErrnoException) => {
      if (options.signal?.aborted === true) reject(error);
      else void unreached(endpoint, error).then(reject);
    });
    if (options.upload === undefined) call.end(body);
    else sendUpload(options.upload, call, reject);
  });
}

function sendUpload(upload: Readable, call: ClientRequest, reject: (failure: CliFailure) => void): void {
  upload.on("error", (error) => {
    reject(new CliFailure(`failed to read the file to upload: ${error.message}`));
    call.destroy();
  });
  // The daemon keeps the connection open, which would keep this process from exiting.
  call.once("socket", (socket) => call.once("response", (response) => response.once("end", () => socket.destroy())));
  upload.pipe(call);
}

function authorizationOf(endpoint: Endpoint): Record<string, string> {
  return endpoint.kind === "tcp" && endpoint.token !== undefined ? { authorization: `Bearer ${endpoint.token}` } : {};
}

function connectionOf(endpoint: Endpoint): Duplex {
  const { connect, isIP } = process.getBuiltinModule("node:net");
  if (endpoint.kind === "unix" || endpoint.tls === undefined) return connect(endpoint);
  const { host, port, tls } = endpoint;
  const { connect: connectTls } = process.getBuiltinModule("node:tls");
  return connectTls({ host, port, ...tls(), ...(isIP(host) === 0 && { servername: host }) });
}

const agents = new WeakMap<Endpoint, Agent>();

/** Returns the connection options for a request. */
function connectionTo(endpoint: Endpoint): Pick<RequestOptions, "agent" | "createConnection" | "protocol"> {
  const { connect, isIP } = process.getBuiltinModule("node:net");
  // Bypass the agent, whose TLS server name lookup takes as long as the request itself.
  if (endpoint.kind === "unix" || endpoint.tls === undefined) return { createConnection: () => connect(endpoint) };
  const { host, port, tls } = endpoint;
  const protocol = "https:";
  const known = agents.get(endpoint);
  if (known !== undefined) return { agent: known, protocol };
  // A TLS handshake takes three times as long as a request, so all requests share one connection.
  const { Agent: TlsAgent } = process.getBuiltinModule("node:https");
  const agent = new TlsAgent({ keepAlive: true, host, port, ...tls(), ...(isIP(host) === 0 && { servername: host }) });
  agents.set(endpoint, agent);
  return { agent, protocol };
}

async function unreached(endpoint: Endpoint, error: NodeJS.ErrnoException): Promise<CliFailure> {
  const isUntrusted = endpoint.kind === "tcp" && error.message.includes("certificate");
  const notice = isUntrusted ? await readCertificateNotice(endpoint) : undefined;
  const why =
    notice === undefined ? whyOf(endpoint, error) : `its certificate is not trusted (the node reports: ${notice})`;
  const text = `Cannot connect to the daemon at ${endpoint.text}: ${why}`;
  const isUndone = error.code === "ENOENT" || error.code === "ECONNREFUSED";
  return isUndone || error.code === "ECONNRESET" || error.code === "EPIPE"
    ? new AwayFailure(text, { isUndone })
    : new CliFailure(text);
}

function whyOf(endpoint: Endpoint, { code = "", message }: NodeJS.ErrnoException): string {
  const isTls = endpoint.kind === "tcp" && endpoint.tls !== undefined;
  if (isTls && message.includes("wrong version number"))
    return "the server does not use TLS on this port. Check the port number.";
  if (code === "ECONNRESET" && endpoint.kind === "tcp" && !isTls)
    return `${message}. If the daemon uses TLS (usually on port 2376), set DOCKER_TLS_VERIFY=1.`;
  return knownFailures[code] ?? message;
}

const otherRoot =
  "its certificate is not signed by the CA in ca.pem. Run `skein swarm ca` on a manager to get the correct CA certificate.";

const knownFailures: Readonly<Record<string, string>> = {
  ENOENT: "the socket does not exist. Is skeind running? Start it, or specify another daemon with -H or SKEIN_HOST.",
  ECONNREFUSED: "connection refused. Is skeind running?",
  EACCES: "permission denied. Run as root, or as a member of the socket's group.",
  ENOTFOUND: "no such host.",
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: otherRoot,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: otherRoot,
  SELF_SIGNED_CERT_IN_CHAIN: otherRoot,
  DEPTH_ZERO_SELF_SIGNED_CERT: otherRoot,
  CERT_SIGNATURE_FAILURE: otherRoot,
};

function queryText(query: Query | undefined): string {
  const given = Object.entries(query ?? {}).filter((entry): entry is [string, string] => entry[1] !== undefined);
  return given.length === 0 ? "" : `?${new URLSearchParams(given).toString()}`;
}

function messageIn(text: string, status: number | undefined): string {
  try {
    const answer: unknown = JSON.parse(text);
    if (typeof answer === "object" && answer !== null && "message" in answer) return String(answer.message);
  } catch {
    // A non-JSON body comes from a proxy or another server, so show it as plain text.
  }
  return text.trim() === "" ? `HTTP status ${status}` : text.trim();
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new CliFailure(`invalid JSON response from daemon: ${text.slice(0, 200)}`);
  }
}

async function textOf(answer: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of chunksOf(answer)) chunks.push(chunk);
  return Buffer.concat(chunks).toString("utf8");
}

/** Yields the response body. A broken connection becomes a user-facing error instead of a crash. */
export async function* chunksOf(answer: IncomingMessage): AsyncGenerator<Buffer> {
  try {
    for await (const chunk of answer) yield chunk as Buffer; // Chunks are buffers because no encoding is set.
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    const text = `lost the connection to the daemon before the response was complete (${why}): check whether the command took effect before retrying`;
    throw new AwayFailure(text, { isUndone: false });
  }
}
