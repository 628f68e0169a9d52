import { randomBytes } from "node:crypto";
import { afterEach, beforeEach, expect, test } from "vitest";
import { bytes, eventually, TestCluster, type TestMember, until } from "../test/cluster.ts";
import { NotLeaderError, PeerRemovedError, ProposalTooLargeError } from "./errors.ts";
import { pickElectionTimeout, withDefaults } from "./settings.ts";
import type { RaftOptions } from "./types.ts";

let cluster: TestCluster;

beforeEach(async () => {
  cluster = await TestCluster.create();
});

afterEach(async () => {
  await cluster.close();
});

async function threeMembers(): Promise<readonly [TestMember, TestMember, TestMember]> {
  return [await cluster.bootstrap(), await cluster.join(), await cluster.join()];
}

async function followers(): Promise<readonly TestMember[]> {
  const leader = await cluster.leader();
  return cluster.members.filter((member) => member !== leader && member.node !== undefined);
}

test("elects the sole member of a cluster immediately, and applies its proposals", async () => {
  const member = await cluster.bootstrap();
  const first = await member.running.propose(bytes("a"));
  const second = await member.running.propose(bytes("b"));
  expect(second).toBe(first + 1);
  expect(member.recorder.values).toEqual(["a", "b"]);
  expect(await member.running.readIndex()).toBeGreaterThanOrEqual(second);
});

test("replicates entries to three members, and reports the leader and the member list on each follower", async () => {
  const members = await threeMembers();
  const leader = await cluster.leader();
  await Promise.all(Array.from({ length: 50 }, (_, at) => leader.running.propose(bytes(String(at)))));
  for (const member of members) {
    await eventually(() => member.recorder.values.length === 50, "all entries on all members");
    expect(member.recorder.values).toEqual(leader.recorder.values);
    const status = member.running.status();
    expect(status.leaderAddress).toBe(leader.address);
    expect(status.members.map(({ id, address, learner }) => ({ id, address, learner }))).toEqual(
      members.map(({ id, address }) => ({ id, address, learner: false })),
    );
  }
  expect(leader.running.status().members.every((member) => member.reachable === true)).toBe(true);
});

test("rejects proposals and reads on a follower with an error that identifies the leader", async () => {
  await threeMembers();
  const leader = await cluster.leader();
  const [follower] = await followers();
  await expect(follower?.running.propose(bytes("x"))).rejects.toMatchObject({ leaderAddress: leader.address });
  await expect(follower?.running.readIndex()).rejects.toBeInstanceOf(NotLeaderError);
});

test("makes all earlier writes visible on a follower that has applied the read index", async () => {
  await threeMembers();
  const leader = await cluster.leader();
  const [follower] = await followers();
  for (let write = 0; write < 20; write += 1) {
    await leader.running.propose(bytes(`w${write}`));
    const { id, term } = follower?.running.status() ?? {};
    await follower?.running.applied(await leader.running.readIndex({ reader: { id, term } }));
    expect(follower?.recorder.values.at(-1)).toBe(`w${write}`);
  }
  const waiting = follower?.running.applied(leader.running.status().commitIndex + 1);
  const refused = expect(waiting).rejects.toMatchObject({ code: "STOPPED" });
  await follower?.running.stop();
  await refused;
});

test("does not starve the event loop when a caller immediately retries a rejected call", async () => {
  await threeMembers();
  const leader = await cluster.leader();
  const follower = cluster.members.find(({ id }) => id !== leader.id);
  for (const retry of [() => follower?.running.propose(bytes("x")), () => follower?.running.readIndex()]) {
    let others = 0;
    setImmediate(() => {
      others += 1;
    });
    for (let tries = 0; tries < 3; tries += 1) await expect(retry()).rejects.toMatchObject({ code: "NOT_LEADER" });
    expect(others).toBe(1);
  }
});

test("reports a specific error for each kind of failed proposal", async () => {
  const member = await cluster.bootstrap({ maxProposalBytes: 10 });
  await expect(member.running.propose(new Uint8Array(11))).rejects.toBeInstanceOf(ProposalTooLargeError);
  const signal = AbortSignal.abort(new Error("cancelled by the caller"));
  await expect(member.running.propose(bytes("x"), { signal })).rejects.toThrow("cancelled by the caller");
});

test("replaces a failed leader at default timings, which start an election within two seconds", async () => {
  const [first] = [
    await cluster.bootstrap({ tickMs: 100 }),
    await cluster.join({ tickMs: 100 }),
    await cluster.join({ tickMs: 100 }),
  ];
  await first?.running.propose(bytes("before"));
  const old = await cluster.leader();
  await old.stop();
  const next = await cluster.leader();
  await next.running.propose(bytes("after"));
  const defaults = withDefaults({ id: 1 } as RaftOptions);
  const timeouts = Array.from({ length: 100 }, () => pickElectionTimeout(defaults) * defaults.tickMs);
  expect(Math.max(...timeouts)).toBeLessThan(2_000);
  expect(next.recorder.values).toEqual(["before", "after"]);
});

