import { createHash } from "node:crypto";
import { once } from "node:events";
import { request as httpRequest } from "node:http";
import { Worker } from "node:worker_threads";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { dial } from "../test/dial.ts";
import { FakeEndpoint } from "../test/fake-endpoint.ts";

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
});
afterEach(() => endpoint.stop());

describe("plain requests", () => {
  test("proxies a request with its headers and body unchanged", async () => {
    const reply = await endpoint.post("/v1.50/containers/create?name=a%20b", '{"Image":"x"}', {
      "X-Registry-Auth": "abc",
    });
    expect(reply.status).toBe(200);
    expect(reply.value).toMatchObject({
      url: "/v1.41/containers/create?name=a%20b",
      body: '{"Image":"x"}',
      headers: { "x-registry-auth": "abc", "content-type": "application/json" },
    });
    expect(reply.headers["api-version"]).toBe("1.55");
  });

  test.each([
    ["/v1.30/images/json", "/v1.30/images/json"],
    ["/images/json", "/images/json"],
    ["/v1.41/auth", "/v1.41/auth"],
  ])("forwards the path %s as %s", async (path, requested) => {
    expect(await endpoint.get(path)).toMatchObject({ status: 200, value: { url: requested } });
  });

  test("returns a descriptive 503 when the engine is unavailable", async () => {
    await endpoint.engine.close();
    const reply = await endpoint.get("/images/json");
    expect(reply.status).toBe(503);
    expect(reply.value).toEqual({
      message: expect.stringContaining("the Docker Engine on this node is not responding"),
    });
  });

  test("succeeds when the engine responds and closes the connection immediately", async () => {
    await endpoint.engine.close();
    // The fake engine runs in a separate thread, so that it can respond between two writes that Skein makes in the same
    // event loop iteration.
    const engineThread = new Worker(fastClosingEngine, { eval: true, workerData: endpoint.engineSocket });
    await once(engineThread, "message");
    const statuses = new Set<number>();
    for (let round = 0; round < 100; round += 1) {
      const replies = [1, 2, 3, 4].map(() => endpoint.post("/v1.50/containers/c1/exec", { Cmd: ["true"] }));
      for (const { status } of await Promise.all(replies)) statuses.add(status);
    }
    await engineThread.terminate();
    expect([...statuses]).toEqual([200]);
  });

  test("streams the response without buffering", async () => {
    const reply = await endpoint.open("GET", "/slow");
    const [first] = await readFirstChunk(reply);
    expect(first?.toString()).toBe("begin\n");
    reply.destroy();
  });

  test("cancels the engine request when the client disconnects", async () => {
    const aborted = new Promise<void>((resolve) => {
      endpoint.engine.onAborted = resolve;
    });
    const reply = await endpoint.open("GET", "/slow");
    reply.destroy();
    await aborted;
  });

  test("cancels the engine request when the client disconnects before the response", async () => {
    const aborted = new Promise<void>((resolve) => {
      endpoint.engine.onAborted = resolve;
    });
    const requested = new Promise<void>((resolve) => {
      endpoint.engine.onSilentRequest = resolve;
    });
    const sent = httpRequest({ socketPath: endpoint.socketPath, path: "/v1.41/silent", agent: false });
    sent.on("error", () => undefined).end();
    await requested;
    sent.destroy();
    await aborted;
  });

  test("streams a 100 MB upload with backpressure", async () => {
    const part = Buffer.alloc(1024 * 1024, "skein");
    const parts = 100;
    let waitingMax = 0;
    const hash = createHash("sha256");
    const reply = await new Promise<string>((resolve, reject) => {
      const sent = httpRequest({
        socketPath: endpoint.socketPath,
        method: "POST",
        path: "/v1.50/upload",
        agent: false,
      });
      sent.once("error", reject);
      sent.once("response", (response) => response.setEncoding("utf8").once("data", resolve));
      const pour = (done: number): void => {
        waitingMax = Math.max(waitingMax, done * part.length - endpoint.engine.uploadedBytes);
        if (done === parts) {
          sent.end();
          return;
        }
        hash.update(part);
        if (sent.write(part)) setImmediate(pour, done + 1);
        else sent.once("drain", () => pour(done + 1));
      };
      pour(0);
    });
    expect(JSON.parse(reply)).toEqual({ bytes: parts * part.length, sha256: hash.digest("hex") });
    expect(waitingMax).toBeLessThan(8 * 1024 * 1024);
  });
});

