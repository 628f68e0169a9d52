import type { Agent, ClientRequest, IncomingMessage, RequestOptions } from "node:http";
import type { Duplex, Readable } from "node:stream";
import { CliFailure } from "../failure.ts";
import { quoted } from "../text/visible.ts";
import { readCertificateNotice } from "./certificate-notice.ts";
import type { Endpoint } from "./endpoint.ts";
import { AwayFailure, Outage, type Patience } from "./outage.ts";

const newestVersion = "1.50";

type Query = Readonly<Record<string, string | undefined>>;

/** The daemon has answered with an error status; `reason` is its own text. */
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
  /** Sent as it is, instead of a JSON body. Such a request is never repeated. */
  readonly upload?: Readable;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
}

/** What the daemon's first answer says about the daemon. */
interface Greeting {
  /** "/v1.41", or "" if it names no version. */
  readonly prefix: string;
  /** Whether the daemon makes a change only once if it gets the same idempotency key twice. */
  readonly knowsKeys: boolean;
}

/** One daemon's REST API. Answers are the daemon's JSON, trusted to have the documented shape. */
export interface Api {
  readonly endpoint: string;
  get<Answer>(path: string, query?: Query, headers?: SendOptions["headers"]): Promise<Answer>;
  /**
   * As `get`, but throws AwayFailure at once if the managers cannot be asked: for callers that try again themselves.
   */
  poll<Answer>(path: string, query: Query, signal: AbortSignal): Promise<Answer>;
  post<Answer>(path: string, options?: SendOptions): Promise<Answer>;
  delete(path: string, query?: Query): Promise<void>;
  /** The answer as a stream, which the caller has to read to its end. */
  stream(path: string, query: Query, signal: AbortSignal): Promise<IncomingMessage>;
  /** Opens a connection to the daemon, for callers that speak HTTP themselves and send `headers` with each request. */
  connect(): Duplex;
  readonly headers: Readonly<Record<string, string>>;
}

/**
 * An API client. With the first call it also asks the daemon which API version both sides speak. If managers go away
 * during a command, the client waits for them, and repeats calls that are safe to repeat.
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
    return (text.trim() === "" ? undefined : parsed(text)) as Answer; // The documented shape; see the interface.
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
        // Waits only for managers that have answered before, or that may already be making the change.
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

/** False for calls that the asked node serves itself, such as joining a swarm. */
function isOfManagers(path: string): boolean {
  return !/^\/(?:swarm\/(?!update)|info|version|distribution|skein\/v1\/(?:status|restore|reconnect))/.test(path);
}

/** Adds a random idempotency key, sent with every repeat of the change. */
function withKey(options: SendOptions): SendOptions {
  const { randomBytes } = process.getBuiltinModule("node:crypto");
  return { ...options, headers: { ...options.headers, "idempotency-key": randomBytes(16).toString("hex") } };
}

async function greet(endpoint: Endpoint): Promise<Greeting> {
  const answer = await exchange(endpoint, "HEAD", "/_ping", {});
  await textOf(answer); // Only then can the next request have the connection.
  const offered = String(answer.headers["api-version"] ?? "");
  const knowsKeys = String(answer.headers["skein-features"] ?? "").includes("idempotency-key");
  if (!/^1\.\d+$/.test(offered)) return { prefix: "", knowsKeys };
  const minor = Math.min(Number(offered.slice(2)), Number(newestVersion.slice(2)));
  return { prefix: `/v1.${minor}`, knowsKeys };
}

/** A 503 that will pass has Retry-After; from older managers it only says that there is no leader. */
async function refusal(answer: IncomingMessage): Promise<CliFailure> {
  const status = answer.statusCode ?? 0;
  const reason = messageIn(await textOf(answer), status);
  const passes = answer.headers["retry-after"] !== undefined || reason.includes("does not have a leader");
  const failure = new ApiFailure(status, reason);
  return status === 503 && passes ? new AwayFailure(failure.message, { isUndone: true }) : failure;
}

function exchange(endpoint: Endpoint, method: string, path: string, options: SendOptions): Promise<IncomingMessage> {
  // Not imported: an import would also load the fetch that node:http offers, which takes as long as everything else.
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

/** How a request gets its connection. */
function connectionTo(endpoint: Endpoint): Pick<RequestOptions, "agent" | "createConnection" | "protocol"> {
  const { connect, isIP } = process.getBuiltinModule("node:net");
  // Connects by itself: an agent would first look for a TLS server name, which takes as long as the request.
  if (endpoint.kind === "unix" || endpoint.tls === undefined) return { createConnection: () => connect(endpoint) };
  const { host, port, tls } = endpoint;
  const protocol = "https:";
  const known = agents.get(endpoint);
  if (known !== undefined) return { agent: known, protocol };
  // With TLS a new connection takes three times as long as a request, so one is kept for all of them.
  const { Agent: TlsAgent } = process.getBuiltinModule("node:https");
  const agent = new TlsAgent({ keepAlive: true, host, port, ...tls(), ...(isIP(host) === 0 && { servername: host }) });
  agents.set(endpoint, agent);
  return { agent, protocol };
}

async function unreached(endpoint: Endpoint, error: NodeJS.ErrnoException): Promise<CliFailure> {
  const isUntrusted = endpoint.kind === "tcp" && error.message.includes("certificate");
  const notice = isUntrusted ? await readCertificateNotice(endpoint) : undefined;
  const why = notice === undefined ? whyOf(endpoint, error) : `its certificate is not trusted, and states: ${notice}`;
  const text = `Cannot connect to the daemon at ${endpoint.text}: ${why}`;
  const isUndone = error.code === "ENOENT" || error.code === "ECONNREFUSED";
  return isUndone || error.code === "ECONNRESET" || error.code === "EPIPE"
    ? new AwayFailure(text, { isUndone })
    : new CliFailure(text);
}

function whyOf(endpoint: Endpoint, { code = "", message }: NodeJS.ErrnoException): string {
  const isTls = endpoint.kind === "tcp" && endpoint.tls !== undefined;
  if (isTls && message.includes("wrong version number")) return "it speaks no TLS. Choose another port.";
  if (code === "ECONNRESET" && endpoint.kind === "tcp" && !isTls)
    return `${message}. If it speaks TLS, as most do on port 2376, set DOCKER_TLS_VERIFY=1.`;
  return knownFailures[code] ?? message;
}

const otherRoot =
  "another CA than that in ca.pem has signed its certificate. `skein swarm ca` on a manager prints the right one.";

const knownFailures: Readonly<Record<string, string>> = {
  ENOENT: "there is no such socket. Is skeind running? Start it, or choose another daemon with -H or SKEIN_HOST.",
  ECONNREFUSED: "nobody listens there. Is skeind running?",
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
    // Not JSON, so a proxy or another server has answered: its text is the best explanation there is.
  }
  return text.trim() === "" ? `HTTP status ${status}` : text.trim();
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new CliFailure(`the daemon answered something that is not JSON: ${text.slice(0, 200)}`);
  }
}

async function textOf(answer: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of chunksOf(answer)) chunks.push(chunk);
  return Buffer.concat(chunks).toString("utf8");
}

/** The answer's bytes. If the connection breaks, that is a failure for the user to read, not a crash. */
export async function* chunksOf(answer: IncomingMessage): AsyncGenerator<Buffer> {
  try {
    for await (const chunk of answer) yield chunk as Buffer; // No encoding is set: chunks are buffers.
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    const text = `the connection to the daemon broke before its answer was complete (${why}): look, then try again`;
    throw new AwayFailure(text, { isUndone: false });
  }
}
