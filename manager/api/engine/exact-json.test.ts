import { expect, test } from "vitest";
import { parseJsonLossless } from "./exact-json.ts";

test("preserves integers above 2^53 and lets a reviver change fields", () => {
  const text = '{"Hard":9223372036854775807,"Share":0.5,"List":[-9007199254740993,{"Env":["A=b"]}]}';
  expect(JSON.stringify(parseJsonLossless(text))).toBe(text);
  const changed = parseJsonLossless(text, (key, value) => (key === "Env" ? [] : value));
  expect(JSON.stringify(changed)).toBe(text.replace('"A=b"', ""));
});
