import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer, json } from "node:stream/consumers";
import * as grpc from "@grpc/grpc-js";
import { expect, onTestFinished, test } from "vitest";
import { DockerHttp } from "../../../base/io/docker-client.ts";
import { postJson } from "../../../manager/ca/io/post-json.ts";
import { post } from "../../../manager/features/monitoring/io/webhook.ts";
import { NodeQueryClient } from "../../../manager/io/dispatcher/node-queries.ts";
import { callOnce, unary } from "../../../manager/io/rpc/calls.ts";
import { parsePastUsage } from "../../../model/parse/usage-message.ts";
import { invalid } from "../../../model/shared/error.ts";
import { limits } from "../../../model/shared/limit.ts";
import { maxSeries, minuteMs, UsageHistory } from "../../../model/usage/history.ts";
import { buildUsage } from "../../../model/usage/track.ts";
import { listenAsPlugin } from "../../../overlay-net/io/driver/plugin-server.ts";
import { fromServiceError } from "../../../proto/grpc-error.ts";
import { authority } from "../../../proto/rpc.ts";
import { parseJsonLines } from "../../../worker/engine/docker/json-lines.ts";
import { handleLeaderRequest } from "../../../worker/io/session/reply.ts";
import { mixedText, rechunk, startRechunkProxy } from "../harness/rechunk.ts";

/*
 * Tests large inputs on the interfaces that do not need a cluster. For the other interfaces, see
 * large-transfers.test.ts.
 */

const note = mixedText(500_000);
const { signal } = new AbortController();

function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "skein-large-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

/**
 * Starts an HTTP server that echoes the request body in arbitrarily sized chunks. Returns its URL if it listens on TCP.
 */
async function startEchoServer(where: object, bodies: string[] = []): Promise<string> {
  const server = createServer((sent, response) => {
    void buffer(sent).then((body) => {
      bodies.push(body.toString());
      Readable.from(rechunk([body])).pipe(response.setHeader("api-version", "1.41"));
    });
  });
  await once(server.listen(where), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`; // The return value is not used if the server listens on a Unix socket.
}

test("the engine client reads large documents and JSON lines", async () => {
  const path = join(temporaryDirectory(), "engine.sock");
  await startEchoServer({ path });
  const client = new DockerHttp(path);
  onTestFinished(() => client.close());
  const sent = { method: "POST", path: "/echo", body: { note } } as const;
  expect(await client.call(sent)).toEqual({ note });
  expect(await Array.fromAsync(parseJsonLines(await client.open(sent)))).toEqual([{ note }]);
});

test("the network driver reads a large request that is split across packets", async () => {
  const directory = temporaryDirectory();
  const methods = { "/NetworkDriver.Join": (body: unknown) => body };
  const plugin = await listenAsPlugin({ directory, name: "large", methods, log: () => undefined });
  const proxy = await startRechunkProxy(join(directory, "large.sock"));
  const sent = request({ socketPath: proxy.path, method: "POST", path: "/NetworkDriver.Join" }).end(
    JSON.stringify({ note }),
  );
  const [response] = await once(sent, "response");
  expect(await json(response)).toEqual({ note });
  proxy.close();
  await once(plugin.close(), "close");
});

test("the external CA client accepts responses only up to 1 MB", async () => {
  const url = await startEchoServer({ host: "127.0.0.1", port: 0 });
  expect(await postJson(url, { note }, { timeoutMs: 20_000 })).toEqual({ note });
  await expect(postJson(url, [note, note, note], { timeoutMs: 20_000 })).rejects.toThrow("too large");
});

test("a webhook receives a large message intact", async () => {
  const bodies: string[] = [];
  const url = await startEchoServer({ host: "127.0.0.1", port: 0 }, bodies);
  const sending = new AbortController();
  await post({ url, headers: {}, body: note }, sending.signal);
  sending.abort();
  expect(bodies).toEqual([note]);
});

test.each([
  ["is longer than HTTP/2 headers allow", note],
  ["quotes a value that was cut inside a character", "😀".slice(0, 1)],
])("the caller of an RPC receives an error that %s", async (_, quoted) => {
  const server = new grpc.Server();
  server.addService(
    { issue: authority.issue },
    { issue: unary(() => Promise.reject(invalid(`invalid label ${quoted}`))) },
  );
  const port = await new Promise((resolve) =>
    server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createInsecure(), (_, bound) => resolve(bound)),
  );
  onTestFinished(() => server.forceShutdown());
  const settings = { address: `127.0.0.1:${port}`, credentials: grpc.credentials.createInsecure(), signal };
  const error = await callOnce(authority.issue, {}, settings).catch(fromServiceError);
  expect(error).toMatchObject({ code: "INVALID", message: expect.stringMatching(/^invalid label /) });
});

test("one reply can hold 24 hours of usage history from a fully loaded node", async () => {
  const history = new UsageHistory();
  const usage = buildUsage(() => 1);
  const name = (task: number): string => `${task}`.padStart(25, "0");
  let now = 0;
  // Run 253 tasks at a time. Keep replacing them until the history holds its maximum number of tasks.
  for (let step = 0; step < 96 + 60; step += 1) {
    now += (step < 96 ? 15 : 1) * minuteMs;
    history.record(
      now,
      Array.from({ length: 253 }, (_, at) => ({ task: name(step * 20 + at), service: name(0), usage })),
    );
  }
  const topics = { history: () => Promise.resolve({ now, series: history.pack(0) }) };
  const queries: NodeQueryClient = new NodeQueryClient((query) => {
    void handleLeaderRequest(query, topics).then((reply) => {
      expect(reply.body?.length).toBeLessThan(limits.workerMessageBytesMax / 2);
      queries.handleReply(reply);
    });
  });
  queries.open(["history"]);
  expect(parsePastUsage(await queries.sendQuery("history", 0, signal)).series).toHaveLength(maxSeries);
});
