import { once } from "node:events";
import { Agent, request } from "node:http";
import { connect } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { createProxy, createRoute, startTask } from "./test/harness.ts";
import { OptionSite } from "./test/option-site.ts";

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

const framings = {
  "Content-Length": [`Content-Length: ${body.length}\r\n\r\n`, ""],
  chunked: [`Transfer-Encoding: chunked\r\n\r\n${body.length.toString(16)}\r\n`, "\r\n0\r\n\r\n"],
};

test.each([
  [502, "Content-Length"],
  [413, "Content-Length"],
  [413, "chunked"],
])("does not stall an HTTP/1.1 client when an unread upload gets status %i (%s)", async (status, framing) => {
  const { apply, address, options, get } = createProxy();
  const uploadTask = await startTask("", () => undefined);
  await apply([createRoute("upload.test", [uploadTask]), createRoute("other.test", [await startTask("other")])]);
  const socket = connect(options.httpPort, address);
  onTestFinished(() => void socket.destroy());
  let received = "";
  socket.on("data", (data) => (received += data)).on("error", () => undefined);
  const [head, tail] = framings[framing];
  socket.write(`POST / HTTP/1.1\r\nHost: upload.test\r\n${head}`);
  socket.write(body);
  const sent = new Promise((resolve) => socket.write(tail, resolve));
  const [, response] = await once(uploadTask.server, "request");
  // The upload fills the buffers while the proxy serves these requests.
  for (let count = 0; count < 30; count += 1) await get("http://other.test/");
  await endings[status](response, socket);
  await sent;
  // HAProxy 2 closes the connection. HAProxy 3 discards the rest of the upload, and asks the client to close it.
  await vi.waitFor(() => expect(socket.closed || /^connection: close\r$/im.test(received)).toBe(true), {
    timeout: 10_000,
  });
  expect(received).toMatch(new RegExp(`^HTTP/1.1 ${status} `));
});

test.each([
  [200, 1_000_000],
  [422, 1_000],
])("keeps the connection open after status %i for a body of %i bytes", async (status, size) => {
  const { apply, address, options } = createProxy();
  const task = await startTask("", (incoming, response) =>
    incoming.resume().on("end", () => response.writeHead(status).end()),
  );
  await apply([createRoute("upload.test", [task])]);
  const agent = new Agent({ keepAlive: true });
  onTestFinished(() => agent.destroy());
  const target = { host: address, port: options.httpPort, method: "POST", headers: { host: "upload.test" }, agent };
  for (const isReused of [false, true]) {
    const outgoing = request(target).end(body.subarray(0, size));
    const [response] = await once(outgoing, "response");
    response.resume();
    await once(outgoing, "close");
    expect([response.statusCode, outgoing.reusedSocket]).toEqual([status, isReused]);
  }
});

test("does not cancel an HTTP/2 upload that a rate limit, an allow list or a password rejects", async () => {
  const site = new OptionSite("HTTP/2");
  const tasks = [await startTask("web")];
  await site.deploy({
    limited: { keys: { "rate-limit": "1/h" }, tasks },
    denied: { keys: { allow: "192.0.2.1" }, tasks },
    locked: { keys: { auth: "secret:users" }, tasks },
  });
  await site.send("limited/");
  const responses = {
    limited: { status: 429, headers: { "retry-after": "3600" } },
    denied: { status: 403 },
    locked: { status: 401, headers: { "www-authenticate": 'Basic realm="Restricted"' } },
  };
  for (const [name, expected] of Object.entries(responses)) {
    const { stream, ...head } = await site.open(`${name}/`, { method: "POST", body: Buffer.alloc(2 ** 20) });
    expect(head).toMatchObject(expected);
    stream.resume();
    await expect.poll(() => stream.closed, { timeout: 20_000 }).toBe(true);
    expect(stream.rstCode, name).toBe(0);
  }
});
