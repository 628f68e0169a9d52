import type * as grpc from "@grpc/grpc-js";

/*
 * A node connects to its own manager over loopback, because its advertised address may have left the host. Addresses
 * are translated only when a connection is opened, so all other code compares and stores advertised addresses. The route
 * belongs to the node's credentials, which every client already has.
 */

/** Returns the loopback address for an address of the node's own manager, and any other address unchanged. */
export type LocalRoute = (address: string) => string;

const routes = new WeakMap<grpc.ChannelCredentials, LocalRoute>();

export function withLocalRoute(credentials: grpc.ChannelCredentials, route: LocalRoute): grpc.ChannelCredentials {
  routes.set(credentials, route);
  return credentials;
}

/** Returns the address to which a client with these credentials connects. */
export function routeAddress(address: string, credentials: grpc.ChannelCredentials): string {
  return routes.get(credentials)?.(address) ?? address;
}
