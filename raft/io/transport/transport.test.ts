import { createServer } from "node:net";
import * as grpc from "@grpc/grpc-js";
import { afterEach, beforeEach, expect, test } from "vitest";
import { raft } from "../../proto/gen/raft.js";
import { bytes, eventually, TestCluster, until } from "../../test/cluster.ts";
import { TcpProxy } from "../../test/tcp-proxy.ts";
import type { OutgoingMessage } from "./codec.ts";
import { createCallMetadata, type Peer } from "./dial.ts";
import { outboxLimits } from "./outbox.ts";
import { PeerLink } from "./peer-link.ts";
import { createRaftHandlers, type Receiver, serverDefinition } from "./service.ts";
import { raftService } from "./wire.ts";

const mebibyte = 1024 * 1024;

/** Cleanup functions, which run in reverse order. */
let cleanups: (() => unknown)[];
let logged: { readonly level: string; readonly message: string; readonly fields: Record<string, unknown> }[];

beforeEach(() => {
  cleanups = [];
  logged = [];
});

afterEach(async () => {
  for (const step of cleanups.reverse()) await step();
});

function findLogs(text: string): readonly (typeof logged)[number][] {
  return logged.filter(({ message }) => message === text);
}

const log: Receiver["settings"]["log"] = (level, message, fields) => logged.push({ level, message, fields });

function listen(server: grpc.Server): Promise<string> {
  cleanups.push(() => server.forceShutdown());
  return new Promise((resolve, reject) => {
    server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createInsecure(), (error, port) => {
      if (error === null) resolve(`127.0.0.1:${port}`);
      else reject(error);
    });
  });
}

/** Starts a fake member that records incoming messages and sends none. */
async function listener(
  id: number,
  formerIds: readonly number[] = [],
): Promise<{ readonly proxy: TcpProxy; readonly address: string; readonly heard: ReceivedMessage[] }> {
  const received: ReceivedMessage[] = [];
  const stopping = new AbortController();
  const receiver: Receiver = {
    settings: { id, log, formerIds },
    stopping: stopping.signal,
    receive: (_from, batch) => {
      for (const { append, heartbeat } of batch.messages ?? []) {
        received.push({ append: append?.previousIndex, heartbeat: heartbeat?.read });
      }
    },
    receiveSnapshot: () => Promise.resolve(),
    hint: () => undefined,
    isRemovedMember: () => Promise.resolve(false),
  };
  const server = new grpc.Server();
  server.addService(
    serverDefinition,
    createRaftHandlers(() => receiver),
  );
  const through = await TcpProxy.to(await listen(server));
  cleanups.push(() => through.proxy.close());
  return { ...through, heard: received };
}

interface ReceivedMessage {
  readonly append: number | null | undefined;
  readonly heartbeat: number | null | undefined;
}

function createLink(id: number, address: string): { readonly link: PeerLink; readonly lost: () => number } {
  let lost = 0;
  const link = new PeerLink({
    ...createPeer(id, address),
    log,
    onLost: () => {
      lost += 1;
    },
    onGone: () => undefined,
    onRemoved: () => undefined,
  });
  cleanups.push(() => link.close());
  return { link, lost: () => lost };
}

function createPeer(id: number, address: string): Peer {
  const self = { id: 1, address: "127.0.0.1:1" };
  return {
    self,
    id,
    address,
    credentials: () => grpc.credentials.createInsecure(),
    peerName: undefined,
    slowness: () => 1,
  };
}

function append(index: number, size: number): OutgoingMessage {
  const entries = [{ kind: "normal", index, term: 1, data: new Uint8Array(size) }] as const;
  return { kind: "append", from: 1, to: 2, term: 1, previousIndex: index, previousTerm: 1, commit: 0, entries };
}

function heartbeat(read: number): OutgoingMessage {
  return { kind: "heartbeat", from: 1, to: 2, term: 1, commit: 0, read };
}

test("does not queue heartbeats behind entries", async () => {
  const { proxy, address, heard: received } = await listener(2);
  const { link } = createLink(2, address);
  link.send(heartbeat(1));
  link.flush();
  await eventually(() => received.length === 1, "the connection");
  proxy.freeze();
  for (let index = 1; index <= 16; index += 1) {
    link.send(append(index, mebibyte));
    link.flush();
  }
  link.send(heartbeat(2));
  link.flush();
  proxy.thaw();
  await eventually(() => received.length === 18, "all messages");
  // Heartbeats use a separate connection, so they can arrive before appends that were sent earlier.
  expect(received.findIndex((message) => message.heartbeat === 2)).toBeLessThan(2);
  const appends = received.flatMap((message) => message.append ?? []);
  expect(appends).toEqual(appends.toSorted((left, right) => left - right));
});

