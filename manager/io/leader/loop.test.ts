import { setImmediate } from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { realClock, realRandom } from "../../../base/io/real.ts";
import type { Command } from "../../../model/cluster/command.ts";
import type { Change } from "../../../model/cluster/view.ts";
import { defaultSwarmSpec } from "../../../model/parse/swarm-spec.ts";
import { asId } from "../../../model/shared/id.ts";
import { limits, times } from "../../../model/shared/limit.ts";
import { NotLeaderError, OutcomeUnknownError, QueueFullError } from "../../../raft/io/errors.ts";
import type { CommandDefinition } from "../../control/commands/definition.ts";
import { execute } from "../../control/control.ts";
import { managerFeatures } from "../../control/test/features.ts";
import { decodeEntry, encodeEntry } from "../../store/codec.ts";
import { LeaderLoop, type LoopOptions } from "./loop.ts";
import { FakeRaft, seed } from "./test/fake-raft.ts";

let quorum: FakeRaft;
let loop: LeaderLoop;
let run: Promise<void>;
const { signal } = new AbortController();

beforeEach(async () => {
  quorum = new FakeRaft();
  loop = getLoop({});
  run = loop.run();
  await loop.submit(seed(), signal);
});
afterEach(async () => {
  loop.stop();
  quorum.fail();
  await run;
});

describe("a planning cycle", () => {
  test("commits all queued inputs as one Raft entry, and responds to each input", async () => {
    quorum.automatic = false;
    const first = loop.submit(secret("s0"), signal);
    await quorum.arrival();
    const before = quorum.proposed.length;
    const rest = ["s1", "s2", "s2", "s3"].map((name) => loop.submit(secret(name), signal).then(({ id }) => id, String));
    const next = quorum.arrival();
    quorum.commit();
    await first;
    await next;
    quorum.commit();
    const answers = await Promise.all(rest);
    expect(quorum.proposed.length - before).toBe(1);
    expect(answers.map((answer) => answer?.length === 25)).toEqual([true, true, false, true]);
    expect(answers[2]).toContain("s2 already exists");
  });

  test("splits a planning cycle that exceeds the Raft entry size limit", async () => {
    quorum.automatic = false;
    const first = loop.submit(secret("s0"), signal);
    await quorum.arrival();
    const before = quorum.proposed.length;
    const rest = ["a", "b", "c", "d"].map((name) => loop.submit(secret(name, 450_000), signal));
    quorum.automatic = true;
    quorum.commit();
    await Promise.all([first, ...rest]);
    const sizes = quorum.proposed.slice(before).map(({ byteLength }) => byteLength);
    expect(sizes.length).toBeGreaterThan(1);
    expect(Math.max(...sizes)).toBeLessThanOrEqual(limits.entryBytesMax);
    const names = quorum.proposed.slice(before).flatMap((bytes) => decodeEntry(bytes).changes);
    expect(names).toHaveLength(4);
  });
});

test("retries marking a node as down when Raft rejects the entry", async () => {
  let time = 0;
  let rejections = 0;
  const propose = (data: Uint8Array): Promise<number> => {
    const isLoss = decodeEntry(data).changes.some(({ table, row }) => table === "node" && row?.status.state === "down");
    if (!isLoss || rejections > 0) return quorum.port.propose(data);
    rejections += 1;
    return Promise.reject(new QueueFullError("of this test"));
  };
  loop.stop();
  await run;
  loop = getLoop({ clock: { now: realClock.now, monotonic: () => time }, raft: { ...quorum.port, propose } });
  run = loop.run();
  await loop.submit(getJoin("w1"), signal);
  await loop.observe({ kind: "nodeStatus", nodeId: asId("w1"), state: "ready", message: "" });
  loop.recordHeartbeat(asId("w1"), 1_000);
  const refused: unknown[] = [];
  for (; time < 3_200; time += 100) {
    await loop.submit(secret(`at${time}`), signal).catch((error: unknown) => refused.push(error));
  }
  expect(refused).toMatchObject([{ code: "BUSY" }]);
  expect(quorum.store.state.node(asId("w1"))?.status.state).toBe("down");
});

