import {
  Agent,
  type ClientRequest,
  request as httpRequest,
  type IncomingMessage,
  type RequestOptions,
} from "node:http";
import type { Duplex } from "node:stream";
import { getErrorMessage, SkeinError } from "../../../base/error.ts";
import type { Answer, Call } from "../call.ts";
import { minorMax } from "../http/api-version.ts";
import { inNewerWords } from "./newer-engine.ts";
import { inOlderWords } from "./older-engine.ts";

/** A client for the Docker Engine of this node or of another node. */
export interface Engine {
  /** A raw connection, for callers that write HTTP themselves. It emits "connect" when the engine is reached. */
  connect(): Duplex;
  /** Creates a request on a new connection. The caller must send it. */
  request(options: RequestOptions): ClientRequest;
  /** Fetches a short JSON document. Throws UNAVAILABLE if the engine does not respond. */
  get(
    path: string,
    signal: AbortSignal,
  ): Promise<{ readonly status: number; readonly value: unknown; readonly headers: Headers }>;
  /** Proxies a call unchanged and returns the engine's response without buffering it. */
  relay(call: Pick<Call, "method" | "url" | "headers" | "body" | "signal">, url?: string): Promise<Answer>;
  /**
   * Rewrites the path to an API version that this engine supports. Throws BAD_REQUEST if the engine would ignore a
   * parameter.
   */
  pathFor(url: string): Promise<string>;
  /** Returns the minor number of the engine's newest API version. Throws UNAVAILABLE if the engine does not respond. */
  minor(): Promise<number>;
}
type Headers = Readonly<Record<string, string>>;

/** The range of minor API versions that an engine supports. */
interface Versions {
  readonly newest: number;
  readonly oldest: number;
}

const versionMs = 60_000;

/** `connect` opens a connection to the engine. */
export function createEngine(connect: () => Duplex): Engine {
  const agent = new OneEach(connect);
  const request = (options: RequestOptions): ClientRequest => httpRequest({ ...options, agent });
  let known: Promise<Versions> | undefined;
  let knownUntil = 0;
  const send = (parts: Sent): Promise<IncomingMessage> =>
    exchange(request, parts).catch((error: unknown) => {
      known = undefined;
      throw unreachableEngine(error);
    });
  const askVersions = async (): Promise<Versions> => {
    const reply = await send({ method: "GET", path: "/version", headers: {}, signal: AbortSignal.timeout(10_000) });
    const answer: unknown = JSON.parse(await textOf(reply));
    return {
      newest: minorOf(stringMember(answer, "ApiVersion")) ?? minorMax,
      oldest: minorOf(stringMember(answer, "MinAPIVersion")) ?? 0,
    };
  };
  const versions = (): Promise<Versions> => {
    // The cached versions expire, because the engine may have been upgraded and failures on raw connections do not
    // reset the cache.
    if (performance.now() > knownUntil) known = undefined;
    if (known === undefined) knownUntil = performance.now() + versionMs;
    known ??= askVersions();
    return known.catch((error: unknown) => {
      known = undefined;
      throw error;
    });
  };
  const pathFor = async (url: string): Promise<string> => {
    const match = /^\/v1\.(\d+)(?=[/?]|$)/.exec(url);
    const { newest, oldest } = await versions();
    // An unversioned request means Skein's newest version, even if the engine supports a newer version.
    if (match === null) return newest > minorMax ? `/v1.${minorMax}${url}` : url;
    const asked = Number(match[1]);
    const rest = url.slice(match[0].length);
    if (asked > newest) return `/v1.${newest}${inOlderWords(rest, newest)}`;
    return asked < oldest ? `/v1.${oldest}${inNewerWords(rest, { asked, spoken: oldest })}` : url;
  };
  return {
    connect,
    request,
    pathFor,
    minor: async () => (await versions()).newest,
    async get(path, signal) {
      const reply = await send({ method: "GET", path, headers: {}, signal });
      const text = await textOf(reply);
      return { status: reply.statusCode ?? 500, value: jsonOf(text), headers: endToEnd(reply.headers) };
    },
    async relay(call, url = call.url) {
      const path = await pathFor(url);
      // Recomputes Content-Length, because the body may have been rewritten.
      const { "content-length": _, ...rest } = endToEnd(call.headers);
      const headers = { ...rest, ...(call.body.length > 0 && { "content-length": String(call.body.length) }) };
      const reply = await send({ method: call.method, path, headers, body: call.body, signal: call.signal });
      return { status: reply.statusCode ?? 500, headers: endToEnd(reply.headers), body: reply };
    },
  };
}

/**
 * Opens a new connection for each request, because the engine may restart at any time and local connections are cheap.
 */
class OneEach extends Agent {
  readonly #connect: () => Duplex;

  constructor(connect: () => Duplex) {
    super();
    this.#connect = connect;
  }

  override createConnection(): Duplex {
    return this.#connect();
  }
}

export function unreachableEngine(error: unknown): SkeinError {
  if (error instanceof SkeinError) return error; // This error comes from another node's engine and already names that node.
  const reason = `the Docker Engine on this node is not responding: ${getErrorMessage(error)}`;
  return new SkeinError("UNAVAILABLE", { reason }, error);
}

interface Sent {
  readonly method: string;
  readonly path: string;
  readonly headers: Headers;
  readonly body?: Uint8Array;
  readonly signal: AbortSignal;
}

function exchange(request: Engine["request"], { method, path, headers, body, signal }: Sent): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const sent = request({ method, path, headers: { host: "docker", ...headers, ...closedByUs }, signal });
    sent.once("response", resolve);
    sent.once("error", reject);
    sent.end(body);
  });
}

/**
 * With "Connection: close", the engine may close the socket between Node's last two writes, which fails a call that
 * already has a response. So Skein closes the connection itself.
 */
export const closedByUs = { Connection: "keep-alive" } as const;

async function textOf(reply: IncomingMessage): Promise<string> {
  const parts: Buffer[] = [];
  // The chunks are bytes because no encoding is set.
  for await (const part of reply) parts.push(Buffer.from(part as Uint8Array));
  return Buffer.concat(parts).toString("utf8");
}

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text; // `/_ping` returns plain text.
  }
}

function minorOf(version: string | undefined): number | undefined {
  const [, minor] = /^1\.(\d+)$/.exec(version ?? "") ?? [];
  return minor === undefined ? undefined : Number(minor);
}

function stringMember(value: unknown, key: string): string | undefined {
  if (typeof value !== "object" || value === null) return undefined;
  const member: unknown = Reflect.get(value, key);
  return typeof member === "string" ? member : undefined;
}

const hopByHop: ReadonlySet<string> = new Set([
  "connection",
  "keep-alive",
  "transfer-encoding",
  "te",
  "trailer",
  "upgrade",
  "expect",
  "proxy-connection",
]);

export function isHopByHop(name: string): boolean {
  return hopByHop.has(name.toLowerCase());
}

/** Returns the end-to-end headers, with lowercase names and a single value each. */
export function endToEnd(
  headers: Readonly<Record<string, string | readonly string[] | undefined>>,
): Record<string, string> {
  const kept: Record<string, string> = {};
  for (const [name, value] of Object.entries(headers)) {
    if (value === undefined || isHopByHop(name)) continue;
    kept[name.toLowerCase()] = typeof value === "string" ? value : value.join(", ");
  }
  return kept;
}
