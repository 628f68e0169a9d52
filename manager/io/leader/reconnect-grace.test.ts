import { expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { ReconnectGrace } from "./reconnect-grace.ts";

const [a, b, c] = [asId<"node">("a"), asId<"node">("b"), asId<"node">("c")];

function createGrace(): ReconnectGrace {
  return new ReconnectGrace([a, b, c], {
    now: 100,
    timeoutMs: 3_000,
    quietMs: 1_000,
    graceMs: 3_000,
    timeoutMsMax: 5_000,
  });
}

test("reports each missing node once when the grace period ends", () => {
  const grace = createGrace();
  grace.markReconnected(b, 200);
  expect(grace.next).toBe(3_100);
  expect(grace.takeMissing(3_099)).toEqual([]);
  expect(grace.takeMissing(3_100)).toEqual([a, c]);
  expect(grace.takeMissing(9_999)).toEqual([]);
  expect(grace.next).toBe(Number.POSITIVE_INFINITY);
});

test("extends the grace period while nodes reconnect or the leader is busy", () => {
  const grace = createGrace();
  grace.markReconnected(a, 3_000);
  expect(grace.next).toBe(4_000);
  grace.markReconnected(a, 3_900); // A second heartbeat from the same node does not extend the grace period.
  expect(grace.next).toBe(4_000);
  grace.markBusy(3_950);
  expect(grace.next).toBe(4_950);
  grace.markBusy(4_900);
  expect(grace.next).toBe(5_100);
  expect(grace.takeMissing(5_100)).toEqual([b, c]);
});

test("extends the grace period further while most nodes are missing", () => {
  const nodes = Array.from({ length: 40 }, (_, at) => asId<"node">(`n${at}`));
  const times = { now: 0, timeoutMs: 3_000, quietMs: 1_000, graceMs: 3_000, timeoutMsMax: 30_000 };
  const [early, late] = [new ReconnectGrace(nodes, times), new ReconnectGrace(nodes, times)];
  for (const node of nodes.slice(0, 19)) early.markReconnected(node, 2_500);
  for (const node of nodes.slice(0, 20)) late.markReconnected(node, node === nodes[19] ? 2_500 : 0);
  expect([early.next, late.next]).toEqual([5_500, 3_500]);
});

test("suspends heartbeat timeouts after each reconnect", () => {
  const grace = createGrace();
  expect(grace.suppressExpiryUntil).toBe(Number.NEGATIVE_INFINITY);
  grace.markReconnected(a, 200);
  grace.markReconnected(a, 900);
  grace.markBusy(950);
  expect(grace.suppressExpiryUntil).toBe(3_200);
});

test("ends the grace period when all nodes have reconnected", () => {
  const grace = createGrace();
  for (const node of [a, b, c]) grace.markReconnected(node, 200);
  expect(grace.next).toBe(Number.POSITIVE_INFINITY);
});

test("extends the grace period by the time that the process was stalled", () => {
  const grace = createGrace();
  grace.postpone(10_000);
  expect(grace.takeMissing(13_099)).toEqual([]);
  expect(grace.takeMissing(13_100)).toEqual([a, b, c]);
});
