import { expect, test } from "vitest";
import { describeIgnoredSignal } from "./ignored-signal.ts";

const stopped = (timestamp: number, exitCode: number, ContainerSpec = {}, state = "shutdown") => ({
  role: { kind: "replica" },
  spec: { ContainerSpec },
  status: { state, exitCode, timestamp },
});
const short = { StopGracePeriod: 1e9 };

test.each([
  ["the last task was killed", [stopped(2, 137), stopped(1, 0)], {}, '"init: true"'],
  ["the task has an init process", [stopped(1, 137, { Init: true })], { Init: true }, "make the application exit"],
  ["the signal is not the default", [stopped(1, 137, { StopSignal: "SIGINT" })], { StopSignal: "SIGINT" }, "on SIGINT"],
])("names the fix if %s", (_, tasks, spec, text) => {
  expect(describeIgnoredSignal(tasks, spec)).toContain(text);
});

test.each([
  ["a later task has exited", [stopped(2, 143), stopped(1, 137)], {}],
  ["the user has applied the fix", [stopped(1, 137)], { Init: true }],
  ["the user has shortened the grace period", [stopped(1, 137, short)], short],
  ["the stop signal is SIGKILL", [stopped(1, 137, { StopSignal: "SIGKILL" })], { StopSignal: "SIGKILL" }],
  ["the task's node was down", [{ ...stopped(1, 137), away: 1 }], {}],
  ["the task was killed while it should run", [stopped(1, 137, {}, "failed")], {}],
])("reports nothing if %s", (_, tasks, spec) => {
  expect(describeIgnoredSignal(tasks, spec)).toBeUndefined();
});
