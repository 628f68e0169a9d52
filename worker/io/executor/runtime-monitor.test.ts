import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { RuntimeMonitor } from "./runtime-monitor.ts";

function createMonitor(pingRuntime: () => Promise<void>) {
  const changes: string[] = [];
  const { signal } = new AbortController();
  const onChange = (reason: string): void => void changes.push(reason);
  const monitor = new RuntimeMonitor({ engine: { pingRuntime }, log: () => undefined, signal, onChange });
  const pass = async (seconds: number): Promise<void> => {
    for (let passed = 0; passed < seconds; passed += 5) {
      monitor.tick();
      await setImmediate();
    }
  };
  return { monitor, changes, pass };
}

const hang = (): Promise<void> => new Promise(() => undefined);
const succeed = (): Promise<void> => Promise.resolve();

test("reports a hung runtime within 55 seconds, and until it responds", async () => {
  const probe = Promise.withResolvers<void>();
  const { monitor, changes, pass } = createMonitor(() => probe.promise);
  await pass(50);
  expect(changes).toEqual([]);
  await pass(5);
  expect(monitor.descriptionFields.runtimeHang).toMatch(/^containerd/);
  await pass(300);
  probe.resolve();
  await pass(5);
  expect(changes).toEqual([expect.stringMatching(/^containerd/), ""]);
});

test("tolerates slow probes and slow starts while other containers start", async () => {
  const { monitor, changes, pass } = createMonitor(hang);
  const slow = Promise.withResolvers<void>();
  const start = monitor.watchStart(() => slow.promise, true);
  for (let round = 0; round < 20; round += 1) {
    await pass(20);
    await monitor.watchStart(succeed, true);
  }
  slow.resolve();
  await start;
  expect(changes).toEqual([]);
});

test("fails a hanging start without blaming the node, unless the start must not be abandoned", async () => {
  const { monitor, changes, pass } = createMonitor(succeed);
  const failed: boolean[] = [];
  for (const canTimeOut of [true, false]) monitor.watchStart(hang, canTimeOut).catch(() => failed.push(canTimeOut));
  await pass(60);
  expect(failed).toEqual([]);
  await pass(5);
  expect(failed).toEqual([true]);
  expect(changes).toEqual([]);
});
