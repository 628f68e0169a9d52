import { once } from "node:events";
import { connect } from "node:http2";
import { get } from "node:https";
import { expect, onTestFinished, test } from "vitest";
import { WebSocket, WebSocketServer } from "ws";
import { createCertificate, createProxy, createRoute, startTask } from "./test/harness.ts";

/**
 * Serves the task over TLS. The returned `disturb` function renews the certificate, and then changes another route to
 * force a reload.
 */
async function serveOverTls(task) {
  const { apply, address, options, getWorkerPid } = createProxy();
  const route = createRoute("live.test", [task], { isHttps: true });
  const certificate = createCertificate("live.test");
  await apply([route], { certificates: [certificate] });
  return {
    origin: `${address}:${options.httpsPort}`,
    tls: { servername: "live.test", ca: certificate.pem, headers: { host: "live.test" } },
    async disturb() {
      const pid = getWorkerPid();
      const certificates = [createCertificate("live.test")];
      await apply([route], { certificates });
      await apply([route, createRoute("other.test", [task], { isSticky: true })], { certificates });
      expect(getWorkerPid()).not.toBe(pid);
    },
  };
}

test("keeps a WebSocket over TLS open during a certificate renewal and a reload", async () => {
  const task = await startTask("");
  new WebSocketServer({ server: task.server }).on("connection", (socket, request) =>
    socket.on("message", (data) => socket.send(`${request.headers["x-forwarded-proto"]} ${data}`)),
  );
  const { origin, tls, disturb } = await serveOverTls(task);
  const socket = new WebSocket(`wss://${origin}/`, tls);
  onTestFinished(() => socket.terminate());
  await once(socket, "open");
  await disturb();
  socket.send("hello");
  expect(String((await once(socket, "message"))[0])).toBe("https hello");
});

const eventClients = {
  "HTTP/1.1": async (origin, tls) => (await once(get(`https://${origin}/`, tls), "response"))[0],
  "HTTP/2": async (origin, tls) => {
    const session = connect(`https://${origin}`, tls);
    onTestFinished(() => session.destroy());
    return session.request({ ":authority": "live.test" });
  },
};

test.each(Object.keys(eventClients))(
  "streams events over %s without buffering them, even after a reload",
  async (version) => {
    const opened = Promise.withResolvers();
    const task = await startTask("", (_, response) => {
      response.writeHead(200, { "content-type": "text/event-stream" }).write("data: 1\n\n");
      opened.resolve(response);
    });
    const { origin, tls, disturb } = await serveOverTls(task);
    const events = (await eventClients[version](origin, tls)).setEncoding("utf8")[Symbol.asyncIterator]();
    expect((await events.next()).value).toBe("data: 1\n\n");
    await disturb();
    const response = await opened.promise;
    response.write("data: 2\n\n");
    expect((await events.next()).value).toBe("data: 2\n\n");
    response.end();
    expect((await events.next()).done).toBe(true);
  },
);
