import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { SkeinError } from "../../../base/error.ts";
import type { NodeId } from "../../../base/id.ts";
import { ChannelStream, sendChannelHeader } from "../../../base/io/channel-stream.ts";
import {
  type ChannelHeader,
  type ChannelQuery,
  type ChannelRequest,
  channelTopic,
  type IncomingChannel,
} from "../../../model/node/channel.ts";
import type { Topics } from "./reply.ts";

/**
 * Handlers for incoming channels, by kind. When a handler resolves, its side of the stream is ended. When it throws, the
 * other end's stream fails with the error. The signal aborts when the session ends.
 */
export type ChannelHandlers = Readonly<
  Record<string, (request: IncomingChannel, stream: Duplex, signal: AbortSignal) => Promise<void>>
>;

export interface ChannelOpener {
  /** Resolves once the target's handler is connected. The signal also destroys the stream. Throws SkeinError. */
  open(target: NodeId, request: ChannelRequest, signal: AbortSignal): Promise<Duplex>;
}

export interface ChannelsOptions {
  /** Opens a TLS connection to a manager. Undefined on a locked manager, whose certificate allows no channels. */
  readonly connect: ((address: string) => Socket) | undefined;
  /** Returns the current session, if there is one. Its signal aborts when it ends. */
  readonly session: () => { readonly address: string; readonly signal: AbortSignal } | undefined;
}

/**
 * This node's end of node channels (model/node/channel.ts). A channel ends with the session during which it was opened,
 * so the session's heartbeats also detect a failed relay.
 */
export class Channels implements ChannelOpener {
  readonly #options: ChannelsOptions;
  readonly #topics: Record<string, Topics[string]> = {};

  constructor(options: ChannelsOptions) {
    this.#options = options;
  }

  /** The query topics of the handlers that have been registered so far. */
  get topics(): Topics {
    return this.#options.connect === undefined ? {} : this.#topics;
  }

  register(handlers: ChannelHandlers): void {
    for (const [kind, handler] of Object.entries(handlers)) {
      this.#topics[channelTopic(kind)] = async (query) => {
        // The cast is safe because the leader serialized the same type.
        const { id, ...request } = query as ChannelQuery;
        const { stream, signal } = await this.#connect({ accept: id }, []);
        void stream.serve(() => handler(request, stream, signal));
      };
    }
  }

  async open(to: NodeId, { kind, body }: ChannelRequest, signal: AbortSignal): Promise<Duplex> {
    return (await this.#connect({ to, kind, body }, [signal])).stream;
  }

  async #connect(
    header: ChannelHeader,
    signals: readonly AbortSignal[],
  ): Promise<{ readonly stream: ChannelStream; readonly signal: AbortSignal }> {
    const { connect } = this.#options;
    const session = this.#options.session();
    if (connect === undefined) throw new SkeinError("LOCKED", {});
    if (session === undefined)
      throw new SkeinError("UNAVAILABLE", { reason: "this node has no session with the leader" });
    const signal = AbortSignal.any([...signals, session.signal]);
    const socket = connect(session.address);
    await sendChannelHeader(socket, header, signal);
    return { stream: new ChannelStream(socket, signal), signal };
  }
}
