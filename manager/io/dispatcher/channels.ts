import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { abortable } from "../../../base/io/abortable.ts";
import { forward } from "../../../base/io/forward.ts";
import { countStreamedBytes } from "../../../base/io/streamed-bytes.ts";
import { withTimeout } from "../../../base/io/with-timeout.ts";
import type { View } from "../../../model/cluster/view.ts";
import {
  type ChannelHeader,
  type ChannelRequest,
  engineChannel,
  type IncomingChannel,
} from "../../../model/node/channel.ts";
import { getHostname } from "../../../model/node/description.ts";
import type { NodeClient } from "../../../model/node/query.ts";
import { getChannelQuery } from "../../../model/parse/node-queries.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId, type NodeId } from "../../../model/shared/id.ts";
import { times } from "../../../model/shared/limit.ts";
import {
  closeGracefully,
  createDisconnectedError,
  createProtocolError,
  encodeControlFrame,
  frameTypes,
} from "../../../proto/channel-frames.ts";
import { ChannelStream } from "../../../proto/channel-stream.ts";
import type { WorkerIdentity } from "../../ca/identity.ts";
import type { ManagerFeature } from "../../features/feature.ts";

export interface ChannelRelayPort {
  readonly self: NodeId;
  readonly features: readonly ManagerFeature[];
  readonly view: () => View;
  readonly queryClientOf: (node: NodeId) => NodeClient | undefined;
  readonly mint: () => string;
  /** Aborts when this manager loses leadership. */
  readonly signal: AbortSignal;
}

/**
 * The maximum number of channels that one node may have open. Each channel uses two sockets and their buffers on the
 * leader.
 */
const maxChannelsPerNode = 64;

/** A channel that waits for its target node to connect. */
interface PendingChannel {
  readonly node: NodeId;
  readonly kind: string;
  readonly resolve: (socket: Socket) => void;
}

/**
 * Relays channels, which are byte streams between two nodes. The leader asks the target node over its session to
 * connect, and then joins the two connections.
 */
export class ChannelRelay {
  readonly #port: ChannelRelayPort;
  readonly #pending = new Map<string, PendingChannel>();
  /** Maps each open socket to its node. Only sockets with the role "opened" count toward the node's channel limit. */
  readonly #sockets = new Map<Socket, { readonly node: NodeId; readonly role: "opened" | "accepted" }>();

  constructor(port: ChannelRelayPort) {
    this.#port = port;
  }

  /** Opens a channel from the leader itself. The signal also destroys the returned stream. */
  async open(to: NodeId, { kind, body }: ChannelRequest, signal: AbortSignal): Promise<Duplex> {
    const socket = await this.#connectTarget(to, kind, { from: this.#port.self, isFromManager: true, body }, signal);
    socket.write(encodeControlFrame(frameTypes.ready));
    return new ChannelStream(socket, signal);
  }

