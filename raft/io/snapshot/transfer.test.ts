import { createHash, randomBytes } from "node:crypto";
import { mkdir, mkdtemp, open, readdir, rm, stat, truncate } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as grpc from "@grpc/grpc-js";
import { afterEach, beforeEach, expect, test } from "vitest";
import { emptyConfigState } from "../../core/config.ts";
import { eventually } from "../../test/cluster.ts";
import { TcpProxy } from "../../test/tcp-proxy.ts";
import { realFiles } from "../files.ts";
import { KeyRing } from "../keys.ts";
import type { Peer } from "../transport/dial.ts";
import { createRaftHandlers, type Receiver, serverDefinition } from "../transport/service.ts";
import { publishSnapshot, readSnapshot, type SnapshotFile, writeSnapshot } from "./file.ts";
import { type SnapshotStore, snapshotChunkBytes } from "./frames.ts";
import { SnapshotReader } from "./reader.ts";
import { SnapshotReceiver } from "./receiver.ts";
import { SnapshotSender } from "./sender.ts";
import { sendSnapshot, type Transfer, windowBytes } from "./transfer.ts";

const mebibyte = 1024 * 1024;
const neverAborted = new AbortController().signal;

let root: string;
let server: grpc.Server;
let proxy: TcpProxy;
let peer: Peer;
let receiver: SnapshotReceiver;
let stopping: AbortController;
let installed: SnapshotFile[];
let logged: string[];
/** The readers that the current test has opened. They are closed after the test. */
let readers: SnapshotReader[];
const rings = { sender: new KeyRing(randomBytes(32)), receiver: new KeyRing(randomBytes(32)) };

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "raft-transfer-"));
  for (const side of ["sender", "receiver"]) await mkdir(join(root, side));
  installed = [];
  logged = [];
  readers = [];
  startReceiver();
  server = new grpc.Server();
  const current: Receiver = {
    settings: { id: 2, log: (_level, message) => logged.push(message) },
    get stopping() {
      return stopping.signal;
    },
    receive: () => undefined,
    hint: () => undefined,
    isRemovedMember: () => Promise.resolve(false),
    receiveSnapshot: async (_from, incoming) => {
      const signal = AbortSignal.any([incoming.signal, stopping.signal]);
      const received = await receiver.receive({ ...incoming, signal });
      // Accepts the snapshot, as the core would.
      const claimed = receiver.claim(received?.file.header.index ?? 0);
      if (claimed === undefined) return;
      installed.push(await publishSnapshot(createStore("receiver"), claimed));
      receiver.markInstalled();
    },
  };
  server.addService(
    serverDefinition,
    createRaftHandlers(() => current),
  );
  const port = await new Promise<number>((resolve, reject) => {
    const credentials = grpc.ServerCredentials.createInsecure();
    server.bindAsync("127.0.0.1:0", credentials, (error, bound) => (error === null ? resolve(bound) : reject(error)));
  });
  const through = await TcpProxy.to(`127.0.0.1:${port}`);
  proxy = through.proxy;
  peer = {
    self: { id: 1, address: "127.0.0.1:1" },
    id: 2,
    address: through.address,
    credentials: () => grpc.credentials.createInsecure(),
    peerName: undefined,
    slowness: () => 1,
  };
});

afterEach(async () => {
  stopping.abort(new Error("the test is over"));
  proxy.thaw();
  proxy.close();
  server.forceShutdown();
  await receiver.idle();
  for (const reader of readers) await reader.close();
  await rm(root, { recursive: true, force: true });
});

function startReceiver(): void {
  stopping = new AbortController();
  receiver = new SnapshotReceiver(createStore("receiver"));
}

/** Simulates a restart of the receiver: the call breaks and in-memory state is lost, but the files remain. */
async function restartReceiver(): Promise<void> {
  stopping.abort(new Error("the receiver stops"));
  await receiver.idle();
  startReceiver();
}

