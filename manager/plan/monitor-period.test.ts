import { describe, expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import type { TaskReport } from "../../model/task/assignment.ts";
import { selectBackends } from "../../model/task/backends.ts";
import { isLive, type Task } from "../../model/task/task.ts";
import { ScenarioRunner } from "./scenario/runner.ts";

describe.each([
  ["full", {}],
  ["incremental", { fullReconcileMaxTasks: 0 }],
])("with %s reconciliation", (_, options) => {
  /** Starts an update whose first new task runs, and has not been confirmed by its node. */
  function startUpdate(spec: string, change = "") {
    const script = new ScenarioRunner(options);
    const play = (...lines: readonly string[]): void => {
      for (const line of lines) script.run(line.trim());
    };
    const getService = () => assertPresent(script.world.state.serviceByName("web"), "the service");
    const listTasks = (): readonly Task[] => [...script.world.state.tasks()];
    const getImage = (task: Task): string => task.spec.ContainerSpec.Image;
    const report = (image: string, fields: Partial<TaskReport>): void => {
      const { id: taskId, nodeId } = listTasks().find((task) => isLive(task) && getImage(task) === image);
      const reports = [{ taskId, state: "running", timestamp: 0, message: "", ...fields }];
      script.world.observe({ kind: "reports", nodeId, reports });
    };
    // A published port makes start-first the default.
    const order = spec.includes("port=") ? "" : "order=start-first ";
    play("nodes w1 w2", `create web image=web:1 parallel=1 onfail=rollback ${order}${spec}`, "work");
    play("wait 10000", `update web image=web:2 ${change}`);
    if (spec.includes("stop-first")) {
      report("web:2", { state: "ready" });
      play("report web.1a=shutdown");
    }
    report("web:2", { isMonitored: true });
    return {
      play,
      report,
      getState: () => getService().updateStatus?.state,
      listLive: () => listTasks().filter(isLive).map(getImage).sort(),
      listBackends: () => selectBackends(getService(), listTasks()).map(getImage),
    };
  }

  test.each([1, 2])("keeps an old task of %i until the node confirms the monitor period", (replicas) => {
    const { play, report, getState, listLive } = startUpdate(`replicas=${replicas}`);
    play("wait 8000", "leader", "wait 1000");
    expect([getState(), listLive()]).toEqual(["updating", ["web:1", "web:2"]]);
    report("web:2", {});
    play("work", "wait 5000");
    expect([getState(), listLive().includes("web:1")]).toEqual(["completed", false]);
  });

  test("rolls back a crash that the leader learns of after the monitor period", () => {
    const { play, report, getState, listBackends } = startUpdate("");
    play("wait 8000");
    report("web:2", { state: "failed", exitCode: 1 });
    expect([getState(), listBackends()]).toEqual(["rollback_completed", ["web:1"]]);
  });

  test("returns to the proven version if a second update during the monitor period fails", () => {
    const { play, report, getState, listLive, listBackends } = startUpdate("");
    play("wait 2000", "update web image=web:3");
    expect([listLive(), listBackends()]).toEqual([["web:1", "web:2", "web:3"], ["web:2"]]);
    report("web:3", { state: "failed", exitCode: 1 });
    expect([getState(), listLive()]).toEqual(["rollback_completed", ["web:1"]]);
  });

  test("never sends traffic back to an older version during several updates in the monitor period", () => {
    const { play, report, getState, listLive, listBackends } = startUpdate("");
    play("wait 1000", "update web image=web:3", "wait 1000", "update web image=web:4");
    expect([listLive(), listBackends()]).toEqual([["web:1", "web:2", "web:4"], ["web:2"]]);
    report("web:4", { isMonitored: true });
    expect(listBackends()).toEqual(["web:4"]);
    play("wait 5000");
    report("web:4", {});
    expect([getState(), listLive()]).toEqual(["completed", ["web:4"]]);
  });

  test("uses the proven version if the task of the first update crashes during a second update", () => {
    const { play, report, listLive, listBackends } = startUpdate("");
    play("wait 2000", "update web image=web:3");
    report("web:2", { state: "failed", exitCode: 1 });
    expect([listLive(), listBackends()]).toEqual([["web:1", "web:3"], ["web:1"]]);
  });

  describe.each(["cpus=2", "max=2", "cpus=2 port=80:80", "max=2 port=80:80"])("with room for two tasks: %s", (spec) => {
    test.each(["stands by", "is stopping"])("keeps serving in a second update while the oldest task %s", (phase) => {
      const { play, report, getState, listLive, listBackends } = startUpdate(`constraint=node.hostname==w1 ${spec}`);
      if (phase === "is stopping") {
        play("wait 5000");
        report("web:2", {});
      }
      play("wait 2000", "update web image=web:3");
      report("web:3", { state: "ready" });
      play("wait 3000", "report web.1a=shutdown");
      report("web:3", { state: "starting" });
      expect([listLive(), listBackends()]).toEqual([["web:2", "web:3"], ["web:2"]]);
      report("web:3", {});
      play("wait 5000", "work");
      expect([getState(), listLive()]).toEqual(["completed", ["web:3"]]);
    });
  });

  test("keeps serving with room for two tasks if an update replaces a version that is still starting", () => {
    const { play, report, listLive, listBackends } = startUpdate("constraint=node.hostname==w1 cpus=2 port=80:80");
    play("work", "wait 5000", "work", "update web image=web:3");
    report("web:3", { state: "starting" });
    play("wait 2000", "update web image=web:4");
    report("web:4", { state: "ready" });
    expect([listLive(), listBackends()]).toEqual([["web:2", "web:4"], ["web:2"]]);
  });

  test("keeps the traffic on the new task while the node of both tasks is down", () => {
    const { play, listBackends } = startUpdate("constraint=node.hostname==w1");
    play("kill w1", "wait 5000");
    expect(listBackends()).toEqual(["web:2"]);
  });

  test("gives the traffic back to the old task if the node of the new task goes down", () => {
    const { play, listBackends } = startUpdate(
      "constraint=node.hostname==w1",
      "constraint=none constraint=node.hostname==w2",
    );
    expect(listBackends()).toEqual(["web:2"]);
    play("kill w2", "wait 60000");
    expect(listBackends()).toEqual(["web:1"]);
  });

  test("keeps the old task and the update while the node of both tasks is down", () => {
    const { play, report, getState, listBackends } = startUpdate("constraint=node.hostname==w1");
    play("kill w1", "wait 20000", "revive w1");
    report("web:2", { isMonitored: true });
    report("web:1", {});
    expect(getState()).toBe("updating");
    report("web:2", { state: "failed", exitCode: 1 });
    expect([getState(), listBackends()]).toEqual(["rollback_completed", ["web:1"]]);
  });

  test.each(["start-first", "stop-first"])("does not count a reboot as the monitor period: %s", (order) => {
    const { play, report, getState } = startUpdate(`order=${order}`);
    report("web:2", { state: "starting", isInterrupted: true });
    play("wait 20000");
    report("web:2", { isMonitored: true });
    expect(getState()).toBe("updating");
    report("web:2", { state: "failed", exitCode: 1 });
    expect(getState()).toMatch(/^rollback/);
  });

  test.each([
    [60_000, /^rollback/],
    [600_000, /^completed/],
  ])("watches for a crash loop after a reboot %i ms after the update: %s", (delayMs, state) => {
    const { play, report, getState } = startUpdate("");
    report("web:2", {});
    play("wait 5000", "work", `wait ${delayMs}`);
    report("web:2", { state: "starting", isInterrupted: true });
    for (let crashes = 0; crashes < 12 && getState() === "completed"; crashes += 1) {
      play("work", "wait 10000");
      report("web:2", { state: "failed", exitCode: 1 });
      if (getState() === "completed") play("wait 8000");
    }
    expect(getState()).toMatch(state);
  });

  test("continues the update on another node if the node of the new task stays down", () => {
    const { play, getState, listBackends } = startUpdate(
      "constraint=node.role==manager",
      "constraint=none constraint=node.role==worker",
    );
    play("kill w1", "wait 60000");
    expect([getState(), listBackends()]).toEqual(["updating", ["web:1"]]);
    play("work", "wait 5000", "work");
    expect([getState(), listBackends()]).toEqual(["completed", ["web:2"]]);
  });
});
