import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { type Duplex, Readable } from "node:stream";
import { buffer, text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { managerFeatures } from "../../../manager/control/test/features.ts";
import { connectChannelSocket } from "../../../manager/io/rpc/channel-socket.ts";
import { engineChannel } from "../../../model/node/channel.ts";
import { getChannelQuery } from "../../../model/parse/node-queries.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { sendChannelHeader } from "../../../proto/channel-stream.ts";
import { type ChannelHandlers, Channels } from "../../../worker/io/session/channels.ts";
import { TestCluster, type TestNode, until } from "../harness/cluster.ts";

const channelAuthorizers = managerFeatures.find(({ channels }) => channels !== undefined)?.channels ?? {};

/* Tests channels over real TLS connections. m1 is the leader, m2 is a follower, and w1 and w2 are workers. */

const cluster = new TestCluster();
const { signal } = new AbortController();
let [leader, follower, w1, w2]: TestNode[] = [];
/** The channels of w1. */
let channels: Channels;
let handle: ChannelHandlers[string];

const idOf = (node: TestNode | undefined): NodeId => assertPresent(node?.node.state().nodeId, "the node ID");
const digest = (bytes: Uint8Array): string => createHash("sha256").update(bytes).digest("hex");
const open = (body: unknown = "allowed"): Promise<Duplex> => channels.open(idOf(w2), { kind: "test", body }, signal);

beforeAll(async () => {
  // Registers a test handler in every worker, just before the worker's session reads the list of channel topics.
  const getTopics = assertPresent(Object.getOwnPropertyDescriptor(Channels.prototype, "topics")?.get, "the getter");
  vi.spyOn(Channels.prototype, "topics", "get").mockImplementation(function (this: Channels) {
    this.register({ test: (...values) => handle(...values) });
    channels = this;
    return getTopics.call(this);
  });
  channelAuthorizers["test"] = (_view, { body }) => body === "allowed";
  const first = await cluster.start("m1");
  await first.request("POST", "/swarm/init", {});
  const { JoinTokens } = (await first.request("GET", "/swarm")).body;
  const join = async (name: string, JoinToken: string): Promise<TestNode> => {
    const node = await cluster.start(name);
    await node.request("POST", "/swarm/join", { RemoteAddrs: [first.address], JoinToken });
    await until(`the session of ${name}`, async () =>
      first.node.presumedLeader()?.manager.queryClientOf(idOf(node))?.supports(getChannelQuery("test").topic),
    );
    return node;
  };
  leader = first;
  follower = await join("m2", JoinTokens.Manager);
  w2 = await join("w2", JoinTokens.Worker);
  w1 = await join("w1", JoinTokens.Worker);
  handle = async () => undefined;
  await until("the first channel of w1", () =>
    open()
      .then(text)
      .then(
        () => true,
        () => false,
      ),
  );
});

afterAll(async () => {
  vi.restoreAllMocks();
  delete channelAuthorizers["test"];
  await cluster.close();
});

test("carries data in both directions between two workers", async () => {
  handle = (_request, stream) => pipeline(stream, stream);
  const data = randomBytes(8 * 1024 * 1024 + 3);
  const stream = await open();
  const [received] = await Promise.all([
    buffer(stream),
    pipeline(Readable.from([data.subarray(0, 1), data.subarray(1)]), stream),
  ]);
  expect(digest(received)).toBe(digest(data));
});

test("tells the handler which node opened the channel, and allows a response after the request has ended", async () => {
  handle = async (request, stream) => {
    stream.write(JSON.stringify({ ...request, received: await text(stream) }));
  };
  const request = { kind: "test", body: "any" };
  const openers = [
    [w1, false, "allowed", open()],
    [leader, true, "any", leader?.node.openChannel(idOf(w2), request, signal)],
    [follower, true, "any", follower?.node.openChannel(idOf(w2), request, signal)],
  ] as const;
  for (const [node, isFromManager, body, opening] of openers) {
    const stream = assertPresent(await opening, "the stream").end("ping");
    expect(JSON.parse(await text(stream))).toEqual({ from: idOf(node), isFromManager, body, received: "ping" });
  }
});

test("blocks the writer while the handler is not reading", async () => {
  const release = Promise.withResolvers<void>();
  const chunk = Buffer.alloc(1024 * 1024);
  let sent = 0;
  let maxAhead = 0;
  handle = async (_request, stream) => {
    await release.promise;
    let received = 0;
    for await (const part of stream) {
      received += part.length;
      maxAhead = Math.max(maxAhead, sent - received);
    }
  };
  const stream = await open();
  const writing = (async () => {
    for (; sent < 96 * chunk.length; sent += chunk.length) if (!stream.write(chunk)) await once(stream, "drain");
    stream.end();
  })();
  // Check that the sessions still work while the channel is blocked. These requests also give the writer time to get
  // ahead of the reader.
  for (let round = 0; round < 200; round += 1)
    await leader?.node.presumedLeader()?.manager.queryClientOf(idOf(w2))?.sendQuery("clock", null, signal);
  release.resolve();
  await Promise.all([writing, text(stream)]);
  expect(maxAhead).toBeLessThan(64 * chunk.length);
});

test("passes the handler's error to the node that opened the channel, even in the middle of an upload", async () => {
  handle = async (_request, stream) => {
    for await (const _part of stream) throw new SkeinError("NOT_FOUND", { kind: "blob", name: "abc" });
  };
  const stream = await open();
  const endless = new Readable({ read: () => endless.push(Buffer.alloc(65_536)) });
  await expect(pipeline(endless, stream)).rejects.toMatchObject({ code: "NOT_FOUND", message: "blob abc not found" });
});

test("fails the stream in the handler when the node that opened the channel aborts it", async () => {
  const outcome = Promise.withResolvers<string>();
  handle = async (_request, stream) => {
    stream.write("started");
    await text(stream).then(outcome.resolve, outcome.reject);
  };
  const controller = new AbortController();
  const stream = await channels.open(idOf(w2), { kind: "test", body: "allowed" }, controller.signal);
  await once(stream, "data");
  controller.abort();
  await expect(outcome.promise).rejects.toMatchObject({ code: "UNAVAILABLE" });
});

test("rejects channels that the cluster state does not allow", async () => {
  await expect(open("denied")).rejects.toMatchObject({ code: "FORBIDDEN" });
  for (const kind of ["unknown", "constructor"])
    await expect(channels.open(idOf(w2), { kind, body: "allowed" }, signal)).rejects.toMatchObject({
      code: "FORBIDDEN",
    });
  await expect(leader?.node.openChannel(idOf(w2), { kind: "unknown", body: null }, signal)).rejects.toThrow(
    "upgrade skeind",
  );
});

test("does not connect a worker to another node's engine, even if the leader allowed the channel", async () => {
  const openEngine = (): Promise<Duplex> => channels.open(idOf(w2), { kind: engineChannel, body: null }, signal);
  await expect(openEngine()).rejects.toMatchObject({ code: "FORBIDDEN" });
  channelAuthorizers[engineChannel] = () => true;
  onTestFinished(() => void delete channelAuthorizers[engineChannel]);
  await expect(openEngine().then(text)).rejects.toThrow("only a manager may connect");
});

test("rejects a worker that claims to be a manager, a caller without a certificate, and an invalid header", async () => {
  const credentials = assertPresent(w1?.node.credentials, "the credentials");
  const send = (header: object, own = credentials, address = leader?.address ?? ""): Promise<void> =>
    sendChannelHeader(connectChannelSocket(address, own), header, signal);
  const header = { to: idOf(w2), kind: "test", body: "allowed" };
  await expect(send({ ...header, asManager: true })).rejects.toMatchObject({ code: "FORBIDDEN" });
  await expect(send(header, { ...credentials, certificate: "", key: "" })).rejects.toMatchObject({
    code: "UNAUTHENTICATED",
  });
  await expect(send({ to: 1 })).rejects.toMatchObject({ code: "BAD_REQUEST" });
  await expect(send({ accept: "unknown" })).rejects.toThrow("no request is waiting for this channel");
  await expect(send(header, credentials, follower?.address)).rejects.toMatchObject({ code: "NO_LEADER" });
});

test("reports an error instead of a normal end of stream when the target node stops", async () => {
  handle = async (_request, stream) => {
    stream.write("partial");
    await text(stream);
  };
  const target = idOf(w2);
  const stream = await open();
  const outcome = expect(text(stream)).rejects.toMatchObject({ code: "UNAVAILABLE" });
  await w2?.stop();
  await outcome;
  await expect(channels.open(target, { kind: "test", body: "allowed" }, signal)).rejects.toMatchObject({
    code: "UNAVAILABLE",
  });
});
