import { beforeEach, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import { selectBackends } from "../../../model/task/backends.ts";
import {
  type CheckResult,
  type CheckResults,
  describeUnready,
  getTaskChecks,
  healthRecheckFailure,
} from "../../../model/task/checks.ts";
import { isRunning, type Task } from "../../../model/task/task.ts";
import { getTrafficRole } from "../../../model/task/traffic-role.ts";
import { findReadyDeadline } from "../../plan/reconcile/unready.ts";
import { evaluateHealth } from "../../plan/rollout/health.ts";
import { ScenarioRunner } from "../../plan/scenario/runner.ts";
import { serviceSpec } from "../../plan/scenario/spec.ts";
import { findServiceProblems } from "../../problems/problem.ts";
import { targetSettings } from "../backups/control/test/simulation.ts";
import { explainChecks } from "./problems.ts";
import { getMemberWarnings } from "./spec-warnings.ts";

const pass: CheckResult = { isPassing: true, output: "" };
const fail: CheckResult = { isPassing: false, output: "HTTP 503" };
let script: ScenarioRunner;

function run(...lines: readonly string[]): void {
  for (const line of lines) script.run(line);
}

const getService = (): ConfiguredService =>
  getRequestedService(assertPresent(script.world.state.serviceByName("db"), "db"));
const getTask = (slot: number): Task =>
  assertPresent(
    [...script.world.state.tasks()].find((task) => task.slot === slot && isRunning(task)),
    "a task",
  );

/** Reports the results of the slots from 1. */
function report(...results: readonly CheckResults[]): void {
  for (const [index, checks] of results.entries()) {
    const { id, nodeId } = getTask(index + 1);
    const reports = [{ taskId: id, state: "running", timestamp: 0, message: "", checks } as const];
    script.world.observe({ kind: "reports", nodeId: assertPresent(nodeId, "a node"), reports });
  }
}

const listProblems = (afterMs: number): readonly string[] =>
  findServiceProblems(script.world.state, getService(), script.world.now + afterMs).map(
    ({ level, title, cause }) => `${level}: ${title}: ${cause}`,
  );

beforeEach(() => {
  script = new ScenarioRunner();
  run("nodes w1", "create db replicas=2 max=1 skein.ready.tcp=1 skein.primary.tcp=2", "work");
});

test("reports a task that stays unready, and an outage if no task is ready", () => {
  report({ ready: pass, primary: pass }, { ready: fail, primary: fail });
  expect(listProblems(30_000)).toEqual([]);
  expect(listProblems(60_000)).toEqual([
    "warning: A task of db is not ready: the ready check of slot 2 on w1 fails: HTTP 503",
  ]);
  report({ ready: fail, primary: fail });
  expect(listProblems(60_000)).toEqual([expect.stringContaining("error: db is not ready, and has no primary: ")]);
});

test("names the health check if that check makes a task unready", () => {
  report({ ready: healthRecheckFailure, primary: pass });
  expect(describeUnready(getTask(1))).toBe("health check fails: it passed at first, and then failed");
  expect(listProblems(60_000)).toEqual([expect.stringContaining("the health check of slot 1 on m1 fails")]);
  const { cause } = findReadyDeadline(script.world.state, getService(), [getTask(1)], []) ?? {};
  expect(cause).toBe("the health check still fails after 1m: it passed at first, and then failed");
});

test("sends traffic to a task whose health check passed only at first if no other task is healthy", () => {
  script = new ScenarioRunner();
  run("create db replicas=2", "work");
  const listSlots = () => selectBackends(getService(), [getTask(1), getTask(2)]).map(({ slot }) => slot);
  report({ ready: healthRecheckFailure }, {});
  expect(listSlots()).toEqual([2]);
  report({ ready: healthRecheckFailure }, { ready: healthRecheckFailure });
  expect(listSlots()).toEqual([1, 2]);
});

test("keeps a single replica's old task in service until the update of a failing new task is rolled back", () => {
  script = new ScenarioRunner();
  run("create db order=start-first onfail=rollback", "work", "update db image=db:2", "work");
  const [old, { id: taskId, nodeId }] = script.world.state.tasks();
  const listBackends = () => selectBackends(getService(), [...script.world.state.tasks()]).map(({ id }) => id);
  expect(listBackends(), "the old task only stands by").toEqual([taskId]);
  const checks = { ready: healthRecheckFailure };
  script.world.observe({
    kind: "reports",
    nodeId,
    reports: [{ taskId, state: "running", timestamp: 0, message: "", checks }],
  });
  run("wait 30000");
  expect(listBackends()).toEqual([old.id]);
  run("wait 31000", "work");
  expect([getService().updateStatus?.state, listBackends()]).toEqual(["rollback_completed", [old.id]]);
});

test("rolls back a completed update when a new task is stopped as unhealthy after the default retries", () => {
  script = new ScenarioRunner();
  run("create db onfail=rollback", "work", "update db image=db:2", "work", "wait 90000");
  expect(getService().updateStatus?.state).toBe("completed");
  run("unhealthy db.1b");
  expect(getService().updateStatus?.state).toBe("rollback_started");
});

test("reports a missing primary and two primaries, but not a switchover", () => {
  report({ ready: pass, primary: fail }, { ready: pass, primary: fail });
  expect(listProblems(10_000)).toEqual([]);
  expect(listProblems(30_000)).toEqual([
    "error: db has no primary: no reachable task passes the primary check; slot 1 on m1: HTTP 503",
  ]);
  report({ ready: pass, primary: pass }, { ready: pass, primary: pass });
  expect(listProblems(1_000)).toEqual([]);
  expect(listProblems(5_000)).toEqual([expect.stringContaining("db has 2 primaries: slot 1 on m1 and slot 2 on w1")]);
});

test("keeps the traffic on a primary that fails its ready check, and warns", () => {
  report({ ready: fail, primary: pass }, { ready: pass, primary: fail });
  expect(selectBackends(getService(), [getTask(1), getTask(2)])).toEqual([getTask(1)]);
  expect(listProblems(60_000)).toEqual([expect.stringContaining("warning: A task of db is not ready")]);
});

test("keeps the traffic on tasks whose new ready check has never passed, and warns", () => {
  const ready = { ...fail, keepsTraffic: true };
  report({ ready, primary: pass }, { ready, primary: fail });
  expect(getTrafficRole(getTask(1))).toBe("serving");
  expect(listProblems(60_000)).toEqual([expect.stringContaining("warning: 2 tasks of db are not ready")]);
});

test("masks a password in the output of a check", () => {
  report({ ready: { isPassing: false, output: "no reply from postgres://app:hunter2@db" } });
  expect(getTask(1).status.checks?.ready?.output).toBe("no reply from postgres://app:***@db");
});

test("applies a changed check to running tasks, unless the same update replaces them", () => {
  const getProbe = (): unknown => getTaskChecks(getService(), getTask(2)).ready?.probe;
  run("update db skein.ready.tcp=3");
  expect(getProbe()).toEqual({ kind: "tcp", port: 3 });
  run("update db image=db:2 skein.ready.tcp=4");
  expect(getProbe()).toEqual({ kind: "tcp", port: 3 });
});

test("warns about a set of members without any check", () => {
  const options = ["replicas=3", "hostname=db-{{.Task.Slot}}", "volume=data:/data"];
  expect(getMemberWarnings(serviceSpec("db", options))).toEqual([expect.stringContaining("without a ready check")]);
  expect(getMemberWarnings(serviceSpec("db", [...options, "skein.ready.tcp=1"]))).toEqual([]);
});

const unproven: CheckResult = { ...fail, keepsTraffic: true };
const listBackends = (): readonly number[] =>
  selectBackends(getService(), [...script.world.state.tasks()]).map(({ slot }) => slot);

test("keeps the primary's traffic after a typing error in its check, but does not converge", () => {
  report({ ready: pass, primary: pass }, { ready: pass, primary: fail });
  expect(evaluateHealth(script.world.state, getService()).kind).toBe("running");
  run("update db skein.primary.tcp=3");
  report({ ready: pass, primary: unproven });
  expect(listBackends()).toEqual([1]);
  expect(evaluateHealth(script.world.state, getService())).toMatchObject({
    kind: "starting",
    message: "no task passes the primary check: HTTP 503",
  });
});

test("sends no traffic without a primary once any task has passed a new check", () => {
  report({ ready: pass, primary: pass });
  report({ ready: pass, primary: unproven });
  report({ ready: pass, primary: unproven }, { ready: pass, primary: pass });
  expect(listBackends()).toEqual([2]);
  report({ ready: pass, primary: unproven }, { ready: pass, primary: fail });
  report({ ready: pass, primary: { ...unproven, output: "another output" } });
  expect(listBackends()).toEqual([]);
});

test("advises no restore for one lost member of a set that is backed up through its primary", () => {
  script.world.mustRun({ kind: "addBackupTarget", id: "offsite", target: targetSettings });
  const backup = "skein.backup.to=offsite skein.backup.command=dump skein.backup.restore-command=load";
  run(
    `create pg replicas=2 max=1 hostname=pg-{{.Task.Slot}} volume=pg-{{.Task.Slot}}:/data skein.primary.tcp=2 ${backup}`,
    "work",
  );
  const { slot } = [...script.world.state.tasks()].find((task) => task.serviceName === "pg" && task.nodeId === "w1");
  run("store w1", `holds w1 pg-${slot}`, "kill w1");
  const errors = [...script.world.state.tasks()].flatMap(
    ({ serviceName, status }) => (serviceName === "pg" && status.error) || [],
  );
  expect(errors).toEqual([expect.stringContaining("skein volume forget")]);
  expect(errors.join()).not.toContain("--from-backup");
});

test("explains a failing check before its alert is due", () => {
  report({ ready: pass, primary: fail }, { ready: fail, primary: fail });
  expect(explainChecks(script.world.state, getService(), script.world.now).Warnings).toEqual([
    expect.stringMatching(/^A task of db is not ready: .*HTTP 503$/),
    expect.stringMatching(/^db has no primary: /),
  ]);
});

test("still explains two primaries once their alert is due", () => {
  report({ ready: pass, primary: pass }, { ready: pass, primary: pass });
  expect(explainChecks(script.world.state, getService(), script.world.now + 60_000).Warnings).toEqual([
    expect.stringMatching(/^db has 2 primaries: /),
  ]);
});

test("gives the checks time to fail before a set without its majority converges", () => {
  const getWaitMs = (replicas: number): number => {
    run("update db replicas=3 max=0 hostname=db-{{.Task.Slot}} volume=db-{{.Task.Slot}}:/data", "work");
    run("wait 10000", "work", "wait 10000", `scale db ${replicas}`, "work");
    report({ ready: pass, primary: pass });
    const health = evaluateHealth(script.world.state, getService());
    return health.kind === "running" ? health.stableAt - script.world.now : Number.NaN;
  };
  expect([2, 1].map(getWaitMs)).toEqual([5_000, 16_000]);
});

test("replaces a task from before the service became a set, although the set has no majority yet", () => {
  run("create pg replicas=1 max=1 volume=single:/data", "work");
  const single = [...script.world.state.tasks()].find(({ serviceName }) => serviceName === "pg");
  run("update pg replicas=3 hostname=pg-{{.Task.Slot}} volume=pg-{{.Task.Slot}}:/data", "work", "wait 10000", "work");
  expect(script.world.state.task(single.id)?.desiredState).not.toBe("running");
});
