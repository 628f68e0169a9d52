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

/** A Docker Engine, this node's or another's, as the API uses it. */
export interface Engine {
  /** A raw connection, for callers that write HTTP themselves. It emits "connect" when the engine is reached. */
  connect(): Duplex;
  /** A request on a connection of its own, to be sent by the caller. */
  request(options: RequestOptions): ClientRequest;
  /** A GET of a short JSON document. Throws UNAVAILABLE when the engine does not answer. */
  get(
    path: string,
    signal: AbortSignal,
  ): Promise<{ readonly status: number; readonly value: unknown; readonly headers: Headers }>;
  /** Passes a call on as it came, and returns the engine's answer; a stream stays one. */
  relay(call: Pick<Call, "method" | "url" | "headers" | "body" | "signal">, url?: string): Promise<Answer>;
  /**
   * The path with an API version that this engine speaks. Throws BAD_REQUEST if the engine would ignore a parameter.
   */
  pathFor(url: string): Promise<string>;
  /** The newest API version of the engine is 1.<minor>. Throws UNAVAILABLE when the engine does not answer. */
  minor(): Promise<number>;
}
type Headers = Readonly<Record<string, string>>;

/** The minor versions of the API that an engine speaks. */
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
    // The version is asked for again after a while: the engine may have been upgraded, and failures on raw connections
    // do not show that here.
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
    // Without a version the newest one is meant: Skein's, whatever the engine has beyond it.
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
      // The length is set again, because the body may have been changed since the client sent it.
      const { "content-length": _, ...rest } = endToEnd(call.headers);
      const headers = { ...rest, ...(call.body.length > 0 && { "content-length": String(call.body.length) }) };
      const reply = await send({ method: call.method, path, headers, body: call.body, signal: call.signal });
      return { status: reply.statusCode ?? 500, headers: endToEnd(reply.headers), body: reply };
    },
  };
}

/**
 * Opens one connection for each request: the engine may be restarted at any time, and a local connect costs next to
 * nothing.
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
  if (error instanceof SkeinError) return error; // From another node's engine; it names that node.
  const reason = `the Docker Engine of this node does not answer: ${getErrorMessage(error)}`;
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
 * With "Connection: close", the engine may close between Node's last two writes, which fails a call that was answered
 * already. So this side closes the connection.
 */
export const closedByUs = { Connection: "keep-alive" } as const;

async function textOf(reply: IncomingMessage): Promise<string> {
  const parts: Buffer[] = [];
  // A message without encoding yields bytes.
  for await (const part of reply) parts.push(Buffer.from(part as Uint8Array));
  return Buffer.concat(parts).toString("utf8");
}

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text; // `/_ping` answers plain text.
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

/** Headers that are meant for the other end, in lower case, with one value each. */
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
