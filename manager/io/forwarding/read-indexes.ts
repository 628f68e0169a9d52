import { once } from "node:events";
import type * as grpc from "@grpc/grpc-js";
import { SkeinError } from "../../../model/shared/error.ts";
import { times } from "../../../model/shared/limit.ts";
import type { skein } from "../../../proto/gen/skein.js";
import { toServiceError } from "../../../proto/grpc-error.ts";
import { managers } from "../../../proto/rpc.ts";
import { requireIdentity } from "../../authz/node-rpc.ts";
import { createCallSignal } from "../rpc/calls.ts";
import type { Store } from "../store.ts";

type Request = skein.v1.ReadPointRequest.$Properties;
type Response = skein.v1.ReadPointResponse.$Properties;
export type ReadIndexCall = grpc.ServerDuplexStream<Request, Response>;

interface OpenStream {
  readonly call: grpc.ClientDuplexStream<Request, Response>;
  /** Completes the request in flight. */
  settle?: (response: Response | undefined) => void;
}

/**
 * Requests read indexes from the leader, one at a time, on a stream that stays open. A stream is discarded with any
 * request that it has not answered, so a late response is never taken for the response to a later request.
 */
export class ReadIndexStream {
  readonly #stopped: AbortSignal;
  #open: OpenStream | undefined;

  constructor(stopped: AbortSignal) {
    this.#stopped = stopped;
    stopped.addEventListener("abort", () => this.close(), { once: true });
  }

  /** Resolves to undefined if the request fails. Call `close` before passing another client. */
  async request(client: grpc.Client, request: Request, signal: AbortSignal): Promise<Response | undefined> {
    if (this.#stopped.aborted || signal.aborted) return undefined;
    if (this.#open?.settle !== undefined) this.close();
    this.#open ??= this.#connect(client);
    const stream = this.#open;
    const { promise, resolve } = Promise.withResolvers<Response | undefined>();
    stream.settle = resolve;
    const discard = (): void => this.#discard(stream);
    const timer = setTimeout(discard, times.requestMs);
    signal.addEventListener("abort", discard);
    stream.call.write(request);
    try {
      return await promise;
    } finally {
      clearTimeout(timer);
      signal.removeEventListener("abort", discard);
    }
  }

  close(): void {
    if (this.#open !== undefined) this.#discard(this.#open);
  }

  #connect(client: grpc.Client): OpenStream {
    const { path, requestSerialize, responseDeserialize } = managers.readPoints;
    const call = client.makeBidiStreamRequest<Request, Response>(path, requestSerialize, responseDeserialize);
    const stream: OpenStream = { call };
    call.on("data", (response: Response) => {
      stream.settle?.(response);
      delete stream.settle;
    });
    for (const event of ["error", "end"]) call.on(event, () => this.#discard(stream));
    return stream;
  }

  #discard(stream: OpenStream): void {
    if (this.#open === stream) this.#open = undefined;
    stream.settle?.(undefined);
    stream.call.cancel();
  }
}

interface ReadIndexSource {
  readonly store: Pick<Store, "state">;
  readPoint(request: Request, signal: AbortSignal): Promise<Response>;
}

/** Responds to each request of a follower's stream, in order. The first error closes the stream. */
export function serveReadIndexes(call: ReadIndexCall, getManager: () => ReadIndexSource): void {
  const signal = createCallSignal(call);
  const serve = async (): Promise<void> => {
    const { nodeId } = requireIdentity(call);
    for await (const request of call.iterator({ destroyOnReturn: false })) {
      const manager = getManager();
      // The caller was authorized when the stream opened, but may have been demoted or removed since then.
      if (manager.store.state.node(nodeId)?.manager === undefined)
        throw new SkeinError("FORBIDDEN", { reason: `node ${nodeId} is not a manager` });
      if (!call.write(await manager.readPoint(request, signal))) await once(call, "drain", { signal });
    }
    call.end();
  };
  serve().catch((error: unknown) => call.emit("error", toServiceError(error)));
}
