import { once } from "node:events";
import { connect } from "node:net";

const timeoutMs = 2_000;

/** Whether the address accepts a TCP connection. */
export async function probePort(host: string, port: number): Promise<boolean> {
  // Node.js would connect to localhost.
  if (host === "") return false;
  const socket = connect({ host, port });
  return await once(socket, "connect", { signal: AbortSignal.timeout(timeoutMs) })
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}
