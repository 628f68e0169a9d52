import type * as grpc from "@grpc/grpc-js";
import type { Log } from "../types.ts";
import type { OutgoingMessage } from "./codec.ts";
import { CommitNoticeBuffer } from "./commit-notices.ts";
import type { Peer } from "./dial.ts";
import { PeerLink } from "./peer-link.ts";

export interface PeersOptions {
  readonly self: Peer["self"];
  readonly credentials: () => grpc.ChannelCredentials;
  readonly peerName: (id: number) => string | undefined;
  /** Returns the factor by which timeouts are extended on CPU-starved hosts. The factor is at least 1. */
  readonly slowness: () => number;
  readonly log: Log;
  readonly onLost: (id: number) => void;
  /** Called when the peer's process has exited or no longer runs a member. */
  readonly onGone: (id: number) => void;
  readonly onRemoved: (id: number) => void;
}

/**
 * Stores the member addresses and one link per peer. A peer's self-advertised address is used until a configuration
 * change sets another address.
 */
export class Peers {
  readonly #options: PeersOptions;
  readonly #links = new Map<number, PeerLink>();
  readonly #notices = new CommitNoticeBuffer({
    send: (notice) => this.#link(notice.to)?.send(notice),
    onReleased: () => this.flush(),
  });
  /** The addresses from configuration changes. */
  #members: ReadonlyMap<number, string> = new Map();
  /**
   * The addresses that peers advertised when they connected. This member needs them to respond to peers before it has
   * received the configuration.
   */
  readonly #addressHints = new Map<number, string>();
  #isClosed = false;

  constructor(options: PeersOptions) {
    this.#options = options;
  }

  /** Updates the addresses from the configuration. Links to removed members are flushed and closed. */
  setMembers(members: ReadonlyMap<number, string>): void {
    for (const [id, address] of this.#members) {
      // Keep the address of a removed member. If that member is the leader, it cannot transfer leadership unless this
      // member still responds to it.
      if (!members.has(id) && !this.#addressHints.has(id)) this.#addressHints.set(id, address);
    }
    for (const [id, address] of members) {
      if (this.#members.get(id) !== address) this.#addressHints.delete(id);
    }
    // Send delayed notices first, so that a removed member learns that its removal is committed.
    this.#notices.release();
    this.#members = members;
    for (const [id, link] of this.#links) {
      if (this.getAddress(id) === undefined || !members.has(id)) this.#close(id, link);
    }
    for (const id of members.keys()) this.#link(id);
  }

  hint(id: number, address: string): void {
    if (address === "" || this.getAddress(id) === address) return;
    this.#addressHints.set(id, address);
  }

  getAddress(id: number): string | undefined {
    return this.#addressHints.get(id) ?? this.#members.get(id);
  }

  /** Queues a message until the next `flush`, which sends one batch per peer. */
  send(message: OutgoingMessage): void {
    if (!this.#notices.tryDelay(message)) this.#link(message.to)?.send(message);
  }

  flush(): void {
    for (const link of this.#links.values()) link.flush();
  }

  /**
   * Returns the connection parameters for a member. Returns undefined if the ID is this member's own ID, or if the
   * address is unknown.
   */
  peer(id: number): Peer | undefined {
    const { self, credentials, peerName, slowness } = this.#options;
    const address = this.getAddress(id);
    if (address === undefined || id === self.id) return undefined;
    return { self, id, address, credentials, peerName: peerName(id), slowness };
  }

  /** Later messages are dropped. A disk write that was still in progress can produce such a message. */
  close(): void {
    this.#notices.release();
    this.#isClosed = true;
    for (const [id, link] of this.#links) this.#close(id, link);
  }

  #link(id: number): PeerLink | undefined {
    const { log, onLost, onGone, onRemoved } = this.#options;
    const peer = this.peer(id);
    if (peer === undefined || this.#isClosed) return undefined;
    const existing = this.#links.get(id);
    if (existing?.options.address === peer.address) return existing;
    if (existing !== undefined) this.#close(id, existing);
    const link = new PeerLink({
      ...peer,
      log,
      onLost: () => onLost(id),
      onGone: () => onGone(id),
      onRemoved: () => onRemoved(id),
    });
    this.#links.set(id, link);
    return link;
  }

  #close(id: number, link: PeerLink): void {
    this.#links.delete(id);
    link.close();
  }
}
