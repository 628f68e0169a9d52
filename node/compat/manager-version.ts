// Compatibility: live nodes up to 0.3, which do not send their version to other nodes.

import { connect } from "node:tls";
import { precondition } from "../../base/error.ts";
import { describeTooOld } from "../../base/supported-versions.ts";
import { requireManager, tlsVersion } from "../../manager/io/rpc/trust.ts";
import { splitHostPort } from "../../model/network/host-port.ts";
import { relayServerName } from "../../proto/leader-relay.ts";

const timeoutMs = 2_000;

/** Throws PRECONDITION if a manager of the cluster with this root CA responds, and its version is too old. */
export async function requireSupportedManagers(addresses: readonly string[], root: string): Promise<void> {
  const results = await Promise.all(addresses.map((address) => isManagerTooOld(address, root)));
  const address = addresses[results.indexOf(true)];
  if (address !== undefined) throw precondition(describeTooOld(`the manager at ${address}`));
}

/**
 * Requests a relay without a client certificate. Since 0.3, a manager closes such a connection. Older managers ignore
 * the server name, and send their HTTP/2 settings.
 */
function isManagerTooOld(address: string, root: string): Promise<boolean> {
  const { host, port = 0 } = splitHostPort(address);
  const trust = { ca: root, checkServerIdentity: requireManager, minVersion: tlsVersion } as const;
  const socket = connect({
    host,
    port,
    servername: relayServerName,
    ALPNProtocols: ["h2"],
    timeout: timeoutMs,
    ...trust,
  });
  return new Promise<boolean>((resolve) => {
    socket.once("data", () => resolve(true));
    for (const event of ["error", "timeout", "close"]) socket.on(event, () => resolve(false));
  }).finally(() => socket.destroy());
}
