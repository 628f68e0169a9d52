import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { type DnsOutcome, NameserverHealth, QueryScheduler } from "./nameserver-order.ts";

type Servers = Readonly<Record<string, readonly [afterMs: number, verdict: DnsOutcome] | undefined>>;
const timeoutMs = 3_800;

/** Simulates one query with a fake clock. Returns when each nameserver was queried, and the outcome. */
function simulateQuery(servers: Servers, health = new NameserverHealth(), start = 0) {
  const scheduler = new QueryScheduler(Object.keys(servers), health);
  const asked: Record<string, number> = {};
  const outcomes: Record<string, DnsOutcome> = {};
  let now = start;
  for (;;) {
    const step = scheduler.next(now);
    for (const server of step.ask) asked[server] = now - start;
    const replies = Object.entries(asked).flatMap(([server, at]) => {
      const reply = servers[server];
      return reply === undefined || server in outcomes
        ? []
        : [{ server, at: start + at + reply[0], verdict: reply[1] }];
    });
    const next = replies.sort((left, right) => left.at - right.at)[0];
    const wakeAt = Math.min(step.wakeInMs === undefined ? Infinity : now + step.wakeInMs, start + timeoutMs);
    if (step.isOver || (now === start + timeoutMs && (next?.at ?? Infinity) > now)) break;
    now = Math.min(wakeAt, next?.at ?? Infinity);
    if (next?.at === now) {
      outcomes[next.server] = next.verdict;
      scheduler.recordOutcome(next.server, next.verdict, now);
    }
  }
  scheduler.end(now);
  const found = Object.values(outcomes);
  const best = (["answer", "denial", "failure"] as const).find((verdict) => found.includes(verdict));
  return { asked, best, tookMs: now - start };
}

describe("nameserver selection", () => {
  test.each<[string, Servers, ReturnType<typeof simulateQuery>]>([
    [
      "queries no other server if the first answers",
      { a: [20, "answer"], b: [1, "answer"] },
      { asked: { a: 0 }, best: "answer", tookMs: 20 },
    ],
    [
      "queries the next server immediately after a failure",
      { a: [5, "failure"], b: [5, "answer"] },
      { asked: { a: 0, b: 5 }, best: "answer", tookMs: 10 },
    ],
    [
      "queries the next server in parallel when the first is unresponsive",
      { a: undefined, b: [5, "answer"] },
      { asked: { a: 0, b: 1_000 }, best: "answer", tookMs: 1_005 },
    ],
    [
      "waits 3 s for the only server that answers",
      { a: [3_000, "answer"], b: undefined },
      { asked: { a: 0, b: 1_000 }, best: "answer", tookMs: 3_000 },
    ],
    [
      "tries the next server after NXDOMAIN",
      { a: [5, "denial"], b: [9, "answer"] },
      { asked: { a: 0, b: 5 }, best: "answer", tookMs: 14 },
    ],
    [
      "prefers a slow answer from the first server over a later NXDOMAIN",
      { a: [3_000, "answer"], b: [5, "denial"] },
      { asked: { a: 0, b: 1_000 }, best: "answer", tookMs: 3_000 },
    ],
    [
      "waits one second for later servers after NXDOMAIN",
      { a: [5, "denial"], b: undefined },
      { asked: { a: 0, b: 5 }, best: "denial", tookMs: 1_005 },
    ],
    [
      "stops at the total timeout",
      { a: undefined, b: undefined },
      { asked: { a: 0, b: 1_000 }, best: undefined, tookMs: timeoutMs },
    ],
    ["finishes immediately if there is no nameserver", {}, { asked: {}, best: undefined, tookMs: 0 }],
  ])("%s", (_, servers, expected) => {
    expect(simulateQuery(servers)).toEqual(expected);
  });

  test("returns an answer as long as one fast nameserver can resolve the name", () => {
    const reply = fc.option(
      fc.tuple(fc.integer({ min: 0, max: 5_000 }), fc.constantFrom<DnsOutcome>("answer", "denial", "failure")),
    );
    const scenario = fc
      .array(reply, { maxLength: 4 })
      .map((all) => Object.fromEntries(all.map((entry, at) => [`s${at}`, entry ?? undefined])));
    fc.assert(
      fc.property(fc.array(scenario, { minLength: 1, maxLength: 6 }), (scenarios) => {
        for (const servers of scenarios) {
          const { best, tookMs } = simulateQuery(servers);
          expect(tookMs).toBeLessThanOrEqual(timeoutMs);
          const isKnown = Object.values(servers).some((entry) => entry?.[1] === "answer" && entry[0] < 500);
          expect(isKnown && best !== "answer").toBe(false);
        }
      }),
    );
  });
});

describe("nameserver health", () => {
  const dead: Servers = { a: undefined, b: [5, "answer"] };

  test("deprioritizes a nameserver for a minute after three slow queries", () => {
    const health = new NameserverHealth();
    const took = [0, 2_000, 4_000, 6_000, 64_000, 66_000].map((start) => simulateQuery(dead, health, start).tookMs);
    expect(took).toEqual([1_005, 1_005, 1_005, 5, 5, 1_005]);
  });

  test("does not mark a nameserver as slow after a single slow query", () => {
    const health = new NameserverHealth();
    for (let round = 0; round < 5; round += 1) {
      expect(simulateQuery({ a: [2_000, "answer"], b: [5, "answer"] }, health).tookMs).toBe(1_005);
      expect(simulateQuery({ a: [20, "answer"], b: [5, "answer"] }, health).asked).toEqual({ a: 0 });
    }
  });

  test("waits for an unresponsive nameserver only during the first query", () => {
    const health = new NameserverHealth();
    const denied: Servers = { a: undefined, b: [5, "denial"] };
    expect([0, 5_000, 10_000].map((start) => simulateQuery(denied, health, start).tookMs)).toEqual([timeoutMs, 5, 5]);
  });

  test("does not mark any nameserver as slow when all of them fail to respond", () => {
    const health = new NameserverHealth();
    for (let count = 0; count < 5; count += 1) simulateQuery({ a: undefined, b: undefined }, health);
    expect(["a", "b"].some((server) => health.isSlow(server, timeoutMs))).toBe(false);
  });
});
