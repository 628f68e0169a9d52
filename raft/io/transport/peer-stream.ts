import * as grpc from "@grpc/grpc-js";
import type { raft } from "../../proto/gen/raft.js";
import { toWire } from "./codec.ts";
import { createCallMetadata, dial, type Peer, waitUntilReady } from "./dial.ts";
import type { Batch } from "./outbox.ts";
import { memberRemovedStatusText, raftService } from "./wire.ts";

export interface StreamOptions extends Peer {
  readonly onOpen: () => void;
  /** Called when a batch has been flushed, so that the stream can accept more data. */
  readonly onSent: () => void;
  readonly onFailed: (failure: Failure) => void;
  /** Called when the peer reports that this member was removed from the cluster. */
  readonly onRemoved: () => void;
}

export interface Failure {
  readonly error: Error | grpc.ServiceError;
  /**
   * True if an open stream broke, in which case messages may have been lost. False if the connection attempt failed.
   */
  readonly broken: boolean;
  /**
   * True if the stream had been open for a while. The failure of such a stream is logged even if the same warning was
   * logged before.
   */
  readonly wasStable: boolean;
}

type OutgoingStream = grpc.ClientWritableStream<raft.Batch.$Properties>;

const connectTimeoutMs = 2_000;
const retryMs = { first: 50, most: 1_000 } as const;

/** A stream to a peer on a dedicated connection. It reconnects automatically. */
export class PeerStream {
  readonly #options: StreamOptions;
  #client: grpc.Client | undefined;
  #stream: OutgoingStream | undefined;
  #pendingBytes = 0;
  #openedAt = 0;
  #closing = false;
  #retryDelayMs: number = retryMs.first;
  #retryTimer: NodeJS.Timeout | undefined;

  constructor(options: StreamOptions) {
    this.#options = options;
    this.#connect();
  }

  get isOpen(): boolean {
    return this.#stream !== undefined;
  }

  /** The number of bytes written to the stream but not yet flushed to the network. */
  get pendingBytes(): number {
    return this.#pendingBytes;
  }

  /** Sends a batch. Call this only while the stream is open. */
  write({ messages, bytes }: Batch): void {
    const stream = this.#stream;
    this.#pendingBytes += bytes;
    stream?.write({ messages: messages.map(toWire) }, () => {
      if (this.#stream !== stream) return;
      this.#pendingBytes -= bytes;
      this.#options.onSent();
    });
  }

  /** Closes the stream. Messages that were already written are still delivered if the peer is reachable. */
  close(): void {
    this.#closing = true;
    clearTimeout(this.#retryTimer);
    this.#stream?.end();
    const client = this.#client;
    // Wait one second before closing the connection, so that the last messages are delivered. A removed member may need
    // these messages to learn that its removal was committed.
    if (client !== undefined) setTimeout(() => client.close(), 1_000).unref();
    this.#stream = undefined;
    this.#client = undefined;
  }

  #connect(): void {
    let client: grpc.Client;
    try {
      client = dial(this.#options);
    } catch (error) {
      // The credentials are temporarily unavailable, for example during renewal.
      this.#retryLater(error instanceof Error ? error : new Error(String(error)));
      return;
    }
    this.#client = client;
    waitUntilReady(client.getChannel(), Date.now() + connectTimeoutMs * this.#options.slowness(), (error) => {
      if (this.#client !== client) return;
      if (error === undefined) this.#open(client);
      else this.#retryLater(Object.assign(error, { code: grpc.status.UNAVAILABLE }));
    });
  }

  #open(client: grpc.Client): void {
    const { path, requestSerialize, responseDeserialize } = raftService.deliver;
    const stream = client.makeClientStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      createCallMetadata(this.#options),
      (error) => {
        if (error?.details === memberRemovedStatusText) this.#options.onRemoved();
        if (this.#stream === stream) this.#retryLater(error ?? new Error("the peer closed the stream"));
      },
    );
    // The callback above receives the same error with more detail. This listener only prevents an unhandled "error"
    // event.
    stream.on("error", () => undefined);
    this.#stream = stream;
    this.#pendingBytes = 0;
    this.#openedAt = performance.now();
    this.#options.onOpen();
  }

  #retryLater(error: Error | grpc.ServiceError): void {
    const wasOpen = this.#stream !== undefined;
    const wasStable = wasOpen && performance.now() - this.#openedAt > retryMs.most;
    this.#stream = undefined;
    this.#pendingBytes = 0;
    this.#client?.close();
    this.#client = undefined;
    if (this.#closing) return;
    this.#options.onFailed({ error, broken: wasOpen, wasStable });
    if (wasStable) this.#retryDelayMs = retryMs.first;
    this.#retryTimer = setTimeout(() => this.#connect(), this.#retryDelayMs * (0.5 + Math.random()));
    this.#retryTimer.unref();
    this.#retryDelayMs = Math.min(this.#retryDelayMs * 2, retryMs.most);
  }
}
