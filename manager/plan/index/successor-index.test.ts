import { expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import type { Task } from "../../../model/task/task.ts";
import { sampleNode, sampleSpec, sampleTask } from "../../../scheduler/test/sample.ts";
import { createState } from "../../store/state.ts";
import { ClusterIndex } from "./cluster-index.ts";
import { SuccessorIndex } from "./successor-index.ts";

const old = sampleTask("old", { state: "running", node: "w1", spec: reserving(2) });
const next = successor("next");

function reserving(cpus: number) {
  return sampleSpec({ Resources: { Reservations: { NanoCPUs: cpus } } });
}

function successor(id: string, part: Parameters<typeof sampleTask>[1] = {}): Task {
  return sampleTask(id, { desiredState: "ready", startAfterTask: old.id, origin: "update", ...part });
}

/**
 * Writes these tasks in order to a new cluster index, and returns the counts from that index. Predecessors are looked
 * up among all given tasks, including tasks that have not been written yet.
 */
function counted(...rows: readonly Task[]) {
  const clusterIndex = new ClusterIndex(createState());
  clusterIndex.changeNode(asId("w1"), sampleNode("w1"));
  clusterIndex.changeNode(asId("w2"), sampleNode("w2"));
  clusterIndex.rows = { task: (id) => rows.findLast((row) => row.id === id) };
  const serviceLoad = clusterIndex.serviceLoad(createState(), asId("web"));
  const known = new Map<string, Task>();
  for (const row of rows) {
    clusterIndex.changeTask(known.get(row.id), row);
    known.set(row.id, row);
  }
  const of = (node: "w1" | "w2") => {
    const load = clusterIndex.fleet.get(asId(node))?.load;
    return {
      cpus: load?.nanoCpus,
      wanted: load?.wanted,
      live: serviceLoad.liveOn(asId(node)),
      staying: serviceLoad.stayingOn(asId(node)),
    };
  };
  return { clusterIndex, w1: of("w1"), w2: of("w2") };
}

test("excludes the old task from node ranking while its successor has no node", () => {
  const { clusterIndex, w1 } = counted(old, next);
  expect(w1).toEqual({ cpus: 2, wanted: 0, live: 1, staying: 0 });
  expect(clusterIndex.predecessorOf(next)).toBe(old);
});

test.each([
  ["smaller", 1, 2],
  ["larger", 3, 3],
])("counts a task and its successor on the same node only once (%s)", (_, cpus, together) => {
  const colocated = successor("next", { state: "assigned", node: "w1", spec: reserving(cpus) });
  const once = { cpus: together, wanted: 1, live: 1, staying: 1 };
  expect(counted(old, next, colocated).w1).toEqual(once);
  expect(counted(colocated, old).w1).toEqual(once);
});

test("counts a task and its successor separately when they are on different nodes", () => {
  const { w1, w2 } = counted(old, next, successor("next", { state: "assigned", node: "w2", spec: reserving(3) }));
  expect(w1).toEqual({ cpus: 2, wanted: 0, live: 1, staying: 0 });
  expect(w2).toEqual({ cpus: 3, wanted: 1, live: 1, staying: 1 });
});

test("stops counting a task and its waiting successor as one task when either task changes state", () => {
  const colocated = successor("next", { state: "ready", node: "w1", spec: reserving(3) });
  const ended: Task = { ...old, status: { ...old.status, state: "shutdown" } };
  expect(counted(old, colocated, ended).w1).toEqual({ cpus: 3, wanted: 1, live: 1, staying: 1 });
  const given: Task = { ...colocated, desiredState: "shutdown", neverStarted: true };
  expect(counted(old, colocated, given).w1).toEqual({ cpus: 2, wanted: 1, live: 1, staying: 1 });
  const started: Task = { ...colocated, desiredState: "running" };
  expect(counted(old, colocated, started).w1).toEqual({ cpus: 5, wanted: 2, live: 2, staying: 2 });
});

test("picks the first task as the successor when two tasks share a predecessor", () => {
  const second = successor("other", { state: "assigned", node: "w1", spec: reserving(2) });
  const { clusterIndex, w1 } = counted(old, next, second);
  expect(w1).toEqual({ cpus: 4, wanted: 1, live: 2, staying: 1 });
  expect(clusterIndex.predecessorOf(second)).toBe(undefined);
  expect(clusterIndex.predecessorOf(next)).toBe(old);
});

test("finds a predecessor-successor pair from either task", () => {
  const successors = new SuccessorIndex();
  const rowOf = () => old;
  successors.change(undefined, next, rowOf);
  const pair = { predecessor: old, successor: next };
  expect([successors.of(old), successors.of(next), successors.ofService(asId("web"))]).toEqual(Array(3).fill([pair]));
  successors.change(next, undefined, rowOf);
  expect(successors.of(old)).toEqual([]);
});
