import { beforeEach, expect, test } from "vitest";
import { ScenarioRunner } from "../plan/scenario/runner.ts";
import { findProblems } from "./problem.ts";

/* Uses the real planner to produce the cluster state after task failures. */

let script: ScenarioRunner;
beforeEach(() => {
  script = new ScenarioRunner();
});

function problemsAfter(...lines) {
  for (const line of lines) script.run(line);
  return findProblems(script.world.state, script.world.now);
}

const after = (...lines) => problemsAfter(...lines).map(({ title }) => title);

test("keeps reporting a service whose image is missing, even between retries", () => {
  expect(after("create web", "report web.1a=rejected")).toEqual(["web is not running"]);
  expect(problemsAfter("report web.1b=rejected")).toMatchObject([
    { title: "web is not running", command: "skein service ps --no-trunc web" },
  ]);
  expect(after("wait 5000", "wait 10000", "work")).toEqual([]);
});

test.each(["none", "on-failure:0:1"])(
  "reports a service whose restart policy no longer restarts its tasks (%s)",
  (policy) => {
    after(`create web replicas=2 restart=${policy}`, "work", "report web.1a=failed:1", "work");
    if (policy !== "none") after("report web.1b=failed:1");
    expect(problemsAfter("wait 3600000")).toMatchObject([
      { title: "web: 1 of 2 tasks are running", cause: expect.stringContaining("does not allow another restart") },
    ]);
    expect(after("restart web", "work", "wait 10000", "work")).toEqual([]);
  },
);

test("reports a global service whose task is no longer restarted", () => {
  after("nodes w1", "create agent global restart=none", "work");
  expect(after("report agent.w1a=failed:1")).toEqual(["agent: 1 of 2 tasks are running"]);
  expect(after("availability w1 drain")).toEqual([]);
});

test("does not report a service that completed or was scaled down", () => {
  expect(after("create once restart=on-failure", "work", "report once.1a=complete", "wait 120000")).toEqual([]);
  after("create web replicas=2 restart=none", "work", "report web.2a=failed:1");
  expect(after("scale web 1", "work")).toEqual([]);
});

test("reports a crash loop as a single problem, even while a task is running", () => {
  after("create web", "work", "wait 90000");
  expect(after("report web.1a=failed:1", "wait 5000", "work")).toEqual([]);
  const [down] = problemsAfter("wait 90000", "report web.1b=failed:1");
  expect(problemsAfter("wait 10000", "work", "wait 90000")).toMatchObject([
    { id: down.id, level: "warning", title: "Tasks of web are failing repeatedly" },
  ]);
  expect(after("wait 120000")).toEqual([]);
});

test("reports a service that is waiting for a down node", () => {
  after("nodes w1 w2", "create db constraint=node.hostname==w1 skein.on-lost=keep");
  after("availability w2 pause", "create web constraint=node.role==worker", "availability w2 active", "work");
  expect(after("kill w1").sort()).toEqual(["Node w1 is down", "db cannot be confirmed as running"]);
});

test("reports a global service whose tasks are waiting to restart", () => {
  after("nodes w1", "create agent global", "work");
  expect(after("report agent.w1a=failed:1")).toEqual(["agent: 1 of 2 tasks are running"]);
  expect(after("report agent.m1a=failed:1")).toEqual(["agent is not running"]);
});

test("lists a down node before the service problems that it causes", () => {
  after("nodes w1", "create db constraint=node.hostname==w1", "work", "kill w1", "wait 1000");
  expect(after("create web constraint=node.hostname==w1")[0]).toBe("Node w1 is down");
});

test.each([
  ["publishes a port", "restart=on-failure port=80:80", 0],
  ["is global and publishes a port", "global restart=none port=80:80", 0],
  ["has run for ten minutes", "restart=on-failure", 600_000],
])("reports an exit with code 0 if the service %s", (_, options, runMs) => {
  after(`create web ${options}`, "work", `wait ${runMs}`);
  expect(problemsAfter(`report web.${options.includes("global") ? "m1" : "1"}a=complete`)).toMatchObject([
    { level: "error", title: "web is not running", cause: expect.stringContaining("exited with code 0") },
  ]);
  expect(after("restart web", "work", "wait 10000", "work")).toEqual([]);
});

test("reports an exit with code 0 that uses up the attempts of the restart condition any", () => {
  after("create web restart=any:0:1", "work", "report web.1a=complete", "work");
  expect(after("report web.1b=complete")).toEqual(["web is not running"]);
});

test("dates an outage from the failure of the last task that ran for a minute", () => {
  after("create web", "work", "report web.1a=failed:1", "wait 5000", "work", "wait 300000");
  expect(problemsAfter("report web.1b=failed:1")).toMatchObject([{ since: script.world.now }]);
});

test("reports an outage while an update is paused", () => {
  after("create web replicas=2 onfail=pause", "work", "update web image=web:2", "work");
  expect(after("report web.1b=failed:1")).toEqual(["The update of web is paused"]);
  expect(after("report web.2a=failed:1")).toContain("web is not running");
});

test("offers to move a service's data only if another node is available", () => {
  after("create db volume=data:/data", "work", "availability m1 pause", "report db.1a=failed:1");
  const [{ cause }] = problemsAfter();
  expect(cause).toContain("skein node update --availability active m1");
  expect(cause).not.toContain("skein service");
  expect(problemsAfter("nodes w1")[0].cause).toContain("skein service move");
});
