import { type Listener, listenerOf, listenerRequests } from "../../netlink/listener.ts";
import { askAtOnce } from "./ask-at-once.ts";
import { closeSocket, inside, netlinkSocket } from "./foreign.ts";

/**
 * The TCP sockets that listen in a network namespace, or in this process's own. Undefined if the namespace is gone, or the kernel has no
 * tcp_diag. /proc/net/tcp says the same, but for it the kernel walks through the whole machine's table of connections.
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
