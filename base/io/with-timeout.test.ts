import { getEventListeners } from "node:events";
import { afterEach, expect, test, vi } from "vitest";
import { withTimeout } from "./with-timeout.ts";

afterEach(() => {
  vi.useRealTimers();
});

const untilAborted = (signal: AbortSignal): Promise<never> =>
  new Promise((_, reject) => {
    if (signal.aborted) reject(signal.reason);
    signal.addEventListener("abort", () => reject(signal.reason), { once: true });
  });

test("rejects slow work with a TimeoutError", async () => {
  vi.useFakeTimers();
  const late = expect(withTimeout(100, new AbortController().signal, untilAborted)).rejects.toThrow("due to timeout");
  await vi.advanceTimersByTimeAsync(100);
  await late;
  expect(await withTimeout(100, new AbortController().signal, () => Promise.resolve("done"))).toBe("done");
  expect(vi.getTimerCount()).toBe(0);
});

test("aborts the inner signal with the same reason when the outer signal aborts", async () => {
  const outer = new AbortController();
  const innerSignal = Promise.withResolvers<AbortSignal>();
  const ended = expect(
    withTimeout(10_000, outer.signal, (signal) => {
      innerSignal.resolve(signal);
      return untilAborted(signal);
    }),
  ).rejects.toThrow("gone");
  outer.abort(new Error("gone"));
  await ended;
  expect((await innerSignal.promise).aborted).toBe(true);
  await expect(withTimeout(10_000, outer.signal, untilAborted)).rejects.toThrow("gone");
});

test("leaves no listener on the outer signal when the work succeeds or fails", async () => {
  const { signal } = new AbortController();
  await withTimeout(10_000, signal, () => Promise.resolve());
  await expect(withTimeout(10_000, signal, () => Promise.reject(new Error("failed")))).rejects.toThrow("failed");
  expect(getEventListeners(signal, "abort")).toEqual([]);
});

test("aborts the inner signal after the work has finished when the signal outlives the work", async () => {
  const outer = new AbortController();
  const inner = await withTimeout(10_000, outer.signal, async (signal) => signal, { outlivesWork: true });
  outer.abort();
  expect(inner.aborted).toBe(true);
});
