import { expect, test } from "vitest";
import { EntryArena } from "./entry-arena.ts";

/** Returns a small slice of a large buffer, like Node's buffer pool does. */
const createPooledSlice = (text: string): Uint8Array => {
  const pool = Buffer.alloc(64 * 1024);
  pool.write(text, 100);
  return pool.subarray(100, 100 + Buffer.byteLength(text));
};

test("stores a thousand small payloads with little memory overhead", () => {
  const memory = new EntryArena();
  const texts = Array.from({ length: 1_000 }, (_, index) => `entry ${index} `.repeat(30));
  const kept = texts.map((text) => memory.store(createPooledSlice(text)));
  expect(kept.map((data) => Buffer.from(data).toString())).toEqual(texts);
  const payload = kept.reduce((sum, { byteLength }) => sum + byteLength, 0);
  const held = [...new Set(kept.map(({ buffer }) => buffer))].reduce((sum, { byteLength }) => sum + byteLength, 0);
  expect(held).toBeLessThan(payload * 1.5);
});

test("gives a large payload a dedicated buffer", () => {
  const memory = new EntryArena();
  const large = createPooledSlice("x".repeat(30_000));
  expect(memory.store(large).buffer.byteLength).toBe(30_000);
  const own = new Uint8Array(10);
  expect(memory.store(own)).toBe(own);
});

test("copies the payloads in a message and leaves the other fields unchanged", () => {
  const at = { from: 1, to: 2, term: 3, previousIndex: 6, previousTerm: 3, commit: 5 };
  const change = { kind: "change", index: 8, term: 3, change: { transition: "auto", changes: [] } } as const;
  const message = {
    kind: "append",
    ...at,
    entries: [{ kind: "normal", index: 7, term: 3, data: createPooledSlice("a") }, change],
  } as const;
  const kept = new EntryArena().storeEntries(message);
  expect(kept).toEqual({ ...message, entries: [{ ...message.entries[0], data: Buffer.from("a") }, change] });
  const heartbeat = { kind: "heartbeat", from: 1, to: 2, term: 3, commit: 1, read: 0 } as const;
  expect(new EntryArena().storeEntries(heartbeat)).toBe(heartbeat);
});
