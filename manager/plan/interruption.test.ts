import { expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import { asId } from "../../model/shared/id.ts";
import type { TaskReport } from "../../model/task/assignment.ts";
import { getTrafficRole } from "../../model/task/traffic-role.ts";
import { findProblems } from "../problems/problem.ts";
import { ScenarioRunner } from "./scenario/runner.ts";

function start(options: string) {
  const runner = new ScenarioRunner({ fullReconcileMaxTasks: 0 });
  const { world } = runner;
  runner.run(`create web ${options}`);
  const getTask = () => assertPresent([...world.state.tasks()].at(-1), "the newest task");
  const report = (fields: Pick<TaskReport, "state"> & Partial<TaskReport>): void => {
    const reports = [{ taskId: getTask().id, timestamp: 0, message: "", ...fields }];
    world.observe({ kind: "reports", nodeId: asId("m1"), reports });
  };
  const listCauses = () =>
    findProblems(world.state, world.now).flatMap(({ about, cause }) => (about.kind === "service" ? [cause] : []));
  report({ state: "running" });
  return { runner, getTask, report, listCauses };
}

test("sends no traffic to an interrupted task until it is ready, but publishes its names once it has started", () => {
  const { getTask, report } = start("port=80:80");
  const { id } = getTask();
  const getRole = () => getTrafficRole(getTask());
  report({ state: "starting", isInterrupted: true });
  expect(getRole()).toBe("none");
  report({ state: "starting", isInterrupted: true, isStarted: true });
  expect(getRole()).toBe("starting");
  report({ state: "running", pid: 7 });
  expect(getRole()).toBe("serving");
  expect(getTask()).toMatchObject({ id, status: { pid: 7 } });
});

test("reports an interrupted task only if it is not ready a minute after the boot", () => {
  const { runner, report, listCauses } = start("replicas=1");
  report({ state: "starting", isInterrupted: true });
  runner.run("wait 600000");
  report({ state: "starting", isInterrupted: true });
  expect(listCauses()).toEqual([]);
  runner.run("wait 61000");
  expect(listCauses()).toEqual([expect.stringContaining("not ready a minute after a reboot")]);
});

test.each(["replicas=1", "job=1:1", "global"])(
  "replaces an interrupted task of %s without a delay or an attempt",
  (mode) => {
    const { getTask, report, listCauses } = start(`${mode} restart=on-failure:5000:1`);
    for (let count = 0; count < 4; count += 1) {
      const { id } = getTask();
      report({ state: "failed", isInterrupted: true });
      expect(getTask().id).not.toBe(id);
      expect(getTask().desiredState).not.toBe("ready");
      report({ state: "running" });
      expect(listCauses()).toEqual([]);
    }
    const { id } = getTask();
    report({ state: "failed" });
    expect(getTask().id).not.toBe(id);
  },
);

test("uses no attempt while a dependency starts after each reboot, but does so afterwards", () => {
  const { runner, getTask, report } = start("replicas=1 restart=on-failure:1000:1");
  const crash = (): boolean => {
    const { id } = getTask();
    report({ state: "failed", exitCode: 1 });
    const isReplaced = getTask().id !== id;
    if (isReplaced) expect(getTask().desiredState, "the restart delay applies").toBe("ready");
    runner.run("wait 20000");
    report({ state: "running" });
    return isReplaced;
  };
  for (let reboot = 0; reboot < 2; reboot += 1) {
    report({ state: "starting", isInterrupted: true, isStarted: true });
    report({ state: "running" });
    expect([crash(), crash(), crash()]).toEqual([true, true, true]);
    runner.run("wait 600000");
  }
  expect([crash(), crash()]).toEqual([true, false]);
});

test("does not fail a recent update because of the crashes after a reboot", () => {
  const { runner, getTask, report } = start("replicas=1");
  for (const line of ["update web image=web:2", "work", "work", "wait 20000"]) runner.run(line);
  const getState = () => runner.world.state.serviceByName("web")?.updateStatus?.state;
  expect(getState()).toBe("completed");
  report({ state: "starting", isInterrupted: true, isStarted: true });
  for (let count = 0; count < 3; count += 1) {
    report({ state: "running" });
    report({ state: "failed", exitCode: 1 });
    runner.run("wait 20000");
  }
  expect([getState(), getTask().restart?.attempt]).toEqual(["completed", 3]);
});

test("uses no attempt on a full disk, whatever the engine's error says", () => {
  const { runner, getTask, report } = start("replicas=1 restart=on-failure:1000:1");
  runner.run("describe m1 full=/var/lib/docker");
  for (let count = 0; count < 4; count += 1) {
    const { id } = getTask();
    report({ state: "failed", error: "chown work/work: no such file or directory" });
    expect(getTask().id).not.toBe(id);
    runner.run("wait 600000");
  }
});
