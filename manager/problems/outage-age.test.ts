import { expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import { convertRuns } from "../api/convert/runs.ts";
import { ScenarioRunner } from "../plan/scenario/runner.ts";
import { findProblems } from "./problem.ts";

function createCluster(...lines: readonly string[]) {
  const script = new ScenarioRunner();
  const { world } = script;
  const play = (...more: readonly string[]): void => {
    for (const line of more) script.run(line);
  };
  play(...lines);
  /** Starts the only service's next task, and ends it after `runMs`. Returns the time of the exit. */
  const endTask = (result: string, runMs = 1_000): number => {
    while (![...world.state.tasks()].some(({ status }) => status.state === "running")) play("wait 5000", "work");
    play(`wait ${runMs}`);
    const [alias] = script.print
      .tasks("")
      .map((line) => line.split(" ")[0] ?? "")
      .filter((name) => script.print.task(name)?.status.state === "running");
    play(`report ${alias}=${result}`);
    return world.now;
  };
  const listRuns = () =>
    convertRuns(assertPresent([...world.state.services()][0], "the job"), [...world.state.tasks()]);
  return { play, endTask, listRuns, problems: () => findProblems(world.state, world.now) };
}

test("dates a crash loop from its first crash, although the task history is shorter", () => {
  const { endTask, problems } = createCluster("history 2", "create web");
  const since = endTask("failed:1");
  for (let count = 0; count < 8; count += 1) endTask("failed:1");
  expect(problems()).toMatchObject([{ title: "web is not running", since }]);
  const later = endTask("failed:1", 120_000);
  expect(problems()).toMatchObject([{ since: later }]);
});

test("keeps the age of a crash loop after an update, but not after a stop", () => {
  const { play, endTask, problems } = createCluster("create web");
  const since = endTask("failed:1");
  endTask("failed:1");
  play("update web image=web:2 onfail=continue", "work");
  endTask("failed:1");
  expect(problems()).toMatchObject([{ since }]);
  play("stop web", "work", "wait 3600000", "start web");
  const later = endTask("failed:1");
  expect(problems()).toMatchObject([{ since: later }]);
});

test("keeps the age of a node's outage after an update", () => {
  const { play, problems } = createCluster("nodes w1", "create web constraint=node.hostname==w1", "work", "kill w1");
  const getStart = () => problems().find(({ about }) => about.name === "web")?.since;
  const since = assertPresent(getStart(), "a problem");
  play("wait 300000");
  expect(getStart()).toBe(since);
  play("update web image=web:2", "wait 1000");
  expect(getStart()).toBe(since);
});

test("reports a scheduled job that is retried forever, and gives the reason for each skipped run", () => {
  const { play, endTask, problems, listRuns } = createCluster(
    "history 2",
    "create dump job=1:1 label=skein.schedule=*/5~*~*~*~*",
  );
  expect(problems()).toEqual([]);
  const since = endTask("failed:7");
  for (let count = 0; count < 4; count += 1) endTask("failed:7", 90_000);
  const cause = "task: non-zero exit (7); retrying, attempt 6";
  expect(problems()).toMatchObject([{ level: "error", state: "failing", title: "Job dump is failing", cause, since }]);
  expect(listRuns().slice(0, 2)).toMatchObject([
    { Outcome: "running", Err: cause, TaskID: problems()[0]?.task },
    { Outcome: "skipped", Err: "the previous run had not finished" },
  ]);
  endTask("complete");
  play("wait 1");
  expect(problems()).toEqual([]);
  expect(listRuns()[0]).toMatchObject({ Outcome: "complete", ExitCode: 0 });
});

test("does not report a job that takes longer than its interval", () => {
  const { play, problems, listRuns } = createCluster("create dump job=1:1 label=skein.schedule=*~*~*~*~*");
  play("wait 60000", "work", "wait 60000", "wait 60000");
  expect(listRuns().at(-1)).toMatchObject({ Outcome: "skipped" });
  expect(problems()).toEqual([]);
});

test("dates the problem of a job from the first of its failed runs", () => {
  const { endTask, problems } = createCluster("create dump job=1:1 restart=none label=skein.schedule=*~*~*~*~*");
  const since = endTask("failed:1");
  endTask("failed:1");
  expect(problems()).toMatchObject([{ title: "The last run of dump failed", since }]);
});
