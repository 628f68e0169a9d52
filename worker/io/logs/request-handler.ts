import type * as grpc from "@grpc/grpc-js";
import type { skein } from "../../../proto/gen/skein.js";
import type { Engine } from "../../engine/engine.ts";
import type { LeaderListener } from "../session/leader-stream.ts";
import { type ContainerLookup, publishLog } from "./publisher.ts";

/** Handles the leader's log requests. The leader can cancel a request by its ID. */
export class LogRequestHandler implements Pick<LeaderListener, "onLogRequest" | "onLogCancel"> {
  readonly #engine: Engine;
  readonly #lookUpContainer: ContainerLookup;
  readonly #signal: AbortSignal;
  readonly #requests = new Map<string, AbortController>();
  readonly #pendingUploads = new Set<Promise<void>>();

  constructor(engine: Engine, containerOf: ContainerLookup, signal: AbortSignal) {
    this.#engine = engine;
    this.#lookUpContainer = containerOf;
    this.#signal = signal;
  }

  readonly onLogRequest = (request: skein.v1.LogRequest.$Properties, client: grpc.Client): void => {
    const id = request.id ?? "";
    const abortController = new AbortController();
    this.#requests.set(id, abortController);
    const context = { client, engine: this.#engine, containerOf: this.#lookUpContainer };
    const work = publishLog(context, request, AbortSignal.any([this.#signal, abortController.signal])).finally(() => {
      this.#requests.delete(id);
      this.#pendingUploads.delete(work);
    });
    this.#pendingUploads.add(work);
  };

  readonly onLogCancel = (id: string): void => {
    this.#requests.get(id)?.abort();
  };

  /** Resolves when no log is being read. */
  async idle(): Promise<void> {
    await Promise.all(this.#pendingUploads);
  }
}
