import { setMaxListeners } from "node:events";
import { connect } from "node:net";
import type { Endpoint } from "../proxy-state.ts";

/*
 * The kernel of a frozen node still accepts connections and acknowledges data, so TCP cannot tell it from a node on which
 * only `skeind` has stopped. A response from any process on the node can.
 */

export interface DownNode {
  readonly address: string;
  /** The first three octets of the mesh addresses of the node's tasks, with a trailing dot. */
  readonly meshPrefix: string;
}

interface ProbeTimeouts {
  readonly proxyMs: number;
  readonly tasksMs: number;
}

type ProbeResult = "responded" | "refused" | "silent";

const defaultTimeouts: ProbeTimeouts = { proxyMs: 1_000, tasksMs: 4_000 };
/** This request names no resource. Any HTTP server responds to it or closes the connection, even a gRPC server. */
const probeRequest = "OPTIONS * HTTP/1.1\r\nHost: localhost\r\nUser-Agent: skein-probe\r\nConnection: close\r\n\r\n";

/**
 * Returns the tasks that do not respond, if neither another task nor the proxy on their node responds. A task alone
 * proves little, because a server with one thread is also silent while it handles a slow request.
 */
export async function findFrozenTasks(
  proxy: Endpoint,
  tasks: readonly Endpoint[],
  { proxyMs, tasksMs }: ProbeTimeouts = defaultTimeouts,
): Promise<readonly Endpoint[]> {
  // Probe the proxy first, so that applications normally receive no probes.
  if (tasks.length === 0 || (await probe(proxy, proxyMs)) === "responded") return [];
  const responded = new AbortController();
  setMaxListeners(0, responded.signal);
  const probes = [...tasks, proxy].map(async (endpoint) => {
    const result = await probe(endpoint, tasksMs, responded.signal);
    if (result === "responded") responded.abort();
    return result;
  });
  const results = await Promise.all(probes);
  return results.includes("responded") ? [] : tasks.filter((_, index) => results[index] === "silent");
}

/** A refused connection proves nothing, because the kernel refuses it. */
function probe({ address, port }: Endpoint, timeoutMs: number, signal?: AbortSignal): Promise<ProbeResult> {
  return new Promise((resolve) => {
    const socket = connect({ host: address, port, ...(signal && { signal }) });
    const finish = (result: ProbeResult): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(result);
    };
    // After an event loop stall, timers fire before pending I/O. `setImmediate` lets a response be read first.
    const timer = setTimeout(() => setImmediate(() => finish("silent")), timeoutMs);
    socket.on("data", () => finish("responded")).on("end", () => finish("responded"));
    socket.on("error", ({ code }: NodeJS.ErrnoException) =>
      finish(code === "ECONNRESET" || code === "EPIPE" ? "responded" : "refused"),
    );
    socket.write(probeRequest);
  });
}
