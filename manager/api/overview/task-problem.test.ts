import { beforeEach, expect, test } from "vitest";
import { Script } from "../../plan/scenario/script.ts";
import { problemsOf } from "./problem.ts";

/* What the real planner leaves in the rows when tasks fail. */

let script: Script;
beforeEach(() => {
  script = new Script();
});

function problemsAfter(...lines) {
  for (const line of lines) script.run(line);
  return problemsOf(script.world.state, script.world.now);
}

const after = (...lines) => problemsAfter(...lines).map(({ title }) => title);

test("a service whose image is missing stays a problem between two tries", () => {
  expect(after("create web", "report web.1a=rejected")).toEqual(["web does not run"]);
  expect(problemsAfter("report web.1b=rejected")).toMatchObject([
    { title: "web does not run", command: "skein service ps --no-trunc web" },
  ]);
  expect(after("wait 5000", "wait 10000", "work")).toEqual([]);
});

test.each(["none", "on-failure:0:1"])("a service whose restart policy %s has given up is a problem", (policy) => {
  after(`create web replicas=2 restart=${policy}`, "work", "report web.1a=failed:1", "work");
  if (policy !== "none") after("report web.1b=failed:1");
  expect(problemsAfter("wait 3600000")).toMatchObject([
    { title: "web: 1 of 2 tasks run", cause: expect.stringContaining("starts no other") },
  ]);
  expect(after("restart web", "work", "wait 10000", "work")).toEqual([]);
});

test("so is a global one, as long as the node is meant to have a task", () => {
  after("nodes w1", "create agent global restart=none", "work");
  expect(after("report agent.w1a=failed:1")).toEqual(["agent: 1 of 2 tasks run"]);
  expect(after("availability w1 drain")).toEqual([]);
});

test("a service that has done its work, or was scaled down, is none", () => {
  expect(after("create once restart=on-failure", "work", "report once.1a=complete", "wait 120000")).toEqual([]);
  after("create web replicas=2 restart=none", "work", "report web.2a=failed:1");
  expect(after("scale web 1", "work")).toEqual([]);
});

test("a service that crashes again and again is one problem, also while it runs", () => {
  after("create web", "work", "wait 90000");
  expect(after("report web.1a=failed:1", "wait 5000", "work")).toEqual([]);
  const [down] = problemsAfter("wait 90000", "report web.1b=failed:1");
  expect(problemsAfter("wait 10000", "work", "wait 90000")).toMatchObject([
    { id: down.id, level: "warning", title: "Tasks of web fail again and again" },
  ]);
  expect(after("wait 120000")).toEqual([]);
});

test("a service that waits for its lost node is a problem, and one that is replaced is not", () => {
  after("nodes w1 w2", "create db constraint=node.hostname==w1 skein.on-lost=keep");
  after("availability w2 pause", "create web constraint=node.role==worker", "availability w2 active", "work");
  expect(after("kill w1").sort()).toEqual(["Node w1 is down", "db does not run"]);
});

test("a global service whose tasks wait for their restart is a problem", () => {
  after("nodes w1", "create agent global", "work");
  expect(after("report agent.w1a=failed:1")).toEqual(["agent: 1 of 2 tasks run"]);
  expect(after("report agent.m1a=failed:1")).toEqual(["agent does not run"]);
});

test("a lost node comes before the services that suffer from it later", () => {
  after("nodes w1", "create db constraint=node.hostname==w1", "work", "kill w1", "wait 1000");
  expect(after("create web constraint=node.hostname==w1")[0]).toBe("Node w1 is down");
});
