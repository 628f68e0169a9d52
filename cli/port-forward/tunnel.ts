import { request } from "node:http";
import type { Duplex } from "node:stream";
import { type DaemonApi, toResponseError } from "../api/client.ts";

/**
 * Sends an HTTP upgrade request on a new API connection, and returns the raw connection. The signal has no effect after
 * the connection is returned.
 */
export function openTunnel(api: DaemonApi, path: string, signal: AbortSignal, body?: object): Promise<Duplex> {
  const json = body === undefined ? "" : JSON.stringify(body);
  const content = { "content-length": Buffer.byteLength(json), ...(body && { "content-type": "application/json" }) };
  const headers = { ...api.headers, connection: "Upgrade", upgrade: "tcp", ...content };
  return new Promise((resolve, reject) => {
    request({ method: "POST", path, headers, signal, createConnection: () => api.connect() })
      .on("error", reject)
      .once("response", (response) => void toResponseError(response).then(reject, reject))
      .once("upgrade", (_response, socket, head) => {
        socket.allowHalfOpen = true;
        if (head.length > 0) socket.unshift(head);
        resolve(socket);
      })
      .end(json);
  });
}
