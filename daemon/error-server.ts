import { once } from "node:events";
import { createServer } from "node:http";

/** Responds to every request on the socket with status 503 and the reason, in Docker's error format. */
export async function serveError(socket: { readonly fd: number }, reason: string): Promise<void> {
  const body = `${JSON.stringify({ message: reason })}\n`;
  const headers = { "content-type": "application/json", connection: "close" };
  const server = createServer((_request, response) => response.writeHead(503, headers).end(body)).listen(socket);
  await once(server, "listening");
}