test("keeps all entries across a cluster restart", async () => {
  const members = await threeMembers();
  const leader = await cluster.leader();
  await leader.running.propose(bytes("a"));
  await leader.running.propose(bytes("b"));
  await Promise.all(members.map((member) => member.stop()));
  await Promise.all(members.map((member) => member.start()));
  const next = await cluster.leader();
  await next.running.propose(bytes("c"));
  for (const member of members) {
    await eventually(() => member.recorder.values.length === 3, "all entries on all members");
    expect(member.recorder.values).toEqual(["a", "b", "c"]);
    expect(member.running.status().members).toHaveLength(3);
  }
});

test("restores the state from a snapshot after a restart and when a new member joins", async () => {
  const options = { snapshotEntries: 20, keepEntries: 5, encryptionKey: randomBytes(32) };
  const first = await cluster.bootstrap(options);
  for (let at = 0; at < 100; at += 1) await first.running.propose(bytes(`value ${at}`));
  const expected = first.recorder.values;
  await first.stop();
  await first.start(options);
  await until(first.running, (status) => status.role === "leader");
  await eventually(() => first.recorder.values.length === 100, "the state before the restart");
  expect(first.recorder.restores).toBe(1);
  expect(first.recorder.values).toEqual(expected);
  const second = await cluster.join({ ...options, encryptionKey: randomBytes(32) });
  await first.running.propose(bytes("later"));
  await eventually(() => second.recorder.values.length === 101, "the state at the new member");
  expect(second.recorder.restores).toBe(1);
  expect(second.recorder.values).toEqual(first.recorder.values);
  await second.stop();
  await expect(second.start({ ...options, encryptionKey: randomBytes(32) })).rejects.toMatchObject({
    code: "KEY_MISSING",
  });
});

test("applies changed snapshot limits at run time", async () => {
  const limits = { snapshotEntries: 1_000, keepEntries: 5 };
  const first = await cluster.bootstrap({ snapshotEntries: 1, logLimits: () => limits });
  const propose = async (count: number): Promise<void> => {
    for (let at = 0; at < count; at += 1) await first.running.propose(bytes(String(at)));
  };
  await propose(30);
  expect(first.lastSnapshot).toBe(0);
  limits.snapshotEntries = 20;
  await propose(1);
  await eventually(() => first.lastSnapshot >= 30, "a snapshot to be taken");
});

test("sends a snapshot to a follower that was offline for a long time", async () => {
  const options = { snapshotEntries: 20, keepEntries: 5, keepBytes: 0 };
  const members = [await cluster.bootstrap(options), await cluster.join(options), await cluster.join(options)];
  const [away] = await followers();
  await away?.stop();
  const leader = await cluster.leader();
  for (let at = 0; at < 60; at += 1) await leader.running.propose(bytes(String(at)));
  await eventually(() => leader.lastSnapshot >= 40, "the log to be compacted");
  await away?.start(options);
  await eventually(() => away?.recorder.values.length === 60, "the member to catch up");
  expect(away?.recorder.restores).toBeGreaterThanOrEqual(1);
  expect(members.every((member) => member.fatal.length === 0)).toBe(true);
});

test("ignores a repeated `addMember` call, and notifies a member when it is removed", async () => {
  const [, , third] = await threeMembers();
  const leader = await cluster.leader();
  const victim = leader === third ? cluster.members[0] : third;
  if (victim === undefined) throw new Error("there are three members");
  await leader.running.addMember({ id: victim.id, address: victim.address });
  await expect(leader.running.addMember({ id: victim.id, address: "elsewhere:1" })).rejects.toThrow("already exists");
  let removed = false;
  victim.running.on("removed", () => {
    removed = true;
  });
  await leader.running.removeMember(victim.id);
  await leader.running.removeMember(victim.id);
  await eventually(() => removed, "the member to be notified of its removal");
  expect(leader.running.status().members).toHaveLength(2);
  await leader.running.propose(bytes("still two"));
});

test("notifies a reconnecting member that it was removed while offline", async () => {
  await threeMembers();
  const [victim] = await followers();
  if (victim === undefined) throw new Error("there are followers");
  await victim.stop();
  await (await cluster.leader()).running.removeMember(victim.id);
  let removed = false;
  const node = await victim.start();
  node.on("removed", () => {
    removed = true;
  });
  await eventually(() => removed, "the member to be notified of its removal");
});

test("transfers leadership when the leader removes itself", async () => {
  await threeMembers();
  const old = await cluster.leader();
  await old.running.removeMember(old.id);
  await old.stop();
  const next = await cluster.leader();
  expect(next.id).not.toBe(old.id);
  expect(next.running.status().members).toHaveLength(2);
  await next.running.propose(bytes("on"));
});

test("transfers leadership to the requested member", async () => {
  await threeMembers();
  const old = await cluster.leader();
  const [successor] = await followers();
  if (successor === undefined) throw new Error("there are followers");
  await old.running.transferLeadership(successor.id);
  expect(old.running.status().leaderId).toBe(successor.id);
  await until(successor.running, (status) => status.role === "leader");
  await successor.running.propose(bytes("mine"));
  await successor.running.transferLeadership();
  expect(successor.running.status().role).toBe("follower");
});

