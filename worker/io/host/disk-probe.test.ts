import { mkdtempSync, readdirSync, rmSync, statSync, utimesSync } from "node:fs";
import { tmpdir } from "node:os";
import { setImmediate } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { DiskMonitor } from "./disk-monitor.ts";
import { openDisk, type ProbedDisk } from "./disk-probe.ts";

const { signal } = new AbortController();
const noTick = (): Promise<void> => new Promise(() => undefined);
const failWith = (code: string) => (): Promise<void> => Promise.reject(Object.assign(new Error(code), { code }));

/** Only the disk of `faulty` uses the returned `disk`. */
async function setUp(faulty: "/engine" | "/state") {
  const disk: ProbedDisk = { write: async () => undefined, countWrites: () => 1 };
  const healthy = { ...disk };
  const reports: object[] = [];
  const onStateDiskHang = vi.fn();
  const monitor = new DiskMonitor({
    stateDir: "/state",
    engineDirectory: async () => "/engine",
    spaceOf: async () => ({ size: 2 ** 40, used: 0, inodes: 0 }),
    diskOf: (directory) => (directory === faulty ? disk : healthy),
    onChange: (fields) => reports.push(fields),
    onStateDiskHang,
    log: () => undefined,
  });
  await monitor.check();
  return { disk, monitor, reports, onStateDiskHang };
}

test.each([
  ["that completes no write", 1, 41],
  ["without a counter of writes", undefined, 200],
])("reports a hang of a disk %s, until its write ends", async (_, count, expectedTicks) => {
  const { disk, monitor, reports } = await setUp("/engine");
  const write = Promise.withResolvers<void>();
  let [ticks, writes] = [0, 0];
  disk.countWrites = () => count;
  disk.write = () => {
    writes += 1;
    return write.promise;
  };
  await monitor.probe(signal, () => setImmediate().then(() => void ticks++));
  expect(ticks).toBe(expectedTicks);
  await monitor.probe(signal, () => setImmediate());
  expect(writes).toBe(1); // A second write would block another thread.
  expect(monitor.descriptionFields).toEqual({ hungDisks: ["/engine"] });
  write.resolve();
  await write.promise;
  await monitor.probe(signal, noTick);
  expect(reports).toEqual([
    { hungDisks: ["/engine"], readOnlyDisks: [] },
    { hungDisks: [], readOnlyDisks: [] },
  ]);
});

test.each([
  ["/state", 1],
  ["/engine", 0],
] as const)("notifies the manager only of a hang of its own disk: %s", async (faulty, count) => {
  const { disk, monitor, onStateDiskHang } = await setUp(faulty);
  disk.write = () => new Promise(() => undefined);
  await monitor.probe(signal, () => setImmediate());
  await monitor.probe(signal, () => setImmediate());
  expect(onStateDiskHang).toHaveBeenCalledTimes(count);
});

test("does not report a slow disk that keeps completing other writes", async () => {
  const { disk, monitor, reports } = await setUp("/engine");
  const write = Promise.withResolvers<void>();
  let ticks = 0;
  Object.assign(disk, { write: () => write.promise, countWrites: () => Math.floor(ticks / 39) });
  await monitor.probe(signal, async () => {
    if (++ticks === 1_000) write.resolve();
  });
  expect(ticks).toBeGreaterThanOrEqual(1_000);
  expect(reports).toEqual([]);
});

test("reads no counter and leaves no timer when a write ends at once", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const { disk, monitor } = await setUp("/state");
  disk.countWrites = vi.fn();
  await monitor.probe(signal);
  expect(disk.countWrites).not.toHaveBeenCalled();
  expect(vi.getTimerCount()).toBe(0);
});

test.each([
  ["EROFS", { readOnlyDisks: ["/state"] }],
  ["EIO", { readOnlyDisks: ["/state"] }],
  ["EACCES", {}],
  ["ENOSPC", {}],
])("decides whether the error %s shows a read-only disk", async (code, expected) => {
  const { disk, monitor } = await setUp("/state");
  disk.write = failWith(code);
  await monitor.probe(signal, noTick);
  expect(monitor.descriptionFields).toEqual(expected);
});

test("reports the engine's directory as read-only only if skeind could write to it before", async () => {
  const { disk, monitor } = await setUp("/engine");
  const results: object[] = [];
  for (disk.write of [failWith("EROFS"), async () => undefined, failWith("EROFS")]) {
    await monitor.probe(signal, noTick);
    results.push(monitor.descriptionFields);
  }
  expect(results).toEqual([{}, {}, { readOnlyDisks: ["/engine"] }]);
});

test("writes to a real directory without leaving a file", async () => {
  const directory = mkdtempSync(`${tmpdir()}/skein-probe-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  utimesSync(directory, 0, 0);
  await openDisk(directory).write();
  expect(statSync(directory).mtimeMs).toBeGreaterThan(0);
  expect(readdirSync(directory)).toEqual([]);
});
