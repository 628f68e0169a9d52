import { beforeEach, describe, expect, test } from "vitest";
import { asId } from "../../../../model/shared/id.ts";
import { FakeManager, sample } from "../../../api/test/fake-manager.ts";
import { VirtualLeader } from "../../../io/controller/test/virtual-leader.ts";
import { TestLeader } from "../../../plan/scenario/leader.ts";
import { findNotices, findProblems } from "../../../problems/problem.ts";
import type { WebhookRequest } from "../alert-message.ts";
import { AlertNotifier, createAlertController } from "./alerts.ts";
import { readTaskOutput } from "./task-output.ts";

let manager: FakeManager;
let sent: WebhookRequest[];
let now: number;
let clockError: number;
let rejection: Error | undefined;
const signal = new AbortController().signal;

const port = {
  view: () => manager.view(),
  clock: { now: () => now + clockError, monotonic: () => now },
  post: async (request: WebhookRequest) => {
    if (rejection !== undefined) throw rejection;
    sent.push(request);
  },
  findProblems,
  findNotices,
  submit: async (command) => {
    const alert = manager.tables.alert.get(command.id);
    const { kind: _, failure, ...noted } = command;
    if (alert !== undefined) manager.put("alert", { ...alert, ...noted, failure });
  },
};

/** Runs a check every ten seconds for the given duration. */
async function watch(alerts: AlertNotifier, seconds: number) {
  for (let passed = 0; passed < seconds; passed += 10) {
    await alerts.run(signal);
    now += 10_000;
  }
}

function texts() {
  return sent.splice(0).map(({ body }) => JSON.parse(body).text.split("\n")[0]);
}

beforeEach(() => {
  manager = new FakeManager();
  [sent, now, clockError, rejection] = [[], sample.at, 0, undefined];
  const meta = { version: 1, createdAt: 0, updatedAt: 0 };
  const url = "https://example.com/hook";
  manager.put("alert", { id: asId("a"), meta, url, format: "json", told: [], isGreeted: false });
});

const lost = () => sample.node("n1", "w1", { status: { state: "down", message: "", address: "", downSince: now } });

test("sends one alert when a problem starts and one when it is resolved", async () => {
  const first = new AlertNotifier(port);
  await watch(first, 10);
  expect(texts()).toEqual([expect.stringContaining("Skein will post here")]);
  manager.put("node", lost());
  await watch(first, 20);
  expect(texts()).toEqual([]);
  await watch(first, 60);
  expect(texts()).toEqual(["Node w1 is down"]);
  const next = new AlertNotifier(port);
  await watch(next, 60);
  expect(texts()).toEqual([]);
  manager.put("node", sample.node("n1", "w1"));
  await watch(next, 60);
  expect(texts()).toEqual([expect.stringMatching(/^Resolved after \d+ min: Node w1 is down$/)]);
});

test("marks the resolution of the real cluster's alert in a drill", async () => {
  manager.put("node", lost());
  await watch(new AlertNotifier(port), 60);
  expect(texts()).toContain("Node w1 is down");
  manager.put("cluster", { ...sample.cluster(), restoredAt: now });
  manager.put("node", sample.node("n1", "w1"));
  await watch(new AlertNotifier(port), 90);
  expect(texts()).toContainEqual(expect.stringMatching(/^Resolved.*: \[Restored cluster, possibly a drill\] Node w1/));
});

test("sends no alert for a problem that is resolved within 30 seconds", async () => {
  const alerts = new AlertNotifier(port);
  await watch(alerts, 10);
  manager.put("node", lost());
  await watch(alerts, 20);
  manager.put("node", sample.node("n1", "w1"));
  await watch(alerts, 60);
  expect(texts()).toHaveLength(1);
});

test("retries an unresponsive webhook with backoff", async () => {
  const alerts = new AlertNotifier(port);
  rejection = new Error("the webhook returned HTTP status 500");
  await watch(alerts, 300);
  expect(manager.tables.alert.get("a")).toMatchObject({
    isGreeted: false,
    failure: "the webhook returned HTTP status 500",
  });
  rejection = undefined;
  await watch(alerts, 600);
  expect(texts()).toHaveLength(1);
  expect(manager.tables.alert.get("a")?.failure).toBeUndefined();
});

test("delivers all messages to a rate-limited webhook without increasing the backoff", async () => {
  let takenAt = 0;
  const post = async (request: WebhookRequest) => {
    if (takenAt === now) throw new Error("the webhook returned HTTP status 429");
    takenAt = now;
    sent.push(request);
  };
  const { status } = lost();
  for (let at = 0; at < 10; at += 1) manager.put("node", sample.node(`n${at}`, `w${at}`, { status }));
  await watch(new AlertNotifier({ ...port, post }), 140);
  expect(texts()).toHaveLength(11);
});

