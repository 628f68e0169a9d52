import { open, readdir, readlink } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { bytes, eventually, type Overrides, Recorder, TestCluster, type TestMember } from "../../test/cluster.ts";
import { TcpProxy } from "../../test/tcp-proxy.ts";
import { type FileLayer, realFiles } from "../files.ts";

const mebibyte = 1024 * 1024;

let cluster: TestCluster;
let proxies: Map<number, TcpProxy>;
let logged: { readonly member: number; readonly level: string; readonly message: string }[];
/** This promise is resolved after each test, to unblock any snapshot that is still hanging. */
let release: PromiseWithResolvers<void>;

beforeEach(async () => {
  proxies = new Map();
  logged = [];
  release = Promise.withResolvers();
  cluster = await TestCluster.create(async (id, address) => {
    const { proxy, address: proxyAddress } = await TcpProxy.to(address);
    proxies.set(id, proxy);
    return proxyAddress;
  });
});

afterEach(async () => {
  release.resolve();
  for (const proxy of proxies.values()) proxy.thaw();
  await cluster.close();
  for (const proxy of proxies.values()) proxy.close();
});

/** A state machine that pads its snapshots to make them large. */
class PaddedRecorder extends Recorder {
  ballastBytes = 16 * mebibyte;

  override async *snapshot(): AsyncGenerator<Uint8Array> {
    const values = bytes(JSON.stringify(this.values));
    const size = Buffer.alloc(4);
    size.writeUInt32LE(values.byteLength);
    yield Buffer.concat([size, values]);
    for (let at = 0; at < this.ballastBytes; at += mebibyte) yield Buffer.alloc(mebibyte, at / mebibyte);
  }

  override async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const parts: Uint8Array[] = [];
    for await (const chunk of chunks) parts.push(chunk);
    const all = Buffer.concat(parts);
    const end = 4 + all.readUInt32LE(0);
    // The cast is safe because `snapshot` above wrote these bytes.
    this.values = JSON.parse(all.toString("utf8", 4, end)) as string[];
    this.ballastBytes = all.length - end;
    this.restores += 1;
  }
}

/** A state machine that fails or hangs while taking a snapshot, depending on `mode`. */
class FailingRecorder extends Recorder {
  mode: "hangs" | "throws immediately" | "throws later" | "obeys" = "obeys";
  attempts = 0;

  override snapshot(): AsyncGenerator<Uint8Array> {
    this.attempts += 1;
    if (this.mode === "throws immediately") throw new Error("injected snapshot failure");
    const { mode } = this;
    const inner = super.snapshot();
    return (async function* (): AsyncGenerator<Uint8Array> {
      yield* inner;
      if (mode === "throws later") throw new Error("injected failure during the snapshot");
      if (mode === "hangs") await release.promise;
    })();
  }

  override restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    if (this.mode === "throws immediately") return Promise.reject(new Error("cannot restore"));
    return super.restore(chunks);
  }
}

function createOptions(id: number, overrides: Overrides = {}): Overrides {
  return {
    snapshotEntries: 20,
    keepEntries: 2,
    keepBytes: 0,
    log: (level, message) => logged.push({ member: id, level, message }),
    ...overrides,
  };
}

function hasLogged(member: number, message: string): boolean {
  return logged.some((entry) => entry.member === member && entry.message === message);
}

async function proposeMany(member: TestMember, count: number): Promise<void> {
  for (let at = 0; at < count; at += 1) await member.running.propose(bytes(`value ${at}`));
}

/** Starts a leader that has a large snapshot, and a new member that needs this snapshot. */
async function startTransfer(): Promise<{ readonly leader: TestMember; readonly newcomer: TestMember }> {
  const leader = await cluster.prepare();
  leader.makeRecorder = () => new PaddedRecorder();
  await leader.start({ ...createOptions(1), bootstrap: [{ id: 1, address: leader.address, learner: false }] });
  await eventually(() => leader.running.status().role === "leader", "the leader");
  await proposeMany(leader, 25);
  await eventually(() => hasLogged(1, "took a snapshot"), "a snapshot");
  const newMember = await cluster.prepare();
  newMember.makeRecorder = () => new PaddedRecorder();
  await newMember.start(createOptions(2));
  return { leader, newcomer: newMember };
}

function listFiles(member: TestMember): Promise<readonly string[]> {
  return readdir(join(member.directory, "snapshots"));
}

