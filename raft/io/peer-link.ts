import * as grpc from "@grpc/grpc-js";
import type { Sendable } from "./codec.ts";
import type { Peer } from "./dial.ts";
import { lookForEnd } from "./gone.ts";
import { Outbox } from "./outbox.ts";
import { type Failure, PeerStream } from "./peer-stream.ts";
import { ProbeFilter } from "./probe-filter.ts";
import type { Log } from "./types.ts";
import { notRunningDetails } from "./wire.ts";

export interface LinkOptions extends Peer {
  readonly log: Log;
  /** Called when messages to this peer were lost. */
  readonly onLost: () => void;
  /** Called when the peer's process has ended, or runs no member any more. */
  readonly onGone: () => void;
  /** Called when the peer says that this member was removed from the cluster. */
  readonly onRemoved: () => void;
}

/** When a stream holds this many unsent bytes, further messages wait in the outbox, which is bounded. */
const streamBytesMax = 512 * 1024;
/** The status codes of a broken connection. A peer sends other codes on purpose, so they are logged as warnings. */
const ordinary = new Set([grpc.status.UNAVAILABLE, grpc.status.CANCELLED, grpc.status.DEADLINE_EXCEEDED]);

/**
 * Sends messages to one peer, and drops them rather than let them pile up. Appends have their own connection: a
 * megabyte of entries takes some twenty round trips, which are seconds where processors are busy, and must not make the
 * peer miss a heartbeat, a vote or an answer. Raft allows any order between the two connections: a heartbeat names no
 * commit index beyond what the peer has acknowledged, and votes and answers do not depend on appends.
 */
export class PeerLink {
  readonly options: LinkOptions;
  readonly #outbox = new Outbox();
  readonly #probes = new ProbeFilter();
  readonly #appends: PeerStream;
  readonly #others: PeerStream;
  /** Ends the search for the end of the peer's process, when the peer is connected again or this link is closed. */
  #looking: AbortController | undefined;
  #lastRefusal = "";

  constructor(options: LinkOptions) {
    this.options = options;
    this.#others = new PeerStream({
      ...options,
      onOpen: () => {
        this.#looking?.abort();
        options.log("debug", "connected to a peer", { peer: options.id, address: options.address });
        this.flush();
      },
      onSent: () => this.flush(),
      onFailed: (failure) => {
        this.#outbox.takeOthers();
        // Both connections break when the peer's process ends; watching one of them is enough.
        if (failure.broken) this.#lookForEnd(failure.error);
        this.#report(failure);
      },
    });
    this.#appends = new PeerStream({
      ...options,
      onOpen: () => this.flush(),
      onSent: () => {
        this.flush();
        if (this.#appends.pendingBytes === 0) this.#probes.markWritten(performance.now());
      },
      onFailed: (failure) => {
        this.#probes.reset();
        // Appends that a broken stream still held in its buffers are lost as well.
        if (this.#outbox.clearAppends() || failure.broken) options.onLost();
        if (isRefusal(failure.error)) this.#report(failure);
      },
    });
  }

  /** The bytes that wait to be sent to this peer. The limits of outbox and streams bound them. */
  get backlogBytes(): number {
    return this.#outbox.bytes + this.#appends.pendingBytes + this.#others.pendingBytes;
  }

  /** Queues a message; `flush` sends all that is queued. */
  send(message: Sendable): void {
    if (!this.#probes.admits(message, performance.now()) || this.#outbox.add(message)) return;
    this.#probes.reset();
    this.options.onLost();
  }

  flush(): void {
    if (this.#outbox.hasOthers && hasRoom(this.#others)) this.#others.write(this.#outbox.takeOthers());
    while (this.#outbox.hasAppends && hasRoom(this.#appends)) this.#appends.write(this.#outbox.takeAppends());
  }

  /** Sends the queued messages, if they can be sent, and ends the streams. */
  close(): void {
    this.flush();
    this.#looking?.abort();
    this.#others.close();
    this.#appends.close();
  }

  /** A broken stream can mean anything. If nobody listens at the address any more, the peer's process has ended. */
  #lookForEnd(error: Failure["error"]): void {
    const { address, onGone } = this.options;
    if ("details" in error && error.details === notRunningDetails) {
      onGone();
      return;
    }
    this.#looking?.abort();
    const looking = new AbortController();
    this.#looking = looking;
    // Ends early when the peer is connected again. If the search fails, the election timeout will do.
    lookForEnd(address, { onRefused: onGone, signal: looking.signal }).catch(() => undefined);
  }

  #report({ error, worked }: Failure): void {
    const { id, address, log } = this.options;
    if (worked) this.#lastRefusal = "";
    const fields = { peer: id, address, error: error.message };
    if (!isRefusal(error) || error.message === this.#lastRefusal) {
      log("debug", "lost the connection to a peer", fields);
      return;
    }
    this.#lastRefusal = error.message;
    log("warn", "a peer cannot be talked to", fields);
  }
}

function isRefusal(error: Failure["error"]): boolean {
  return !("code" in error) || !ordinary.has(error.code);
}

function hasRoom(stream: PeerStream): boolean {
  return stream.isOpen && stream.pendingBytes < streamBytesMax;
}
