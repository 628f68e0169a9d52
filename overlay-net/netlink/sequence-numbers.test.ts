import { expect, test } from "vitest";
import { SequenceNumbers } from "./sequence-numbers.ts";

test("restarts sequence numbers at 1 when a batch would overflow 32 bits", () => {
  const numbers = new SequenceNumbers();
  expect([numbers.take(2 ** 32 - 3), numbers.take(), numbers.take(2), numbers.take()]).toEqual([1, 2 ** 32 - 2, 1, 3]);
});
