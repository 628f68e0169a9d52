import { expect, test } from "vitest";
import { readScenario, replay, scenarioFiles, writeScenario } from "./replay.ts";

test("finds the scenario files", () => {
  expect(scenarioFiles.length).toBeGreaterThanOrEqual(80);
});

test.each(scenarioFiles)("%s", (file) => {
  const want = readScenario(file);
  // The leader applies its own objects without decoding the Raft entry. Followers decode the entry, and must get
  // identical objects.
  const got = replay(want, { compare: (decided, read) => expect(read).toStrictEqual(decided) });
  if (process.env["REWRITE"] === "1") writeScenario(file, got);
  expect(got).toBe(want);
});
