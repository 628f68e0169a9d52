import { expect, test } from "vitest";
import { findOverruns } from "./overruns.ts";

test("kills and reports a parser that hangs, then continues with the remaining parsers", async () => {
  const table = `export const stressCases = [
    { name: "endless", length: 1, parse: () => { for (;;); } },
    { name: "strict", length: 1, parse: (text) => { if (text === "\\t") throw new Error("no tabs"); } },
  ];`;
  const found = await findOverruns(new URL(`data:text/javascript,${encodeURIComponent(table)}`), {
    cpuMs: 3_000, // Starting Node.js also counts toward this limit.
    memoryMb: 512,
  });
  expect(found).toEqual([
    'endless: [""," ",""] in 1 characters ended the process (SIGKILL)',
    'strict: ["","\\t",""] in 1 characters throws Error: no tabs',
  ]);
});
