import { expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import { asId } from "../../model/shared/id.ts";
import { startTimeout } from "../../model/task/start-failure.ts";
import { sample } from "../api/test/fake-manager.ts";
import { ScenarioRunner } from "../plan/scenario/runner.ts";
import { findConditionProblems } from "./node-problem.ts";

test.each([
  ["OCI runtime create failed", 0],
  [`starting container failed: ${startTimeout.message}`, 60_000],
])("dates the problem from the beginning of the start when the error is %j", (error, ageMs) => {
  const node = sample.node("n1", "w1", {
    startFailure: { at: sample.at, error },
    conditions: [{ kind: "starts-fail", since: sample.at, detail: "", state: "active" }],
  });
  expect(findConditionProblems(node)).toMatchObject([{ since: sample.at - ageMs, isContinuous: true }]);
});

test.each([
  ["Writes fail on w1: the disk is full", ["describe w1 full=/data"]],
  ["Writes fail on w1: the disk is read-only", ["describe w1 readonly=/data", "kill w1"]],
  ["Writes hang on w1: the disk is not responding", ["describe w1 hung=/data", "kill w1"]],
  [
    "Requests to w1 are slow or fail: the node is losing packets",
    ["describe m1 lossy=w1", "describe w2 lossy=w1", "kill w1"],
  ],
  ["Requests to w1 are slow or fail: this node or a peer is losing packets", ["describe w1 lossy=m1", "wait 5000"]],
])("names the effect before the cause, even if the fault takes the node down: %s", (title, commands) => {
  const runner = new ScenarioRunner({ fullReconcileMaxTasks: 0, rehearse: true });
  for (const command of ["nodes w1 w2", ...commands]) runner.run(command);
  const node = assertPresent(runner.world.state.node(asId("w1")), "w1");
  expect(findConditionProblems(node).map((problem) => problem.title)).toEqual([title]);
});
