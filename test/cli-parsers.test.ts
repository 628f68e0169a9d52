import { expect, test } from "vitest";
import { overruns } from "./cap/overruns.ts";

test("parses pathological CLI input within the CPU and memory limits", { timeout: 600_000 }, async () => {
  expect(await overruns(new URL("./cap/cli-parsers.ts", import.meta.url))).toEqual([]);
});
