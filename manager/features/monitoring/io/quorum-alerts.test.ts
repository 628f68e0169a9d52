import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { asId } from "../../../../model/shared/id.ts";
import { FakeManager, sample } from "../../../api/test/fake-manager.ts";
import type { MonitorStatus } from "../../../io/monitor.ts";
import { QuorumAlertFile } from "./quorum-alert-file.ts";
import { QuorumAlerts } from "./quorum-alerts.ts";

interface TestManager {
  readonly alerts: QuorumAlerts;
  leaderlessSince: number | undefined;
  canPost: boolean;
  onPost?: () => void;
  status?: Partial<MonitorStatus>;
}

const members = [1, 2, 3, 4, 5].map((id) => ({ id, address: `m${id}`, learner: false }));
const signal = new AbortController().signal;
let rows: FakeManager;
let running: Map<string, TestManager>;
let sent: string[];
let now: number;
let directory: string;

async function start(id: number, leaderlessSince?: number): Promise<TestManager> {
  const manager: TestManager = {
    leaderlessSince,
    canPost: true,
    alerts: new QuorumAlerts({
      view: () => rows.view(),
      status: () => ({
        id,
        members,
        role: "follower",
        appliedIndex: 0,
        lastEntry: { term: 1, index: 99 },
        ...manager.status,
      }),
      leaderlessSince: () => manager.leaderlessSince,
      ping: async (address) => {
        const peer = running.get(address);
        if (peer === undefined) throw new Error("unreachable");
        const leaderAddress = peer.leaderlessSince === undefined ? "leader" : "";
        return { leaderAddress, quorumAlertIds: [...peer.alerts.notifiedIds] };
      },
      post: async ({ body }) => {
        manager.onPost?.();
        if (!manager.canPost) throw new Error("no route to host");
        sent.push(`m${id}: ${JSON.parse(body).text}`);
      },
      file: new QuorumAlertFile(join(directory, `m${id}`), asId("cluster")),
      clock: { now: () => now, monotonic: () => now },
      log: () => undefined,
    }),
  };
  await manager.alerts.load();
  running.set(`m${id}`, manager);
  return manager;
}

/** Runs the checks of all managers concurrently for this long, and returns the messages that were sent. */
async function watch(seconds: number): Promise<readonly string[]> {
  for (const end = now + seconds * 1_000; now < end; now += 5_000)
    await Promise.all([...running.values()].map(({ alerts }) => alerts.check(signal)));
  return sent.splice(0);
}

function restoreQuorum(): void {
  for (const manager of running.values()) manager.leaderlessSince = undefined;
}

beforeEach(() => {
  [rows, running, sent, now] = [new FakeManager(), new Map(), [], sample.at];
  directory = mkdtempSync(join(tmpdir(), "skein-quorum-"));
  const meta = { version: 1, createdAt: 0, updatedAt: 0 };
  rows.put("cluster", sample.cluster());
  rows.put("alert", { id: asId("a"), meta, url: "http://127.0.0.1/hook", format: "json", told: [], isGreeted: true });
});
afterEach(() => rmSync(directory, { recursive: true }));

const lost = (sender: string) => expect.stringMatching(new RegExp(`^${sender}: The cluster has lost quorum`));
const resolved = (sender: string) => expect.stringMatching(new RegExp(`^${sender}: Resolved after .* lost quorum$`));

test("sends only one alert and one resolution when two managers survive", async () => {
  await start(2, now);
  await start(4, now);
  const messages = await watch(600);
  expect(messages).toEqual([lost("m2")]);
  expect(messages[0]).toContain("2 of 5 managers, including itself, and quorum requires 3. Unreachable: m1, m3, m5.");
  restoreQuorum();
  expect(await watch(600)).toEqual([resolved("m2")]);
});

test("does not claim a loss of quorum when the other managers could have one", async () => {
  await start(2, now);
  expect(await watch(600)).toEqual([expect.stringContaining("The cluster has lost quorum, or m2 is cut off")]);
});

