import { describe, expect, test } from "vitest";
import { isRunning, type Task } from "../../model/task/task.ts";
import { ScenarioRunner } from "./scenario/runner.ts";

describe.each([
  ["full", {}],
  ["incremental", { fullReconcileMaxTasks: 0 }],
])("with %s reconciliation", (_, options) => {
  /** Creates a service, and starts an update to a version whose tasks crash when the test requests it. */
  function startUpdate(spec: string, change = "") {
    const script = new ScenarioRunner(options);
    const play = (...lines: readonly string[]): void => {
      for (const line of lines.flatMap((each) => [each.trim(), "work"])) script.run(line);
    };
    const listRunning = (version: number): readonly Task[] =>
      [...script.world.state.tasks()].filter((task) => isRunning(task) && task.specVersion === version);
    /** Runs the task for this long, and waits for its restart. */
    const crash = (task: string, afterMs: number): void =>
      play(`wait ${afterMs}`, `report web.${task}=failed:1`, "wait 10000");
    play("nodes w1 w2", `create web onfail=pause ${spec}`.trim(), `update web image=web:2 ${change}`);
    const getState = () => script.world.state.serviceByName("web")?.updateStatus?.state;
    return { play, crash, getState, count: (version: number) => listRunning(version).length };
  }

  test.each(["replicas=2", "replicas=3 order=start-first", "replicas=3 parallel=3", "global"])(
    "keeps one old replica until a new task has passed the monitor period: %s",
    (spec) => {
      const { play, count, getState } = startUpdate(spec);
      play("wait 4999", "leader");
      expect(count(1)).toBe(1);
      play("wait 1");
      expect(count(1)).toBe(0);
      play("wait 5000");
      expect(getState()).toBe("completed");
    },
  );

  test.each(["", "ratio=0.5", "restart=none"])("pauses with the old replica when the new task exits: %s", (spec) => {
    const { crash, count, getState } = startUpdate(`replicas=2 ${spec}`);
    crash("1b", 2_000);
    expect([getState(), count(1)]).toEqual(["paused", 1]);
  });

  test.each([
    "replicas=1",
    "replicas=2 parallel=0",
    "replicas=2 onfail=continue",
    "replicas=2 max=1 constraint=node.role==manager",
  ])("keeps no old replica: %s", (spec) => {
    expect(startUpdate(spec).count(1)).toBe(0);
  });

  test("does not delay a rollback", () => {
    const { play, count } = startUpdate("replicas=2");
    play("wait 5000", "wait 5000", "rollback web");
    expect([count(1), count(2)]).toEqual([2, 0]);
  });

  test.each([
    ["onfail=rollback", "rollback_completed"],
    ["onfail=rollback monitor=5000", "rollback_completed"],
    ["onfail=pause", "paused"],
    ["onfail=continue", "completed"],
    ["onfail=rollback monitor=6000", "rollback_completed"],
    ["onfail=rollback monitor=4000", "completed"],
  ])("handles a crash loop after the update has completed: %s", (spec, expected) => {
    const { play, crash, getState } = startUpdate(spec);
    crash("1b", 20_000);
    expect(getState()).toBe("completed");
    play("leader");
    crash("1c", 20_000);
    play("wait 5000");
    expect(getState()).toBe(expected);
  });

  test("ignores a crash loop that starts more than two minutes after the update", () => {
    const { crash, getState } = startUpdate("onfail=rollback");
    crash("1b", 110_000);
    crash("1c", 10_000);
    expect(getState()).toBe("completed");
  });

  test("detects a crash loop without task history", () => {
    const { play, crash, getState } = startUpdate("");
    play("history 0");
    for (const task of ["1b", "1c", "1d"]) crash(task, 10_000);
    expect(getState()).toBe("paused");
  });

  test("applies the failure ratio to late crash loops", () => {
    const { crash, getState } = startUpdate("replicas=2 ratio=0.5 parallel=0");
    for (const task of ["1b", "1c", "2b"]) crash(task, 6_000);
    expect(getState()).toBe("completed");
    crash("2c", 6_000);
    expect(getState()).toBe("paused");
  });

  test("does not remount a volume after the update has completed", () => {
    const { crash, getState } = startUpdate("onfail=rollback volume=old:/data", "volume=new:/data");
    for (const task of ["1b", "1c"]) crash(task, 20_000);
    expect(getState()).toBe("completed");
  });

  test("completes a resumed update only when the crash loop has ended", () => {
    const { play, crash, getState } = startUpdate("");
    for (const task of ["1b", "1c"]) crash(task, 20_000);
    play("retry web", "wait 19000");
    expect(getState()).toBe("updating");
    crash("1d", 1_000);
    expect(getState()).toBe("paused");
    play("retry web", "wait 40000");
    expect(getState()).toBe("completed");
  });
});
