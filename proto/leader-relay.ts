import * as grpc from "@grpc/grpc-js";
import { routeAddress } from "./local-route.ts";

/*
 * A node that cannot reach the leader connects through a follower. The node opens a mutual TLS connection to the
 * follower with the server name `relayServerName`. The follower copies that connection's bytes to the leader's port.
 * The node then performs a second TLS handshake with the leader, so the follower can neither read nor change the data.
 */

export const relayServerName = "leader-relay.skein";

const separator = " via ";

/** Returns an address that can be dialed wherever a manager's "host:port" can. */
export function formatRelayedAddress(leader: string, follower: string): string {
  return `${leader}${separator}${follower}`;
}

/** `relay` is undefined for a direct address. */
export function parseManagerAddress(address: string): { readonly target: string; readonly relay: string | undefined } {
  const [target = address, relay] = address.split(separator);
  return { target, relay };
}

/** Creates a client for a direct or relayed address. */
export function dialManager(
  address: string,
  credentials: grpc.ChannelCredentials,
  options: grpc.ChannelOptions,
): grpc.Client {
  const { relay } = parseManagerAddress(address);
  return relay === undefined
    ? new grpc.Client(routeAddress(address, credentials), credentials, options)
    : new grpc.Client(relay, new RelayedCredentials(credentials), options);
}

/** Performs both TLS handshakes with the same credentials. */
class RelayedCredentials extends grpc.ChannelCredentials {
  readonly #credentials: grpc.ChannelCredentials;

  constructor(credentials: grpc.ChannelCredentials) {
    super();
    this.#credentials = credentials;
  }

  override _isSecure(): boolean {
    return true;
  }

  override _equals(other: grpc.ChannelCredentials): boolean {
    return other === this;
  }

  override _createSecureConnector(
    target: grpc.experimental.GrpcUri,
    options: grpc.ChannelOptions,
  ): grpc.experimental.SecureConnector {
    const relayOptions = { ...options, "grpc.ssl_target_name_override": relayServerName };
    const follower = this.#credentials._createSecureConnector(target, relayOptions);
    const leader = this.#credentials._createSecureConnector(target, options);
    return {
      connect: async (socket) => await leader.connect((await follower.connect(socket)).socket),
      waitForReady: () => leader.waitForReady(),
      getCallCredentials: () => leader.getCallCredentials(),
      destroy: () => {
        leader.destroy();
        follower.destroy();
      },
    };
  }
}
