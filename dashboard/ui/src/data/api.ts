import { wait } from "../../../../base/io/wait.ts";
import { sendThroughGate } from "../../../../client/api/gate.ts";
import type { ResponseOf } from "../../../../model/api/route-types.ts";
import { type Loss, type LossKind, toLossName } from "../../../../model/cluster/loss.ts";
import { promptHeader } from "../../../../model/shared/loss-names.ts";
import { confirmLosses } from "./gate.ts";
import { getAuthHeaders } from "./session.ts";

/** An error response from the API. */
export class ApiResponseError extends Error {
  readonly status: number;
  /** Not empty if the leader has refused a write until these losses are accepted. */
  readonly losses: readonly Loss[];
  constructor(status: number, message: string, losses: readonly Loss[] = []) {
    super(message);
    this.status = status;
    this.losses = losses;
  }
}

/** No manager is available, for example during an election. */
export class UnreachableError extends Error {}

export interface RequestOptions {
  readonly method?: string;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal | undefined;
  /** How long to keep retrying while no manager is available. */
  readonly retryTimeoutMs?: number;
}

/** A write requires a signal, because it would otherwise keep retrying after the user has cancelled it. */
export type CancellableOptions = RequestOptions & { readonly signal: AbortSignal };
type ReadOptions = RequestOptions & { readonly method?: "GET" };
/** Requests to these paths are never retried. */
type EnginePath = `/${"containers" | "exec"}/${string}`;

const retryMs = 1_000;

/** All requests of one operation share a signal. */
const acceptedLosses = new WeakMap<AbortSignal, Loss[]>();
const signalsWithChanges = new WeakSet<AbortSignal>();

/** Accepts losses for the operation with this signal, because its dialog has already shown them. */
export function acceptLosses(signal: AbortSignal, Kind: LossKind, subjects: readonly string[]): void {
  acceptedLosses.set(
    signal,
    subjects.map((subject) => ({ Kind, Name: toLossName(Kind, subject), Message: "" })),
  );
}

/** Whether a write request with this signal has succeeded. */
export function hasAppliedChanges(signal: AbortSignal): boolean {
  return signalsWithChanges.has(signal);
}

/**
 * Sends an API request and returns its JSON, which is assumed to match the documented type. While managers are
 * unavailable, writes are retried with the same idempotency key so that they are applied only once. The signal aborts
 * the request in flight and all retries. If a write would cause a loss, a dialog asks the user first.
 */
export function callApi<Body, const Path extends string = string>(
  path: Path,
  options?: ReadOptions,
): Promise<ResponseOf<"GET", Path, Body>>;
export function callApi<Body, const Path extends string = string, const Method extends string = string>(
  path: Path,
  options: CancellableOptions & { readonly method?: Method },
): Promise<ResponseOf<Method, Path, Body>>;
export function callApi<ResponseBody>(path: EnginePath, options: RequestOptions): Promise<ResponseBody>;
export function callApi<ResponseBody>(path: string, options: RequestOptions = {}): Promise<ResponseBody> {
  const { signal } = options;
  const accepted = (signal && acceptedLosses.get(signal)) ?? [];
  if (signal !== undefined) acceptedLosses.set(signal, accepted);
  const withAccept = (accept: string | undefined): string =>
    accept === undefined
      ? path
      : `${path}${path.includes("?") ? "&" : "?"}${new URLSearchParams({ accept }).toString()}`;
  return sendThroughGate((accept) => sendWithRetries<ResponseBody>(withAccept(accept), options), {
    getLosses: (error) => (error instanceof ApiResponseError ? error.losses : []),
    confirm: (losses) => confirmLosses(losses, signal),
    accepted,
  });
}

async function sendWithRetries<ResponseBody>(path: string, options: RequestOptions): Promise<ResponseBody> {
  const { method = "GET", retryTimeoutMs = 30_000, signal } = options;
  // Container and exec requests are forwarded to a Docker Engine, which does not support idempotency keys.
  const usesIdempotencyKey = method !== "GET" && !/^\/(?:containers|exec)\//.test(path);
  const headers = {
    ...options.headers,
    ...(usesIdempotencyKey && { "idempotency-key": crypto.randomUUID(), [promptHeader]: "true" }),
  };
  const deadline = performance.now() + (usesIdempotencyKey || method === "GET" ? retryTimeoutMs : 0);
  for (;;) {
    try {
      const text = await send(path, { ...options, headers });
      if (method !== "GET" && signal !== undefined) signalsWithChanges.add(signal);
      return (text === "" ? undefined : JSON.parse(text)) as ResponseBody;
    } catch (error) {
      if (!(error instanceof UnreachableError) || performance.now() >= deadline) throw error;
      await wait(retryMs, signal ?? new AbortController().signal);
    }
  }
}

async function send(path: string, { method = "GET", body, headers, signal }: RequestOptions): Promise<string> {
  const throwUnreachable = (): never => {
    signal?.throwIfAborted();
    throw new UnreachableError("connection lost");
  };
  const response = await fetch(`/api${path}`, {
    method,
    headers: { ...getAuthHeaders(), ...headers, ...(body !== undefined && { "content-type": "application/json" }) },
    body: body === undefined ? null : JSON.stringify(body),
    signal: signal ?? null,
  }).catch(throwUnreachable);
  if (response.ok) return await response.text().catch(throwUnreachable);
  throw await toResponseError(response);
}

/** Downloads a response of any size, which the browser keeps on disk if necessary. Throws if it is incomplete. */
export async function fetchFile(path: string, signal: AbortSignal): Promise<Blob> {
  const response = await fetch(`/api${path}`, { headers: getAuthHeaders(), signal });
  if (!response.ok) throw await toResponseError(response);
  return await response.blob().catch((cause: unknown) => {
    throw new Error("the download was interrupted, so no file was saved", { cause });
  });
}

export async function toResponseError(response: Response): Promise<Error> {
  const { status, statusText, headers } = response;
  const { message = `${status} ${statusText}`, Losses } = parseError(await response.text());
  return status === 502 || headers.has("retry-after")
    ? new UnreachableError(message)
    : new ApiResponseError(status, message, Losses);
}

function parseError(text: string): { readonly message?: string; readonly Losses?: readonly Loss[] } {
  try {
    return { ...(JSON.parse(text) as object) };
  } catch {
    return text === "" ? {} : { message: text };
  }
}

/** Appends filters in Docker's query format. */
export function withFilters(path: string, filters: Readonly<Record<string, string>>): string {
  const lists = Object.fromEntries(Object.entries(filters).map(([key, value]) => [key, [value]]));
  return `${path}?filters=${encodeURIComponent(JSON.stringify(lists))}`;
}

/** Streams the values of a newline-delimited JSON response, which are assumed to match the API's types. */
export async function* readJsonLines<Line>(response: Response): AsyncGenerator<readonly Line[]> {
  if (!response.ok || response.body === null) throw await toResponseError(response);
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    const lines = (rest + part.value).split("\n");
    rest = lines.pop() ?? "";
    yield lines.filter((line) => line !== "").map((line) => JSON.parse(line) as Line);
  }
}
