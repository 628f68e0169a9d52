import { expect, test } from "vitest";
import type { TaskSpec } from "../model/service/spec.ts";
import { asId } from "../model/shared/id.ts";
import type { LocalRestart } from "../model/task/local-restart.ts";
import type { TaskState } from "../model/task/task.ts";
import { addRestart, decideRestart } from "./local-restart.ts";
import { getNextStep, type TaskContext } from "./step.ts";
import { sampleContainer, sampleTask } from "./test/sample.ts";

type Policy = NonNullable<TaskSpec["RestartPolicy"]>;

const createTask = (policy: Partial<Policy>, localRestart: LocalRestart = {}) =>
  sampleTask("t1", {
    localRestart,
    spec: { ...sampleTask("t1").spec, RestartPolicy: { Condition: "any", MaxAttempts: 0, ...policy } },
  });
const failed = { taskId: asId<"task">("t1"), state: "failed", timestamp: 100_000, message: "" } as const;

test.each<[Partial<Policy>, TaskState, object]>([
  [{}, "failed", { delayMs: 5_000 }],
  [{ Delay: 0 }, "complete", { delayMs: 1_000 }],
  [{ Condition: "on-failure", Delay: 30e9 }, "failed", { delayMs: 30_000 }],
  [{ Condition: "on-failure" }, "complete", { reason: "the restart condition is on-failure" }],
  [{ Condition: "none" }, "failed", { reason: "the restart condition is none" }],
  [{}, "rejected", { reason: "only the leader can replace this task" }],
])("applies the policy %j to a %s task", (policy, state, decision) => {
  expect(decideRestart(createTask(policy), { ...failed, state })).toEqual(decision);
});

test("counts the leader's and the node's attempts within the window", () => {
  const decide = (policy: Partial<Policy>) => {
    const task = createTask(policy, { attempts: [10_000] });
    return decideRestart(task, {
      ...failed,
      restartedAt: addRestart(task, { ...failed, restartedAt: [80_000] }, 90_000),
    });
  };
  expect(decide({ MaxAttempts: 3 })).toEqual({ reason: "the restart policy has no attempts left" });
  expect(decide({ MaxAttempts: 4 })).toHaveProperty("delayMs");
  expect(decide({ MaxAttempts: 3, Window: 60e9 })).toHaveProperty("delayMs");
});

test("restarts only after the grace period and the delay, and never while there is a leader", () => {
  const context: TaskContext = {
    ...{ item: createTask({}), report: failed, reportedAt: 10_000, container: sampleContainer({ state: "exited" }) },
    ...{ isUnassigned: false, containerReady: true, imageReady: true, path: { ready: true, since: 0 } },
  };
  expect(getNextStep(context, 99_000).do).toBe("wait");
  expect(getNextStep({ ...context, leaderlessSince: 0 }, 11_000)).toEqual({ do: "wait", until: 15_000 });
  expect(getNextStep({ ...context, leaderlessSince: 13_000 }, 15_000)).toEqual({ do: "wait", until: 18_000 });
  expect(getNextStep({ ...context, leaderlessSince: 13_000 }, 18_000)).toEqual({ do: "restart" });
  expect(getNextStep({ ...context, leaderlessSince: 0, item: sampleTask("t1") }, 99_000).do).toBe("wait");
});
