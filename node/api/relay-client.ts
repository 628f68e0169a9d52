import { once } from "node:events";
import tls, { type TLSSocket } from "node:tls";
import { commonServerName } from "../../manager/ca/identity.ts";
import { type ApiRelayRequest, apiRelayProtocol } from "../../manager/io/rpc/api-relay.ts";
import { type Credentials, requireManager, tlsVersion } from "../../manager/io/rpc/trust.ts";
import { getHost } from "../../model/network/host-port.ts";

/** The managers that receive relayed API connections when this node cannot serve a connection itself. */
export interface ApiRelayTarget extends Pick<ApiRelayRequest, "nodeId" | "reason"> {
  readonly managers: readonly string[];
  /**
   * The certificate is optional, because a manager that is waiting for its unlock key has no certificate after a
   * reboot.
   */
  readonly credentials: Pick<Credentials, "root"> & Partial<Credentials>;
}

/** This timeout is well below the 10 seconds that Docker clients allow for a TLS handshake. */
const connectTimeoutMs = 3_000;

/**
 * Connects to the first manager that accepts a relayed API connection. Returns undefined if no manager accepts. See
 * manager/io/rpc/api-relay.ts.
 */
export async function openApiRelay(
  { managers, credentials, ...node }: ApiRelayTarget,
  subject: Pick<ApiRelayRequest, "names" | "addresses">,
): Promise<TLSSocket | undefined> {
  const request = `${JSON.stringify({ ...node, ...subject } satisfies ApiRelayRequest)}\n`;
  const sockets = managers.map((address) => connect(address, credentials));
  const signal = AbortSignal.timeout(connectTimeoutMs);
  const attempts = sockets.map(async (socket) => {
    await once(socket, "secureConnect", { signal });
    socket.write(request);
    await once(socket, "readable", { signal });
    if (socket.read(1) === null) throw new Error("the manager rejected the relay");
    return socket;
  });
  const acceptedSocket = await Promise.any(attempts).catch(() => undefined);
  for (const socket of sockets) if (socket !== acceptedSocket) socket.destroy();
  return acceptedSocket;
}

function connect(address: string, { root, certificate, key }: ApiRelayTarget["credentials"]): TLSSocket {
  const socket = tls.connect({
    host: getHost(address),
    port: Number(address.slice(address.lastIndexOf(":") + 1)),
    ca: root,
    cert: certificate,
    key,
    minVersion: tlsVersion,
    ALPNProtocols: [apiRelayProtocol],
    checkServerIdentity: (_host, peer) => requireManager(commonServerName, peer),
  });
  return socket.on("error", () => socket.destroy());
}
