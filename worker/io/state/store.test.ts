import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { type AssignmentItem, getItemKey, type TaskReport } from "../../../model/task/assignment.ts";
import { sampleTask } from "../../test/sample.ts";
import { type SavedState, StateStore } from "./store.ts";

let directory: string;
let file: string;
let journal: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "skein-disk-"));
  [file, journal] = [join(directory, "worker.json"), join(directory, "worker.journal")];
});
afterEach(() => rmSync(directory, { recursive: true }));

const nodeId = asId<"node">("node1");
const managers = ["192.0.2.1:2377"];
const config = (id: string, bytes: number): AssignmentItem => ({
  kind: "config",
  id,
  name: id,
  data: "A".repeat(bytes),
});

function createState(items: readonly AssignmentItem[], message = "started"): SavedState {
  const report: TaskReport = { taskId: asId("t1"), state: "running", timestamp: 1, message };
  const assignments = new Map(items.map((item) => [getItemKey(item), item]));
  return { assignments, reports: [report], managers, images: [["sha256:a", 1]] };
}

const load = (): Promise<SavedState> => new StateStore(directory, nodeId).load();

async function openDisk(): Promise<{ save(state: SavedState): Promise<void> }> {
  const disk = new StateStore(directory, nodeId);
  await disk.load();
  const save = (state: SavedState): Promise<void> => {
    disk.setSource(() => state);
    return disk.save();
  };
  return { save };
}

test("writes only the changes each time the state is saved, even after a crash", async () => {
  const items = [config("c1", 2_000_000), sampleTask("t1")];
  await (await openDisk()).save(createState(items));
  const before = statSync(journal);
  const { save } = await openDisk();
  for (let change = 0; change < 10; change += 1) await save(createState(items, `change ${change}`));
  expect(statSync(journal).ino).toBe(before.ino);
  expect(statSync(journal).size - before.size).toBeLessThan(2_000);
  expect(statSync(file).size).toBeLessThan(200);
  expect(await load()).toEqual(createState(items, "change 9"));
});

test("recovers the previous state when the last write is truncated at any byte", async () => {
  const { save } = await openDisk();
  const [first, third] = [createState([sampleTask("t1"), config("c1", 5)]), createState([sampleTask("t3")])];
  await save(first);
  const { size } = statSync(journal);
  await save(createState([sampleTask("t1"), config("c2", 5)], "größer"));
  const whole = readFileSync(journal);
  for (let length = size; length < whole.length; length += 1) {
    writeFileSync(journal, whole.subarray(0, length));
    expect(await load()).toEqual(first);
  }
  writeFileSync(journal, Buffer.from(whole).fill(0, size, size + 10)); // Simulates a power loss in which a later disk page was written but an earlier page was not.
  expect(await load()).toEqual(first);
  await (await openDisk()).save(third);
  expect(await load()).toEqual(third);
});

test("loads no assignments when data before the last write is corrupt", async () => {
  const { save } = await openDisk();
  await save(createState([sampleTask("t1")]));
  const { size } = statSync(journal);
  for (const id of ["t2", "t3"]) await save(createState([sampleTask(id)]));
  writeFileSync(journal, readFileSync(journal).fill(0, size, size + 10));
  expect(await load()).toEqual({ assignments: new Map(), reports: [], images: [], managers });
});

test("keeps the journal size proportional to the state when configs are added and removed", async () => {
  const { save } = await openDisk();
  for (let at = 0; at < 20; at += 1) await save(createState([config(`c${at}`, 500_000)]));
  expect(statSync(journal).size).toBeLessThan(2_100_000);
  expect(await load()).toEqual(createState([config("c19", 500_000)]));
});

test("recreates a deleted journal the next time the state is saved", async () => {
  const { save } = await openDisk();
  await save(createState([sampleTask("t1")]));
  rmSync(journal);
  await save(createState([sampleTask("t1"), sampleTask("t2")]));
  expect(await load()).toEqual(createState([sampleTask("t1"), sampleTask("t2")]));
});

test("never writes a secret to disk", async () => {
  const { save } = await openDisk();
  await save(createState([sampleTask("t1"), { kind: "secret", id: "s1", name: "key", data: "opensesame" }]));
  expect(readFileSync(journal, "utf8")).not.toContain("opensesame");
  expect(readFileSync(file, "utf8")).not.toContain("opensesame");
});

test("loads the state from a worker.json that does not refer to the journal", async () => {
  await (await openDisk()).save(createState([sampleTask("t1")]));
  writeFileSync(file, JSON.stringify({ version: 1, nodeId, assignments: [sampleTask("t2")], reports: [], managers }));
  expect(await load()).toEqual({ ...createState([sampleTask("t2")]), reports: [], images: [] });
  await (await openDisk()).save(createState([sampleTask("t3")]));
  expect(await load()).toEqual(createState([sampleTask("t3")]));
});

test("stores the proxy's routes separately and never writes its keys to disk", async () => {
  const memory = join(directory, "memory");
  const key: AssignmentItem = { kind: "proxyFile", id: "secret/site", content: "PRIVATE" };
  const settings: AssignmentItem = { kind: "proxySettings", trustedProxies: [] };
  const state = createState([sampleTask("t1"), settings, key]);
  const store = new StateStore(directory, nodeId, memory);
  const reload = (): Promise<SavedState> => new StateStore(directory, nodeId, memory).load();
  await store.load();
  store.setSource(() => state);
  await store.save();
  expect(await reload()).toEqual(state);
  expect(readFileSync(journal, "utf8")).not.toMatch(/PRIVATE|item:proxy/);
  expect(readFileSync(file, "utf8")).not.toContain("PRIVATE");
  rmSync(memory, { recursive: true }); // Simulate a reboot, which clears the memory-backed directory.
  expect(await reload()).toEqual(createState([sampleTask("t1"), settings]));
});

test("saves the rest of the state when the proxy's keys cannot be saved", async () => {
  writeFileSync(join(directory, "blocked"), "");
  const store = new StateStore(directory, nodeId, join(directory, "blocked", "memory"));
  await store.load();
  store.setSource(() => createState([sampleTask("t1"), { kind: "proxyFile", id: "secret/site", content: "PRIVATE" }]));
  await expect(store.save()).rejects.toMatchObject({ code: "ENOTDIR" });
  expect(await load()).toEqual(createState([sampleTask("t1")]));
});
