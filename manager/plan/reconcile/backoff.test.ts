import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import type { Task } from "../../../model/task/task.ts";
import { apply } from "../../store/state.ts";
import { ScenarioRunner } from "../scenario/runner.ts";

/** Creates a service with no restart delay. The service's second task gets the given fields. */
function restartedWith(fields: Partial<Task>): ScenarioRunner {
  const script = new ScenarioRunner();
  for (const line of ["create web restart=any:0", "work", "report web.1a=failed:1"]) script.run(line);
  const { state, now } = script.world;
  const row = { ...assertPresent(script.print.task("web.1b"), "the second task"), ...fields };
  apply(state, { index: state.index + 1, nowMs: now, changes: [{ table: "task", id: row.id, row }] });
  return script;
}

test.each([1_023, 1_024, 1_025, 1e9])(
  "restarts a task immediately when the restart delay is 0, even after %i failures",
  (attempt) => {
    const script = restartedWith({ restart: { attempt, error: "exit 1" } });
    for (const line of ["leader", "work", "report web.1b=failed:1"]) script.run(line);
    expect(script.print.task("web.1c")).toMatchObject({ desiredState: "running", startAfter: script.world.now });
  },
);
