import { readFile } from "node:fs/promises";
import { parseExclusivePort } from "../../../model/network/host-ports.ts";
import { parseListeningSockets } from "../../awaited-ports.ts";
import { isIntercepted } from "../../host-ports.ts";

/** Takes the result of `listExclusivePorts`, and returns the ports on which a process of this host listens. */
export async function findUsedPorts(ports: readonly string[]): Promise<readonly string[]> {
  const used: string[] = [];
  for (const protocol of ["tcp", "udp"] as const) {
    if (!ports.some((port) => port.includes(protocol))) continue;
    const ipv4 = await readFile(`/proc/net/${protocol}`, "utf8");
    const ipv6 = await readFile(`/proc/net/${protocol}6`, "utf8").catch(() => ""); // The host may have no IPv6.
    const sockets = Map.groupBy(parseListeningSockets(ipv4 + ipv6, protocol), ({ port }) => `${port}/${protocol}`);
    for (const text of ports) {
      const { port, subnet } = parseExclusivePort(text);
      if (sockets.get(port)?.some((socket) => isIntercepted(socket, subnet))) used.push(text);
    }
  }
  return used;
}
