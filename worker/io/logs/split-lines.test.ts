import { isUtf8 } from "node:buffer";
import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { limits } from "../../../model/shared/limit.ts";
import type { LogLine } from "../../engine/engine.ts";
import { splitLogLines } from "./split-lines.ts";

const line = (text: Uint8Array, stream: LogLine["stream"] = "stdout"): LogLine => ({ stream, timestamp: "", text });
const split = async (...lines: LogLine[]): Promise<LogLine[]> =>
  (await Array.fromAsync(splitLogLines(Readable.from(lines.map((one) => [one]))))).flat();
const toBytes = (lines: readonly LogLine[], stream: string): Buffer =>
  Buffer.concat(lines.filter((one) => one.stream === stream).map(({ text }) => text));

test.each([1, 2, 3, 4, 5, 6, 7, 8, 9])("reassembles a UTF-8 line that is split after %i bytes", async (at) => {
  const bytes = Buffer.from("aé€😀\n");
  const lines = await split(line(bytes.subarray(0, at)), line(bytes, "stderr"), line(bytes.subarray(at)));
  expect(lines.filter(({ text }) => !isUtf8(text))).toEqual([]);
  expect([toBytes(lines, "stdout"), toBytes(lines, "stderr")]).toEqual([bytes, bytes]);
});

test("splits a long line without losing bytes", async () => {
  const bytes = Buffer.alloc(2 * limits.logLineBytesMax + 1, 0xf0);
  const lines = await split(line(bytes));
  expect(Math.max(...lines.map(({ text }) => text.length))).toBeLessThanOrEqual(limits.logLineBytesMax);
  expect(toBytes(lines, "stdout").equals(bytes)).toBe(true);
});
