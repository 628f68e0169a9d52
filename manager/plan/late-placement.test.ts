import { expect, test } from "vitest";
import { ScenarioRunner } from "./scenario/runner.ts";

/* Placement is the last step of a cycle, so the reconciler sees its result only if another cycle follows. */

function expectNothingLeft(...lines: readonly string[]): void {
  const runner = new ScenarioRunner({ fullReconcileMaxTasks: 0 });
  for (const line of [...lines, "wait 0"]) runner.run(line);
  expect(runner.world.replan()).toEqual([]);
}

test("continues an update when a pending task with the old spec gets a node", () => {
  expectNothingLeft(
    "nodes w1",
    "create web replicas=3 port=81:81:host",
    "work",
    "update web port=none port=0:80",
    "report web.1b=running",
    "report web.1a=shutdown",
  );
});

test("replaces a task from before a hang when it is placed on the hung node", () => {
  expectNothingLeft(
    "nodes w1",
    "availability w1 pause",
    "create web constraint=node.id==w1",
    "describe w1 hang=stuck",
    "wait 16000",
    "availability w1 active",
  );
});
