import { once } from "node:events";
import { connect } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { createProxy, createRoute, startTask } from "./test/harness.ts";

/** Larger than all socket buffers between the client and the task. */
const body = Buffer.alloc(32 * 2 ** 20);
const endings = {
  502: ({ socket }) => socket.destroy(),
  // Closing a socket with unread data resets it, and HAProxy 2 then discards a response that it has not read yet.
  413: async (response, client) => {
    response.writeHead(413, { connection: "close", "content-length": 0 }).flushHeaders();
    await once(client, "data");
    response.end();
  },
};

test.each([502, 413])("does not stall an HTTP/1.1 client when an unread upload gets status %i", async (status) => {
  const { apply, address, options, get } = createProxy();
  const uploadTask = await startTask("", () => undefined);
  await apply([createRoute("upload.test", [uploadTask]), createRoute("other.test", [await startTask("other")])]);
  const socket = connect(options.httpPort, address);
  onTestFinished(() => void socket.destroy());
  let received = "";
  socket.on("data", (data) => (received += data)).on("error", () => undefined);
  const closed = new Promise((resolve) => socket.on("close", resolve));
  socket.write(`POST / HTTP/1.1\r\nHost: upload.test\r\nContent-Length: ${body.length}\r\n\r\n`);
  socket.write(body);
  socket.write("GET / HTTP/1.1\r\nHost: other.test\r\nConnection: close\r\n\r\n");
  const [, response] = await once(uploadTask.server, "request");
  // The upload fills the buffers while the proxy serves these requests.
  for (let count = 0; count < 30; count += 1) await get("http://other.test/");
  await endings[status](response, socket);
  await closed;
  // HAProxy 2 closes the connection. HAProxy 3 discards the rest of the upload, and serves the next request.
  const statuses = [...received.matchAll(/HTTP\/1\.1 (\d+)/g)].map(([, code]) => Number(code));
  expect([[status], [status, 200]]).toContainEqual(statuses);
});
