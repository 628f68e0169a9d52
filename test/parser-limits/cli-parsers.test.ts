import { expect, test } from "vitest";
import { findOverruns } from "./overruns.ts";

test("parses pathological CLI input within the CPU and memory limits", { timeout: 600_000 }, async () => {
  expect(await findOverruns(new URL("./cli-parsers.ts", import.meta.url))).toEqual([]);
});
