import { expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { Leases } from "./leases.ts";

const [a, b] = [asId<"node">("a"), asId<"node">("b")];

test("expires a lease exactly once when its deadline passes", () => {
  const leases = new Leases();
  expect(leases.next).toBe(Number.POSITIVE_INFINITY);
  leases.renew(a, 100);
  leases.renew(b, 200);
  leases.renew(a, 150);
  expect(leases.takeExpired(149)).toEqual([]);
  expect(leases.takeExpired(150)).toEqual([a]);
  expect(leases.takeExpired(150)).toEqual([]);
  expect(leases.next).toBe(200);
  expect(leases.takeExpired(500)).toEqual([b]);
});

test("never schedules the next expiry check later than the earliest lease deadline", () => {
  const leases = new Leases();
  leases.renew(a, 100);
  leases.renew(a, 900);
  expect(leases.next).toBeLessThanOrEqual(900);
  expect(leases.takeExpired(leases.next)).toEqual([]);
  expect(leases.next).toBe(900);
});

test("extends all leases by the time that the process was stalled", () => {
  const leases = new Leases();
  leases.renew(a, 100);
  leases.postpone(1_000);
  expect(leases.takeExpired(1_099)).toEqual([]);
  expect(leases.takeExpired(1_100)).toEqual([a]);
});

/**
 * Simulates heartbeats that are late by `delaysMs`, and returns the resulting timeout after the last heartbeat. The
 * heartbeat period is one second.
 */
function timeoutAfter(delaysMs: readonly number[]): number {
  const leases = new Leases();
  let now = 0;
  leases.recordHeartbeat(a, now, 1_000);
  for (const delayMs of delaysMs) {
    now += 1_000 + delayMs;
    expect(leases.takeExpired(now)).toEqual([]);
    leases.recordHeartbeat(a, now, 1_000);
  }
  let waitMs = 0;
  while (leases.takeExpired(now + waitMs).length === 0) waitMs += 100;
  return waitMs;
}

test("expires a lease after three missed heartbeats", () => {
  expect(timeoutAfter([])).toBe(3_000);
  expect(timeoutAfter([0, 30, 400, 0, 300])).toBe(3_000);
});

test("extends the timeout for a node whose heartbeats are often late", () => {
  expect(timeoutAfter([1_900, 0, 0])).toBe(3_000);
  expect(timeoutAfter([1_500, 0, 1_900, 0])).toBe(7_000);
  expect(timeoutAfter([1_900, 1_900, 6_000, 6_000])).toBe(15_000);
});