test("sends no alert for repeated elections that each take less than 30 seconds", async () => {
  const manager = await start(1);
  for (let round = 0; round < 5; round += 1) {
    manager.leaderlessSince = now;
    expect(await watch(25)).toEqual([]);
    restoreQuorum();
    expect(await watch(10)).toEqual([]);
  }
});

test("gives a booting cluster two minutes to elect a leader before it sends an alert", async () => {
  await start(1, Number.NEGATIVE_INFINITY);
  await start(2, Number.NEGATIVE_INFINITY);
  expect(await watch(120)).toEqual([]);
  expect(await watch(600)).toEqual([lost("m1")]);
});

test("names the hung disk of a single manager, but ignores a leader that is only busy", async () => {
  const manager = await start(1);
  const apply = (index: number): void => {
    const self = { id: 1, address: "m1", learner: false, reachable: true };
    manager.status = { role: "leader", members: [self], appliedIndex: index, matchIndexes: { 1: index } };
  };
  for (const index of [1, 2, 3]) {
    apply(index);
    expect(await watch(25)).toEqual([]);
  }
  expect(await watch(600)).toEqual([expect.stringContaining("The disk on m1 is not responding")]);
  apply(99);
  expect(await watch(600)).toEqual([resolved("m1")]);
});

test("sends no alert if another manager has a leader", async () => {
  await start(1, now);
  await start(2);
  expect(await watch(600)).toEqual([]);
});

test("sends the alert from the second surviving manager if the first cannot reach the webhook", async () => {
  const first = await start(1, now);
  first.canPost = false;
  await start(2, now);
  expect(await watch(60)).toEqual([lost("m2")]);
  first.canPost = true;
  expect(await watch(600)).toEqual([]);
});

test("retries the alert and its resolution until the webhook accepts them", async () => {
  const manager = await start(1, now);
  for (const expected of [lost("m1"), resolved("m1")]) {
    manager.canPost = false;
    expect(await watch(120)).toEqual([]);
    manager.canPost = true;
    expect(await watch(600)).toEqual([expected]);
    restoreQuorum();
  }
});

test("sends the resolution exactly once when the manager that sent the alert restarts", async () => {
  await start(1, now);
  await start(2, now);
  expect(await watch(60)).toEqual([lost("m1")]);
  await start(1, Number.NEGATIVE_INFINITY);
  expect(await watch(60)).toEqual([]);
  restoreQuorum();
  expect(await watch(60)).toEqual([resolved("m1")]);
  await start(1);
  expect(await watch(60)).toEqual([]);
});

test.each(["{", JSON.stringify({ clusterId: "other", since: 1, alertIds: ["a"] })])(
  "ignores a stored alert that is invalid or belongs to another cluster: %s",
  async (text) => {
    writeFileSync(join(directory, "m1"), text);
    await start(1);
    expect(await watch(60)).toEqual([]);
  },
);

test("sends nothing to a heartbeat URL when quorum is lost", async () => {
  for (const alert of [...rows.view().alerts()]) rows.put("alert", { ...alert, format: "heartbeat" });
  const post = vi.fn();
  Object.assign(await start(1, now), { onPost: post });
  await watch(300);
  expect(post).not.toHaveBeenCalled();
});

test.each([
  ["the leader is down", {}, "has no vote, and cannot reach the leader m1"],
  ["the leader was restored", { conflict: { outdatedId: 1, newerId: 2 } }, "m1 has an older cluster state than m2"],
])("a manager without a vote advises a failover when %s", async (_, status, cause) => {
  const pair = members.slice(0, 2).map((member) => ({ ...member, learner: member.id === 2 }));
  (await start(2, now)).status = { members: pair, ...status };
  const [message, ...others] = await watch(60);
  for (const text of [cause, "skein swarm failover"]) expect(message).toContain(text);
  expect(others).toEqual([]);
});
