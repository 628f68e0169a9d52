import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { MemoryMonitor } from "./memory-monitor.ts";

test.each([
  [1_000, [60, 40, 90, 110]],
  [64_000, [300, 200, 500, 600]],
])("reports low memory on a host with %i MiB until twice the minimum is available", (total, readings) => {
  const directory = mkdtempSync(`${tmpdir()}/skein-memory-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const monitor = new MemoryMonitor(directory);
  expect(monitor.check()).toEqual({});
  const results = readings.map((available) => {
    writeFileSync(
      `${directory}/meminfo`,
      `MemTotal: ${total * 1_024} kB\nMemFree: 1 kB\nMemAvailable: ${available * 1_024} kB\n`,
    );
    return monitor.check().isLowOnMemory;
  });
  expect(results).toEqual([undefined, true, true, undefined]);
});
