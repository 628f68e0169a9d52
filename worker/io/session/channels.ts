import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import {
  type ChannelHeader,
  type ChannelRequest,
  engineChannel,
  type IncomingChannel,
} from "../../../model/node/channel.ts";
import type { Topics } from "../../../model/node/query.ts";
import { getChannelQuery } from "../../../model/parse/node-queries.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { ChannelStream, sendChannelHeader } from "../../../proto/channel-stream.ts";

/**
 * Handlers for incoming channels, by kind. When a handler resolves, its side of the stream is closed for writing. If a
 * handler throws, the peer's stream fails with that error. The signal aborts when the session ends.
 */
export type ChannelHandlers = Readonly<
  Record<string, (request: IncomingChannel, stream: Duplex, signal: AbortSignal) => Promise<void>>
>;

export interface ChannelOpener {
  /**
   * Opens a channel to another node, and resolves once that node's handler is connected. Aborting the signal destroys
   * the stream, even after it has been opened. Throws SkeinError.
   */
  open(target: NodeId, request: ChannelRequest, signal: AbortSignal): Promise<Duplex>;
}

export interface ChannelsOptions {
  /** Opens a TLS connection to a manager. Without this function, the node supports no channels. */
  readonly connect: ((address: string) => Socket) | undefined;
  /** The certificate of a locked manager (see autolock) permits only accepting engine channels. */
  readonly isLocked?: boolean | undefined;
  /** Returns the current session, if there is one. The returned signal aborts when the session ends. */
  readonly session: () => { readonly address: string; readonly signal: AbortSignal } | undefined;
}

/**
 * Opens and accepts node channels. A node channel is a byte stream between two nodes, relayed by the leader (see
 * model/node/channel.ts). A channel is closed when its session ends. Channels therefore need no heartbeats of their own
 * to detect a failed leader.
 */
export class Channels implements ChannelOpener {
  readonly #options: ChannelsOptions;
  readonly #topics: Topics = {};

  constructor(options: ChannelsOptions) {
    this.#options = options;
  }

  /** The request handlers for all registered channel kinds, keyed by topic. */
  get topics(): Topics {
    return this.#options.connect === undefined ? {} : this.#topics;
  }

  register(handlers: ChannelHandlers): void {
    for (const [kind, handler] of Object.entries(handlers)) {
      if (this.#options.isLocked === true && kind !== engineChannel) continue;
      const topics = getChannelQuery(kind).handle(async ({ id, ...request }) => {
        const { stream, signal } = await this.#connect({ accept: id }, []);
        void stream.serve(() => handler(request, stream, signal));
      });
      Object.assign(this.#topics, topics);
    }
  }

  async open(to: NodeId, { kind, body }: ChannelRequest, signal: AbortSignal): Promise<Duplex> {
    if (this.#options.isLocked === true) throw new SkeinError("LOCKED", {});
    return (await this.#connect({ to, kind, body }, [signal])).stream;
  }

  async #connect(
    header: ChannelHeader,
    signals: readonly AbortSignal[],
  ): Promise<{ readonly stream: ChannelStream; readonly signal: AbortSignal }> {
    const { connect } = this.#options;
    const session = this.#options.session();
    if (connect === undefined || session === undefined)
      throw new SkeinError("UNAVAILABLE", { reason: "this node has no session with the leader" });
    const signal = AbortSignal.any([...signals, session.signal]);
    const socket = connect(session.address);
    await sendChannelHeader(socket, header, signal);
    return { stream: new ChannelStream(socket, signal), signal };
  }
}