function createStore(side: "sender" | "receiver"): SnapshotStore {
  return { directory: join(root, side), files: realFiles, keys: rings[side] };
}

async function createSnapshot(content: Buffer, index = 7): Promise<SnapshotReader> {
  const config = { ...emptyConfigState, voters: [1, 2] };
  const header = { index, term: 4, config, addresses: new Map([[1, "host-1:7000"]]) };
  const chunks = async function* (): AsyncGenerator<Uint8Array> {
    yield content;
  };
  const written = await writeSnapshot(createStore("sender"), { header, chunks: chunks(), name: "taken" });
  const { path } = await publishSnapshot(createStore("sender"), written);
  const reader = await SnapshotReader.open(createStore("sender"), path);
  readers.push(reader);
  return reader;
}

/** Sends the snapshot, retrying until it is delivered. */
function deliver(snapshot: SnapshotReader): Promise<void> {
  const sender = new SnapshotSender({
    peer: () => peer,
    open: () => SnapshotReader.open(createStore("sender"), snapshot.path),
    log: (_level, message) => logged.push(message),
  });
  return sender.send(2, { term: 5, onStart: () => undefined, signal: neverAborted });
}

/** Sends the snapshot in a single attempt. */
function attempt(snapshot: Transfer["snapshot"], onProgress: (bytes: number) => void = () => undefined): Promise<void> {
  return sendSnapshot(peer, { term: 5, snapshot, onProgress, signal: neverAborted });
}

async function installedDigest(): Promise<string> {
  const hash = createHash("sha256");
  const file = installed.at(-1);
  if (file === undefined) throw new Error("nothing was installed");
  for await (const piece of readSnapshot(createStore("receiver"), file.path)) hash.update(piece);
  return hash.digest("hex");
}

const computeDigest = (content: Buffer): string => createHash("sha256").update(content).digest("hex");

async function partials(): Promise<readonly string[]> {
  const names = await readdir(join(root, "receiver"));
  return names.filter((name) => name.endsWith(".part")).map((name) => join(root, "receiver", name));
}

test.each([
  0,
  1,
  snapshotChunkBytes - 1,
  snapshotChunkBytes,
  snapshotChunkBytes + 1,
  3 * snapshotChunkBytes,
  64 * mebibyte,
])("transfers %d bytes intact", async (size) => {
  const content = randomBytes(size);
  await deliver(await createSnapshot(content));
  expect(await installedDigest()).toBe(computeDigest(content));
  expect(installed[0]?.header).toMatchObject({ index: 7, term: 4, addresses: new Map([[1, "host-1:7000"]]) });
  expect(await partials()).toEqual([]);
});

test("resends only in-flight data when the connection breaks repeatedly", async () => {
  const content = randomBytes(32 * mebibyte);
  const snapshot = await createSnapshot(content);
  const cuts = [0, 1, 100, 20_000, 8 * mebibyte, 8 * mebibyte + 1, 9 * mebibyte];
  const left = [...cuts];
  proxy.cutAfter(left);
  await deliver(snapshot);
  expect(left).toEqual([]);
  expect(await installedDigest()).toBe(computeDigest(content));
  const lost = cuts.reduce((sum, cut) => sum + Math.min(cut, windowBytes), 0);
  // Allow one percent for call setup and message framing.
  expect(proxy.forwardedBytes).toBeLessThan(content.length * 1.01 + lost);
  expect(proxy.forwardedBytes).toBeGreaterThan(content.length);
});

test("resumes after an interruption instead of starting over", async () => {
  const content = randomBytes(12 * mebibyte);
  proxy.cutAfter([10 * mebibyte]);
  await deliver(await createSnapshot(content));
  expect(await installedDigest()).toBe(computeDigest(content));
  expect(proxy.forwardedBytes).toBeLessThan(content.length * 1.01 + windowBytes);
});

