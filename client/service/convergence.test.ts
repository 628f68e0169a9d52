import { expect, test } from "vitest";
import type { Node, Service, Task } from "../../model/api/responses.ts";
import { computeConvergence } from "./convergence.ts";

const nodes: readonly Node[] = ["n1", "n2"].map((ID) => ({
  ID,
  Version: { Index: 1 },
  Spec: { Role: "worker", Availability: "active" },
  Description: { Hostname: `host-${ID}` },
  Status: { State: "ready" },
}));

const TaskTemplate = { ContainerSpec: { Image: "x" }, ForceUpdate: 0 };
const service = (mode: Service["Spec"]["Mode"], condition = "any"): Service => ({
  ID: "s",
  Version: { Index: 1 },
  Spec: {
    Name: "web",
    Labels: {},
    Mode: mode,
    TaskTemplate: { ...TaskTemplate, RestartPolicy: { Condition: condition } },
  },
});

let made = 0;
/**
 * Builds a task from a string such as "1 running running". The words are the slot or node, the desired state and the
 * observed state. Each new task is newer than all earlier tasks.
 */
const task = (args: string): Task => {
  const [place = "", DesiredState = "", State = "", Err] = args.split(" ");
  made += 1;
  return {
    ID: String(made),
    CreatedAt: new Date(made * 1_000).toISOString(),
    Spec: TaskTemplate,
    ServiceID: "s",
    ...(place.startsWith("n") ? { NodeID: place } : { Slot: Number(place), NodeID: "n1" }),
    DesiredState,
    Status: { State, Timestamp: "", ...(Err === undefined ? {} : { Err }) },
  };
};

const two = { Replicated: { Replicas: 2 } };
test.each([
  ["no task yet", two, "any", [], "0/2 working"],
  ["one of two tasks running", two, "any", ["1 running running", "2 running preparing"], "1/2 working"],
  ["both", two, "any", ["1 running running", "2 running running"], "2/2 settled"],
  ["zero replicas", { Replicated: { Replicas: 0 } }, "any", [], "0/0 settled"],
  ["one task restarting", two, "any", ["1 running running", "2 shutdown failed boom", "2 ready ready"], "1/2 working"],
  [
    "failed task whose replacement does not exist yet",
    two,
    "any",
    ["1 running running", "2 running failed boom"],
    "1/2 working",
  ],
  [
    "permanently failed task",
    two,
    "none",
    ["1 running running", "2 shutdown failed boom"],
    "1/2 failed: task web.2 failed: boom",
  ],
  [
    "permanently rejected task",
    two,
    "on-failure",
    ["1 running running", "2 shutdown rejected bad"],
    "1/2 failed: task web.2 failed: bad",
  ],
  ["completed task that is not restarted", two, "none", ["1 running running", "2 shutdown complete"], "2/2 settled"],
  [
    "ignores older tasks of a slot",
    two,
    "any",
    ["1 shutdown shutdown", "1 running running", "2 running running"],
    "2/2 settled",
  ],
  [
    "global service that excludes one node",
    { Global: {} },
    "any",
    ["n1 running running", "n2 shutdown shutdown"],
    "1/1 settled",
  ],
  [
    "global service with one task starting",
    { Global: {} },
    "any",
    ["n1 running running", "n2 running starting"],
    "1/2 working",
  ],
  [
    "job half done",
    { ReplicatedJob: { TotalCompletions: 2 } },
    "none",
    ["0 complete complete", "1 complete running"],
    "1/2 working",
  ],
  [
    "job done",
    { ReplicatedJob: { TotalCompletions: 2 } },
    "none",
    ["0 complete complete", "1 complete complete"],
    "2/2 settled",
  ],
  [
    "job that has run out of restart attempts",
    { ReplicatedJob: { TotalCompletions: 1 } },
    "none",
    ["1 shutdown failed boom"],
    "0/1 failed: task web.1 failed: boom",
  ],
  ["global job done", { GlobalJob: {} }, "none", ["n1 complete complete", "n2 complete complete"], "2/2 settled"],
])("%s", (_, mode, condition, tasks, expected) => {
  const view = computeConvergence({
    target: { id: "s" },
    service: service(mode, condition),
    tasks: tasks.map(task),
    nodes,
  });
  const reason = view.status.kind === "failed" ? `: ${view.status.reason}` : "";
  expect(`${view.running}/${view.desired} ${view.status.kind}${reason}`).toBe(expected);
});