describe("hijacked connections", () => {
  const body = '{"Detach":false,"Tty":true}';
  const length = `Content-Length: ${body.length}\r\n`;
  const upgrade = `Connection: Upgrade\r\nUpgrade: tcp\r\nContent-Type: application/json\r\n${length}`;

  test("relays raw bytes in both directions after an Upgrade request", async () => {
    const socket = await dial(
      endpoint.socketPath,
      `POST /v1.50/exec/e1/start HTTP/1.1\r\nHost: docker\r\n${upgrade}\r\n${body}`,
    );
    await socket.until(`body:${body};`);
    expect(socket.text()).toMatch(/^HTTP\/1\.1 101 UPGRADED\r\n/);
    socket.write("echo this");
    await socket.until("echo this");
    socket.end();
    await socket.until("after the end");
    expect(endpoint.engine.requests).toContain("UPGRADE POST /v1.41/exec/e1/start");
  });

  test("relays a body that arrives after the headers of an Upgrade request", async () => {
    const socket = await dial(
      endpoint.socketPath,
      `POST /v1.41/exec/e1/start HTTP/1.1\r\nHost: docker\r\n${upgrade}\r\n`,
    );
    socket.write(body.slice(0, 5));
    socket.write(body.slice(5));
    await socket.until(`body:${body};`);
    socket.end();
    await socket.until("after the end");
  });

  test("closes the connection after an Upgrade request fails", async () => {
    const socket = await dial(
      endpoint.socketPath,
      `POST /v1.41/exec/missing/start HTTP/1.1\r\nHost: docker\r\n${upgrade}\r\n${body}`,
    );
    await socket.ended;
    expect(socket.text()).toContain("HTTP/1.1 404");
    expect(socket.text()).toContain("No such exec instance");
  });

  test("relays raw bytes when the request has no Upgrade header", async () => {
    const head = `POST /v1.41/containers/c1/attach?stream=1 HTTP/1.1\r\nHost: docker\r\n${length}\r\n`;
    const socket = await dial(endpoint.socketPath, head + body);
    await socket.until(`body:${body};`);
    expect(socket.text()).toMatch(/^HTTP\/1\.1 200 OK\r\n/);
    socket.write("GET / HTTP/1.1\r\n\r\n");
    await socket.until("GET / HTTP/1.1\r\n\r\n");
    socket.end();
    await socket.until("after the end");
  });

  test("never hijacks the connection of a request to one of Skein's own routes", async () => {
    const socket = await dial(
      endpoint.socketPath,
      "GET /v1.41/services HTTP/1.1\r\nHost: docker\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n",
    );
    await socket.until("[]\n");
    socket.destroy();
  });

  test("returns an error when the engine is unavailable", async () => {
    await endpoint.engine.close();
    const socket = await dial(
      endpoint.socketPath,
      `POST /exec/e1/start HTTP/1.1\r\nHost: docker\r\n${upgrade}\r\n${body}`,
    );
    await socket.ended;
    expect(socket.text()).toContain("HTTP/1.1 503");
    expect(socket.text()).toContain("is not responding");
  });
});

describe("clients that disconnect during the container lookup", () => {
  const upgrade = "Connection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: 0\r\n\r\n";

  test("leaves no connection open after the client disconnects", async () => {
    const requested = Promise.withResolvers<void>();
    const client = await dial(endpoint.socketPath, "GET /v1.41/containers/c1/logs HTTP/1.1\r\nHost: docker\r\n\r\n");
    endpoint.engine.replyTo = () => {
      client.destroy();
      requested.resolve();
      return { status: 200, value: {} };
    };
    await requested.promise;
    await endpoint.get("/images/json");
    await vi.waitFor(() => expect(endpoint.engine.connections).toBe(0), 60_000);
  });

  test("neither responds nor reports an error after the client disconnects", async () => {
    await endpoint.engine.close();
    for (let round = 0; round < 20; round += 1) {
      const client = await dial(
        endpoint.socketPath,
        `POST /containers/c1/attach HTTP/1.1\r\nHost: docker\r\n${upgrade}`,
      );
      client.destroy();
    }
    expect((await endpoint.get("/images/json")).status).toBe(503);
  });
});

const fastClosingEngine = `
  const { createServer } = require("node:net");
  const { parentPort, workerData } = require("node:worker_threads");
  const answer = 'HTTP/1.1 200 OK\\r\\nContent-Length: 21\\r\\n\\r\\n{"ApiVersion":"1.41"}';
  createServer((socket) => {
    socket.on("error", () => socket.destroy());
    socket.on("data", (part) => {
      if (/connection: close/i.test(part)) socket.end(answer, () => socket.destroy());
      else socket.write(answer);
    });
  }).listen(workerData, () => parentPort.postMessage("ready"));
`;

async function readFirstChunk(stream: AsyncIterable<unknown>): Promise<Buffer[]> {
  for await (const part of stream) return [Buffer.from(part as Uint8Array)]; // The chunks are bytes because no encoding is set.
  return [];
}
