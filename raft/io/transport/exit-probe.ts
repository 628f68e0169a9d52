import { connect } from "node:net";
import { setTimeout as delay } from "node:timers/promises";

/**
 * The delays before each probe of the peer's port. The port is probed repeatedly for two reasons. First, a dying
 * process closes its sockets one by one, so the port may still accept connections after the stream has broken. Second,
 * this member may read the peer's last messages after the exit was reported, which makes the peer appear alive again.
 */
const probeDelaysMs = [0, 20, 100, 300, 1_000] as const;
/**
 * The connect timeout. A timeout is not proof of an exit, because the host may be partitioned while the process is
 * alive.
 */
const connectTimeoutMs = 500;

/** Probes the address a few times, and calls `onRefused` for each refused connection. */
export async function probeForExit(
  address: string,
  options: { readonly onRefused: () => void; readonly signal: AbortSignal },
): Promise<void> {
  const { onRefused, signal } = options;
  for (const waitMs of probeDelaysMs) {
    await delay(waitMs, undefined, { signal, ref: false });
    const refused = await isConnectionRefused(address);
    if (refused && !signal.aborted) onRefused();
  }
}

/** Returns true if connecting to the address fails with ECONNREFUSED. Returns false on a timeout. */
export function isConnectionRefused(address: string): Promise<boolean> {
  const { host, port } = /^\[?(?<host>[^\]/]+)\]?:(?<port>\d{1,5})$/.exec(address)?.groups ?? {};
  if (host === undefined || port === undefined) return Promise.resolve(false);
  return new Promise((resolve) => {
    const socket = connect({ host, port: Number(port) });
    const finish = (refused: boolean): void => {
      socket.destroy();
      resolve(refused);
    };
    socket.setTimeout(connectTimeoutMs, () => finish(false));
    socket.on("connect", () => finish(false));
    socket.on("error", (error: NodeJS.ErrnoException) => finish(error.code === "ECONNREFUSED"));
    socket.unref();
  });
}
