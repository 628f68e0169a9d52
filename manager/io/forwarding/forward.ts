import * as grpc from "@grpc/grpc-js";
import { SkeinError } from "../../../model/shared/error.ts";
import type { skein } from "../../../proto/gen/skein.js";
import {
  fromServiceError,
  getRedirect,
  isServiceError,
  NotLeaderError,
  toServiceError,
} from "../../../proto/grpc-error.ts";
import { managers } from "../../../proto/rpc.ts";
import type { ForwardedRequest, ForwardedResponse } from "../../api/backend.ts";
import { isRead } from "../../api/forwarding/idempotency.ts";
import { createCallSignal } from "../rpc/calls.ts";

type ForwardCall = grpc.ServerWritableStream<skein.v1.ForwardRequest.$Properties, skein.v1.ForwardResponse.$Properties>;
type RequestHandler = (request: ForwardedRequest, signal: AbortSignal) => Promise<ForwardedResponse>;

/** The maximum body bytes per message, well below gRPC's limit. */
const partBytes = 256 * 1024;

/** Runs on the leader: handles a client request that a follower forwarded. */
export function serveForward(call: ForwardCall, handle: RequestHandler): void {
  const signal = createCallSignal(call);
  respond(call, handle, signal).then(
    () => call.end(),
    (error: unknown) => {
      if (!signal.aborted) call.emit("error", toServiceError(toRedirectError(error)));
    },
  );
}

/**
 * Converts the error to a redirect if the request had no effect. Followers of every version respond to a redirect by
 * retrying with the next leader.
 */
function toRedirectError(error: unknown): unknown {
  return error instanceof SkeinError && error.code === "NO_LEADER" ? new NotLeaderError(undefined) : error;
}

async function respond(call: ForwardCall, handle: RequestHandler, signal: AbortSignal): Promise<void> {
  const { method, path, headers, body } = call.request;
  const headerEntries = (headers ?? []).map(({ name, value }) => [name ?? "", value ?? ""] as const);
  const request = {
    method: method ?? "",
    path: path ?? "",
    headers: Object.fromEntries(headerEntries),
    body: body ?? new Uint8Array(),
  };
  const response = await handle(request, signal);
  const head = Object.entries(response.headers).map(([name, value]) => ({ name, value }));
  await write(call, { status: response.status, headers: head }, signal);
  for await (const part of response.body) {
    for (let from = 0; from < part.length; from += partBytes) {
      await write(call, { body: part.subarray(from, from + partBytes) }, signal);
    }
  }
}

async function write(
  call: ForwardCall,
  message: skein.v1.ForwardResponse.$Properties,
  signal: AbortSignal,
): Promise<void> {
  signal.throwIfAborted();
  if (call.write(message)) return;
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const abort = (): void => reject(signal.reason);
  const onDrain = (): void => resolve();
  signal.addEventListener("abort", abort, { once: true });
  call.once("drain", onDrain);
  try {
    await promise;
  } finally {
    signal.removeEventListener("abort", abort);
    call.removeListener("drain", onDrain);
  }
}

/** The result of forwarding a request to the presumed leader once. */
export type ForwardResult =
  | { readonly kind: "answered"; readonly response: ForwardedResponse }
  /** The request had no effect and can be sent to another manager. */
  | { readonly kind: "notDone" };

export interface ForwardSignals {
  /** Aborts when the client disconnects. Also ends a streaming response. */
  readonly signal: AbortSignal;
  /** Aborts when the target manager is no longer the presumed leader. Has no effect once the response has started. */
  readonly deposed: AbortSignal;
}

/** Runs on a follower: forwards a request once. Throws SkeinError if the request may have had an effect. */
export async function forwardOnce(
  client: grpc.Client,
  request: ForwardedRequest,
  { signal, deposed }: ForwardSignals,
): Promise<ForwardResult> {
  const headers = Object.entries(request.headers).map(([name, value]) => ({ name, value }));
  const { path, requestSerialize, responseDeserialize } = managers.forward;
  const call = client.makeServerStreamRequest(path, requestSerialize, responseDeserialize, { ...request, headers });
  const abort = (): void => call.cancel();
  for (const each of [signal, deposed]) each.addEventListener("abort", abort, { once: true });
  if (signal.aborted || deposed.aborted) abort();
  const parts: AsyncIterator<skein.v1.ForwardResponse.$Properties> = call[Symbol.asyncIterator]();
  try {
    const first = await parts.next();
    deposed.removeEventListener("abort", abort);
    if (first.done === true) throw new SkeinError("OUTCOME_UNKNOWN", {});
    const { status, headers: responseHeaders } = first.value;
    const headerEntries = (responseHeaders ?? []).map(({ name, value }) => [name ?? "", value ?? ""] as const);
    const body = readBody(parts, () => {
      signal.removeEventListener("abort", abort);
      call.cancel();
    });
    return { kind: "answered", response: { status: status ?? 500, headers: Object.fromEntries(headerEntries), body } };
  } catch (error) {
    for (const each of [signal, deposed]) each.removeEventListener("abort", abort);
    if (getRedirect(error) !== undefined || wasNeverSent(error)) return { kind: "notDone" };
    if (signal.aborted) throw signal.reason;
    const decodedError = fromServiceError(error);
    // The target manager is still starting, so it did not process the request.
    if (decodedError instanceof SkeinError && decodedError.code === "MANAGER_STARTING") return { kind: "notDone" };
    if (!isConnectionLost(error)) throw decodedError;
    if (isRead(request)) return { kind: "notDone" };
    throw new SkeinError("OUTCOME_UNKNOWN", {}, error);
  }
}

async function* readBody(
  parts: AsyncIterator<skein.v1.ForwardResponse.$Properties>,
  finish: () => void,
): AsyncGenerator<Uint8Array> {
  try {
    for (let part = await parts.next(); part.done !== true; part = await parts.next()) {
      if (part.value.body != null && part.value.body.length > 0) yield part.value.body;
    }
  } finally {
    finish();
  }
}

/** Whether the target manager became unreachable or lost leadership while handling the request. */
function isConnectionLost(error: unknown): boolean {
  return isServiceError(error) && (error.code === grpc.status.UNAVAILABLE || error.code === grpc.status.CANCELLED);
}

/** Matches the grpc-js errors for a connection that was never established, which means that nothing was sent. */
function wasNeverSent(error: unknown): boolean {
  if (!isServiceError(error) || error.code !== grpc.status.UNAVAILABLE) return false;
  return error.details.startsWith("No connection established") || error.details.startsWith("Name resolution failed");
}
