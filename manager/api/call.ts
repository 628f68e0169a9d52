import type { Duplex } from "node:stream";
import type { AccessRole, Caller } from "../../model/cluster/access.ts";
import type { CommandResult } from "../../model/cluster/command.ts";
import type { ManagerBackend, NodeBackend, ReadBackend } from "./backend.ts";

/** A fully received and parsed HTTP request for one of Skein's routes. */
export interface Call {
  readonly method: string;
  /** The URL as the client sent it, including the version prefix and query. */
  readonly url: string;
  /** The URL path without the version prefix and query. */
  readonly path: string;
  /** The decoded path parameters. */
  readonly params: Readonly<Record<string, string>>;
  readonly query: URLSearchParams;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
  /** For backup and layer uploads, the request body as a stream. It is used instead of `body`. */
  readonly upload?: AsyncIterable<Uint8Array>;
  /** The requested API version is 1.<minor>. */
  readonly minor: number;
  readonly caller: Caller;
  /** Whether this is the first request on its connection. Undefined for forwarded requests. */
  readonly opensConnection?: boolean;
  /** Whether the client requested a protocol upgrade. If so, the response may have a `tunnel`. */
  readonly isUpgrade?: boolean;
  /** Aborts when the client disconnects. */
  readonly signal: AbortSignal;
}

export interface ApiResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** If the body is a stream, the headers are sent immediately, without waiting for the first byte of the body. */
  readonly body: Uint8Array | AsyncIterable<Uint8Array>;
  /** The stream to connect to the client after a protocol upgrade. The call's signal must destroy the stream. */
  readonly tunnel?: Duplex;
}

/** A route that the leader serves, regardless of which manager receives the request. */
export interface ClusterRoute {
  readonly method: string;
  /** A pattern such as "/services/:id/logs". A trailing "*" matches the rest of the path. */
  readonly path: string;
  /** The least privileged role that may call the route. Its commands are authorized separately. */
  readonly role: AccessRole;
  /** Whether the response is a stream that is exempt from the request timeout. */
  readonly streams?: boolean;
  /**
   * Set if repeating the request is harmless. A repeatable route ignores idempotency keys, and may submit several
   * commands.
   */
  readonly isRepeatable?: boolean;
  /** Set if only managers call the route. It is then not served on any socket. */
  readonly isInternal?: boolean;
  /**
   * Builds the response to a retry with the same idempotency key from the stored result of the first attempt. The
   * default is status 200, with the warnings unless the method is DELETE.
   */
  readonly replay?: (result: CommandResult) => ApiResponse;
  handle(manager: ManagerBackend, call: Call): Promise<ApiResponse>;
  /** Set for read-only routes. A follower can run this handler without forwarding the request to the leader. */
  readonly read?: ReadHandler;
}

type ReadHandler = (rows: ReadBackend, call: Call) => Promise<ApiResponse>;

/** Creates a read-only route that any manager can serve from its copy of the cluster state. */
export function readRoute(path: string, role: AccessRole, read: ReadHandler): ClusterRoute {
  return { method: "GET", path, role, handle: read, read };
}

/** Access to the local node and, through it, to the cluster. */
export interface ClusterClient {
  readonly node: NodeBackend;
  /** Runs the cluster route for this call, on this node or on the leader. */
  cluster(call: Call): Promise<ApiResponse>;
}

export function json(status: number, value: unknown): ApiResponse {
  const body = Buffer.from(`${JSON.stringify(value)}\n`);
  // Docker's Go client reads an error's message only if the content type is exactly this string.
  return { status, headers: { "content-type": "application/json" }, body };
}

export function empty(status: number): ApiResponse {
  return { status, headers: {}, body: new Uint8Array() };
}

/** Buffers a response body. Use it only for responses that are known to be short. */
export async function readBody(response: ApiResponse): Promise<Buffer> {
  if (response.body instanceof Uint8Array) return Buffer.from(response.body);
  const parts: Uint8Array[] = [];
  for await (const part of response.body) parts.push(part);
  return Buffer.concat(parts);
}

export type BufferedResponse = ApiResponse & { readonly body: Buffer };

/** Returns the response with its body fully buffered. */
export async function bufferResponse(pending: Promise<ApiResponse>): Promise<BufferedResponse> {
  const response = await pending;
  return { ...response, body: await readBody(response) };
}

/** The logger for API warnings and errors. */
export interface ApiLog {
  warn(message: string, details?: Readonly<Record<string, unknown>>): void;
  error(message: string, details?: Readonly<Record<string, unknown>>): void;
}
