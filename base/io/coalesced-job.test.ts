import { expect, test } from "vitest";
import { CoalescedJob } from "./coalesced-job.ts";

test("never overlaps runs, and resolves each request with a run that started after it", async () => {
  let running = 0;
  let started = 0;
  let most = 0;
  const latest = new CoalescedJob(async () => {
    started += 1;
    running += 1;
    most = Math.max(most, running);
    for (let turn = 0; turn < started % 4; turn += 1) await Promise.resolve();
    running -= 1;
  });
  const requests: Promise<void>[] = [];
  // Regression test for overlapping runs: request a run at every microtask offset from the end of the current run.
  for (let pause = 0; pause < 200; pause += 1) {
    const before = started;
    requests.push(latest.request().then(() => expect(started).toBeGreaterThan(before)));
    for (let turn = 0; turn < pause % 9; turn += 1) await Promise.resolve();
  }
  await Promise.all(requests);
  expect(most).toBe(1);
  expect(running).toBe(0);
});

test("coalesces all requests during a run into one more run", async () => {
  let started = 0;
  let release: () => void = () => undefined;
  const latest = new CoalescedJob(() => {
    started += 1;
    return new Promise((resolve) => {
      release = resolve;
    });
  });
  const first = latest.request();
  const others = [latest.request(), latest.request(), latest.request()];
  release();
  await first;
  await Promise.resolve();
  release();
  await Promise.all(others);
  expect(started).toBe(2);
});

test("rejects only the requests of a failed run, and still starts the next run", async () => {
  let started = 0;
  const latest = new CoalescedJob(async () => {
    started += 1;
    if (started === 1) throw new Error("the first");
  });
  const first = latest.request();
  const second = latest.request();
  await expect(first).rejects.toThrow("the first");
  await second;
  expect(started).toBe(2);
});

test("becomes idle when the last requested run has finished, even if it failed", async () => {
  let ended = 0;
  const latest = new CoalescedJob(async () => {
    await Promise.resolve();
    ended += 1;
    throw new Error("each");
  });
  const requests = [latest.request(), latest.request()];
  const outcomes = Promise.allSettled(requests);
  await latest.idle();
  expect(ended).toBe(2);
  expect((await outcomes).map(({ status }) => status)).toEqual(["rejected", "rejected"]);
});
