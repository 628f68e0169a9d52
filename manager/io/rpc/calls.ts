import type { EventEmitter } from "node:events";
import type * as grpc from "@grpc/grpc-js";
import { realClock } from "../../../base/io/real.ts";
import { wait } from "../../../base/io/wait.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { limits, times } from "../../../model/shared/limit.ts";
import {
  fromServiceError,
  getRedirect,
  isCertificateError,
  isServiceError,
  toServiceError,
} from "../../../proto/grpc-error.ts";
import { dialManager } from "../../../proto/leader-relay.ts";
import { channelNames } from "./trust.ts";

/** Options for all gRPC clients and servers between nodes. */
export const channelOptions = {
  "grpc.max_receive_message_length": limits.grpcMessageBytesMax,
  "grpc.max_send_message_length": limits.grpcMessageBytesMax,
  // Disables unused statistics that add overhead to every connection, call and message.
  "grpc.enable_channelz": 0,
} as const;

/** The parts of a gRPC method definition that a call needs. Every entry in proto/rpc.ts satisfies this interface. */
export interface Method<Request, Response> {
  readonly path: string;
  readonly requestSerialize: (message: Request) => Buffer;
  readonly responseDeserialize: (bytes: Buffer) => Response;
}

export interface CallSettings {
  readonly address: string;
  readonly credentials: grpc.ChannelCredentials;
  readonly signal: AbortSignal;
  readonly timeoutMs?: number;
}

/** Creates a client for one address. The server's certificate must contain the cluster's common name. */
export function createClient(address: string, credentials: grpc.ChannelCredentials): grpc.Client {
  return dialManager(address, credentials, {
    ...channelOptions,
    ...channelNames,
    // Ignore any HTTP proxy configured in the environment. Such a proxy is meant for internet access and cannot reach
    // other nodes.
    "grpc.enable_http_proxy": 0,
    // Use a short backoff in order to reconnect quickly to a restarted manager.
    "grpc.initial_reconnect_backoff_ms": 100,
    "grpc.max_reconnect_backoff_ms": 1_000,
    // Keepalive pings detect a manager whose host disappeared without closing its connections, so that the streams to
    // that manager are closed.
    "grpc.keepalive_time_ms": 10_000,
    "grpc.keepalive_timeout_ms": 10_000,
  });
}

/** Makes one unary call on a new connection. Throws grpc-js's error unchanged. */
export async function callOnce<Request, Response>(
  method: Method<Request, Response>,
  request: Request,
  { address, credentials, signal, timeoutMs = times.requestMs }: CallSettings,
): Promise<Response> {
  const client = createClient(address, credentials);
  try {
    return await callWithClient(client, method, request, { signal, timeoutMs });
  } finally {
    client.close();
  }
}

async function callWithClient<Request, Response>(
  client: grpc.Client,
  method: Method<Request, Response>,
  request: Request,
  { signal, timeoutMs = times.requestMs }: Pick<CallSettings, "signal" | "timeoutMs">,
): Promise<Response> {
  signal.throwIfAborted();
  const { promise, resolve, reject } = Promise.withResolvers<Response>();
  const { path, requestSerialize, responseDeserialize } = method;
  // grpc-js compares the deadline with the wall clock.
  const deadline = realClock.now() + timeoutMs;
  const call = client.makeUnaryRequest(
    path,
    requestSerialize,
    responseDeserialize,
    request,
    { deadline },
    (error, response) => {
      if (error !== null) reject(error);
      else if (response === undefined) reject(new SkeinError("INTERNAL", { reason: `${path} returned no response` }));
      else resolve(response);
    },
  );
  const abort = (): void => call.cancel();
  signal.addEventListener("abort", abort, { once: true });
  try {
    return await promise;
  } finally {
    signal.removeEventListener("abort", abort);
  }
}

export interface LeaderCallSettings {
  /** Manager addresses to try. Any manager can redirect to the leader. */
  readonly addresses: readonly string[];
  readonly credentials: () => grpc.ChannelCredentials;
  readonly signal: AbortSignal;
  readonly leaderWaitMs: number;
}

/**
 * Thrown by a handler that is making progress but cannot finish within one call. `callLeader` then repeats the call.
 */
export class InProgressError extends Error {}

const inProgressKey = "skein-in-progress";

/**
 * Makes a unary call to the leader. Tries each manager and follows redirects until the timeout expires. The timeout
 * restarts whenever the leader reports progress. Throws SkeinError.
 */
export async function callLeader<Request, Response>(
  method: Method<Request, Response>,
  request: Request,
  { addresses, credentials, signal, leaderWaitMs }: LeaderCallSettings,
): Promise<Response> {
  let deadline = performance.now() + leaderWaitMs;
  let next: string | undefined;
  let lastError: unknown = new SkeinError("NO_LEADER", {});
  for (let attempt = 0; ; attempt += 1) {
    const remainingMs = deadline - performance.now();
    const address = next ?? addresses[attempt % addresses.length];
    if (address === undefined || (remainingMs <= 0 && attempt > 0)) throw lastError;
    try {
      return await callOnce(method, request, {
        address,
        credentials: credentials(),
        signal,
        timeoutMs: Math.max(remainingMs, 1_000),
      });
    } catch (error) {
      if (isServiceError(error) && error.metadata.get(inProgressKey).length > 0) {
        deadline = performance.now() + leaderWaitMs;
        next = address;
        continue;
      }
      const redirect = getRedirect(error);
      lastError = redirect === undefined ? fromServiceError(error) : new SkeinError("NO_LEADER", {});
      // Give up if the only known address presents an untrusted certificate. That manager belongs to another swarm, so
      // a retry would not help.
      if (isCertificateError(error) && addresses.length === 1) throw lastError;
      if (redirect === undefined && !(lastError instanceof SkeinError && lastError.code === "UNAVAILABLE"))
        throw lastError;
      const leaderAddress = redirect?.leaderAddress;
      const known = leaderAddress !== undefined && leaderAddress !== address;
      next = known ? leaderAddress : undefined;
      if (!known) await wait(retryMs, signal);
    }
  }
}

const retryMs = 150;

/** grpc-js reports every finished call as canceled, so all calls share one error instead of capturing a stack trace. */
const callerDisconnectedError = new SkeinError("UNAVAILABLE", { reason: "the caller disconnected" });

/** Returns a signal that aborts when the call has finished or the caller has disconnected. */
export function createCallSignal(call: EventEmitter): AbortSignal {
  const cancellation = new AbortController();
  call.on("cancelled", () => cancellation.abort(callerDisconnectedError));
  return cancellation.signal;
}

/** Wraps a function as a unary handler. If the function throws, the error becomes the call's gRPC status. */
export function unary<Request, Response>(
  handle: (request: Request, call: grpc.ServerUnaryCall<Request, Response>, signal: AbortSignal) => Promise<Response>,
): grpc.handleUnaryCall<Request, Response> {
  return (call, reply) => {
    const signal = createCallSignal(call);
    const runHandler = async (): Promise<Response> => await handle(call.request, call, signal);
    runHandler().then(
      (response) => reply(null, response),
      (error: unknown) =>
        reply(error instanceof InProgressError ? toInProgressStatus(error) : toServiceError(error), null),
    );
  };
}

/**
 * Converts the error to the status UNAVAILABLE, with a marker that the operation is still in progress.
 */
function toInProgressStatus({ message: reason }: InProgressError): grpc.ServerErrorResponse {
  const status = toServiceError(new SkeinError("UNAVAILABLE", { reason }));
  status.metadata?.set(inProgressKey, "1");
  return status;
}
