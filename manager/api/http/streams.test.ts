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

test("does not keep delivered items in memory while one of the streams is idle", async () => {
  // This reference keeps the pending read of the idle stream alive, as a real socket would.
  const { promise } = Promise.withResolvers<IteratorResult<Item>>();
  const merged = mergeStreams(endless(), { [Symbol.asyncIterator]: () => ({ next: () => promise }) });
  for (let count = 0; count < 1_000; count += 1) await merged.next();
  await setImmediate();
  expect(queryObjects(Item, { format: "count" })).toBeLessThan(10);
  await merged.return(undefined);
});

test("fails when the secondary stream fails", async () => {
  const failing = { [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(new Error("cut")) }) };
  await expect(mergeStreams(silent(), failing).next()).rejects.toThrow("cut");
});