test("checks for problems only while a webhook exists", async () => {
  const world = new TestLeader();
  const { clock } = new VirtualLeader(world, (leader) => [
    createAlertController({ findProblems, findNotices, ...leader, post: port.post }),
  ]);
  await clock.advance(0);
  expect(clock.timerCount).toBe(0);
  world.mustRun({ kind: "addAlert", alert: { url: "http://127.0.0.1/hook", format: "json" } });
  await clock.advance(60_000);
  expect([texts().length, clock.timerCount]).toEqual([1, 1]);
  for (const { id } of [...world.state.alerts()]) world.mustRun({ kind: "removeAlert", id });
  await clock.advance(0);
  expect(clock.timerCount).toBe(0);
});

test("adds a failed task's masked log only for a webhook that asked for it, and stores no log line", async () => {
  const alert = manager.tables.alert.get(asId("a"));
  manager.put("alert", { ...alert, id: asId("b"), url: "https://example.com/logs", includesLogs: true });
  const spec = { Name: "key", Labels: {}, Data: btoa("user=app\npassword: opal-42\n") };
  manager.put("secret", { id: asId("key"), meta: alert.meta, spec });
  const ContainerSpec = { Image: "app", Env: ["TOKEN=ruby-1234", "PORT=5432"], Secrets: [{ SecretID: "key" }] };
  const task = sample.task("t1", sample.service("s1", sample.spec("web")), { nodeId: asId("n1") });
  manager.put("task", { ...task, spec: { ...task.spec, ContainerSpec } });
  const text = Buffer.from("ECONNREFUSED 5432 opal-42 ruby-1234 postgres://app:jade@db\n");
  manager.logRecords = [{ kind: "line", text }];
  const about = { kind: "service", id: "s", name: "web" };
  const problem = { id: "p", about, title: "rolled back", cause: "exit (1)", command: "skein", since: now, task: "t1" };
  const notifier = new AlertNotifier({
    ...port,
    findProblems: () => [problem],
    readTaskOutput: (id, until) => readTaskOutput(manager, id, until),
  });
  await watch(notifier, 40);
  const received = (path: string): string => JSON.parse(sent.findLast(({ url }) => url.endsWith(path)).body).text;
  expect(received("/hook")).toBe("rolled back\nexit (1)\nskein");
  expect(received("/logs")).toContain("Last log lines:\n| ECONNREFUSED 5432 *** *** postgres://app:***@db");
  expect(JSON.stringify([...manager.tables.alert.values()])).not.toContain("ECONNREFUSED");
});

test("counts the delay of a node condition from its first evidence, and alerts flapping across downtimes", async () => {
  const alerts = new AlertNotifier(port);
  await watch(alerts, 10);
  texts();
  const conditions = [{ kind: "flapping", since: now - 20_000, detail: "", state: "active" }] as const;
  manager.put("node", sample.node("n1", "w1", { conditions }));
  await watch(alerts, 10);
  expect(texts()).toEqual([]);
  manager.put("node", { ...lost(), conditions });
  await watch(alerts, 10);
  expect(texts()).toEqual(["Tasks on w1 keep becoming unavailable: the node is flapping"]);
});

