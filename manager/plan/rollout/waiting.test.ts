import { expect, test } from "vitest";
import { convertStatus } from "../../api/convert/task.ts";
import { ScenarioRunner } from "../scenario/runner.ts";
import { describeRollouts } from "./status.ts";

const update = "work; wait 5000; update web image=web:2";

test.each([
  ["create web; work", undefined],
  ["create web; work; wait 1000", "the new tasks to keep running for 5s"],
  ["create web; work; wait 5000", undefined],
  ["create web; report web.1a=starting; wait 1000", expect.stringMatching(/^web\.1 to start/)],
  ["create web; work; report web.1a=failed:1; wait 1000", undefined],
  [`create web; ${update}; report web.1b=ready; wait 1000`, "the old task of web.1 to stop"],
  [
    `create web order=start-first; ${update}; report web.1b=starting; wait 1000`,
    expect.stringMatching(/^web\.1 to start/),
  ],
  [`create web; ${update}; work; wait 1000`, "the new tasks to keep running for 5s"],
  [
    `create web replicas=2; ${update}; work; wait 1000`,
    "a new task of web to run for 5s before its last old task is replaced",
  ],
  [`create web replicas=3 delay=8000; ${update}; work; wait 1000`, "the update delay of web (8s)"],
])("describes the wait after: %s", (lines, expected) => {
  const script = new ScenarioRunner();
  for (const line of lines.split("; ")) script.run(line);
  const { state: view, now } = script.world;
  const describeTask = (task) => convertStatus(task, { now });
  const [rollout] = describeRollouts([...view.services()], [], { view, now, describeTask }).values();
  expect(rollout?.WaitingFor).toEqual(expected);
});
