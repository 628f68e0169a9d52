import { once } from "node:events";
import { connect, constants } from "node:http2";
import { expect, onTestFinished, test } from "vitest";
import { createCertificate, createProxy, createRoute, startTask } from "./test/harness.ts";

const endings = {
  complete: (response) => response.end("rest"),
  closed: ({ socket }) => socket.end(),
  reset: ({ socket }) => socket.resetAndDestroy(),
};
const framings = { chunked: {}, sized: { "content-length": "9" } };

test("resets an HTTP/2 stream if the task truncates the body", async () => {
  const { apply, address, options, proxy } = createProxy();
  const task = await startTask("", () => undefined);
  const certificate = createCertificate("a.test");
  await apply([createRoute("a.test", [task])], { certificates: [certificate] });
  const session = connect(`https://${address}:${options.httpsPort}`, { servername: "a.test", ca: certificate.pem });
  onTestFinished(() => session.destroy());
  for (const method of ["GET", "POST"]) {
    for (const [framing, headers] of Object.entries(framings)) {
      for (const [ending, finish] of Object.entries(endings)) {
        const path = `/${method}/${framing}/${ending}`;
        const stream = session.request({ ":method": method, ":path": path, ":authority": "a.test" }).end();
        const closed = new Promise((resolve) => stream.on("error", () => undefined).on("close", resolve));
        const [request, response] = await once(task.server, "request");
        request.resume();
        response.writeHead(200, headers).write("start");
        await once(stream, "data");
        finish(response);
        await closed;
        // The client itself reports a wrong length with PROTOCOL_ERROR, but not every client checks the length.
        const { NGHTTP2_NO_ERROR, NGHTTP2_INTERNAL_ERROR, NGHTTP2_CANCEL } = constants;
        const codes = ending === "complete" ? [NGHTTP2_NO_ERROR] : [NGHTTP2_INTERNAL_ERROR, NGHTTP2_CANCEL];
        expect(codes, path).toContain(stream.rstCode);
        const readLog = async () => (await proxy.getAccessLog()).filter(({ url }) => url === `a.test${path}`);
        await expect.poll(readLog, { message: path, interval: 5 }).toMatchObject([{ status: 200 }]);
      }
    }
  }
  const readCounters = () => proxy.getTaskTraffic("a.test");
  await expect.poll(readCounters).toMatchObject([{ attempts: 12, responses: 4, downloads: 6, cancelled: 0 }]);
  const stream = session.request({ ":authority": "a.test" }).on("error", () => undefined);
  (await once(task.server, "request"))[1].writeHead(200, { "content-type": "text/html" }).write("start");
  await once(stream, "data");
  stream.close(constants.NGHTTP2_CANCEL);
  await expect.poll(readCounters).toMatchObject([{ attempts: 13, responses: 5, downloads: 6, cancelled: 1 }]);
});

test("delivers large and empty bodies completely over HTTP/2", async () => {
  const { apply, address, options } = createProxy();
  const task = await startTask("", ({ url }, response) => {
    const [, framing, size] = url.split("/");
    if (framing === "chunked") response.flushHeaders();
    if (framing === "unframed") response.socket.end(`HTTP/1.0 200 OK\r\n\r\n${"x".repeat(Number(size))}`);
    else response.end(Buffer.alloc(Number(size)));
  });
  const certificate = createCertificate("a.test");
  await apply([createRoute("a.test", [task])], { certificates: [certificate] });
  const session = connect(`https://${address}:${options.httpsPort}`, { servername: "a.test", ca: certificate.pem });
  onTestFinished(() => session.destroy());
  const paths = ["chunked", "sized", "unframed"].flatMap((kind) =>
    [0, 10, 3_000_000].map((size) => `/${kind}/${size}`),
  );
  const download = async (method, path) => {
    const stream = session.request({ ":method": method, ":path": path, ":authority": "a.test" });
    const size = Buffer.concat(await stream.toArray()).length;
    expect([size, stream.rstCode], path).toEqual([method === "HEAD" ? 0 : Number(path.split("/")[2]), 0]);
  };
  await Promise.all(paths.flatMap((path) => [download("GET", path), download("HEAD", path)]));
});
