import { expect, test } from "vitest";
import { startTimeout } from "../../../model/task/start-failure.ts";
import { sample } from "../test/fake-manager.ts";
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
