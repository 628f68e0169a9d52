import { expect, test } from "vitest";
import { findOverruns } from "./overruns.ts";

test("parses pathological input of any length within the CPU and memory limits", { timeout: 600_000 }, async () => {
  expect(await findOverruns(new URL("./parsers.ts", import.meta.url))).toEqual([]);
});
