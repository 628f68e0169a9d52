import { expect, test } from "vitest";
import { overruns } from "./cap/overruns.ts";

test("parses pathological input of any length within the CPU and memory limits", { timeout: 600_000 }, async () => {
  expect(await overruns(new URL("./cap/parsers.ts", import.meta.url))).toEqual([]);
});