test("names global tasks after their nodes and sorts slots in natural order", () => {
  const global = computeConvergence({
    target: { id: "s" },
    service: service({ Global: {} }),
    tasks: [task("n2 running running")],
    nodes,
  });
  expect(global.slots.map(({ name }) => name)).toEqual(["web.host-n2"]);
  const tasks = ["10 running running", "9 running running"].map(task);
  const many = computeConvergence({ target: { id: "s" }, service: service(two), tasks, nodes });
  expect(many.slots.map(({ name }) => name)).toEqual(["web.9", "web.10"]);
});

test("does not wait for a scheduled job", () => {
  const job = service({ ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1 } });
  const scheduled = { ...job, Spec: { ...job.Spec, Labels: { "skein.schedule": "@daily" } } };
  const statuses = [job, scheduled].map((item) => {
    return computeConvergence({ target: { id: "s" }, service: item, tasks: [], nodes }).status.kind;
  });
  expect(statuses).toEqual(["working", "settled"]);
});

test("shows a job task and its retries as a single replica", () => {
  const job = service({ ReplicatedJob: { TotalCompletions: 1 } }, "on-failure");
  const tasks = [task("0 shutdown failed boom"), { ...task("0 complete running"), NodeID: "n2" }];
  const { status, targetState, slots } = computeConvergence({ target: { id: "s" }, service: job, tasks, nodes });
  expect([status.kind, targetState, slots.map(({ name }) => name)]).toEqual(["working", "complete", ["web.0"]]);
});

test("shows the image error of a task that is waiting to retry", () => {
  const tasks = [task("1 ready rejected missing")];
  const { slots } = computeConvergence({ target: { id: "s" }, service: service(two), tasks, nodes });
  expect(slots).toMatchObject([{ name: "web.1", error: "missing", hasFailedPermanently: false }]);
});

test.each([
  ["waiting", { kind: "working" }],
  ["overdue", { kind: "failed", reason: "task web.1 failed: closed" }],
] as const)("does not count a task whose route port is closed (%s)", (RoutePorts, status) => {
  const running = task("1 running running closed");
  const tasks = [{ ...running, Status: { ...running.Status, RoutePorts } }];
  const input = { target: { id: "s" }, service: service({ Replicated: { Replicas: 1 } }), tasks, nodes };
  expect(computeConvergence(input)).toMatchObject({ running: 0, status });
});

test("does not report the failure of a task from before a restore", () => {
  const tasks = ["1 shutdown failed boom", "1 running starting"].map(task);
  const target = { id: "s", restoredSlot: 1, restoredAt: tasks[1].CreatedAt };
  const [slot] = computeConvergence({ target, service: service(two), tasks, nodes }).slots;
  expect([slot.state, slot.error, slot.crash]).toEqual(["starting", "", undefined]);
});

test("does not show why an earlier task of the slot was waiting", () => {
  const tasks = [task("1 shutdown pending node-is-down"), task("1 running starting")];
  const input = { target: { id: "s" }, service: service({ Replicated: { Replicas: 1 } }), tasks, nodes };
  expect(computeConvergence(input).slots).toMatchObject([{ error: "" }]);
});

test("omits the earlier crash of a running replica while canary tasks start", () => {
  const tasks = ["1 shutdown failed old", "1 running running", "2 shutdown failed current", "2 ready ready"].map(task);
  const UpdateStatus = { State: "updating", Phase: "canary_observing", StartedAt: "", Message: "" } as const;
  const { slots } = computeConvergence({
    target: { id: "s" },
    service: { ...service(two), UpdateStatus },
    tasks,
    nodes,
  });
  expect(slots.map(({ error }) => error)).toEqual(["", "current"]);
});