test("extends the heartbeat period and the current leases while the leader keeps stalling", async () => {
  let time = 0;
  loop.stop();
  await run;
  loop = getLoop({ clock: { now: realClock.now, monotonic: () => time } });
  run = loop.run();
  await loop.submit(getJoin("w1"), signal);
  await loop.observe({ kind: "nodeStatus", nodeId: asId("w1"), state: "ready", message: "" });
  loop.recordHeartbeat(asId("w1"), 1_000);
  const advance = async (steps: number, stepMs: number) => {
    for (let step = 0; step < steps; step += 1) {
      time += stepMs;
      await loop.submit(secret(`at${time}`), signal);
    }
    return [loop.heartbeatMs, quorum.store.state.node(asId("w1"))?.status.state];
  };

  expect(await advance(1, 1_200)).toEqual([1_000, "ready"]);
  expect(await advance(1, 1_200)).toEqual([3_000, "ready"]);
  expect(await advance(12, 510)).toEqual([3_000, "ready"]);
  expect(await advance(12, 510)).toEqual([3_000, "down"]);
  expect(await advance(330, 510)).toEqual([1_000, "down"]);
});

test("suggests `docker swarm unlock` when an autolocked manager misses heartbeats", async () => {
  const spec = { ...defaultSwarmSpec, EncryptionConfig: { AutoLockManagers: true } };
  const version = quorum.store.state.cluster()?.meta.version ?? 0;
  await loop.submit({ kind: "updateCluster", version, spec, newUnlockKey: "key" }, signal);
  await loop.submit({ kind: "activateUnlockKey", unlockKey: "key" }, signal);
  loop.stop();
  await run;
  let time = 0;
  loop = getLoop({ clock: { now: realClock.now, monotonic: () => time } });
  run = loop.run();
  for (const name of ["m1", "w1"]) {
    if (name === "w1") await loop.submit(getJoin(name), signal);
    await loop.observe({ kind: "nodeStatus", nodeId: asId(name), state: "ready", message: "" });
    loop.recordHeartbeat(asId(name), 1_000);
  }
  for (; time < 3_200; time += 100) await loop.submit(secret(`at${time}`), signal);
  const logged = [...quorum.store.state.nodes()].map(({ status }) => status.message);
  const hint = ": if this manager was restarted, run `docker swarm unlock` on it";
  expect(logged).toEqual([`heartbeat failure${hint}`, "heartbeat failure"]);
});

test("skips corrupt nodes after an election, and logs the problem once", async () => {
  await loop.submit(getJoin("w1"), signal);
  loop.stop();
  await run;
  const node = quorum.store.state.node(asId("w1"));
  const status = { state: "ready", message: "", address: "" };
  const row = { ...node, status, description: { hostname: "w1", genericResources: 5 } };
  const lacking = { ...node, id: "w2", status: undefined };
  const changes = [row, lacking].map((one) => ({ table: "node", id: one.id, row: one }) as Change); // Simulates corrupt records left by an older version.
  await quorum.port.propose(encodeEntry(0, changes));
  const logged: string[] = [];
  loop = getLoop({ log: (message) => logged.push(message) });
  run = loop.run();
  for (const name of ["s1", "s2"]) await loop.submit(secret(name), signal);
  expect([...quorum.store.state.secrets()]).toHaveLength(2);
  expect(logged.filter((line) => line.startsWith("node")).sort()).toEqual([
    "node w1 is set aside: description.genericResources is not a list",
    "node w2 is set aside: status is not an object",
  ]);
});

