import fc from "fast-check";
import { expect, test } from "vitest";
import { parseDurationNanos } from "./duration.ts";
import { parseSize } from "./size.ts";

const units = { h: 3_600e9, m: 60e9, s: 1e9, ms: 1e6, us: 1e3, µs: 1e3, ns: 1 } as const;

test("parses a duration as the sum of its components", () => {
  const part = fc.tuple(fc.nat(999), fc.constantFrom(...(["h", "m", "s", "ms", "us", "µs", "ns"] as const)));
  const parts = fc.array(part, { minLength: 1, maxLength: 8 });
  fc.assert(
    fc.property(parts, fc.constantFrom("", "+", "-"), (given, sign) => {
      const text = given.map(([count, unit]) => `${count}${unit}`).join("");
      const nanos = given.reduce((sum, [count, unit]) => sum + count * units[unit], 0);
      expect(parseDurationNanos(sign + text)).toBe(sign === "-" ? -nanos : nanos);
    }),
  );
});

test.each(["", "-", "5", "1.5.5s", "1s ", " 1s", "1s\n", "1 s", ".s", "1e3s", "1x", `${"1".repeat(64)}s`])(
  "rejects the invalid duration %j",
  (text) => {
    expect(parseDurationNanos(text)).toBeUndefined();
  },
);

test.each(["", "64q", "1.m", "m", "-1m", `${"1".repeat(64)}b`])("rejects the invalid size %j", (text) => {
  expect(parseSize(text)).toBeUndefined();
});
