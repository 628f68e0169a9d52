import { type Listener, listenerRequests, parseListener } from "../../netlink/listener.ts";
import { closeSocket, openNetlinkSocket, runInNamespace } from "./ffi.ts";
import { requestSync } from "./sync-request.ts";

/**
 * Lists the listening TCP sockets in a network namespace. The default is the namespace of this process. Returns
 * undefined if the namespace is gone or the kernel lacks tcp_diag. /proc/net/tcp has the same data, but reading that
 * file scans the connection table of the whole host.
 */
export function listTcpListeners(namespace?: string): readonly Listener[] | undefined {
  try {
    const socket = runInNamespace(namespace, () => openNetlinkSocket(4));
    try {
      return listenerRequests.flatMap((request) => requestSync(socket, request).map(parseListener));
    } finally {
      closeSocket(socket);
    }
  } catch {
    return undefined;
  }
}