/** Sends the snapshot until the receiver has the given number of bytes, and then breaks the connection. */
async function attemptUpTo(snapshot: SnapshotReader, enough: number): Promise<void> {
  let cut = false;
  const onProgress = (bytes: number): void => {
    if (bytes < enough || cut) return;
    cut = true;
    proxy.cut();
  };
  await expect(attempt(snapshot, onProgress)).rejects.toThrow();
  await eventually(() => logged.includes("failed to receive a snapshot"), "the receiver to notice");
  logged = [];
}

test("resumes from the end of the partial file after the receiver restarts", async () => {
  const content = randomBytes(12 * mebibyte);
  const snapshot = await createSnapshot(content);
  await attemptUpTo(snapshot, 3 * mebibyte);
  await restartReceiver();
  await attemptUpTo(snapshot, 6 * mebibyte);
  await restartReceiver();
  const from: number[] = [];
  await attempt(snapshot, (bytes) => from.push(bytes));
  expect(from[0]).toBeGreaterThanOrEqual(6 * mebibyte);
  expect(await installedDigest()).toBe(computeDigest(content));
});

test("discards the partial file and starts over when the sender offers a different snapshot", async () => {
  const content = randomBytes(10 * mebibyte);
  const first = await createSnapshot(content, 7);
  await attemptUpTo(first, 3 * mebibyte);
  expect(await partials()).toHaveLength(1);
  // Create a snapshot with the same content and index, as if another leader had written it.
  const second = await createSnapshot(content, 7);
  expect(second.id.equals(first.id)).toBe(false);
  const from: number[] = [];
  await attempt(second, (bytes) => from.push(bytes));
  expect(from[0]).toBe(0);
  expect(await installedDigest()).toBe(computeDigest(content));
  expect(await partials()).toEqual([]);
});

/** Creates a partial snapshot on the receiver, with at least the first 3 MiB. */
async function createPartialSnapshot(
  content: Buffer,
): Promise<{ readonly snapshot: SnapshotReader; readonly path: string }> {
  const snapshot = await createSnapshot(content);
  await attemptUpTo(snapshot, 3 * mebibyte);
  await restartReceiver();
  const [path = ""] = await partials();
  return { snapshot, path };
}

test.each([
  { label: "in its file header", at: 20, kept: 0 },
  { label: "in its snapshot header", at: 110, kept: 0 },
  { label: "in its first chunk", at: 2_000, kept: 0 },
  { label: "in its fifth chunk", at: 4 * snapshotChunkBytes + 5_000, kept: 4 },
])("resumes the transfer before the damage when the partial file has a flipped bit $label", async ({ at, kept }) => {
  const content = randomBytes(10 * mebibyte);
  const { snapshot, path } = await createPartialSnapshot(content);
  const file = await open(path, "r+");
  const byte = Buffer.alloc(1);
  await file.read(byte, 0, 1, at);
  byte.writeUInt8(byte.readUInt8(0) ^ 4);
  await file.write(byte, 0, 1, at);
  await file.close();
  const from: number[] = [];
  await attempt(snapshot, (bytes) => from.push(bytes));
  expect(from[0]).toBe(kept * snapshotChunkBytes);
  expect(await installedDigest()).toBe(computeDigest(content));
});

test.each([0, 30, 64, 90, 64 * 1024, 2 * mebibyte - 1])(
  "resumes the transfer when the partial file was truncated to %d bytes",
  async (size) => {
    const content = randomBytes(10 * mebibyte);
    const { snapshot, path } = await createPartialSnapshot(content);
    await truncate(path, size);
    const from: number[] = [];
    await attempt(snapshot, (bytes) => from.push(bytes));
    expect(from[0]).toBe(Math.max(0, Math.floor((size - 200) / snapshotChunkBytes)) * snapshotChunkBytes);
    expect(await installedDigest()).toBe(computeDigest(content));
  },
);

