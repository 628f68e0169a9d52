import { expect, test } from "vitest";
import type { OutgoingMessage } from "./codec.ts";
import { ProbeFilter } from "./probe-filter.ts";

function append(index: number, bytes: number, term = 1): OutgoingMessage {
  const entries = [{ kind: "normal", index, term, data: new Uint8Array(bytes) }] as const;
  return { kind: "append", from: 1, to: 2, term, previousIndex: index - 1, previousTerm: 1, commit: 0, entries };
}

test("drops retransmissions of a large append until the reply is overdue", () => {
  const filter = new ProbeFilter();
  expect([0, 300, 8_000].map((now) => filter.shouldSend(append(5, 100_000), now))).toEqual([true, false, false]);
  filter.markWritten(8_000);
  expect([15_999, 16_000].map((now) => filter.shouldSend(append(5, 100_000), now))).toEqual([false, true]);
});

test("drops only redundant retransmissions of large appends", () => {
  const filter = new ProbeFilter();
  const messages = [append(5, 10), append(5, 10), append(5, 100_000), append(4, 100_000), append(4, 100_000, 2)];
  expect(messages.filter((message) => !filter.shouldSend(message, 0))).toEqual([]);
  filter.reset();
  expect(filter.shouldSend(append(4, 100_000, 2), 0)).toBe(true);
});
