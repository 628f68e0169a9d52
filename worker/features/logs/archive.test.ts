import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { logArchiveLimits } from "../../../model/logs/archive.ts";
import { LogArchive } from "./archive.ts";
import { selectEvictions } from "./eviction.ts";

const task = { taskId: "t1", name: "web.1", serviceId: "s1", serviceName: "web", stack: "shop" };
const filter = { kind: "stack", key: "shop" };
const request = { follow: false, stdout: true, stderr: true, tail: "all", since: "" };
const { signal } = new AbortController();

function setUp(lines: readonly string[]) {
  const directory = mkdtempSync(`${tmpdir()}/skein-archive-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const warnings: string[] = [];
  async function* logs() {
    for (const line of lines)
      yield [{ stream: "stderr", timestamp: "2026-01-02T03:04:05.0Z", text: Buffer.from(line) }];
  }
  const log = (_level, _message, { reason }) => warnings.push(reason);
  const spaceOf = async () => ({ used: 0, size: 2 ** 30, inodes: 0 });
  const options = {
    directory,
    nodeId: "n1",
    engine: { logs },
    clock: { now: () => 0, monotonic: () => 0 },
    log,
    signal,
    spaceOf,
  };
  const start = (changes = {}) => new LogArchive({ ...options, getBudget: () => 2 ** 30, ...changes });
  return { directory, warnings, start };
}

test("keeps the last 10 MiB of a log across a restart, and deletes damaged files", async () => {
  const { directory, start } = setUp(Array.from({ length: 1_500 }, (_, index) => `${index}\n`.padStart(10_000)));
  await start().add(task, "c1");
  writeFileSync(`${directory}/t2.gz`, "damaged");
  const restarted = start();
  expect(await restarted.list(filter)).toMatchObject([{ ...task, isTruncated: true }]);
  const lines = (await Array.fromAsync((await restarted.open("t1"))(request, signal))).flat();
  expect(Math.round(lines.length / 100)).toBe(10);
  expect(Buffer.from(lines.at(-1).text).toString().trim()).toBe("1499");
  expect(readdirSync(directory)).toEqual(["t1.gz"]);
});

test("returns no lines when an archive is evicted between its lookup and the read", async () => {
  let budget = 2 ** 30;
  const archive = setUp(["old\n"]).start({ getBudget: () => budget });
  await archive.add(task, "c1");
  const read = await archive.open("t1");
  budget = 0;
  await archive.prune();
  expect(await Array.fromAsync(read(request, signal))).toEqual([]);
});

test("fails to read an archive whose file was deleted by another process", async () => {
  const { directory, start } = setUp(["old\n"]);
  const archive = start();
  await archive.add(task, "c1");
  rmSync(`${directory}/t1.gz`);
  await expect(Array.fromAsync((await archive.open("t1"))(request, signal))).rejects.toThrow("ENOENT");
});

test("deletes the archives of an earlier cluster", async () => {
  const { directory, start } = setUp(["old\n"]);
  await start().add(task, "c1");
  expect([await start({ nodeId: "n2" }).list(filter), readdirSync(directory)]).toEqual([[], []]);
});

test("writes nothing to a nearly full disk", async () => {
  const { directory, warnings, start } = setUp(["error\n"]);
  await start({ spaceOf: async () => ({ used: 95, size: 100, inodes: 0 }) }).add(task, "c1");
  expect([warnings, readdirSync(directory)]).toEqual([["the disk is nearly full"], []]);
});

const createArchives = (count: number, bytes: number, stack: string, getService = (_: number) => stack) =>
  Array.from({ length: count }, (_, index) => ({ stack, serviceName: getService(index), bytes, archivedAt: index }));

test("evicts from the largest stack, even if it spreads its logs over many services", () => {
  const archives = [...createArchives(1, 300, "quiet"), ...createArchives(10, 100, "noisy", (index) => `s${index}`)];
  expect(selectEvictions(archives, { budget: 1_000, now: 0 }).map(({ stack }) => stack)).toEqual(
    Array(3).fill("noisy"),
  );
});

test("limits the number and the age of archives", () => {
  const [{ filesMax, retentionMs }, budget] = [logArchiveLimits, 512 * 2 ** 20];
  const archives = createArchives(filesMax + 10, 1, "shop");
  expect(selectEvictions(archives, { budget, now: 0 }).slice(0, 10)).toEqual(archives.slice(0, 10));
  expect(selectEvictions(archives.slice(0, 5), { budget, now: retentionMs + 2 })).toEqual(archives.slice(0, 2));
});

test("deletes expired archives only after the clock has been steady for an hour", async () => {
  let [wall, elapsed] = [0, 0];
  const archive = setUp(["old\n"]).start({ clock: { now: () => wall + elapsed, monotonic: () => elapsed } });
  await archive.add(task, "c1");
  [wall, elapsed] = [2 * logArchiveLimits.retentionMs, 7_200_000];
  await archive.prune();
  expect(await archive.list(filter)).toHaveLength(1);
  elapsed += 3_600_000;
  await archive.prune();
  expect(await archive.list(filter)).toEqual([]);
});
