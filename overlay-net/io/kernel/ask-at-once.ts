import { getSystemErrorName } from "node:util";
import { messagesIn, viewOf } from "../../netlink/wire.ts";
import { c, checked, receive } from "./foreign.ts";

const buffer = new Uint8Array(1 << 15);
const [errorType, doneType, multipart] = [2, 3, 2];

/**
 * Sends a netlink request synchronously and returns the response bodies. Use this only for requests that take no slow
 * kernel locks, where a worker thread would cost more than the call.
 */
export function askAtOnce(socket: number, request: Uint8Array): readonly Uint8Array[] {
  const asked = messagesIn(request)[0]?.sequence;
  checked("send", c().send(socket, request, request.length, 0));
  const bodies: Uint8Array[] = [];
  for (;;) {
    const packet = receive(socket, buffer);
    if (packet === undefined || packet === "lost") throw new Error("netlink: the kernel's response was lost");
    for (const { type, flags, body } of messagesIn(packet).filter(({ sequence }) => sequence === asked)) {
      if (type === errorType || type === doneType) return unlessFailed(body, bodies);
      bodies.push(body.slice());
      if ((flags & multipart) === 0) return bodies;
    }
  }
}

function unlessFailed(last: Uint8Array, bodies: readonly Uint8Array[]): readonly Uint8Array[] {
  const error = viewOf(last).getInt32(0, true);
  if (error < 0) throw new Error(`netlink: ${getSystemErrorName(error)}`);
  return bodies;
}
