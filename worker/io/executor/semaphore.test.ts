import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { Semaphore } from "./semaphore.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test("releases the permit of a long-running job early, and does not release it again when the job ends", async () => {
  const slots = new Semaphore(1);
  const started: string[] = [];
  const job = (name: string): PromiseWithResolvers<void> => {
    const end = Promise.withResolvers<void>();
    void slots.run(() => {
      started.push(name);
      return end.promise;
    });
    return end;
  };
  const [slow] = [job("slow"), job("second"), job("third")];
  await vi.advanceTimersByTimeAsync(9_000);
  expect(started).toEqual(["slow"]);
  await vi.advanceTimersByTimeAsync(1_000);
  expect(started).toEqual(["slow", "second"]);
  slow.resolve();
  await vi.advanceTimersByTimeAsync(0);
  expect(started).toEqual(["slow", "second"]);
});