describe("loss of leadership", () => {
  test("reports an unknown outcome for an in-flight proposal, and rejects queued inputs", async () => {
    quorum.automatic = false;
    const inFlight = loop.submit(secret("s1"), signal);
    await quorum.arrival();
    const waiting = loop.submit(secret("s2"), signal);
    loop.stop();
    quorum.fail(new OutcomeUnknownError("leadership was lost"));
    quorum.store.close();
    await expect(inFlight).rejects.toMatchObject({ code: "OUTCOME_UNKNOWN" });
    await expect(waiting).rejects.toMatchObject({ code: "NO_LEADER" });
    await expect(loop.submit(secret("s3"), signal)).rejects.toMatchObject({ code: "NO_LEADER" });
    expect([...quorum.store.state.secrets()]).toEqual([]);
  });

  test("reports success when the next leader commits the proposal", async () => {
    quorum.automatic = false;
    const inFlight = loop.submit(secret("s1"), signal);
    await quorum.arrival();
    loop.stop();
    quorum.fail(new OutcomeUnknownError("leadership was lost"));
    quorum.store.apply([{ index: 100, term: 2, data: quorum.proposed.at(-1) ?? new Uint8Array() }]);
    const { id } = await inFlight;
    expect([...quorum.store.state.secrets()].map((row) => row.id)).toEqual([id]);
  });

  test("reports that nothing was changed when the next leader commits a different entry", async () => {
    quorum.automatic = false;
    const inFlight = loop.submit(secret("s1"), signal);
    await quorum.arrival();
    loop.stop();
    quorum.fail(new OutcomeUnknownError("leadership was lost"));
    quorum.store.apply([{ index: 100, term: 2, data: encodeEntry(1, []) }]);
    await expect(inFlight).rejects.toMatchObject({ code: "NO_LEADER" });
  });

  test("reports NO_LEADER when nothing was written yet", async () => {
    quorum.automatic = false;
    const refused = loop.submit(secret("s1"), signal);
    await quorum.arrival();
    quorum.fail(new NotLeaderError({ id: 0, address: undefined }));
    await expect(refused).rejects.toMatchObject({ code: "NO_LEADER" });
  });
});

describe("a new leader", () => {
  test("sets the state of nodes to unknown unless they have already connected", async () => {
    await loop.observe({ kind: "nodeStatus", nodeId: asId("m1"), state: "ready", message: "" });
    loop.stop();
    await run;
    const applied = Promise.withResolvers<void>();
    const readIndex = () => applied.promise.then(() => quorum.store.state.index);
    loop = getLoop({ raft: { ...quorum.port, readIndex } });
    run = loop.run();
    const reconnected = loop.observe({ kind: "nodeStatus", nodeId: asId("m1"), state: "ready", message: "" });
    applied.resolve();
    await reconnected;
    await loop.submit(secret("after"), signal);
    expect([...quorum.store.state.nodes()].map(({ status }) => status.state)).toEqual(["ready"]);
  });

  describe("when a node does not reconnect to the new leader", () => {
    let time: number;
    /**
     * Advances to the given time and returns the node states. Uses small steps, so that the loop does not detect a
     * stall.
     */
    const states = async (untilMs: number): Promise<Record<string, string>> => {
      for (; time < untilMs; await loop.submit(secret(`at${time}`), signal)) time += 100;
      return Object.fromEntries([...quorum.store.state.nodes()].map(({ id, status }) => [id, status.state]));
    };
    const succeed = async (options: Partial<LoopOptions>): Promise<void> => {
      for (const id of ["m1", "w1", "w2"] as const) await seen(id);
      loop.stop();
      await run;
      time = 0;
      loop = getLoop({ clock: { now: realClock.now, monotonic: () => time }, ...options });
      run = loop.run();
      await seen("m1");
    };
    const seen = async (id: string): Promise<void> => {
      const nodeId = asId<"node">(id);
      if (quorum.store.state.node(nodeId) === undefined) await loop.submit(getJoin(id), signal);
      loop.recordHeartbeat(nodeId, 1_000);
      await loop.observe({ kind: "nodeStatus", nodeId, state: "ready", message: "", address: "127.0.0.1" });
    };
    const keepAlive = (): void => loop.recordHeartbeat(asId("m1"), 1_000);

    test("marks the node as down within the normal heartbeat timeout", async () => {
      await succeed({ leaderlessMs: 0 });
      expect(await states(2_900)).toEqual({ m1: "ready", w1: "unknown", w2: "unknown" });
      keepAlive();
      expect(await states(3_200)).toEqual({ m1: "ready", w1: "down", w2: "down" });
    });

    test("quadruples the timeout after a period without a leader", async () => {
      await succeed({ leaderlessMs: times.leaderlessBackoffAfterMs + 1 });
      for (const at of [2_800, 5_600, 8_400, 11_200]) {
        keepAlive();
        expect(await states(at)).toEqual({ m1: "ready", w1: "unknown", w2: "unknown" });
      }
      keepAlive();
      expect(await states(12_200)).toEqual({ m1: "ready", w1: "down", w2: "down" });
    });

    test("quadruples the timeout if the node was not connected to the previous leader", async () => {
      await succeed({});
      loop.stop();
      await run;
      time = 0;
      loop = getLoop({ clock: { now: realClock.now, monotonic: () => time } });
      run = loop.run();
      await seen("m1");
      await states(2_900);
      keepAlive();
      expect(await states(5_800)).toEqual({ m1: "ready", w1: "unknown", w2: "unknown" });
    });

    test("waits the full 15 seconds for a node that announced a restart to the previous leader", async () => {
      await succeed({});
      await loop.observe({ kind: "nodeStatus", nodeId: asId("m1"), state: "unknown", message: "skeind is restarting" });
      loop.stop();
      await run;
      loop = getLoop({ clock: { now: realClock.now, monotonic: () => time } });
      run = loop.run();
      await seen("w1");
      expect(await states(14_900)).toMatchObject({ m1: "unknown" });
      expect(await states(15_200)).toMatchObject({ m1: "down" });
    });

    test("does not time out a reconnected node while other nodes are still reconnecting", async () => {
      await succeed({});
      await states(200);
      await seen("w1");
      await states(2_800);
      await seen("w2"); // Reconnecting nodes can delay the heartbeats from nodes that are already connected.
      expect(await states(5_700)).toEqual({ m1: "ready", w1: "ready", w2: "ready" });
      expect(await states(6_000)).toEqual({ m1: "down", w1: "down", w2: "down" });
    });

    test("extends the grace period while other nodes are still reconnecting", async () => {
      await succeed({});
      await states(2_800);
      keepAlive();
      await seen("w1");
      expect(await states(3_700)).toEqual({ m1: "ready", w1: "ready", w2: "unknown" });
      expect(await states(4_000)).toEqual({ m1: "ready", w1: "ready", w2: "down" });
    });
  });
});

