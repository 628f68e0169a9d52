import { expect, test } from "vitest";
import { CoalescedJob } from "./coalesced-job.ts";

test("resolves a request only after a new run has started and finished", async () => {
  let running = 0;
  let started = 0;
  let maxRunning = 0;
  const job = new CoalescedJob(async () => {
    started += 1;
    running += 1;
    maxRunning = Math.max(maxRunning, running);
    for (let step = 0; step < started % 4; step += 1) await Promise.resolve();
    running -= 1;
  });
  const requests: Promise<void>[] = [];
  // Regression test for overlapping runs. Each iteration requests a new run shortly after the current run finishes.
  // `offset` sets the delay, in microtasks.
  for (let offset = 0; offset < 200; offset += 1) {
    const before = started;
    requests.push(job.request().then(() => expect(started).toBeGreaterThan(before)));
    for (let step = 0; step < offset % 9; step += 1) await Promise.resolve();
  }
  await Promise.all(requests);
  expect(maxRunning).toBe(1);
  expect(running).toBe(0);
});

test("combines all requests that arrive during a run into one follow-up run", async () => {
  let started = 0;
  let release: () => void = () => undefined;
  const job = new CoalescedJob(() => {
    started += 1;
    return new Promise((resolve) => {
      release = resolve;
    });
  });
  const first = job.request();
  const laterRequests = [job.request(), job.request(), job.request()];
  release();
  await first;
  await Promise.resolve();
  release();
  await Promise.all(laterRequests);
  expect(started).toBe(2);
});

test("rejects only the requests that were waiting for the failed run", async () => {
  let started = 0;
  const job = new CoalescedJob(async () => {
    started += 1;
    if (started === 1) throw new Error("the first");
  });
  const first = job.request();
  const second = job.request();
  await expect(first).rejects.toThrow("the first");
  await second;
  expect(started).toBe(2);
});

test("becomes idle after the last run, even if that run failed", async () => {
  let ended = 0;
  const job = new CoalescedJob(async () => {
    await Promise.resolve();
    ended += 1;
    throw new Error("each");
  });
  const requests = [job.request(), job.request()];
  const outcomes = Promise.allSettled(requests);
  await job.idle();
  expect(ended).toBe(2);
  expect((await outcomes).map(({ status }) => status)).toEqual(["rejected", "rejected"]);
});
