import {
  Agent,
  type ClientRequest,
  request as httpRequest,
  type IncomingMessage,
  type RequestOptions,
} from "node:http";
import type { Duplex } from "node:stream";
import { getErrorMessage } from "../../../base/error.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { ApiResponse, Call } from "../call.ts";
import { maxApiMinor } from "../http/api-version.ts";
import { translateForOlderEngine } from "./older-engine.ts";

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
  relay(call: Pick<Call, "method" | "url" | "headers" | "body" | "signal">, url?: string): Promise<ApiResponse>;
  /**
   * Rewrites the path to an API version that this engine supports. Throws BAD_REQUEST if the engine would ignore a
   * parameter.
   */
  translatePath(url: string): Promise<string>;
  /** Returns the minor number of the engine's newest API version. Throws UNAVAILABLE if the engine does not respond. */
  getApiMinor(): Promise<number>;
}
type Headers = Readonly<Record<string, string>>;

/** The range of minor API versions that an engine supports. */
interface ApiVersionRange {
  readonly newest: number;
  readonly oldest: number;
}

const versionCacheMs = 60_000;

/** Creates a Docker Engine client that uses `connect` to open its connections. */
export function createEngine(connect: () => Duplex): Engine {
  const agent = new SingleUseAgent(connect);
  const request = (options: RequestOptions): ClientRequest => httpRequest({ ...options, agent });
  let cachedVersions: Promise<ApiVersionRange> | undefined;
  let cachedUntil = 0;
  const send = (parts: EngineRequest): Promise<IncomingMessage> =>
    sendRequest(request, parts).catch((error: unknown) => {
      cachedVersions = undefined;
      throw toEngineUnavailableError(error);
    });
  const fetchVersions = async (): Promise<ApiVersionRange> => {
    const reply = await send({ method: "GET", path: "/version", headers: {}, signal: AbortSignal.timeout(10_000) });
    const response: unknown = JSON.parse(await readText(reply));
    return {
      newest: parseMinor(getStringField(response, "ApiVersion")) ?? maxApiMinor,
      oldest: parseMinor(getStringField(response, "MinAPIVersion")) ?? 0,
    };
  };
  const getVersions = (): Promise<ApiVersionRange> => {
    // Expire the cached API versions periodically, because the engine may have been upgraded. Clearing the cache only
    // after a connection error would not be enough, because this code does not see errors on raw connections.
    if (performance.now() > cachedUntil) cachedVersions = undefined;
    if (cachedVersions === undefined) cachedUntil = performance.now() + versionCacheMs;
    cachedVersions ??= fetchVersions();
    return cachedVersions.catch((error: unknown) => {
      cachedVersions = undefined;
      throw error;
    });
  };
  const translatePath = async (url: string): Promise<string> => {
    const match = /^\/v1\.(\d+)(?=[/?]|$)/.exec(url);
    const { newest, oldest } = await getVersions();
    // A request without a version prefix uses Skein's newest API version, even if the engine supports a newer version.
    if (match === null) return newest > maxApiMinor ? `/v1.${maxApiMinor}${url}` : url;
    const clientMinor = Number(match[1]);
    const rest = url.slice(match[0].length);
    if (clientMinor > newest) return `/v1.${newest}${translateForOlderEngine(rest, newest)}`;
    return clientMinor < oldest ? `/v1.${oldest}${rest}` : url;
  };
  return {
    connect,
    request,
    translatePath,
    getApiMinor: async () => (await getVersions()).newest,
    async get(path, signal) {
      const reply = await send({ method: "GET", path, headers: {}, signal });
      const text = await readText(reply);
      return {
        status: reply.statusCode ?? 500,
        value: parseJsonOrText(text),
        headers: getEndToEndHeaders(reply.headers),
      };
    },
    async relay(call, url = call.url) {
      const path = await translatePath(url);
      // Recomputes Content-Length, because the body may have been rewritten.
      const { "content-length": _, ...rest } = getEndToEndHeaders(call.headers);
      const headers = { ...rest, ...(call.body.length > 0 && { "content-length": String(call.body.length) }) };
      const reply = await send({ method: call.method, path, headers, body: call.body, signal: call.signal });
      return { status: reply.statusCode ?? 500, headers: getEndToEndHeaders(reply.headers), body: reply };
    },
  };
}

/**
 * Opens a new connection for each request, because the engine may restart at any time and local connections are cheap.
 */
class SingleUseAgent extends Agent {
  readonly #connect: () => Duplex;

  constructor(connect: () => Duplex) {
    super();
    this.#connect = connect;
  }

  override createConnection(): Duplex {
    return this.#connect();
  }
}

export function toEngineUnavailableError(error: unknown): SkeinError {
  // Return a SkeinError unchanged. It comes from the channel to another node's engine, and its message already names
  // that node.
  if (error instanceof SkeinError) return error;
  const reason = `the Docker Engine on this node is not responding: ${getErrorMessage(error)}`;
  return new SkeinError("UNAVAILABLE", { reason }, error);
}

interface EngineRequest {
  readonly method: string;
  readonly path: string;
  readonly headers: Headers;
  readonly body?: Uint8Array;
  readonly signal: AbortSignal;
}

function sendRequest(
  request: Engine["request"],
  { method, path, headers, body, signal }: EngineRequest,
): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const clientRequest = request({
      method,
      path,
      headers: { host: "docker", ...headers, ...keepAliveHeader },
      signal,
    });
    clientRequest.once("response", resolve);
    clientRequest.once("error", reject);
    clientRequest.end(body);
  });
}

/**
 * Skein requests keep-alive and then closes the connection itself. With "Connection: close", the engine may close the
 * socket before Node.js has made its last write. That write would fail the call, even though the response has already
 * arrived.
 */
export const keepAliveHeader = { Connection: "keep-alive" } as const;

async function readText(reply: IncomingMessage): Promise<string> {
  const parts: Buffer[] = [];
  // The chunks are bytes because no encoding is set.
  for await (const part of reply) parts.push(Buffer.from(part as Uint8Array));
  return Buffer.concat(parts).toString("utf8");
}

function parseJsonOrText(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text; // The response is not JSON. For example, `/_ping` returns plain text.
  }
}

function parseMinor(version: string | undefined): number | undefined {
  const [, minor] = /^1\.(\d+)$/.exec(version ?? "") ?? [];
  return minor === undefined ? undefined : Number(minor);
}

function getStringField(value: unknown, key: string): string | undefined {
  if (typeof value !== "object" || value === null) return undefined;
  const fieldValue: unknown = Reflect.get(value, key);
  return typeof fieldValue === "string" ? fieldValue : undefined;
}

const hopByHopHeaders: ReadonlySet<string> = new Set([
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
  return hopByHopHeaders.has(name.toLowerCase());
}

/** Returns the end-to-end headers, with lowercase names and a single value each. */
export function getEndToEndHeaders(
  headers: Readonly<Record<string, string | readonly string[] | undefined>>,
): Record<string, string> {
  const endToEndHeaders: Record<string, string> = {};
  for (const [name, value] of Object.entries(headers)) {
    if (value === undefined || isHopByHop(name)) continue;
    endToEndHeaders[name.toLowerCase()] = typeof value === "string" ? value : value.join(", ");
  }
  return endToEndHeaders;
}
