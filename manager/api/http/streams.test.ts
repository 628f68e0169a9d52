import { setImmediate } from "node:timers/promises";
import { queryObjects } from "node:v8";
import { expect, test } from "vitest";
import { mergeStreams } from "./streams.ts";

class Item {}

async function* silent(): AsyncGenerator<Item> {
  yield await new Promise<Item>(() => undefined);
}

async function* endless(): AsyncGenerator<Item> {
  for (;;) yield new Item();
}

test("does not retain the items of one stream while the other stream is silent", async () => {
  // Like a socket, this reference keeps the silent stream's pending read alive.
  const { promise } = Promise.withResolvers<IteratorResult<Item>>();
  const merged = mergeStreams(endless(), { [Symbol.asyncIterator]: () => ({ next: () => promise }) });
  for (let count = 0; count < 1_000; count += 1) await merged.next();
  await setImmediate();
  expect(queryObjects(Item, { format: "count" })).toBeLessThan(10);
  await merged.return(undefined);
});

test("fails when the side stream fails", async () => {
  const failing = { [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(new Error("cut")) }) };
  await expect(mergeStreams(silent(), failing).next()).rejects.toThrow("cut");
});