test("never installs a file whose digest does not match", async () => {
  const snapshot = await createSnapshot(randomBytes(3 * mebibyte));
  const { header, id, totalBytes } = snapshot;
  const wrongDigest = {
    header,
    id,
    totalBytes,
    digest: Buffer.alloc(32),
    pieces: (from: number) => snapshot.pieces(from),
  };
  await expect(attempt(wrongDigest)).rejects.toThrow("digest mismatch");
  expect(installed).toEqual([]);
  expect(await partials()).toEqual([]);
  await attempt(snapshot);
  expect(installed).toHaveLength(1);
});

test("limits unacknowledged data and times out when the receiver stalls", async () => {
  const snapshot = await createSnapshot(randomBytes(24 * mebibyte));
  let sent = 0;
  const { header, id, totalBytes, digest } = snapshot;
  const pieces = async function* (from: number): AsyncGenerator<Buffer> {
    for await (const piece of snapshot.pieces(from)) {
      sent += piece.byteLength;
      yield piece;
    }
  };
  const counted = { header, id, totalBytes, digest, pieces };
  const onProgress = (bytes: number): void => {
    if (bytes >= 4 * mebibyte) proxy.freeze();
  };
  const sending = sendSnapshot(peer, { term: 5, snapshot: counted, onProgress, signal: neverAborted, stallMs: 300 });
  await expect(sending).rejects.toThrow("timed out after");
  expect(sent).toBeLessThan(4 * mebibyte + 2 * windowBytes + 2 * snapshotChunkBytes);
});

test("aborts an active transfer when the same sender starts a new transfer", async () => {
  const content = randomBytes(12 * mebibyte);
  const snapshot = await createSnapshot(content);
  let stuck = false;
  const first = attempt(snapshot, (bytes) => {
    if (bytes < 4 * mebibyte || stuck) return;
    stuck = true;
    proxy.freeze();
  });
  const failed = expect(first).rejects.toThrow();
  await eventually(() => stuck, "the first call to be stuck");
  proxy.allowNewConnections();
  const from: number[] = [];
  await attempt(snapshot, (bytes) => from.push(bytes));
  expect(from[0]).toBeGreaterThanOrEqual(4 * mebibyte);
  expect(await installedDigest()).toBe(computeDigest(content));
  proxy.thaw();
  proxy.cut();
  await failed;
});

test("sends two snapshots concurrently and queues the rest", async () => {
  const snapshot = await createSnapshot(randomBytes(100));
  let opened = 0;
  const gate = Promise.withResolvers<void>();
  const sender = new SnapshotSender({
    peer: () => peer,
    open: async () => {
      opened += 1;
      await gate.promise;
      return SnapshotReader.open(createStore("sender"), snapshot.path);
    },
    log: () => undefined,
  });
  const order = { term: 5, onStart: () => undefined, signal: neverAborted };
  const sends = Promise.all([2, 3, 4].map((to) => sender.send(to, order)));
  await eventually(() => opened === 2, "two transfers to start");
  gate.resolve();
  await sends;
  expect(opened).toBe(3);
});

test("does not resend an accepted snapshot when the final response is lost", async () => {
  const snapshot = await createSnapshot(randomBytes(2 * mebibyte));
  await attempt(snapshot);
  const before = proxy.forwardedBytes;
  await attempt(snapshot);
  expect(proxy.forwardedBytes - before).toBeLessThan(snapshotChunkBytes);
  expect(installed).toHaveLength(1);
});

test("does not retry when the sender's file is corrupt", async () => {
  const snapshot = await createSnapshot(randomBytes(3 * mebibyte));
  const { size } = await stat(snapshot.path);
  const file = await open(snapshot.path, "r+");
  await file.write(Buffer.from([1, 2, 3]), 0, 3, size / 2);
  await file.close();
  await expect(deliver(snapshot)).rejects.toMatchObject({ code: "DAMAGED" });
  expect(installed).toEqual([]);
});

test("removes an older partial snapshot when a newer snapshot is published", async () => {
  await createPartialSnapshot(randomBytes(10 * mebibyte));
  const newer = await createSnapshot(randomBytes(10), 9);
  await attempt(newer);
  expect(await partials()).toEqual([]);
});
