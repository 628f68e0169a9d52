import { expect, test } from "vitest";
import { parseReport } from "../../model/parse/node-message.ts";
import { asId } from "../../model/shared/id.ts";
import type { TaskReport } from "../../model/task/assignment.ts";
import type { CheckResult } from "../../model/task/checks.ts";
import type { TaskState } from "../../model/task/task.ts";
import { sampleNode, sampleTask } from "../../scheduler/test/sample.ts";
import { createDraft, type Draft, mergeDraft } from "../store/draft.ts";
import { createState } from "../store/state.ts";
import type { Context } from "./context.ts";
import { observe } from "./observe.ts";
import { managerFeatures } from "./test/features.ts";

const context: Context = { now: 7_000, mint: () => asId("new"), voters: [], features: managerFeatures };

function draftWith(state: TaskState): Draft {
  const base = createDraft(createState());
  base.put("node", sampleNode("n1"));
  base.put("node", sampleNode("n2"));
  base.put("task", sampleTask("t", { state, node: "n1" }));
  return createDraft(base);
}

function report(draft: Draft, state: TaskState, nodeId = "n1"): TaskState | undefined {
  const candidate = { taskId: asId<"task">("t"), state, timestamp: 1, message: "m", exitCode: 3 };
  observe(draft, { kind: "reports", nodeId: asId(nodeId), reports: [candidate] }, context);
  return draft.task(asId("t"))?.status.state;
}

test("stores a task's new state with all reported fields and the leader's timestamp", () => {
  const draft = draftWith("ready");
  expect(report(draft, "running")).toBe("running");
  expect(draft.task(asId("t"))?.status).toEqual({
    state: "running",
    timestamp: 7_000,
    message: "m",
    exitCode: 3,
    runningAt: 7_000,
  });
});

test.each([
  ["running", "preparing"],
  ["running", "running"],
  ["failed", "running"],
  ["running", "orphaned"],
  ["running", "remove"],
  ["assigned", "pending"],
] as const)("ignores a report that would change a task's state from %s to %s", (before, fields) => {
  const draft = draftWith(before);
  expect(report(draft, fields)).toBe(before);
  expect(draft.empty).toBe(true);
});

test("records a repeated stop error only once", () => {
  const draft = draftWith("running");
  const say = (error: string) => {
    const candidate = { taskId: asId<"task">("t"), state: "running", timestamp: 1, message: "m", error } as const;
    const next = createDraft(draft);
    observe(next, { kind: "reports", nodeId: asId("n1"), reports: [candidate] }, context);
    return next;
  };
  const reported = say("it cannot be killed");
  expect(reported.task(asId("t"))?.status).toMatchObject({ state: "running", error: "it cannot be killed" });
  mergeDraft(draft, reported);
  expect(say("it cannot be killed").empty).toBe(true);
});

test("ignores a report from a removed node, and a report about another node's task", () => {
  const draft = draftWith("ready");
  expect(report(draft, "running", "n2")).toBe("ready");
  expect(report(draft, "running", "n3")).toBe("ready");
  expect(draft.empty).toBe(true);
});

test("keeps the time at which a node was first marked down", () => {
  const draft = draftWith("ready");
  const say = (state: "down" | "ready", now: number) =>
    observe(draft, { kind: "nodeStatus", nodeId: asId("n1"), state, message: "" }, { ...context, now });
  const downSince = () => draft.node(asId("n1"))?.status.downSince;
  say("down", 10);
  say("down", 20);
  expect(downSince()).toBe(10);
  say("ready", 30);
  expect(downSince()).toBeUndefined();
});

test("does not write to the cluster state when a report is repeated", () => {
  const draft = draftWith("ready");
  const again = { kind: "nodeStatus", nodeId: asId<"node">("n1"), state: "ready", message: "" } as const;
  observe(draft, again, context);
  expect(draft.empty).toBe(true);
});

test("stores check results with the time of their last change, until the task stops running", () => {
  const draft = draftWith("starting");
  const send = (now: number, fields: Partial<TaskReport>): unknown => {
    const sent = { taskId: asId("t"), state: "running", timestamp: 1, message: "m", ...fields };
    const reports = [parseReport(Buffer.from(JSON.stringify(sent)))];
    observe(draft, { kind: "reports", nodeId: asId("n1"), reports }, { ...context, now });
    return draft.task(asId("t"))?.status.checks;
  };
  const fail = (output: string): CheckResult => ({ isPassing: false, output });
  const pass = { isPassing: true, output: "" };
  expect(send(1, { checks: { ready: fail("") } })).toEqual({ ready: { ...fail(""), since: 1 } });
  expect(send(2, { checks: { ready: fail("HTTP 503"), primary: pass } })).toEqual({
    ready: { ...fail("HTTP 503"), since: 1 },
    primary: { ...pass, since: 2 },
  });
  expect(send(3, { checks: { ready: pass } })).toEqual({ ready: { ...pass, since: 3 } });
  expect(send(4, { state: "starting", isInterrupted: true })).toBeUndefined();
  expect(send(5, { checks: { primary: pass } })).toEqual({ primary: { ...pass, since: 5 } });
  expect(send(6, { state: "failed", checks: { primary: pass } })).toBeUndefined();
});
