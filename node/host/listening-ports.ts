import { createReadStream } from "node:fs";
import { createInterface } from "node:readline";
import { listTcpListeners } from "../../overlay-net/io/kernel/listeners.ts";

/**
 * Returns the TCP ports below 30000 that processes have bound to a wildcard address, in sorted order. Higher ports are
 * omitted, because they change often and the cluster allocates published ports in that range.
 */
export async function listListeningPorts(
  listeners: typeof listTcpListeners = listTcpListeners,
): Promise<readonly number[]> {
  const found =
    listeners()?.flatMap(({ port, on }) => (on === "all" ? [port] : [])) ??
    (await Promise.all(["/proc/net/tcp", "/proc/net/tcp6"].map(readSocketTable))).flat();
  return [...new Set(found)].filter((port) => port < 30_000).sort((left, right) => left - right);
}

const listenState = "0A";

/** Reads one of the kernel's socket tables; see proc_pid_net(5). */
async function readSocketTable(path: string): Promise<readonly number[]> {
  const ports: number[] = [];
  try {
    for await (const line of createInterface({ input: createReadStream(path) })) {
      const [slot = "", address = "", , state] = line.trim().split(/\s+/);
      if (!slot.endsWith(":")) continue; // Skips the header line.
      // The kernel lists listening sockets first, so stop at the first socket that is not listening. On a busy host,
      // this avoids reading 100,000 more lines.
      if (state !== listenState) break;
      const port = /^0+:([0-9A-F]{4})$/.exec(address)?.[1];
      if (port !== undefined) ports.push(Number.parseInt(port, 16));
    }
  } catch {
    // The host has no IPv6, or the file is unreadable. The managers then cannot check these ports, but the node can
    // still run.
  }
  return ports;
}