test("resumes an interrupted snapshot transfer while clients keep writing", async () => {
  const { leader, newcomer: newMember } = await startTransfer();
  const proxy = proxies.get(newMember.id);
  proxy?.cutAfter([6 * mebibyte, 4 * mebibyte]);
  const joining = leader.running.addMember({ id: newMember.id, address: newMember.address });
  await eventually(() => hasLogged(1, "snapshot transfer interrupted; retrying"), "the first cut");
  await leader.running.propose(bytes("during"));
  await newMember.stop();
  await newMember.start(createOptions(2));
  await joining;
  await eventually(() => newMember.recorder.values.length === 26, "the new member to catch up");
  expect(newMember.recorder.values).toEqual(leader.recorder.values);
  expect(newMember.recorder.restores).toBe(1);
  expect(proxy?.forwardedBytes).toBeLessThan(16 * mebibyte + 3 * 4 * mebibyte + mebibyte);
});

test("discards a partial snapshot when a new leader sends another snapshot", async () => {
  const { leader, newcomer: newMember } = await startTransfer();
  const successor = await cluster.prepare();
  successor.makeRecorder = () => new PaddedRecorder();
  await successor.start(createOptions(3));
  await leader.running.addMember({ id: successor.id, address: successor.address });
  const proxy = proxies.get(newMember.id);
  const joining = leader.running.addMember({ id: newMember.id, address: newMember.address });
  const outcome = expect(joining).rejects.toBeDefined();
  proxy?.cutAfter([8 * mebibyte]);
  await eventually(() => (proxy?.forwardedBytes ?? 0) > 4 * mebibyte, "a part to arrive");
  proxy?.freeze();
  await leader.running.transferLeadership(successor.id);
  await outcome;
  proxy?.cut();
  proxy?.thaw();
  await successor.running.addMember({ id: newMember.id, address: newMember.address });
  await successor.running.propose(bytes("new times"));
  await eventually(() => newMember.recorder.values.at(-1) === "new times", "the new member to catch up");
  expect(newMember.recorder.values).toEqual(successor.recorder.values);
  expect((await listFiles(newMember)).filter((name) => name.endsWith(".part"))).toEqual([]);
});

test("takes and sends a new snapshot when the leader's snapshot is corrupt", async () => {
  const { leader, newcomer: newMember } = await startTransfer();
  const [name = ""] = await listFiles(leader);
  const file = await open(join(leader.directory, "snapshots", name), "r+");
  await file.write(Buffer.from("damage"), 0, 6, 5 * mebibyte);
  await file.close();
  await leader.running.addMember({ id: newMember.id, address: newMember.address });
  await eventually(() => newMember.recorder.values.length === 25, "the new member to catch up");
  expect(await listFiles(leader)).not.toContain(name);
  expect(leader.fatal).toEqual([]);
});

test("stops immediately while sending a snapshot", async () => {
  const { leader, newcomer: newMember } = await startTransfer();
  const joining = leader.running.addMember({ id: newMember.id, address: newMember.address });
  const outcome = expect(joining).rejects.toMatchObject({ code: "STOPPED" });
  await eventually(() => (proxies.get(newMember.id)?.forwardedBytes ?? 0) > 4 * mebibyte, "a part to arrive");
  proxies.get(newMember.id)?.freeze();
  await leader.stop();
  await outcome;
  expect((await listFiles(leader)).every((name) => name.endsWith(".snap"))).toBe(true);
  expect(leader.fatal).toEqual([]);
});

test("stops immediately and closes the file while receiving a snapshot", async () => {
  const { leader, newcomer: newMember } = await startTransfer();
  const joining = leader.running.addMember({ id: newMember.id, address: newMember.address }).catch(() => undefined);
  await eventually(() => (proxies.get(newMember.id)?.forwardedBytes ?? 0) > 4 * mebibyte, "a part to arrive");
  proxies.get(newMember.id)?.freeze();
  await newMember.stop();
  expect(await listOpenFiles(newMember.directory)).toEqual([]);
  expect(newMember.fatal).toEqual([]);
  await leader.stop();
  await joining;
});

test("stops immediately while taking a snapshot, even if the state machine hangs", async () => {
  const member = await cluster.prepare();
  const machine = new FailingRecorder();
  machine.mode = "hangs";
  member.makeRecorder = () => machine;
  await member.start({ ...createOptions(1), bootstrap: [{ id: 1, address: member.address, learner: false }] });
  await eventually(() => member.running.status().role === "leader", "the leader");
  await proposeMany(member, 25);
  await eventually(() => machine.attempts === 1, "the snapshot to begin");
  await member.stop();
  expect(await listFiles(member)).toEqual([]);
  expect(await listOpenFiles(member.directory)).toEqual([]);
  expect(member.fatal).toEqual([]);
});

