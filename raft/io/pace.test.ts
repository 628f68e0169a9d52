import { expect, test } from "vitest";
import { Pace } from "./pace.ts";

interface Watched {
  readonly pace: Pace;
  /** The recorded events, in order. */
  readonly seen: string[];
  /** Resolves after one event loop iteration. */
  round(): Promise<void>;
}

function paceWith(underWay: () => number): Watched {
  const seen: string[] = [];
  const pace = new Pace(() => seen.push("turn"), underWay);
  return { pace, seen, round: () => new Promise((resolve) => setImmediate(resolve)) };
}

test("runs in a microtask when at most one proposal is pending", async () => {
  for (const underWay of [0, 1]) {
    const { pace, seen, round } = paceWith(() => underWay);
    setImmediate(() => seen.push("round"));
    pace.soon();
    pace.soon();
    expect(seen).toEqual([]);
    await round();
    expect(seen).toEqual(["turn", "round"]);
  }
});

test("batches one event loop iteration of input when several proposals are pending", async () => {
  const { pace, seen, round } = paceWith(() => 2);
  setImmediate(() => {
    seen.push("round");
    pace.soon();
  });
  pace.soon();
  await round();
  await round();
  expect(seen).toEqual(["round", "turn"]);
});

test("yields to the event loop when a run immediately requests another run", async () => {
  const seen: string[] = [];
  const pace: Pace = new Pace(
    () => {
      seen.push("turn");
      if (seen.length < 6) pace.soon();
    },
    () => 0,
  );
  const round = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  setImmediate(() => seen.push("round"));
  pace.soon();
  for (let rounds = 0; rounds < 4; rounds += 1) await round();
  expect(seen.slice(0, 3)).toEqual(["turn", "round", "turn"]);
});

test("defers immediately repeated requests to the event loop to prevent starvation", async () => {
  const { pace, seen, round } = paceWith(() => 0);
  setImmediate(() => seen.push("round"));
  pace.next();
  pace.soon();
  await round();
  expect(seen).toEqual(["round", "turn"]);
});

test("does not run after stop", async () => {
  const { pace, seen, round } = paceWith(() => 0);
  pace.soon();
  pace.stop();
  pace.next();
  await round();
  expect(seen).toEqual([]);
});