test("limits the send queue of a stalled peer", async () => {
  const [frozen, fast] = [await listener(2), await listener(3)];
  const [slowLink, fastLink] = [createLink(2, frozen.address), createLink(3, fast.address)];
  for (const { link } of [slowLink, fastLink]) {
    link.send(heartbeat(1));
    link.flush();
  }
  await eventually(() => frozen.heard.length + fast.heard.length === 2, "the connections");
  frozen.proxy.freeze();
  let most = 0;
  for (let index = 1; index <= 100; index += 1) {
    slowLink.link.send(append(index, mebibyte));
    slowLink.link.flush();
    most = Math.max(most, slowLink.link.backlogBytes);
    fastLink.link.send(append(index, 1_000));
    fastLink.link.flush();
    await eventually(() => fast.heard.length === index + 1, "the other peer to receive all messages");
  }
  expect(most).toBeLessThan(outboxLimits.appendBytes + 2 * mebibyte);
  expect(slowLink.lost()).toBeGreaterThan(0);
});

test("keeps committing while one of three members is stalled and its messages pile up", async () => {
  const proxies: TcpProxy[] = [];
  const cluster = await TestCluster.create(async (_id, address) => {
    const { proxy, address: proxyAddress } = await TcpProxy.to(address);
    proxies.push(proxy);
    cleanups.push(() => proxy.close());
    return proxyAddress;
  });
  cleanups.push(() => cluster.close());
  const leader = await cluster.bootstrap();
  await cluster.join();
  const frozen = await cluster.join();
  proxies[2]?.freeze();
  const data = Buffer.alloc(mebibyte, "x");
  for (let at = 0; at < 24; at += 1) await leader.running.propose(data);
  expect(leader.running.status()).toMatchObject({ role: "leader", leaderId: leader.id });
  proxies[2]?.thaw();
  await eventually(() => frozen.recorder.values.length === 24, "the frozen member to catch up");
});

test("keeps retrying when the wrong member responds at a peer's address", async () => {
  const { address } = await listener(2);
  createLink(9, address);
  await eventually(() => findLogs("lost the connection to a peer").length >= 2, "further attempts");
  expect(findLogs("failed to communicate with a peer").map(({ fields }) => fields["error"])).toEqual([
    "5 NOT_FOUND: wrong member: expected 9, but reached 2",
  ]);
});

test("notifies old members of their removal after a new cluster is forced, but not members that joined later", async () => {
  const { address } = await listener(2, [1, 9]);
  createLink(9, address);
  await eventually(() => findLogs("failed to communicate with a peer").length === 1, "the response to an old member");
  const { address: other } = await listener(2, [8, 9]);
  createLink(9, other);
  await eventually(() => findLogs("failed to communicate with a peer").length === 2, "the response to a new member");
  expect(findLogs("failed to communicate with a peer").map(({ fields }) => fields["error"])).toEqual([
    "9 FAILED_PRECONDITION: raft: this member was removed from the cluster",
    "5 NOT_FOUND: wrong member: expected 9, but reached 2",
  ]);
});

test("reconnects to a peer that sends a malformed response", async () => {
  const server = new grpc.Server();
  const garbage = { ...raftService.deliver, responseSerialize: () => Buffer.from([0xff, 0xff, 0xff]) };
  let calls = 0;
  server.addService(
    { deliver: garbage },
    {
      deliver: (_call: unknown, reply: grpc.sendUnaryData<unknown>) => {
        calls += 1;
        reply(null, {});
      },
    },
  );
  createLink(2, await listen(server));
  await eventually(() => calls >= 3, "further attempts");
  expect(findLogs("failed to communicate with a peer").length).toBeGreaterThan(0);
});

test("keeps retrying when a peer's port speaks another protocol", async () => {
  let connections = 0;
  const server = createServer((socket) => {
    connections += 1;
    socket.on("error", () => undefined);
    socket.end("220 mail.example ready\r\n");
  });
  cleanups.push(() => server.close());
  const port = await new Promise<number>((resolve) => {
    server.listen(0, "127.0.0.1", () => {
      const bound = server.address();
      resolve(typeof bound === "object" && bound !== null ? bound.port : 0);
    });
  });
  const { link } = createLink(2, `127.0.0.1:${port}`);
  link.send(heartbeat(1));
  await eventually(() => connections >= 3, "further attempts");
});

