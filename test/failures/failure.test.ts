import { expect, test } from "vitest";
import { type Failure, formatFailures } from "./failure.ts";

const failures = (count: number): readonly Failure[] =>
  Array.from({ length: count }, (_, at) => ({
    title: `test ${at}`,
    details: Array.from({ length: 100 }, (_, line) => `line ${line}`),
  }));

test("prints the first lines of a single failure, and truncates long lines", () => {
  expect(formatFailures([{ title: "a test", details: ["Error: no", "x".repeat(100_000)] }], 44)).toEqual([
    "a test",
    "    Error: no",
    `    ${"x".repeat(396)}…`,
  ]);
});

test.each([1, 5, 22, 30, 44, 45, 5_000])("keeps the report within the line limit (%i failures)", (count) => {
  const lines = formatFailures(failures(count), 44);
  expect(lines.length).toBeLessThanOrEqual(44);
  const named = lines.filter((line) => line.startsWith("test ")).length;
  const more = Number(/^and (\d+) more$/.exec(lines.at(-1) ?? "")?.[1] ?? 0);
  expect(named + more).toBe(count);
});
