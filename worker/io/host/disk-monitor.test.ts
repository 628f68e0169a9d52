import { expect, test } from "vitest";
import { DiskMonitor } from "./disk-monitor.ts";
import { type DiskSpace, isExhausted } from "./disk-space.ts";

const mebibyte = 2 ** 20;
const gibibyte = 2 ** 30;

function disk(size: number, free: number, inodes: Partial<DiskSpace> = {}): DiskSpace {
  return { size, used: size - free, inodes: 0, ...inodes };
}

test.each([
  ["a large disk at 99.9 %", disk(4_000 * gibibyte, 4 * gibibyte), false],
  ["a large disk with 100 MiB free", disk(4_000 * gibibyte, 100 * mebibyte), true],
  ["a small disk that is half empty", disk(100 * mebibyte, 50 * mebibyte), false],
  ["a small disk without space", disk(100 * mebibyte, 0), true],
  ["99 % of many inodes", disk(gibibyte, gibibyte, { inodes: 0.99, freeInodes: 100_000 }), false],
  ["half of few inodes", disk(gibibyte, gibibyte, { inodes: 0.5, freeInodes: 500 }), false],
  ["no free inodes", disk(gibibyte, gibibyte, { inodes: 1, freeInodes: 0 }), true],
  ["a file system that reports no size", disk(0, 0), false],
])("decides whether a disk is out of space (%s)", (_, space, expected) => {
  expect(isExhausted(space, false)).toBe(expected);
});

test("reports that a disk has recovered only when twice the minimum space is free", async () => {
  const reports: (readonly string[])[] = [];
  let free = 0;
  const monitor = new DiskMonitor({
    stateDir: "/state",
    engineDirectory: async () => "/engine",
    spaceOf: async (directory) => disk(100 * gibibyte, directory === "/engine" ? free * mebibyte : gibibyte),
    onChange: ({ exhaustedDisks = ["missing"] }) => reports.push(exhaustedDisks),
    log: () => undefined,
  });
  for (free of [200, 100, 200, 100, 300, 200]) await monitor.check();
  expect(reports).toEqual([["/engine"], []]);
});

test("still checks the disk of skeind's state directory when the engine is down", async () => {
  const monitor = new DiskMonitor({
    stateDir: "/state",
    engineDirectory: () => Promise.reject(new Error("the engine is down")),
    spaceOf: async () => disk(gibibyte, 0),
    onChange: () => undefined,
    log: () => undefined,
  });
  await monitor.check();
  expect(monitor.descriptionFields).toEqual({ exhaustedDisks: ["/state"] });
});
