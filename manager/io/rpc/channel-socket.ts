import tls, { type TLSSocket } from "node:tls";
import { splitHostPort } from "../../../model/network/host-port.ts";
import { parseManagerAddress, relayServerName } from "../../../proto/leader-relay.ts";
import { commonServerName } from "../../ca/identity.ts";
import { type Credentials, requireManager, tlsVersion } from "./trust.ts";

/**
 * The ALPN protocol for node channels, which use the managers' gRPC port. Each end of a channel has its own TLS
 * connection. Bulk data therefore never delays heartbeats or Raft messages, and TCP provides backpressure.
 */
export const channelProtocol = "skein-channel/1";

/** Connects to the manager at this address. Connection errors are stored in the socket's `errored` property. */
export function connectChannelSocket(address: string, credentials: Credentials): TLSSocket {
  const { relay } = parseManagerAddress(address);
  const transport =
    relay === undefined
      ? splitHostPort(address)
      : { socket: connect({ ...splitHostPort(relay), servername: relayServerName }, credentials) };
  return connect({ ...transport, ALPNProtocols: [channelProtocol] }, credentials);
}

/** Each request to another node's engine opens a channel, so the certificates are parsed only once. */
const secureContexts = new WeakMap<Credentials, tls.SecureContext>();

function connect(options: tls.ConnectionOptions, credentials: Credentials): TLSSocket {
  const { root: ca, certificate: cert, key } = credentials;
  const secureContext =
    secureContexts.get(credentials) ?? tls.createSecureContext({ ca, cert, key, minVersion: tlsVersion });
  secureContexts.set(credentials, secureContext);
  const socket = tls.connect({
    ...options,
    secureContext,
    checkServerIdentity: (_host, peer) => requireManager(commonServerName, peer),
  });
  return socket.setNoDelay(true).on("error", () => socket.destroy());
}
