import { expect, test } from "vitest";
import { asId } from "../../base/id.ts";
import { RollCall } from "./roll-call.ts";

const [a, b, c] = [asId<"node">("a"), asId<"node">("b"), asId<"node">("c")];

function rollCall(): RollCall {
  return new RollCall([a, b, c], { now: 100, patienceMs: 3_000, quietMs: 1_000, graceMs: 3_000, patienceMsMax: 5_000 });
}

test("reports each missing node once when the grace period ends", () => {
  const call = rollCall();
  call.came(b, 200);
  expect(call.next).toBe(3_100);
  expect(call.takeMissing(3_099)).toEqual([]);
  expect(call.takeMissing(3_100)).toEqual([a, c]);
  expect(call.takeMissing(9_999)).toEqual([]);
  expect(call.next).toBe(Number.POSITIVE_INFINITY);
});

test("extends the grace period, up to a limit, while nodes reconnect or the leader is busy", () => {
  const call = rollCall();
  call.came(a, 3_000);
  expect(call.next).toBe(4_000);
  call.came(a, 3_900); // A second heartbeat from the same node does not extend the grace period.
  expect(call.next).toBe(4_000);
  call.busy(3_950);
  expect(call.next).toBe(4_950);
  call.busy(4_900);
  expect(call.next).toBe(5_100);
  expect(call.takeMissing(5_100)).toEqual([b, c]);
});

test("waits longer after each reconnect while more than half of the nodes are missing", () => {
  const nodes = Array.from({ length: 40 }, (_, at) => asId<"node">(`n${at}`));
  const times = { now: 0, patienceMs: 3_000, quietMs: 1_000, graceMs: 3_000, patienceMsMax: 30_000 };
  const [early, late] = [new RollCall(nodes, times), new RollCall(nodes, times)];
  for (const node of nodes.slice(0, 19)) early.came(node, 2_500);
  for (const node of nodes.slice(0, 20)) late.came(node, node === nodes[19] ? 2_500 : 0);
  expect([early.next, late.next]).toEqual([5_500, 3_500]);
});

test("suppresses lease expiry after each reconnect, but not after an ordinary heartbeat", () => {
  const call = rollCall();
  expect(call.sparesUntil).toBe(Number.NEGATIVE_INFINITY);
  call.came(a, 200);
  call.came(a, 900);
  call.busy(950);
  expect(call.sparesUntil).toBe(3_200);
});

test("ends when all nodes have reconnected", () => {
  const call = rollCall();
  for (const node of [a, b, c]) call.came(node, 200);
  expect(call.next).toBe(Number.POSITIVE_INFINITY);
});

test("extends the grace period by the time that the process was stalled", () => {
  const call = rollCall();
  call.postpone(10_000);
  expect(call.takeMissing(13_099)).toEqual([]);
  expect(call.takeMissing(13_100)).toEqual([a, b, c]);
});
