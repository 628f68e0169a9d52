import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer, isIPv4 } from "node:net";
import { SkeinError } from "../../../model/shared/error.ts";
import type { PortBinding } from "../../../model/task/standalone.ts";

/**
 * Throws Docker's error if a process on this host uses one of the ports, or if the host does not have the requested
 * address. Without this check, Skein's NAT rules for published ports would silently take over the connections meant for
 * that process. Only IPv4 is checked, because Skein's own relay may still be listening on IPv6.
 */
export async function checkHostPorts(bindings: readonly PortBinding[]): Promise<void> {
  for (const { Protocol, PublishedPort, LastPublishedPort, HostIps = ["0.0.0.0"] } of bindings) {
    if (PublishedPort === 0 || LastPublishedPort !== undefined || Protocol === "sctp") continue;
    for (const address of HostIps.filter(isIPv4)) {
      const problem = bindErrors.get(await tryBind(Protocol, address, PublishedPort));
      if (problem === undefined) continue;
      throw new SkeinError("UNKNOWN", {
        reason: `failed to bind host port ${address}:${PublishedPort}/${Protocol}: ${problem}`,
      });
    }
  }
}

const bindErrors: ReadonlyMap<string | undefined, string> = new Map([
  ["EADDRINUSE", "address already in use"],
  ["EADDRNOTAVAIL", "cannot assign requested address"],
]);

/** Binds the port briefly. Returns the error code if that fails. */
async function tryBind(protocol: "tcp" | "udp", address: string, port: number): Promise<string | undefined> {
  const socket =
    protocol === "udp"
      ? createSocket("udp4").bind(port, address)
      : createServer((client) => client.destroy()).listen(port, address);
  try {
    await once(socket, "listening");
    return undefined;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code; // The cast is safe because sockets emit system errors.
  } finally {
    socket.close();
  }
}
