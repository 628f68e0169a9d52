import * as grpc from "@grpc/grpc-js";
import { abortable } from "../../../base/io/abortable.ts";
import { wait } from "../../../base/io/wait.ts";
import { withTimeout } from "../../../base/io/with-timeout.ts";
import { type CacheRequest, type CacheResponse, imageCacheTimeouts } from "../../../model/registry/cache.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { fromServiceError, getRedirect, isServiceError } from "../../../proto/grpc-error.ts";
import { dispatcher } from "../../../proto/rpc.ts";

/** The timeout covers the leader's long-poll wait plus a leader election. */
const timeoutMs = imageCacheTimeouts.pollMs + 15_000;
const retryMs = 250;
const leaderChangeCodes: readonly grpc.status[] = [grpc.status.UNAVAILABLE, grpc.status.CANCELLED];

/** Calls the `CacheImage` RPC on the current session's connection. Retries the call after a leader change. */
export function callImageCache(
  getClient: () => grpc.Client | undefined,
  request: CacheRequest,
  outer: AbortSignal,
): Promise<CacheResponse> {
  return withTimeout(timeoutMs, outer, async (signal) => {
    for (;;) {
      const client = getClient();
      try {
        if (client !== undefined) return await callOnce(client, request, signal);
      } catch (error) {
        const isLeaderChange =
          getRedirect(error) !== undefined || (isServiceError(error) && leaderChangeCodes.includes(error.code));
        if (signal.aborted || !isLeaderChange) throw fromServiceError(error);
      }
      await wait(retryMs, signal);
    }
  });
}

async function callOnce(client: grpc.Client, request: CacheRequest, signal: AbortSignal): Promise<CacheResponse> {
  const { path, requestSerialize, responseDeserialize } = dispatcher.cacheImage;
  const { promise, resolve, reject } = Promise.withResolvers<Uint8Array | null | undefined>();
  const message = { request: Buffer.from(JSON.stringify(request)) };
  const call = client.makeUnaryRequest(path, requestSerialize, responseDeserialize, message, (error, reply) =>
    error === null ? resolve(reply?.response) : reject(error),
  );
  try {
    const json = await abortable(promise, signal);
    if (!json) throw new SkeinError("INTERNAL", { reason: `${path} returned no response` });
    return JSON.parse(Buffer.from(json).toString("utf8"));
  } finally {
    call.cancel();
  }
}
