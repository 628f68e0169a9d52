import { createReadStream } from "node:fs";
import { createInterface } from "node:readline";
import { tcpListeners } from "../overlay-net/io/kernel/listeners.ts";

/**
 * TCP ports below 30000 on which processes of this machine listen on all addresses, sorted. Higher ports are left out, because they change
 * often, and the cluster itself chooses published ports there.
 */
export async function listeningPorts(listeners: typeof tcpListeners = tcpListeners): Promise<readonly number[]> {
  const found =
    listeners()?.flatMap(({ port, on }) => (on === "all" ? [port] : [])) ??
    (await Promise.all(["/proc/net/tcp", "/proc/net/tcp6"].map(portsIn))).flat();
  return [...new Set(found)].filter((port) => port < 30_000).sort((left, right) => left - right);
}

const listening = "0A";

/** Reads one of the kernel's socket tables, see proc_pid_net(5). */
async function portsIn(path: string): Promise<readonly number[]> {
  const ports: number[] = [];
  try {
    for await (const line of createInterface({ input: createReadStream(path) })) {
      const [slot = "", address = "", , state] = line.trim().split(/\s+/);
      if (!slot.endsWith(":")) continue; // The first line has the names of the columns.
      // Listening sockets come first. A busy machine may have a hundred thousand connections after them.
      if (state !== listening) break;
      const port = /^0+:([0-9A-F]{4})$/.exec(address)?.[1];
      if (port !== undefined) ports.push(Number.parseInt(port, 16));
    }
  } catch {
    // This machine has no IPv6, or the file cannot be read. Then the managers cannot check these ports, which is no reason to refuse the
    // node.
  }
  return ports;
}
