import { type Listener, listenerOf, listenerRequests } from "../../netlink/listener.ts";
import { askAtOnce } from "./ask-at-once.ts";
import { closeSocket, inside, netlinkSocket } from "./foreign.ts";

/**
 * Lists the listening TCP sockets in a network namespace (by default, this process's). Returns undefined if the
 * namespace is gone or the kernel lacks tcp_diag. /proc/net/tcp has the same data, but reading it scans the whole
 * host's connection table.
 */
export function tcpListeners(namespace?: string): readonly Listener[] | undefined {
  try {
    const socket = inside(namespace, () => netlinkSocket(4));
    try {
      return listenerRequests.flatMap((request) => askAtOnce(socket, request).map(listenerOf));
    } finally {
      closeSocket(socket);
    }
  } catch {
    return undefined;
  }
}
