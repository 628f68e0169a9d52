import { PassThrough, Writable } from "node:stream";
import { setImmediate as nextIteration } from "node:timers/promises";
import { expect, test } from "vitest";
import { forward } from "./forward.ts";

/** Returns a destination that records each write, and completes a write only when the test calls `complete`. */
function createDestination() {
  const writes: string[] = [];
  const pending: (() => void)[] = [];
  const to = new Writable({
    writev(chunks, done) {
      writes.push(chunks.map(({ chunk }) => String(chunk)).join(""));
      pending.push(done);
    },
  });
  return { to, writes, complete: () => pending.shift()?.() };
}

test("combines the chunks of one event loop iteration into one write", async () => {
  const [from, { to, writes }] = [new PassThrough(), createDestination()];
  forward(from, to);
  await nextIteration();
  for (const chunk of ["a", "b", "c"]) from.write(chunk);
  await nextIteration();
  expect(writes).toEqual(["abc"]);
});

test("pauses the source until a slow destination has drained", async () => {
  const [from, { to, writes, complete }] = [new PassThrough(), createDestination()];
  forward(from, to);
  const chunk = Buffer.alloc(64 * 1024);
  for (let count = 0; count < 100; count += 1) from.write(chunk);
  for (let round = 1; round <= 2; round += 1) {
    await nextIteration();
    await nextIteration();
    expect(writes.map(({ length }) => length)).toEqual(Array(round).fill(4 * chunk.length));
    expect([from.isPaused(), to.writableLength]).toEqual([true, 4 * chunk.length]);
    complete();
  }
});

test("writes the buffered chunks when forwarding is stopped, and ignores later chunks", async () => {
  const [from, { to, writes, complete }] = [new PassThrough(), createDestination()];
  const stop = forward(from, to);
  await nextIteration();
  from.write("before");
  stop();
  from.write("after");
  await nextIteration();
  complete();
  expect(writes).toEqual(["before"]);
  expect(to.writableLength).toBe(0);
});
