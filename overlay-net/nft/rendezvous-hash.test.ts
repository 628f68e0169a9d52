import { expect, test } from "vitest";
import { assignBuckets } from "./rendezvous-hash.ts";

const backends = Array.from({ length: 10 }, (_, index) => 0x0ac80002 + index * 256);

test("distributes clients roughly evenly across backends", () => {
  const owners = assignBuckets(backends);
  const counts = backends.map((_, index) => owners.filter((owner) => owner === index).length);
  expect(Math.min(...counts)).toBeGreaterThan(12);
  expect(Math.max(...counts)).toBeLessThan(42);
});

test("moves only the clients of a removed backend to other backends", () => {
  const owners = assignBuckets(backends).map((owner) => backends[owner]);
  const removed = backends[3];
  const remaining = backends.filter((backend) => backend !== removed).reverse();
  const moved = assignBuckets(remaining).filter(
    (owner, bucket) => remaining[owner] !== owners[bucket] && owners[bucket] !== removed,
  );
  expect(moved).toEqual([]);
});
