import { expect, test } from "vitest";
import { findOverruns } from "./cap/overruns.ts";

test("parses pathological input of any length within the CPU and memory limits", { timeout: 600_000 }, async () => {
  expect(await findOverruns(new URL("./cap/parsers.ts", import.meta.url))).toEqual([]);
});