test("updates the address of a member", async () => {
  await threeMembers();
  const leader = await cluster.leader();
  const [moved] = await followers();
  if (moved === undefined) throw new Error("there are followers");
  const address = moved.address.replace("127.0.0.1", "localhost");
  await leader.running.updateMember({ id: moved.id, address });
  for (const member of cluster.members) {
    await until(member.running, (status) =>
      status.members.some((other) => other.id === moved.id && other.address === address),
    );
  }
  await leader.running.propose(bytes("x"));
  await eventually(() => moved.recorder.values.length === 1, "the entry at the new address");
});

test("adds two members concurrently", async () => {
  const first = await cluster.bootstrap();
  const others = [await cluster.prepare(), await cluster.prepare()];
  await Promise.all(others.map((member) => member.start()));
  await Promise.all(others.map(({ id, address }) => first.running.addMember({ id, address })));
  expect(first.running.status().members.map(({ id, learner }) => [id, learner])).toEqual([
    [1, false],
    [2, false],
    [3, false],
  ]);
});

test("allows removing an unreachable learner while `addMember` is pending", async () => {
  const first = await cluster.bootstrap();
  const joining = first.running.addMember({ id: 9, address: "127.0.0.1:1" });
  const outcome = expect(joining).rejects.toMatchObject({ code: "MEMBER_UNKNOWN" });
  await until(first.running, (status) => status.members.length === 2);
  await first.running.removeMember(9);
  await outcome;
  expect(first.running.status().members).toHaveLength(1);
});

test("ignores messages from an unauthorized peer", async () => {
  const refused: number[] = [];
  const first = await cluster.bootstrap({
    authorize: (_call, from) => {
      refused.push(from);
      throw new Error("untrusted certificate");
    },
  });
  const untrusted = await cluster.prepare();
  await untrusted.start();
  const controller = new AbortController();
  const joining = first.running.addMember(untrusted, { signal: controller.signal });
  const outcome = expect(joining).rejects.toThrow("cancelled");
  await eventually(() => refused.includes(untrusted.id), "the unauthorized peer to be rejected");
  controller.abort(new Error("cancelled"));
  await outcome;
  expect(first.running.status().members.find(({ id }) => id === untrusted.id)?.learner).toBe(true);
});

test("rejects a peer with a removal notice when `authorize` reports that the peer was removed", async () => {
  const members = await threeMembers();
  const [victim] = await followers();
  if (victim === undefined) throw new Error("two of three follow");
  let removed = false;
  const authorize = (_call, from) => {
    if (from === victim.id) throw new PeerRemovedError(from);
  };
  for (const member of members.filter((item) => item !== victim)) {
    await member.stop();
    await member.start({ authorize });
  }
  victim.running.on("removed", () => {
    removed = true;
  });
  await eventually(() => removed, "the member to be notified of its removal");
});

test("stops the member when the state machine throws", async () => {
  const member = await cluster.bootstrap();
  member.recorder.apply = () => {
    throw new Error("cannot apply");
  };
  await expect(member.running.propose(bytes("x"))).rejects.toMatchObject({ code: "OUTCOME_UNKNOWN" });
  expect(member.fatal.map((error) => error.message)).toEqual(["cannot apply"]);
  await expect(member.running.propose(bytes("y"))).rejects.toMatchObject({ code: "STOPPED" });
});

test("rejects all pending calls when the member stops", async () => {
  await threeMembers();
  const leader = await cluster.leader();
  await Promise.all(cluster.members.filter((member) => member !== leader).map((member) => member.stop()));
  const outcomes = Promise.allSettled([leader.running.propose(bytes("x")), leader.running.readIndex()]);
  await leader.stop();
  expect((await outcomes).map(({ status }) => status)).toEqual(["rejected", "rejected"]);
});

test("lets the leader of a busy two-member cluster remove itself", async () => {
  const first = await cluster.bootstrap();
  const second = await cluster.join();
  const load = Promise.allSettled(Array.from({ length: 200 }, (_, at) => first.running.propose(bytes(String(at)))));
  await first.running.removeMember(first.id);
  await first.stop();
  await load;
  await until(second.running, (status) => status.role === "leader" && status.members.length === 1);
  await second.running.propose(bytes("alone"));
  expect(second.recorder.values.at(-1)).toBe("alone");
});

test("transfers leadership from a removed leader only after the followers have applied the removal", async () => {
  await threeMembers();
  const old = await cluster.leader();
  let isDone = false;
  const load = async (): Promise<void> => {
    // Ignore rejected proposals. The test only needs the log to have some entries right after the removal entry.
    while (!isDone) await old.running.propose(bytes("x")).catch(() => undefined);
  };
  const loads = Array.from({ length: 20 }, load);
  await old.running.removeMember(old.id);
  isDone = true;
  await Promise.all(loads);
  await old.stop();
  const next = await cluster.leader();
  await next.running.propose(bytes("on"));
  expect(next.running.status().members).toHaveLength(2);
});
