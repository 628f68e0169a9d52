import { expect, test } from "vitest";
import { ScenarioRunner } from "./scenario/runner.ts";

test.each([
  ["/var/run/docker.sock:/var/run/docker.sock", true],
  ["/etc/timezone:/etc/timezone", true],
  ["/srv:/srv:ro", true],
  ["/srv:/srv", false],
])("a task with the bind mount %s leaves a hung runtime: %s", (mount, moves) => {
  const runner = new ScenarioRunner({ fullReconcileMaxTasks: 0, rehearse: true });
  for (const line of ["nodes w1", "availability m1 pause", `create web volume=${mount}`, "work", "nodes w2 w3 w4"])
    runner.run(line);
  runner.run("describe w1 hang=stuck");
  expect(runner.run("wait 10000").includes("web.1b assigned on w2")).toBe(moves);
});
