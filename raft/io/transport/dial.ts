import * as grpc from "@grpc/grpc-js";
import { metadataKey } from "./wire.ts";

/** The parameters for connecting to a peer. */
export interface Peer {
  readonly self: { readonly id: number; readonly address: string; readonly format?: number | undefined };
  readonly id: number;
  readonly address: string;
  readonly credentials: () => grpc.ChannelCredentials;
  readonly peerName: string | undefined;
  /** Returns the factor by which timeouts are extended on CPU-starved hosts. The factor is at least 1. */
  readonly slowness: () => number;
}

/** Opens a dedicated connection with the current credentials. */
export function dial(peer: Peer): grpc.Client {
  return new grpc.Client(peer.address, peer.credentials(), buildChannelOptions(peer));
}

/**
 * Connects the channel, and calls `onDone` when it is ready, closed or past the deadline. `Client.waitForReady` of
 * grpc-js would request another connection when the channel is closed, and that channel then reconnects forever.
 */
export function waitUntilReady(
  channel: grpc.ChannelInterface,
  deadline: number,
  onDone: (error?: Error) => void,
): void {
  const state = channel.getConnectivityState(false);
  if (state === grpc.connectivityState.READY || state === grpc.connectivityState.SHUTDOWN) {
    onDone(state === grpc.connectivityState.READY ? undefined : new Error("the connection was closed"));
    return;
  }
  channel.watchConnectivityState(state, deadline, (error) => {
    if (error === undefined) waitUntilReady(channel, deadline, onDone);
    else onDone(new Error("Failed to connect before the deadline"));
  });
  channel.getConnectivityState(true);
}

/** Returns the call metadata: see `metadataKey`. */
export function createCallMetadata(peer: Peer): grpc.Metadata {
  const metadata = new grpc.Metadata();
  metadata.set(metadataKey.from, String(peer.self.id));
  metadata.set(metadataKey.to, String(peer.id));
  metadata.set(metadataKey.address, peer.self.address);
  metadata.set(metadataKey.format, String(peer.self.format ?? 1));
  return metadata;
}

function buildChannelOptions({ peerName, slowness }: Peer): grpc.ChannelOptions {
  return {
    // Keepalive pings detect a dead link within seconds, long before TCP times out.
    "grpc.keepalive_time_ms": 2_000,
    // Give a slow peer more time, because reconnecting would only add to its load.
    "grpc.keepalive_timeout_ms": 5_000 * slowness(),
    "grpc.initial_reconnect_backoff_ms": 100,
    "grpc.max_reconnect_backoff_ms": 1_000,
    // Do not share connections with other gRPC clients. A shared connection would stay open with outdated credentials.
    "grpc.use_local_subchannel_pool": 1,
    "grpc.enable_http_proxy": 0,
    "grpc.enable_retries": 0,
    // Limit the retry buffer. By default, grpc-js reports up to a megabyte as written before actually sending it, even
    // if retries are disabled. That would hide the backpressure from a slow link.
    "grpc.per_rpc_retry_buffer_size": 16 * 1024,
    // Disable channelz. It collects statistics for every message, and raft-ts does not use them.
    "grpc.enable_channelz": 0,
    "grpc.service_config_disable_resolution": 1,
    ...(peerName === undefined
      ? {}
      : { "grpc.ssl_target_name_override": peerName, "grpc.default_authority": peerName }),
  };
}
