import type { ResponseOf } from "../../model/api/route-types.ts";
import type { Loss } from "../../model/cluster/loss.ts";
import { CliError } from "../error.ts";
import { indentContinuationLines } from "../text/escape.ts";

export type Query = Readonly<Record<string, string | undefined>>;

export interface PostOptions {
  readonly query?: Query;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
}

/**
 * A daemon's REST API. The CLI implements it with node:http, and the dashboard with fetch. JSON responses are assumed
 * to match the table of routes, or `Body` for a route of Docker.
 */
export interface Api {
  get<Body, const Path extends string = string>(
    path: Path,
    query?: Query,
    headers?: PostOptions["headers"],
  ): Promise<ResponseOf<"GET", Path, Body>>;
  /**
   * Like `get`, but throws UnavailableError immediately if the managers are unavailable. Use this method in callers
   * that have their own retry loop.
   */
  poll<Body, const Path extends string = string>(
    path: Path,
    query: Query,
    signal: AbortSignal,
  ): Promise<ResponseOf<"GET", Path, Body>>;
  post<Body, const Path extends string = string>(
    path: Path,
    options?: PostOptions,
  ): Promise<ResponseOf<"POST", Path, Body>>;
  delete<Body = void, const Path extends string = string>(
    path: Path,
    query?: Query,
  ): Promise<ResponseOf<"DELETE", Path, Body>>;
  /** Returns the response as a stream, which the caller must consume. */
  stream(path: string, query: Query, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>>;
}

/** An error response from the daemon. `reason` is the daemon's message. */
export class ApiError extends CliError {
  readonly status: number;
  readonly reason: string;
  /** Not empty if the leader has refused a write until these losses are accepted. */
  readonly losses: readonly Loss[];
  constructor(status: number, reason: string, losses: readonly Loss[] = []) {
    // The API repeats SwarmKit's gRPC prefix for clients that match on it. It means nothing to a user.
    super(
      `Error response from daemon: ${indentContinuationLines(reason.replace(/^rpc error: code = \w+ desc = /, ""))}`,
    );
    this.status = status;
    this.reason = reason;
    this.losses = losses;
  }
}

/** The daemon or the leader does not know the request's path, as happens during an upgrade. */
export class MissingRouteError extends ApiError {
  constructor(message: string) {
    super(404, "page not found");
    this.message = message;
  }
}

/** The managers are temporarily unavailable, for example during a leader election. */
export class UnavailableError extends CliError {
  /** True if the request was certainly not applied. False if it was sent and may have been applied. */
  readonly isUnapplied: boolean;
  constructor(message: string, { isUnapplied }: { readonly isUnapplied: boolean }) {
    super(message);
    this.isUnapplied = isUnapplied;
  }
}

/** Yields the response body. A broken connection becomes a user-facing error instead of a crash. */
export async function* readChunks<Chunk extends Uint8Array>(response: AsyncIterable<Chunk>): AsyncGenerator<Chunk> {
  try {
    yield* response;
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    const text = `lost the connection to the daemon before the response was complete (${reason}): check whether the command took effect before retrying`;
    throw new UnavailableError(text, { isUnapplied: false });
  }
}

/** Resolves to undefined if the daemon responds with 404. */
export async function ignoreNotFound<Body>(request: Promise<Body>): Promise<Body | undefined> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return undefined;
    throw error;
  }
}

/** Reads optional details. Returns undefined if the caller may not read them, or if they do not exist. */
export async function getIfAllowed<Body, const Path extends string = string>(
  api: Api,
  path: Path,
  query?: Query,
): Promise<ResponseOf<"GET", Path, Body> | undefined> {
  try {
    return await api.get<Body, Path>(path, query);
  } catch (error) {
    if (error instanceof ApiError && [403, 404].includes(error.status)) return undefined;
    throw error;
  }
}
