import { expect, test } from "vitest";
import { formatResult } from "./result.ts";

test.each([
  [3_000, 8_000, ["3.0 s", "8.0 s", "+5.0 s", "yes"]],
  [3_000, 8_100, ["3.0 s", "8.1 s", "+5.1 s", "no"]],
  [3_000, 2_000, ["3.0 s", "2.0 s", "-1.0 s", "yes"]],
  [3_000, undefined, ["3.0 s", "not within 60 s", "-", "no"]],
  [undefined, 3_000, ["not within 60 s", "3.0 s", "-", "yes"]],
  [undefined, undefined, ["not within 60 s", "not within 60 s", "-", "-"]],
])("compares plain containers after %s ms with Skein after %s ms", (plainMs, skeinMs, cells) => {
  expect(formatResult({ plainMs, skeinMs })).toEqual(cells);
});
