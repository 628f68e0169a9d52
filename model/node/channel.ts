import type { View } from "../cluster/view.ts";
import type { NodeId } from "../shared/id.ts";

/*
 * A channel is an authenticated byte stream from a node or manager to a named handler on a target node. Workers have no
 * listening port, so both ends connect to the leader, and the leader relays the data.
 */

/**
 * The kind of channel that connects a manager to a node's Docker Engine. The node sends one byte when it has reached the
 * engine. No other kind is open to a locked manager, whose tasks keep running.
 */
export const engineChannel = "engine";

/** Selects the handler on the target node. The request is sent as JSON, and is limited to 64 KiB. */
export interface ChannelRequest {
  readonly kind: string;
  readonly body: unknown;
}

/** The channel request as passed to the handler. The handler must validate `body`. */
export interface IncomingChannel {
  readonly from: NodeId;
  /**
   * True if a manager opened the channel on its own behalf. In that case, no `ChannelAuthorizer` has checked the
   * request.
   */
  readonly isFromManager: boolean;
  readonly body: unknown;
}

/** Runs on the leader, and decides whether one node may open a channel to another node. `body` is untrusted. */
export type ChannelAuthorizer = (
  view: View,
  request: { readonly from: NodeId; readonly to: NodeId; readonly body: unknown },
) => boolean;

/** Asks the target node to connect back to the leader. The node sends `id` to identify the channel. */
export interface ChannelQuery extends IncomingChannel {
  readonly id: string;
}

/**
 * The first message on a connection to the leader. The message either opens a new channel or accepts an incoming
 * channel.
 */
export type ChannelHeader =
  | (ChannelRequest & { readonly to: NodeId; readonly asManager?: boolean })
  | { readonly accept: string };
