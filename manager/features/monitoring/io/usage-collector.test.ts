import { beforeEach, expect, test } from "vitest";
import { asId } from "../../../../model/shared/id.ts";
import { maxSeries, minuteMs, UsageHistory } from "../../../../model/usage/history.ts";
import { buildUsage } from "../../../../model/usage/track.ts";
import type { Span } from "../../../../model/usage/usage.ts";
import type { UsageSubject } from "../../../api/backend.ts";
import { VirtualLeader } from "../../../io/controller/test/virtual-leader.ts";
import { TestLeader } from "../../../plan/scenario/leader.ts";
import { createUsageController, UsageCollector } from "./usage-collector.ts";

let now: number;
let nodes: Map<string, FakeNode>;
let w1: FakeNode;
beforeEach(() => {
  now = 1_800_000_004_000;
  w1 = new FakeNode();
  nodes = new Map([["w1", w1]]);
});

class FakeNode {
  history = new UsageHistory();
  /** The CPU usage in cores of each task of the service "web". */
  tasks: Readonly<Record<string, number>> = { t1: 2 };
  aheadMs = 0;
  readonly replyBytes: number[] = [];
  supports = (): boolean => true;
  sendQuery = async (_: string, since: unknown): Promise<unknown> => {
    const reply = { now: now + this.aheadMs, series: this.history.pack(Number(since)) };
    this.replyBytes.push(JSON.stringify(reply).length);
    return reply;
  };
}

function newLeader(): UsageCollector {
  return new UsageCollector({
    nodes: () => [asId("w1"), asId("w2")],
    queryClientOf: (id) => nodes.get(id),
    clock: { now: () => now },
  });
}

async function pass(minutes: number, leader?: UsageCollector): Promise<void> {
  for (let minute = 0; minute < minutes; minute += 1) {
    now += minuteMs;
    for (const { history, tasks, aheadMs } of nodes.values()) {
      history.record(
        now + aheadMs,
        Object.entries(tasks).map(([task, cores]) => ({ task, service: "web", usage: buildUsage(() => cores) })),
      );
    }
    await leader?.collect();
  }
}

async function cores(leader: UsageCollector, span: Span, subject: UsageSubject = { service: asId("web") }) {
  return (await leader.chart(subject, span)).steps.map((step) => step?.cpu);
}

test("stores a day of usage history in under 4 KB per task", async () => {
  const leader = newLeader();
  await pass(2_000, leader);
  expect(Math.max(...w1.replyBytes)).toBeLessThan(300);
  for (const one of [leader, newLeader()]) {
    expect(await cores(one, "day")).toEqual(Array(96).fill(2));
    expect(await cores(one, "hour")).toEqual(Array(60).fill(2));
  }
  expect(w1.replyBytes).toHaveLength(2_001);
  expect(w1.replyBytes.at(-1)).toBeLessThan(4_000);
});

test("sends only one usage history request at a time", async () => {
  await pass(5);
  const { sendQuery } = w1;
  const transfer = Promise.withResolvers<void>();
  w1.sendQuery = (topic, since) => sendQuery(topic, since).then((reply) => transfer.promise.then(() => reply));
  const leader = newLeader();
  const first = leader.collect();
  await pass(1);
  const second = leader.collect();
  transfer.resolve();
  await Promise.all([first, second]);
  expect(w1.replyBytes).toHaveLength(1);
});

test("does not double-count a service's usage during an update", async () => {
  nodes.set("w2", Object.assign(new FakeNode(), { tasks: { t2: 1 } }));
  await pass(5);
  w1.tasks = { t3: 2 };
  await pass(10);
  expect((await cores(newLeader(), "day")).slice(-2)).toEqual([undefined, 3]);
  expect((await cores(newLeader(), "day", { node: asId("w1"), task: asId("t1") })).at(-1)).toBe(2);
});

test("keeps the usage history on the leader when the node loses its own copy", async () => {
  const leader = newLeader();
  await pass(2, leader);
  w1.history = new UsageHistory();
  await pass(1, leader);
  nodes.clear();
  await pass(1, leader);
  expect((await cores(leader, "hour")).slice(-5)).toEqual([undefined, 2, 2, 2, undefined]);
  expect((await leader.machines()).size).toBe(0);
});

test("tolerates a node whose clock jumps or is wrong by a year", async () => {
  const leader = newLeader();
  for (const days of [365, -365, 0]) {
    w1.aheadMs = days * 1_440 * minuteMs;
    await pass(2, leader);
    expect((await cores(leader, "hour")).slice(-2)).toEqual([2, 2]);
  }
});

test("ignores an invalid reply without affecting the metrics of other nodes", async () => {
  nodes.set("w2", Object.assign(new FakeNode(), { sendQuery: async () => ({ now: -1, series: 7 }) }));
  await pass(1);
  expect((await cores(newLeader(), "hour")).at(-1)).toBe(2);
});

test("evicts the oldest terminated tasks when the history is full", async () => {
  await pass(15);
  w1.tasks = Object.fromEntries(Array.from({ length: maxSeries }, (_, at) => [`new${at}`, 1]));
  await pass(1);
  expect((await cores(newLeader(), "hour")).slice(-2)).toEqual([undefined, maxSeries]);
});

test("collects once a minute, after the nodes have taken their samples", async () => {
  const world = Object.assign(new TestLeader(), { now });
  const offsets: number[] = [];
  const collect = async (): Promise<void> => void offsets.push(world.now % minuteMs);
  await new VirtualLeader(world, ({ clock }) => [createUsageController(clock, { collect })]).clock.advance(
    3 * minuteMs,
  );
  expect(offsets).toEqual([3_250, 3_250, 3_250]);
});