test("retries when credentials are temporarily unavailable", async () => {
  const { address, heard: received } = await listener(2);
  let asked = 0;
  const link = new PeerLink({
    ...createPeer(2, address),
    credentials: () => {
      asked += 1;
      if (asked < 3) throw new Error("the file is being replaced");
      return grpc.credentials.createInsecure();
    },
    log,
    onLost: () => undefined,
    onGone: () => undefined,
    onRemoved: () => undefined,
  });
  cleanups.push(() => link.close());
  await eventually(() => asked >= 4, "further attempts");
  link.send(heartbeat(1));
  link.flush();
  await eventually(() => received.length === 1, "the message");
});

/** Sends raw bytes to a member as a message from member 2. Resolves with the error that closed the stream, or null. */
function sendRaw(address: string, message: Buffer): Promise<grpc.ServiceError | null> {
  const client = new grpc.Client(address, grpc.credentials.createInsecure());
  cleanups.push(() => client.close());
  return new Promise((resolve) => {
    const metadata = createCallMetadata({ ...createPeer(1, address), self: { id: 2, address: "127.0.0.1:1" } });
    const { path, responseDeserialize } = raftService.deliver;
    const whole = (bytes: Buffer): Buffer => bytes;
    const call = client.makeClientStreamRequest(path, whole, responseDeserialize, metadata, resolve);
    call.on("error", () => undefined);
    call.write(message);
  });
}

test("sends response headers immediately", async () => {
  const { address } = await listener(2);
  const client = new grpc.Client(address, grpc.credentials.createInsecure());
  cleanups.push(() => client.close());
  const { path, requestSerialize, responseDeserialize } = raftService.deliver;
  const metadata = createCallMetadata(createPeer(2, address));
  const call = client.makeClientStreamRequest(path, requestSerialize, responseDeserialize, metadata, () => undefined);
  call.on("error", () => undefined);
  let answered = false;
  call.on("metadata", () => {
    answered = true;
  });
  await eventually(() => answered, "the headers, while the stream is open");
});

// An enum value that this version does not support.
const transition = 7 as raft.ConfigChange.Transition;
const entries = [{ term: 1, change: { transition, changes: [] } }];
const invalidMessages = raft.Batch.encode({ messages: [{ term: 1, append: { previousIndex: 1, entries } }] }).finish();

test.each([
  { label: "garbage", message: Buffer.alloc(64, 0xff), code: grpc.status.INVALID_ARGUMENT, line: "invalid message" },
  {
    label: "a truncated message",
    message: Buffer.from([10, 20, 1]),
    code: grpc.status.INVALID_ARGUMENT,
    line: "invalid message",
  },
  {
    label: "an unsupported enum value",
    message: Buffer.from(invalidMessages),
    code: grpc.status.INVALID_ARGUMENT,
    line: "invalid message",
  },
  {
    label: "an oversized message",
    message: Buffer.alloc(5 * mebibyte),
    code: grpc.status.RESOURCE_EXHAUSTED,
    line: "was interrupted",
  },
])("closes the stream and keeps running when a peer sends $label", async ({ message, code, line }) => {
  const cluster = await TestCluster.create();
  cleanups.push(() => cluster.close());
  const member = await cluster.bootstrap({ log });
  const error = await sendRaw(member.address, message);
  expect(error?.code).toBe(code);
  await eventually(() => logged.some((entry) => entry.message.includes(line)), "a log message");
  await member.running.propose(bytes("alive"));
  expect(member.fatal).toEqual([]);
});

test("reaches a member at its new address when the address changes at run time", async () => {
  const targets = new Map<number, string>();
  const proxies = new Map<number, TcpProxy>();
  const cluster = await TestCluster.create(async (id, address) => {
    const { proxy, address: proxyAddress } = await TcpProxy.to(address);
    targets.set(id, address);
    proxies.set(id, proxy);
    cleanups.push(() => proxy.close());
    return proxyAddress;
  });
  cleanups.push(() => cluster.close());
  const leader = await cluster.bootstrap();
  const moving = await cluster.join();
  await cluster.join();
  const { proxy, address } = await TcpProxy.to(targets.get(moving.id) ?? "");
  cleanups.push(() => proxy.close());
  await leader.running.updateMember({ id: moving.id, address });
  proxies.get(moving.id)?.close();
  await leader.running.propose(bytes("moved"));
  await eventually(() => moving.recorder.values.length === 1, "the entry at the new address");
  for (const { running } of cluster.members) {
    await until(running, ({ members }) => members.some((member) => member.address === address));
  }
  expect(proxy.forwardedBytes).toBeGreaterThan(0);
  await leader.running.transferLeadership(moving.id);
  expect(moving.running.status().role).toBe("leader");
});