test("records a clock jump before it processes an input, and moves the stored times back with the clock", async () => {
  let [offsetMs, setBacks] = [0, 0];
  loop.stop();
  await run;
  loop = getLoop({ clock: { ...realClock, now: () => realClock.now() + offsetMs }, onClockSetBack: () => setBacks++ });
  run = loop.run();
  await loop.submit(secret("before"), signal);
  const { length } = quorum.proposed;
  offsetMs = 1_000 * 86_400_000;
  await loop.submit(secret("ahead"), signal);
  expect(quorum.proposed.slice(length).map((bytes) => decodeEntry(bytes).changes[0]?.table)).toEqual([
    "cluster",
    "secret",
  ]);
  expect([quorum.store.state.cluster()?.clockJumps?.length, setBacks]).toEqual([1, 0]);
  offsetMs = 0;
  expect(loop.hasUnrecordedClockChange()).toBe(true);
  await loop.submit(secret("after"), signal);
  expect([quorum.store.state.cluster()?.clockJumps, setBacks]).toEqual([[], 1]);
  for (const { meta } of quorum.store.state.secrets()) expect(meta.createdAt).toBeLessThanOrEqual(realClock.now());
});

describe("heartbeats", () => {
  test("uses the configured heartbeat period, and increases it for clusters above 1,000 nodes", async () => {
    expect(loop.heartbeatMs).toBe(times.heartbeatMs);
    const names = Array.from({ length: 1_499 }, (_, at) => `w${at}`);
    await Promise.all(names.map((name) => loop.submit(getJoin(name), signal)));
    expect(loop.heartbeatMs).toBe(1_500);
    expect(loop.spreadMs).toBe(9_000);
  });
});