describe("an open alert", () => {
  const about = { kind: "service", id: "s", name: "web" };
  const warning = { id: "p", level: "warning", about, title: "degraded", cause: "", command: "", since: 0 };
  const outage = { ...warning, level: "error", title: "down" };
  let problems: object[];
  let notifier: AlertNotifier;
  const show = async (next: object[], seconds: number) => {
    problems = next;
    await watch(notifier, seconds);
    return texts();
  };

  beforeEach(async () => {
    notifier = new AlertNotifier({ ...port, findProblems: (...args) => [...findProblems(...args), ...problems] });
    await show([], 10);
    expect(await show([warning], 40)).toEqual(["degraded"]);
  });

  test("has the time at which the problem appeared, even if the problem states an earlier time", async () => {
    const since = now - 10_000;
    problems = [warning, { ...warning, id: "other" }];
    await watch(notifier, 40);
    expect(sent.map(({ body }) => JSON.parse(body).problem)).toMatchObject([{ id: "other", since }]);
  });

  test("is sent again whenever its level has changed for 30 seconds", async () => {
    expect([...(await show([outage], 30)), ...(await show([warning], 60))]).toEqual([]);
    expect(await show([outage], 120)).toEqual(["down"]);
    expect(await show([warning], 120)).toEqual(["degraded"]);
    expect(await show([outage], 120)).toEqual(["down"]);
    expect(await show([], 40)).toEqual(["Resolved after 8 min: down"]);
  });

  test("is resolved only after 30 seconds, even if the problem ends right after the alert", async () => {
    expect(await show([], 30)).toEqual([]);
    expect(await show([], 10)).toEqual(["Resolved after 1 min: degraded"]);
  });

  test("is resolved without a duration after the clock was corrected", async () => {
    clockError = 730 * 86_400_000;
    manager.put("cluster", { ...sample.cluster(), clockJumps: [{ at: now + clockError, byMs: clockError }] });
    expect(await show([], 40)).toEqual(["Resolved: degraded"]);
  });

  test.each([-1, 1])("keeps its delays when the wall clock jumps by %i years", async (years) => {
    await show([outage], 10);
    clockError = years * 365 * 86_400_000;
    expect(await show([outage], 20)).toEqual([]);
    expect(await show([outage], 10)).toEqual(["down"]);
  });

  test.each([{ about: { kind: "node", id: "n1", name: "w1" } }, { reporter: "n1" }])(
    "is not resolved because the node that reports it goes down (%j)",
    async (source) => {
      expect(await show([warning, { ...warning, ...source, id: "q", title: "full" }], 40)).toEqual(["full"]);
      manager.put("node", lost());
      expect(await show([warning], 120)).toEqual(["Node w1 is down"]);
      manager.put("node", sample.node("n1", "w1"));
      expect(await show([warning], 40)).toContainEqual(expect.stringMatching(/^Resolved .*: full$/));
    },
  );
});

test("resolves the outage of a service only when its next task is running", async () => {
  const web = sample.service("web", sample.spec("web", { Mode: { Replicated: { Replicas: 1 } } }));
  const putTask = (state, error?) => {
    const status = { state, timestamp: now, message: "", error };
    manager.put(
      "task",
      sample.task("t", web, { slot: 1, status, meta: { version: 1, createdAt: now, updatedAt: now } }),
    );
  };
  const notifier = new AlertNotifier(port);
  manager.put("service", web);
  putTask("pending", "no suitable node");
  await watch(notifier, 40);
  expect(texts().slice(1)).toEqual(["web is not running"]);
  putTask("starting");
  await watch(notifier, 50);
  expect(texts()).toEqual([]);
  putTask("running");
  await watch(notifier, 40);
  expect(texts()).toEqual(["Resolved after 2 min: web is not running"]);
});

test("sends no alert about a preview, but does for an ordinary stack with a similar name", async () => {
  const [meta, failure] = [{ version: 1, createdAt: 0, updatedAt: 0 }, { state: "failed", finishedAt: now } as const];
  const revisions = [{ number: 1, kind: "deploy", createdAt: now, step: 0, stepAt: now, ...failure } as const];
  const preview = { id: "1", parent: "shop", renewedAt: now, expiresAt: now + 3_600_000 };
  for (const id of ["shop--pr1", "shop--old"]) {
    manager.put("stack", { id, meta, revisions, ...(id === "shop--pr1" && { preview }) });
    const spec = sample.spec(`${id}_web`, { Labels: { "com.docker.stack.namespace": id } });
    manager.put(
      "service",
      sample.service(id, spec, {
        updateStatus: { state: "paused", startedAt: now, message: "failed", failure: { cause: "exit 1" } },
      }),
    );
  }
  await watch(new AlertNotifier(port), 600);
  const titles = texts();
  expect(titles).toEqual(
    expect.arrayContaining([expect.stringContaining("stack shop--old"), expect.stringContaining("shop--old_web")]),
  );
  expect(titles.join()).not.toContain("shop--pr1");
});

test("does not resolve the alert about a standby copy until a refresh has succeeded", async () => {
  const about = { kind: "service", id: "db", name: "db" };
  const problems = [{ id: "standby/db/1", level: "warning", about, title: "Slow copy", cause: "", since: now }];
  const alerts = new AlertNotifier({ ...port, findProblems: () => problems });
  const standby = { id: "s1", serviceId: "db", slot: 1, volumes: ["data"], from: "n1", wantedSince: 0 };
  await watch(alerts, 60);
  expect(texts().at(-1)).toBe("Slow copy");
  problems.pop();
  // A move replaces the standby with one that has no copy yet.
  for (const fields of [{ capturedAt: 0, error: "the pause would be too long" }, {}]) {
    manager.put("standby", { ...standby, ...fields });
    await watch(alerts, 60);
    expect(texts()).toEqual([]);
  }
  manager.put("standby", { ...standby, capturedAt: now });
  await watch(alerts, 60);
  expect(texts()).toEqual([expect.stringContaining("Resolved")]);
});
