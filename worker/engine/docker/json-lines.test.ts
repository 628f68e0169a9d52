import fc from "fast-check";
import { expect, test } from "vitest";
import { parseJsonLines } from "./json-lines.ts";

async function read(text: string, size: number): Promise<readonly unknown[]> {
  const bytes = Buffer.from(text);
  const count = Math.ceil(bytes.length / size);
  const chunks = Array.from({ length: count }, (_, at) => Promise.resolve(bytes.subarray(at * size, (at + 1) * size)));
  const values: unknown[] = [];
  for await (const value of parseJsonLines(ReadableStream.from(chunks))) values.push(value);
  return values;
}

test("parses each value regardless of how the lines are chunked", async () => {
  const line = fc.json().filter((text) => text.trim() !== "");
  const end = fc.constantFrom("\n", "\r\n", "\n\n");
  await fc.assert(
    fc.asyncProperty(fc.array(line), end, fc.integer({ min: 1, max: 20 }), async (lines, between, size) => {
      expect(await read(lines.join(between), size)).toEqual(lines.map((text) => JSON.parse(text) as unknown));
    }),
  );
});
