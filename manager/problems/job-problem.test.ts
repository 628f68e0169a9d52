import { expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import { asId } from "../../model/shared/id.ts";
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

test.each([
  ["skip", "A run of dump has not finished, and blocks the later runs"],
  ["queue", "A run of dump has not finished, and blocks the later runs"],
  ["replace", "The runs of dump do not finish"],
])("warns about a scheduled job that hangs, until a run completes (overlap: %s)", (overlap, title) => {
  const script = new ScenarioRunner();
  const afterMinutes = (minutes: number) => {
    for (let count = 0; count < minutes; count++) for (const line of ["wait 60000", "work"]) script.run(line);
    return findProblems(script.world.state, script.world.now).map((problem) => problem.title);
  };
  script.run(`create dump job=1:1 label=skein.schedule=*/5~*~*~*~* skein.schedule.overlap=${overlap}`);
  expect(afterMinutes(12)).toEqual([]);
  expect(afterMinutes(60)).toEqual([title]);
  const { world } = script;
  const task = assertPresent(
    [...world.state.tasks()].find(({ status }) => status.state === "running"),
    "the task",
  );
  const reports = [{ taskId: task.id, state: "complete", timestamp: world.now, message: "" } as const];
  world.observe({ kind: "reports", nodeId: asId("m1"), reports });
  expect(afterMinutes(1)).toEqual([]);
});

test("does not warn about a long run that blocks no other run", () => {
  const script = new ScenarioRunner();
  for (const line of ["create dump job=1:1 label=skein.schedule=@daily", "wait 86400000", "work", "wait 3700000"])
    script.run(line);
  expect(script.world.state.serviceByName("dump")?.runs?.history).toMatchObject([{ outcome: "running" }]);
  expect(findProblems(script.world.state, script.world.now)).toEqual([]);
});
