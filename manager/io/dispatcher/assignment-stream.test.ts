import { expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { limits } from "../../../model/shared/limit.ts";
import { type AssignmentItem, getItemKey } from "../../../model/task/assignment.ts";
import { v1 } from "../../../proto/rpc.ts";
import { digestSharedBuckets } from "../../../worker/io/session/bucket-digests.ts";
import type { DesiredAssignments } from "../../assign/assigner.ts";
import { SharedPart } from "../../assign/shared-part.ts";
import { AssignmentStream } from "./assignment-stream.ts";

const peer = (id: string, dataPathAddress = "10.0.0.1"): AssignmentItem => ({
  kind: "peer",
  nodeId: asId(id),
  slice: 1,
  dataPathAddress,
});
const setOf = (...items: AssignmentItem[]): DesiredAssignments => {
  return { own: new Map(items.map((item) => [getItemKey(item), item])), shared: [] };
};
const shown = (stream: AssignmentStream, wanted: DesiredAssignments) =>
  stream
    .next(wanted)
    .map(({ complete, last, put, drop }) => ({ complete, last, put: put?.map(({ key }) => key), drop }));

test("sends the full set of assignments first, followed by deltas", () => {
  const stream = new AssignmentStream();
  expect(shown(stream, setOf())).toEqual([{ complete: true, last: true, put: [], drop: [] }]);
  expect(shown(stream, setOf(peer("a"), peer("b")))).toEqual([
    { complete: false, last: true, put: ["peer/a", "peer/b"], drop: [] },
  ]);
  expect(shown(stream, setOf(peer("a"), peer("b")))).toEqual([]);
  expect(shown(stream, setOf(peer("b", "10.0.0.2")))).toEqual([
    { complete: false, last: true, put: ["peer/b"], drop: ["peer/a"] },
  ]);
});

const sharing = (part: SharedPart, ...own: AssignmentItem[]): DesiredAssignments => ({
  ...setOf(...own),
  shared: [part],
});
const groupsOf = (stream: AssignmentStream, wanted: DesiredAssignments) =>
  stream.next(wanted).flatMap(({ shared }) => shared.map((bytes) => v1.AssignmentGroup.decode(bytes)));
const keysIn = (groups: ReturnType<typeof groupsOf>) =>
  groups.map(({ put, drop }) => ({ put: put?.map(({ key }) => key), drop }));

test("encodes shared assignments and their deltas once for all workers", () => {
  const part = new SharedPart();
  for (const id of ["a", "b", "c"]) part.put(peer(id));
  const [one, other] = [new AssignmentStream(), new AssignmentStream()];
  const [first = [], second] = [one, other].map((stream) => stream.next(sharing(part))[0]?.shared);
  expect(keysIn(first.map((bytes) => v1.AssignmentGroup.decode(bytes)))).toEqual([
    { put: ["peer/a"], drop: [] },
    { put: ["peer/b"], drop: [] },
    { put: ["peer/c"], drop: [] },
  ]);
  expect(second?.map((bytes, at) => bytes === first[at])).toEqual([true, true, true]);
  part.drop("peer/a");
  part.put(peer("b", "10.0.0.2"));
  const [third, fourth] = [one, other].map((stream) => stream.next(sharing(part))[0]?.shared[0]);
  expect(keysIn([v1.AssignmentGroup.decode(third ?? new Uint8Array())])).toEqual([
    { put: ["peer/b"], drop: ["peer/a"] },
  ]);
  expect(fourth).toBe(third);
  expect(one.next(sharing(part))).toEqual([]);
});

test("prefers a node-specific assignment to a shared assignment with the same key", () => {
  const part = new SharedPart();
  part.put(peer("a"));
  const own = peer("a", "10.0.0.9");
  const stream = new AssignmentStream();
  expect(shown(stream, sharing(part, own))).toMatchObject([{ put: ["peer/a"] }]);
  part.put(peer("a", "10.0.0.2"));
  expect(shown(stream, sharing(part, own))).toMatchObject([{ put: ["peer/a"] }]);
  const [back] = stream.next(sharing(part));
  expect(Buffer.from(back?.put[0]?.item ?? []).toString()).toContain("10.0.0.2");
});

test("removes a whole set of shared assignments when a worker no longer needs the set", () => {
  const part = new SharedPart();
  for (const id of ["a", "b"]) part.put(peer(id));
  const stream = new AssignmentStream();
  stream.next(sharing(part));
  part.drop("peer/b");
  expect(shown(stream, setOf())).toMatchObject([{ put: [], drop: ["peer/a", "peer/b"] }]);
});

test("sends a reconnecting worker only the assignment buckets that differ", () => {
  const [before, after] = [new SharedPart(), new SharedPart()];
  for (const id of ["1a", "2a", "1b", "1c"]) before.put(peer(id));
  // The current assignments differ from the worker's copy: they are in a different order, 1a has been removed, and 3b
  // is new.
  for (const id of ["1c", "1b", "2a", "3b"]) after.put(peer(id));
  const held = new Map(
    [...before.keys()].flatMap((key) => Object.entries({ [key]: before.get(key)?.item ?? peer("") })),
  );
  const stream = new AssignmentStream(digestSharedBuckets(held));
  const [all, ...others] = stream.next(sharing(after));
  expect({ complete: all?.complete, kept: all?.kept, others }).toEqual({
    complete: true,
    kept: ["peer/c"],
    others: [],
  });
  expect(keysIn((all?.shared ?? []).map((bytes) => v1.AssignmentGroup.decode(bytes)))).toEqual([
    { put: ["peer/1b", "peer/3b"], drop: [] },
    { put: ["peer/2a"], drop: [] },
  ]);
  after.put(peer("1c", "10.0.0.2"));
  expect(keysIn(groupsOf(stream, sharing(after)))).toEqual([{ put: ["peer/1c"], drop: [] }]);
});

test("does not reuse the initial digests from a worker for a later full resync", () => {
  const part = new SharedPart();
  part.put(peer("a"));
  const stream = new AssignmentStream(digestSharedBuckets(new Map([["peer/a", peer("a")]])));
  expect(stream.next(sharing(part))[0]?.kept).toEqual(["peer/a"]);
  for (let at = 0; at < 25_000; at += 1) part.put(peer("b", String(at)));
  const [all] = stream.next(sharing(part));
  expect([all?.complete, all?.kept, all?.shared.length]).toEqual([true, [], 2]);
});

test("sends the full set of assignments to a worker that is too far behind", () => {
  const part = new SharedPart();
  const stream = new AssignmentStream();
  stream.next(sharing(part));
  for (let at = 0; at < 25_000; at += 1) part.put(peer("a", String(at)));
  const [all] = stream.next(sharing(part));
  expect(all?.complete).toBe(true);
});

test("splits a large assignment set into several messages", () => {
  const count = limits.assignmentsPerMessageMax + 1;
  const all = setOf(...Array.from({ length: count }, (_, at) => peer(String(at))));
  const parts = shown(new AssignmentStream(), all);
  expect(parts.map(({ last, put }) => [last, put?.length])).toEqual([
    [false, limits.assignmentsPerMessageMax],
    [true, 1],
  ]);
});

test("counts shared assignments towards the per-message limit", () => {
  const part = new SharedPart();
  for (let at = 0; at <= limits.assignmentsPerMessageMax; at += 1) part.put(peer(String(at)));
  const parts = new AssignmentStream().next(sharing(part, peer("own")));
  expect(parts.map(({ last, shared, put }) => [last, shared.length, put.length])).toEqual([
    [false, 9, 0],
    [true, 1, 1],
  ]);
});

test("splits large assignments across several messages based on their size", () => {
  const large = (id: string): AssignmentItem => peer(id, "x".repeat(3_000_000));
  expect(shown(new AssignmentStream(), setOf(large("a"), large("b"))).map(({ put }) => put)).toEqual([
    ["peer/a"],
    ["peer/b"],
  ]);
});