  /** Handles a connection from an authenticated node. If this method throws, the caller sends the error to the node. */
  async handle(caller: WorkerIdentity, header: ChannelHeader, socket: Socket): Promise<void> {
    if ("accept" in header) return this.#accept(caller, header.accept, socket);
    const from = caller.nodeId;
    const { to, kind, body, asManager = false } = header;
    if (!asManager) {
      authorizeChannel(this.#port, from, to, header);
      const open = [...this.#sockets.values()].filter(({ node, role }) => node === from && role === "opened");
      if (open.length >= maxChannelsPerNode) {
        const reason = `node ${this.#getNodeName(from)} already has ${maxChannelsPerNode} open channels: retry in a moment`;
        throw new SkeinError("UNAVAILABLE", { reason });
      }
    }
    this.#track(socket, from, "opened");
    const closed = new AbortController();
    socket.once("close", () => closed.abort(createDisconnectedError()));
    const target = await this.#connectTarget(to, kind, { from, isFromManager: asManager, body }, closed.signal);
    relay(socket, target);
  }

  /**
   * Closes all channels of a node whose session has closed. Otherwise the nodes at the other end would wait for the
   * failed host until TCP times out.
   */
  onSessionClosed(closed: NodeId): void {
    for (const [socket, { node }] of this.#sockets) if (node === closed) socket.destroy();
  }

  close(): void {
    for (const socket of this.#sockets.keys()) socket.destroy();
  }

  #accept({ nodeId: node, role }: WorkerIdentity, id: string, socket: Socket): void {
    const pending = this.#pending.get(id);
    if (pending?.node !== node || (role === "locked" && pending.kind !== engineChannel))
      throw new SkeinError("UNAVAILABLE", { reason: "no request is waiting for this channel" });
    this.#pending.delete(id);
    this.#track(socket, node, "accepted");
    pending.resolve(socket);
  }

  async #connectTarget(to: NodeId, kind: string, request: IncomingChannel, signal: AbortSignal): Promise<Socket> {
    const client = this.#port.queryClientOf(to);
    const name = this.#getNodeName(to);
    if (client === undefined) throw new SkeinError("UNAVAILABLE", { reason: `node ${name} is not reachable` });
    const query = getChannelQuery(kind);
    if (!query.isSupportedBy(client)) {
      const reason = `node ${name} does not support ${kind} channels: upgrade skeind on that node`;
      throw new SkeinError("UNAVAILABLE", { reason });
    }
    const id = this.#port.mint();
    const { promise, resolve, reject } = Promise.withResolvers<Socket>();
    this.#pending.set(id, { node: to, kind, resolve });
    try {
      return await withTimeout(times.requestMs, AbortSignal.any([signal, this.#port.signal]), (timeout) => {
        // Only errors need handling here. If the node replies with success, the channel handshake has already
        // completed.
        query.send(client, { ...request, id }, timeout).catch((error: unknown) => {
          // The caller passes the error on under the name of its own node.
          const isLost = this.#port.queryClientOf(to) !== client;
          reject(isLost ? new SkeinError("UNAVAILABLE", { reason: `node ${name} is not reachable` }, error) : error);
        });
        return abortable(promise, timeout);
      });
    } catch (error) {
      promise.then(
        (socket) => socket.destroy(),
        () => undefined,
      );
      if (error instanceof SkeinError || signal.aborted) throw error;
      throw new SkeinError("UNAVAILABLE", { reason: `node ${name} timed out connecting to the leader` }, error);
    } finally {
      this.#pending.delete(id);
    }
  }

  #track(socket: Socket, node: NodeId, role: "opened" | "accepted"): void {
    if (socket.destroyed) throw createDisconnectedError();
    this.#sockets.set(socket, { node, role });
    socket.once("close", () => this.#sockets.delete(socket));
  }

  #getNodeName(id: NodeId): string {
    const node = this.#port.view().node(id);
    return (node && getHostname(node)) || id;
  }
}

/** Validates the first message of a connection. Throws BAD_REQUEST. */
export function parseChannelHeader(value: object | undefined): ChannelHeader {
  const { accept, to, kind, body, asManager }: Record<string, unknown> = { ...value };
  if (typeof accept === "string") return { accept };
  const isName = (text: unknown): text is string => typeof text === "string" && /^[\w./-]{1,64}$/.test(text);
  if (!isName(to) || !isName(kind))
    throw createProtocolError("the channel header must specify a target node and a channel kind");
  return { to: asId(to), kind, body, asManager: asManager === true };
}

/** Completes the handshake with both sockets, and forwards bytes between them until either socket closes. */
function relay(first: Socket, second: Socket): void {
  const start = (from: Socket, to: Socket): (() => void) => {
    to.write(encodeControlFrame(frameTypes.ready));
    from.on("data", (chunk: Buffer) => countStreamedBytes(chunk.length));
    return forward(from, to);
  };
  const closeAfter = (from: Socket, to: Socket, stopReplies: () => void): void => {
    const close = (): void => {
      stopReplies();
      closeGracefully(to);
    };
    if (from.destroyed) close();
    else from.once("end", close).once("close", close);
  };
  const [stopFirst, stopSecond] = [start(first, second), start(second, first)];
  closeAfter(first, second, stopSecond);
  closeAfter(second, first, stopFirst);
}

/** Throws FORBIDDEN unless a feature allows the channel in the current cluster state. */
function authorizeChannel(
  { features, view }: ChannelRelayPort,
  from: NodeId,
  to: NodeId,
  { kind, body }: ChannelRequest,
): void {
  const allows = ({ channels = {} }: ManagerFeature): boolean =>
    Object.hasOwn(channels, kind) && channels[kind]?.(view(), { from, to, body }) === true;
  if (features.some(allows)) return;
  throw new SkeinError("FORBIDDEN", { reason: `node ${from} may not open this ${kind} channel to node ${to}` });
}
