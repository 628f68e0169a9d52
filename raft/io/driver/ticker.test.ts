import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { CoreNetwork } from "../../test/core-network.ts";
import { Ticker } from "./ticker.ts";

let now = 0;
beforeEach(() => {
  now = 0;
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  vi.spyOn(performance, "now").mockImplementation(() => now);
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

function advanceTime(ms: number): void {
  for (let passed = 0; passed < ms; passed += 1) {
    now += 1;
    vi.advanceTimersByTime(1);
  }
}

/** Records the time of each tick. */
function recordTicks(batchSize: number): { readonly times: readonly number[]; readonly ticker: Ticker } {
  const times: number[] = [];
  return { times, ticker: new Ticker({ tickMs: 100, tick: () => times.push(now), getBatchSize: () => batchSize }) };
}

test("ticks at a steady rate, individually or in batches", () => {
  const [single, triple] = [recordTicks(1), recordTicks(3)];
  advanceTime(650);
  expect(single.times).toEqual([100, 200, 300, 400, 500, 600]);
  expect(triple.times).toEqual([300, 300, 300, 600, 600, 600]);
  single.ticker.stop();
  triple.ticker.stop();
  advanceTime(650);
  expect([single.times.length, triple.times.length]).toEqual([6, 6]);
});

test("runs at most one missed tick after the event loop was blocked", () => {
  const { times, ticker } = recordTicks(1);
  advanceTime(99);
  now += 120; // Simulate a blocked event loop.
  advanceTime(90);
  expect(times).toEqual([220, 220, 300]);
  now += 500;
  advanceTime(200);
  expect(times.slice(3)).toEqual([900, 1_000]);
  ticker.stop();
});

test("wakes a leader only when a heartbeat is due, but wakes a follower on every tick", () => {
  const net = new CoreNetwork([1, 2, 3], { voters: [1, 2, 3] }, { heartbeatTicks: 3 });
  expect(net.core(1).ticksTogether).toBe(1);
  net.elect(1);
  const heartbeats = (): number => net.seen.filter(({ kind, to }) => kind === "heartbeat" && to === 2).length;
  const before = heartbeats();
  for (let wake = 0; wake < 5; wake += 1) net.tick(1, net.core(1).ticksTogether);
  expect(heartbeats() - before).toBe(5);
  expect(net.core(2).ticksTogether).toBe(1);
});
