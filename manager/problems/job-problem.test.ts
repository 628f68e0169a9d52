import { expect, test } from "vitest";
import { ScenarioRunner } from "../plan/scenario/runner.ts";
import { findProblems } from "./problem.ts";

test("reports an unschedulable or failed job as a problem", () => {
  const script = new ScenarioRunner();
  const after = (...lines) => {
    for (const line of lines) script.run(line);
    return findProblems(script.world.state, script.world.now).map(({ title }) => title);
  };
  expect(after("create migrate job=1:1 constraint=node.role==worker")).toEqual(["Job migrate cannot start"]);
  expect(after("nodes w1")).toEqual([]);
  expect(after("rm migrate", "create copy globaljob", "report copy.w1a=failed:1")).toEqual(["Job copy is failing"]);
  expect(after("wait 60000", "report copy.w1b=complete")).toEqual([]);
});

test("keeps reporting a failed run when the next run is skipped", () => {
  const script = new ScenarioRunner();
  const after = (...lines) => {
    for (const line of lines) script.run(line);
    return findProblems(script.world.state, script.world.now).map(({ title }) => title);
  };
  after("create dump job=1:1 restart=none label=skein.schedule=*/5~*~*~*~*", "wait 200000", "work", "wait 300000");
  expect(after("report dump.m1a=failed:1")).toEqual(["The last run of dump failed"]);
  expect(after("stop dump")).toEqual([]);
});
