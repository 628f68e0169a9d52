import fc from "fast-check";
import { expect, test } from "vitest";
import { FairLimiter } from "./fair-limiter.ts";

test("enforces the per-client slot limit", () => {
  const limiter = new FairLimiter({ perClientMax: 2, totalMax: 10 });
  const [first] = [acquire(limiter, "a"), acquire(limiter, "a")];
  expect(acquire(limiter, "a")).toBeUndefined();
  first?.leave();
  first?.leave(); // Releasing twice has no further effect.
  expect(limiter.count).toBe(1);
  expect(acquire(limiter, "a")).toBeDefined();
});

test("evicts the busiest client's oldest request when the limiter is full", () => {
  const limiter = new FairLimiter({ perClientMax: 10, totalMax: 4 });
  const greedy = ["a", "a", "a", "b"].map((client) => acquire(limiter, client));
  const lost = (): (boolean | undefined)[] => greedy.map((slot) => slot?.isLost);
  expect(acquire(limiter, "b")).toBeDefined();
  expect(lost()).toEqual([true, false, false, false]);
  expect(acquire(limiter, "b")).toBeUndefined();
  expect(acquire(limiter, "c")).toBeDefined();
  expect(limiter.count).toBe(4);
});

test("accepts every client's first request without exceeding the total limit", () => {
  const move = fc.record({ client: fc.constantFrom("a", "b", "c", "d"), leaves: fc.boolean() });
  fc.assert(
    fc.property(fc.array(move, { maxLength: 60 }), (moves) => {
      const limiter = new FairLimiter({ perClientMax: 5, totalMax: 8 });
      const taken: TestSlot[] = [];
      const held = (client: string): TestSlot[] =>
        taken.filter((entry) => entry.client === client && !entry.isLost && !entry.hasLeft);
      for (const { client, leaves } of moves) {
        const clientSlots = held(client);
        if (leaves) clientSlots[0]?.leave();
        else {
          const slot = acquire(limiter, client);
          if (slot !== undefined) taken.push(slot);
          expect(slot === undefined && clientSlots.length === 0).toBe(false);
        }
        const counts = ["a", "b", "c", "d"].map((entry) => held(entry).length);
        expect(Math.max(...counts)).toBeLessThanOrEqual(5);
        expect(counts.reduce((sum, count) => sum + count)).toBe(limiter.count);
        expect(limiter.count).toBeLessThanOrEqual(8);
      }
      limiter.clear();
      expect([limiter.count, taken.every((entry) => entry.isLost || entry.hasLeft)]).toEqual([0, true]);
    }),
  );
});

interface TestSlot {
  readonly client: string;
  isLost: boolean;
  hasLeft: boolean;
  leave(): void;
}

function acquire(limiter: FairLimiter, client: string): TestSlot | undefined {
  const taken: TestSlot = {
    client,
    isLost: false,
    hasLeft: false,
    leave: () => {
      taken.hasLeft = true;
      leave?.();
    },
  };
  const leave = limiter.acquire(client, () => {
    taken.isLost = true;
  });
  return leave === undefined ? undefined : taken;
}
