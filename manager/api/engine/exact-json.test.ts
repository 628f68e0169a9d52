import { expect, test } from "vitest";
import { parseExact } from "./exact-json.ts";

test("preserves integers above 2^53 and lets a reviver change fields", () => {
  const text = '{"Hard":9223372036854775807,"Share":0.5,"List":[-9007199254740993,{"Env":["A=b"]}]}';
  expect(JSON.stringify(parseExact(text))).toBe(text);
  const changed = parseExact(text, (key, value) => (key === "Env" ? [] : value));
  expect(JSON.stringify(changed)).toBe(text.replace('"A=b"', ""));
});
