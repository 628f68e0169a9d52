import { on, once } from "node:events";
import { Duplex } from "node:stream";
import { promisify } from "node:util";
import * as grpc from "@grpc/grpc-js";
import { expect, onTestFinished, test } from "vitest";
import { managers } from "../../../proto/rpc.ts";
import { ReadIndexStream, serveReadIndexes } from "./read-indexes.ts";

const never = new AbortController().signal;

/** Starts a leader whose responses the test writes. */
async function start({ hasRpc = true } = {}) {
  const server = new grpc.Server();
  const events = new EventTarget();
  const requests = on(events, "request");
  const readPoints = (call) =>
    call.on("data", () => events.dispatchEvent(Object.assign(new Event("request"), { call })));
  if (hasRpc) server.addService({ readPoints: managers.readPoints }, { readPoints });
  const port = await promisify(server.bindAsync.bind(server))("127.0.0.1:0", grpc.ServerCredentials.createInsecure());
  const client = new grpc.Client(`127.0.0.1:${port}`, grpc.credentials.createInsecure(), {
    "grpc.enable_http_proxy": 0,
  });
  const stopped = new AbortController();
  const stream = new ReadIndexStream(stopped.signal);
  onTestFinished(() => {
    stopped.abort();
    client.close();
    server.forceShutdown();
  });
  return {
    stopped,
    request: (signal = never) => stream.request(client, { raftId: 2, term: 1 }, signal),
    receive: async () => (await requests.next()).value[0].call,
  };
}

test("sends consecutive requests on one stream", async () => {
  const { request, receive } = await start();
  const calls = new Set();
  for (const index of [4, 5]) {
    const response = request();
    const call = await receive();
    calls.add(call);
    call.write({ index });
    expect(await response).toMatchObject({ index });
  }
  expect(calls.size).toBe(1);
});

test("ignores the late response to an abandoned request", async () => {
  const { request, receive } = await start();
  const deposed = new AbortController();
  const abandoned = request(deposed.signal);
  const oldCall = await receive();
  deposed.abort();
  const response = request();
  oldCall.write({ index: 4 });
  (await receive()).write({ index: 9 });
  expect([await abandoned, (await response)?.index]).toEqual([undefined, 9]);
});

test("opens a new stream after the leader has failed a request", async () => {
  const { request, receive } = await start();
  const failed = request();
  (await receive()).emit("error", { code: grpc.status.UNAVAILABLE });
  expect(await failed).toBeUndefined();
  const response = request();
  (await receive()).write({ index: 7 });
  expect(await response).toMatchObject({ index: 7 });
});

test("returns no read index when the leader's version lacks the RPC", async () => {
  const { request } = await start({ hasRpc: false });
  expect(await request()).toBeUndefined();
});

test("abandons its request when the manager stops", async () => {
  const { request, receive, stopped } = await start();
  const response = request();
  await receive();
  stopped.abort();
  expect([await response, await request()]).toEqual([undefined, undefined]);
});

test("closes the stream of a manager that was demoted after opening it", async () => {
  const subject = { CN: "m".repeat(25), OU: "swarm-manager", O: "c".repeat(25) };
  const write = (response, _encoding, done) => done(void call.emit("response", response));
  const call = Object.assign(new Duplex({ objectMode: true, read: () => {}, write }), {
    getAuthContext: () => ({ sslPeerCertificate: { subject } }),
  });
  let node: object = { manager: {} };
  serveReadIndexes(call, () => ({ store: { state: { node: () => node } }, readPoint: async () => ({ index: 3 }) }));
  call.push({});
  expect(await once(call, "response")).toEqual([{ index: 3 }]);
  node = {};
  call.push({});
  await expect(once(call, "response")).rejects.toMatchObject({ code: grpc.status.PERMISSION_DENIED });
});