test("finishes an interrupted snapshot installation on the next start", async () => {
  const { leader, newcomer: newMember } = await startTransfer();
  await newMember.stop();
  let begun = false;
  class SlowRecorder extends PaddedRecorder {
    override async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
      for await (const _ of chunks) {
        begun = true;
        // Simulate a slow restore. It finishes only when the member stops and the stream closes.
        await new Promise(setImmediate);
      }
      this.restores += 1;
    }
  }
  newMember.makeRecorder = () => new SlowRecorder();
  await newMember.start(createOptions(2));
  const joining = leader.running.addMember({ id: newMember.id, address: newMember.address });
  const joined = joining.catch((error: unknown) => error);
  await eventually(() => begun, "the installation to begin");
  await newMember.stop();
  expect(await listOpenFiles(newMember.directory)).toEqual([]);
  expect(newMember.fatal).toEqual([]);
  newMember.makeRecorder = () => new PaddedRecorder();
  await newMember.start(createOptions(2));
  expect(newMember.recorder.restores).toBe(1);
  expect(await joined).toBeUndefined();
  await eventually(() => newMember.recorder.values.length === 25, "all entries");
});

test.each(["throws immediately", "throws later"] as const)(
  "retries a snapshot later and loses no data when the state machine %s",
  async (mode) => {
    const member = await cluster.prepare();
    const machine = new FailingRecorder();
    machine.mode = mode;
    member.makeRecorder = () => machine;
    await member.start({ ...createOptions(1), bootstrap: [{ id: 1, address: member.address, learner: false }] });
    await eventually(() => member.running.status().role === "leader", "the leader");
    await proposeMany(member, 30);
    await eventually(() => machine.attempts >= 2, "another attempt");
    expect(logged.filter(({ level }) => level === "error").map(({ message }) => message)).toContain(
      "the state machine failed to produce a snapshot; will retry",
    );
    expect(hasLogged(1, "took a snapshot")).toBe(false);
    machine.mode = "obeys";
    await proposeMany(member, 10);
    await eventually(() => hasLogged(1, "took a snapshot"), "a successful snapshot");
    expect(member.fatal).toEqual([]);
    expect(await listFiles(member)).toHaveLength(1);
    expect(machine.attempts).toBeLessThan(20);
  },
);

test.each(["is damaged on disk", "is rejected by the state machine"] as const)(
  "keeps the previous snapshot and the log when a new snapshot %s",
  async (fault) => {
    const member = await cluster.prepare();
    let isFaulty = false;
    class VerifyingRecorder extends Recorder {
      async verifySnapshot(): Promise<void> {
        if (isFaulty && fault === "is rejected by the state machine") throw new Error("cannot decode");
      }
    }
    const write: FileLayer["write"] = (file, data, position) => {
      const isHit = isFaulty && fault === "is damaged on disk" && file === snapshotFile && position > 0;
      return realFiles.write(file, isHit ? data.map((byte) => byte ^ 1) : data, position);
    };
    let snapshotFile: number | undefined;
    const files: FileLayer = {
      ...realFiles,
      write,
      open: async (path, flags) => {
        const file = await realFiles.open(path, flags);
        if (path.endsWith("taken.tmp")) snapshotFile = file;
        else if (file === snapshotFile) snapshotFile = undefined;
        return file;
      },
    };
    member.makeRecorder = () => new VerifyingRecorder();
    await member.start({
      ...createOptions(1, { files }),
      bootstrap: [{ id: 1, address: member.address, learner: false }],
    });
    await eventually(() => member.running.status().role === "leader", "the leader");
    await proposeMany(member, 25);
    await eventually(() => hasLogged(1, "took a snapshot"), "the first snapshot");
    const before = await listFiles(member);
    isFaulty = true;
    await proposeMany(member, 25);
    const failure = "a new snapshot failed verification; keeping the log and retrying later";
    await eventually(() => hasLogged(1, failure), "the failed verification");
    await member.stop();
    expect(await listFiles(member)).toEqual(before);
    await member.start(createOptions(1));
    await eventually(() => member.recorder.values.length === 50, "all entries");
    expect(member.fatal).toEqual([]);
  },
);

test("stops the member when the state machine fails to restore", async () => {
  const { leader, newcomer: newMember } = await startTransfer();
  await newMember.stop();
  const machine = new FailingRecorder();
  machine.mode = "throws immediately";
  newMember.makeRecorder = () => machine;
  await newMember.start(createOptions(2));
  const joining = leader.running.addMember({ id: newMember.id, address: newMember.address }).catch(() => undefined);
  await eventually(() => newMember.fatal.length > 0, "the member to stop");
  expect(newMember.fatal.map(({ message }) => message)).toEqual(["cannot restore"]);
  await leader.stop();
  await joining;
});

/** Returns this process's open files under a directory. */
async function listOpenFiles(directory: string): Promise<readonly string[]> {
  const found: string[] = [];
  for (const descriptor of await readdir("/proc/self/fd")) {
    const target = await readlink(join("/proc/self/fd", descriptor)).catch(() => "");
    if (target.startsWith(directory)) found.push(target);
  }
  return found;
}
