import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import type { Caller } from "../../../model/cluster/access.ts";
import type { ApiResponse, Call } from "../call.ts";
import { writeRawError } from "../engine/pass-through.ts";
import { checkVersion, splitUrl, splitVersion } from "./api-version.ts";

interface UpgradeRequest {
  readonly request: IncomingMessage;
  readonly caller: Caller;
  readonly socket: Duplex;
  /** The bytes received after the request headers. */
  readonly head: Buffer;
}

/** Serves an upgrade request for one of Skein's routes, and relays bytes between the client and the route's tunnel. */
export async function serveUpgrade(
  { request, caller, socket, head }: UpgradeRequest,
  serve: (call: Call) => Promise<ApiResponse>,
): Promise<void> {
  const { method = "GET", url = "/" } = request;
  const { path, query } = splitUrl(url);
  const version = splitVersion(path);
  checkVersion(version);
  const closed = new AbortController();
  socket.once("close", () => closed.abort());
  const response = await serve({
    method,
    url,
    path: version.path,
    minor: version.minor,
    params: {},
    query: new URLSearchParams(query),
    headers: {},
    body: new Uint8Array(),
    caller,
    isUpgrade: true,
    signal: closed.signal,
  });
  const { tunnel } = response;
  if (tunnel === undefined) {
    // Discard unread data with `resume()`. Otherwise that data would prevent the socket from closing.
    writeRawError(socket.resume(), response);
    return;
  }
  socket.write("HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n");
  if (head.length > 0) tunnel.write(head);
  // The call's signal destroys the tunnel when the socket closes.
  tunnel.once("error", () => socket.destroy());
  socket.pipe(tunnel).pipe(socket);
}
