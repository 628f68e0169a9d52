import { expect, test } from "vitest";
import { IterationScheduler } from "./scheduler.ts";

interface Fixture {
  readonly scheduler: IterationScheduler;
  /** The recorded events, in order. */
  readonly seen: string[];
  /** Resolves after one event loop iteration. */
  round(): Promise<void>;
}

function createScheduler(inFlight: () => number): Fixture {
  const seen: string[] = [];
  const scheduler = new IterationScheduler(() => seen.push("turn"), inFlight);
  return { scheduler, seen, round: () => new Promise((resolve) => setImmediate(resolve)) };
}

test("runs in a microtask when at most one proposal is pending", async () => {
  for (const inFlight of [0, 1]) {
    const { scheduler, seen, round } = createScheduler(() => inFlight);
    setImmediate(() => seen.push("round"));
    scheduler.scheduleSoon();
    scheduler.scheduleSoon();
    expect(seen).toEqual([]);
    await round();
    expect(seen).toEqual(["turn", "round"]);
  }
});

test("batches the input of one event loop iteration when several proposals are pending", async () => {
  const { scheduler, seen, round } = createScheduler(() => 2);
  setImmediate(() => {
    seen.push("round");
    scheduler.scheduleSoon();
  });
  scheduler.scheduleSoon();
  await round();
  await round();
  expect(seen).toEqual(["round", "turn"]);
});

test("yields to the event loop when a run immediately requests another run", async () => {
  const seen: string[] = [];
  const scheduler: IterationScheduler = new IterationScheduler(
    () => {
      seen.push("turn");
      if (seen.length < 6) scheduler.scheduleSoon();
    },
    () => 0,
  );
  const round = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  setImmediate(() => seen.push("round"));
  scheduler.scheduleSoon();
  for (let rounds = 0; rounds < 4; rounds += 1) await round();
  expect(seen.slice(0, 3)).toEqual(["turn", "round", "turn"]);
});

test("waits for the next event loop iteration when `scheduleSoon` follows `scheduleNext`", async () => {
  const { scheduler, seen, round } = createScheduler(() => 0);
  setImmediate(() => seen.push("round"));
  scheduler.scheduleNext();
  scheduler.scheduleSoon();
  await round();
  expect(seen).toEqual(["round", "turn"]);
});

test("does not run after it is stopped", async () => {
  const { scheduler, seen, round } = createScheduler(() => 0);
  scheduler.scheduleSoon();
  scheduler.stop();
  scheduler.scheduleNext();
  await round();
  expect(seen).toEqual([]);
});
