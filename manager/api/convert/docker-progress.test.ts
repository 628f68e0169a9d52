import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { ScenarioRunner } from "../../plan/scenario/runner.ts";
import { convertService, type ServiceOptions } from "./service.ts";

function failUpdate(settings: string) {
  const script = new ScenarioRunner();
  const play = (...lines: readonly string[]): void => {
    for (const line of lines) script.run(line);
  };
  const getState = (options: ServiceOptions = { isForDockerCli: true }) =>
    convertService(assertPresent(script.world.state.serviceByName("web"), "web"), options).UpdateStatus?.State;
  play(`create web ${settings}`.trim(), "work", "update web image=web:2", "work");
  play("report web.1b=failed:7");
  return { play, getState };
}

test("shows a waiting docker command a paused update during and after the default rollback", () => {
  const { play, getState } = failUpdate("");
  expect([getState(), getState({})]).toEqual(["paused", "rollback_started"]);
  play("work", "wait 60000", "work", "wait 60000");
  expect([getState(), getState({})]).toEqual(["paused", "rollback_completed"]);
  for (const options of [{ insertDefaults: true }, { wasLastUpdateNoOp: true }])
    expect(getState({ isForDockerCli: true, ...options })).toBe("rollback_completed");
  play("update web label=a=b");
  expect(getState()).not.toBe("paused");
});

test("shows a waiting docker command the rollback if the failure action is explicit", () => {
  expect(failUpdate("onfail=rollback").getState()).toBe("rollback_started");
});