describe("the input queue", () => {
  test("rejects new inputs when the input queue is full", async () => {
    quorum.automatic = false;
    const first = loop.submit(secret("s0"), signal);
    await quorum.arrival();
    const many = Array.from({ length: limits.inboxMax }, (_, at) => loop.submit(secret(`n${at}`), signal));
    const settled = Promise.allSettled(many);
    await expect(loop.submit(secret("more"), signal)).rejects.toMatchObject({ code: "BUSY" });
    loop.stop();
    quorum.commit();
    await first;
    await settled;
  });

  test("drops an input when its caller aborts", async () => {
    quorum.automatic = false;
    const first = loop.submit(secret("s0"), signal);
    await quorum.arrival();
    const controller = new AbortController();
    const gone = loop.submit(secret("gone"), controller.signal);
    controller.abort(new Error("enough"));
    await expect(gone).rejects.toThrow("enough");
    quorum.automatic = true;
    quorum.commit();
    await first;
    await loop.submit(secret("s1"), signal);
    expect([...quorum.store.state.secrets()].map(({ spec }) => spec.Name)).toEqual(["s0", "s1"]);
  });
});

describe("a long planning cycle", () => {
  let attempts: number;

  /** Resolves during a pause of a command that writes the secret "first", pauses, and then writes the secret "last". */
  async function startLongCommand(requestSignal = signal): Promise<{ readonly result: Promise<unknown> }> {
    loop.stop();
    await run;
    let elapsedMs = 0;
    const paused = Promise.withResolvers<void>();
    attempts = 0;
    const long: CommandDefinition<Command> = {
      access: "admin",
      audit: "none",
      *apply(draft, _, context) {
        attempts += 1;
        execute(draft, secret("first"), context);
        paused.resolve();
        for (let pause = 0; pause < 3; pause += 1) {
          elapsedMs += 50;
          yield;
        }
        return execute(draft, secret("last"), context);
      },
    };
    const features = [...managerFeatures, { commands: { long } }];
    loop = getLoop({ features, clock: { ...realClock, monotonic: () => realClock.monotonic() + elapsedMs } });
    run = loop.run();
    const result = loop.submit({ kind: "long" } as unknown as Command, requestSignal); // Only this test defines the command.
    await paused.promise;
    return { result };
  }

  const listSecrets = (): readonly string[] => [...quorum.store.state.secrets()].map(({ spec }) => spec.Name);

  test("lets the event loop run, but no other command", async () => {
    const { result } = await startLongCommand();
    const rival = loop.submit(secret("last"), signal).catch(String);
    await setImmediate();
    expect(listSecrets()).toEqual([]);
    await result;
    expect(await rival).toContain("last already exists");
    expect([listSecrets(), attempts]).toEqual([["first", "last"], 1]);
  });

  test("writes nothing if the leadership ends during a pause", async () => {
    const { result } = await startLongCommand();
    loop.stop();
    await expect(result).rejects.toMatchObject({ code: "NO_LEADER" });
    expect(listSecrets()).toEqual([]);
  });

  test("stops a command whose request is aborted during a pause, and discards its writes", async () => {
    const request = new AbortController();
    const { result } = await startLongCommand(request.signal);
    const next = loop.submit(secret("next"), signal);
    request.abort(new Error("timed out"));
    await expect(result).rejects.toThrow("timed out");
    await next;
    expect([listSecrets(), attempts]).toEqual([["next"], 1]);
  });

  test("starts again if the state changes during a pause", async () => {
    const { result } = await startLongCommand();
    await quorum.port.propose(encodeEntry(1, []));
    await result;
    expect([listSecrets(), attempts]).toEqual([["first", "last"], 2]);
  });
});

function getLoop(options: Partial<LoopOptions>): LeaderLoop {
  return new LeaderLoop({
    features: managerFeatures,
    store: quorum.store,
    raft: quorum.port,
    clock: realClock,
    random: realRandom,
    log: () => undefined,
    leaderlessMs: 0,
    load: () => 0,
    onExpired: () => undefined,
    ...options,
  });
}

function getJoin(id: string): Command {
  return { kind: "joinNode", nodeId: asId(id), role: "worker", availability: "active", dataPathAddress: "127.0.0.1" };
}

function secret(name: string, bytes = 1): Command {
  return { kind: "createSecret", spec: { Name: name, Labels: {}, Data: Buffer.alloc(bytes).toString("base64") } };
}
