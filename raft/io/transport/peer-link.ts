import * as grpc from "@grpc/grpc-js";
import type { Log } from "../types.ts";
import type { OutgoingMessage } from "./codec.ts";
import type { Peer } from "./dial.ts";
import { probeForExit } from "./exit-probe.ts";
import { Outbox } from "./outbox.ts";
import { type Failure, PeerStream } from "./peer-stream.ts";
import { ProbeFilter } from "./probe-filter.ts";
import { notRunningStatusText } from "./wire.ts";

export interface LinkOptions extends Peer {
  readonly log: Log;
  /** Called when messages to this peer were lost. */
  readonly onLost: () => void;
  /** Called when the peer's process has exited or no longer runs a member. */
  readonly onGone: () => void;
  /** Called when the peer reports that this member was removed from the cluster. */
  readonly onRemoved: () => void;
}

/** When a stream holds this many unsent bytes, further messages wait in the size-limited outbox. */
const maxStreamBytes = 512 * 1024;
/**
 * The status codes that indicate a connection failure. Any other code means that the peer deliberately rejected the
 * call, and is logged as a warning.
 */
const connectionErrorCodes = new Set([grpc.status.UNAVAILABLE, grpc.status.CANCELLED, grpc.status.DEADLINE_EXCEEDED]);

/**
 * Sends messages to one peer. Messages are dropped when the queue is full.
 *
 * Appends use a separate connection, so that they do not delay heartbeats, votes or responses. Sending a megabyte of
 * entries takes about twenty round trips, which can be several seconds on busy hosts. Messages on the two connections
 * may overtake each other. That is safe, because a heartbeat's commit index never exceeds the peer's match index, and
 * votes and responses do not depend on appends.
 */
export class PeerLink {
  readonly options: LinkOptions;
  readonly #outbox = new Outbox();
  readonly #probeFilter = new ProbeFilter();
  readonly #appendStream: PeerStream;
  readonly #controlStream: PeerStream;
  /**
   * Controls the probe that checks whether the peer's process has exited. The probe is aborted when the peer reconnects
   * or this link is closed.
   */
  #exitProbe: AbortController | undefined;
  #lastRejectionMessage = "";

  constructor(options: LinkOptions) {
    this.options = options;
    this.#controlStream = new PeerStream({
      ...options,
      onOpen: () => {
        this.#exitProbe?.abort();
        options.log("debug", "connected to a peer", { peer: options.id, address: options.address });
        this.flush();
      },
      onSent: () => this.flush(),
      onFailed: (failure) => {
        this.#outbox.takeControl();
        // Start the probe only when the control connection fails. If the peer exits, both of its connections break, so
        // watching one is enough.
        if (failure.broken) this.#probeForExit(failure.error);
        this.#report(failure);
      },
    });
    this.#appendStream = new PeerStream({
      ...options,
      onOpen: () => this.flush(),
      onSent: () => {
        this.flush();
        if (this.#appendStream.pendingBytes === 0) this.#probeFilter.markWritten(performance.now());
      },
      onFailed: (failure) => {
        this.#probeFilter.reset();
        // Appends that were still buffered in a broken stream are lost too.
        if (this.#outbox.clearAppends() || failure.broken) options.onLost();
        if (isRejection(failure.error)) this.#report(failure);
      },
    });
  }

  /** The number of bytes queued for this peer, bounded by the outbox and stream limits. */
  get backlogBytes(): number {
    return this.#outbox.bytes + this.#appendStream.pendingBytes + this.#controlStream.pendingBytes;
  }

  /** Queues a message until the next `flush`. */
  send(message: OutgoingMessage): void {
    if (!this.#probeFilter.shouldSend(message, performance.now()) || this.#outbox.add(message)) return;
    this.#probeFilter.reset();
    this.options.onLost();
  }

  flush(): void {
    if (this.#outbox.hasControl && isWritable(this.#controlStream))
      this.#controlStream.write(this.#outbox.takeControl());
    while (this.#outbox.hasAppends && isWritable(this.#appendStream))
      this.#appendStream.write(this.#outbox.takeAppends());
  }

  /** Sends the queued messages if possible, and closes the streams. */
  close(): void {
    this.flush();
    this.#exitProbe?.abort();
    this.#controlStream.close();
    this.#appendStream.close();
  }

  /**
   * Checks whether the peer's process has exited. A broken stream does not prove an exit, but a refused connection
   * does.
   */
  #probeForExit(error: Failure["error"]): void {
    const { address, onGone } = this.options;
    if ("details" in error && error.details === notRunningStatusText) {
      onGone();
      return;
    }
    this.#exitProbe?.abort();
    const exitProbe = new AbortController();
    this.#exitProbe = exitProbe;
    // The probe is aborted if the peer reconnects. Ignore any error, because the election timeout still detects a
    // failed leader.
    probeForExit(address, { onRefused: onGone, signal: exitProbe.signal }).catch(() => undefined);
  }

  #report({ error, wasStable }: Failure): void {
    const { id, address, log } = this.options;
    if (wasStable) this.#lastRejectionMessage = "";
    const fields = { peer: id, address, error: error.message };
    if (!isRejection(error) || error.message === this.#lastRejectionMessage) {
      log("debug", "lost the connection to a peer", fields);
      return;
    }
    this.#lastRejectionMessage = error.message;
    log("warn", "failed to communicate with a peer", fields);
  }
}

function isRejection(error: Failure["error"]): boolean {
  return !("code" in error) || !connectionErrorCodes.has(error.code);
}

function isWritable(stream: PeerStream): boolean {
  return stream.isOpen && stream.pendingBytes < maxStreamBytes;
}
