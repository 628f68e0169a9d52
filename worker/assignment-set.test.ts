import { expect, test } from "vitest";
import { asId } from "../model/shared/id.ts";
import { type AssignmentItem, type Assignments, getItemKey } from "../model/task/assignment.ts";
import { type AssignmentPart, AssignmentReader } from "./assignment-set.ts";
import { sampleTask } from "./test/sample.ts";

const createReader = (...ids: string[]): Assignments => new Map(ids.map((id) => [`task/${id}`, sampleTask(id)]));
const part = (complete: boolean, last: boolean, ...steps: AssignmentPart["steps"]): AssignmentPart => ({
  complete,
  last,
  kept: [],
  steps,
});
const keys = (assignments: Assignments | undefined): string[] | undefined => assignments && [...assignments.keys()];

test("replaces all assignments when a complete set arrives", () => {
  const reader = new AssignmentReader();
  const before = createReader("old");
  expect(reader.read(before, part(true, false, { put: [sampleTask("a")], drop: [] }))).toBe(undefined);
  const after = reader.read(before, part(true, true, { put: [sampleTask("b")], drop: [] }));
  expect(keys(after)).toEqual(["task/a", "task/b"]);
});

test("applies a delta to the current assignments", () => {
  const reader = new AssignmentReader();
  const changed = sampleTask("a", { desiredState: "shutdown" });
  const delta = part(false, true, { put: [changed, sampleTask("c")], drop: ["task/b"] });
  const after = reader.read(createReader("a", "b"), delta);
  expect(keys(after)).toEqual(["task/a", "task/c"]);
  expect(after?.get(getItemKey(changed))).toBe(changed);
});

test("applies the later change when two changes have the same key", () => {
  const changed = sampleTask("a", { desiredState: "shutdown" });
  const both = part(false, true, { put: [sampleTask("a")], drop: [] }, { put: [changed], drop: [] });
  expect(new AssignmentReader().read(createReader(), both)?.get(getItemKey(changed))).toBe(changed);
});

test("does not apply the same changes twice", () => {
  const reader = new AssignmentReader();
  reader.read(createReader(), part(true, true, { put: [sampleTask("a")], drop: ["task/x"] }));
  expect(keys(reader.read(createReader("x"), part(false, true)))).toEqual(["task/x"]);
});

const peer = (id: string, slice = 1): AssignmentItem => ({
  kind: "peer",
  nodeId: asId(id),
  slice,
  dataPathAddress: "",
});
const hostPort: AssignmentItem = {
  kind: "port",
  protocol: "tcp",
  publishedPort: 80,
  mode: "host",
  serviceId: asId("s"),
  backends: [],
};
const setOf = (...items: AssignmentItem[]): Assignments => new Map(items.map((item) => [getItemKey(item), item]));

test("keeps a bucket of assignments only if the leader confirms that it is unchanged", () => {
  const held = setOf(sampleTask("a"), peer("1a"), peer("1b"), hostPort);
  // After this session began, the previous leader assigned more items. The new leader has not seen these items.
  const current = setOf(sampleTask("a"), peer("1a", 2), peer("2a"), peer("1b"), hostPort);
  const kept = { ...part(true, false, { put: [sampleTask("b")], drop: [] }), kept: ["peer/a", "port/0"] };
  const reader = new AssignmentReader(held);
  expect(reader.read(current, kept)).toBe(undefined);
  const after = reader.read(current, part(true, true));
  expect(after).toEqual(setOf(peer("1a"), sampleTask("b")));
  expect(keys(reader.read(after ?? new Map(), part(true, true)))).toEqual([]);
});

test("resumes an interrupted assignment transfer in the next session", () => {
  const current = createReader("old");
  const first = new AssignmentReader(current);
  first.read(current, part(true, false, { put: [sampleTask("a"), sampleTask("b")], drop: [] }));
  const received = first.withPartiallyReceivedItems(current);
  expect(keys(received)).toEqual(["task/old", "task/a", "task/b"]);
  const rest = { ...part(true, true, { put: [sampleTask("c")], drop: [] }), kept: ["task/a"] };
  expect(keys(new AssignmentReader(received).read(current, rest))).toEqual(["task/a", "task/c"]);
});

test("reuses unchanged items when a second complete set arrives", () => {
  const reader = new AssignmentReader();
  reader.read(createReader(), part(true, true));
  expect(keys(reader.read(createReader("a", "b"), { ...part(true, true), kept: ["task/b"] }))).toEqual(["task/b"]);
});
