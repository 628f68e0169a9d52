import { expect, test } from "vitest";
import { releasedVolumeRetentionMs } from "../../../model/cluster/replica.ts";
import { ScenarioRunner } from "../../plan/scenario/runner.ts";
import { VirtualLeader } from "../controller/test/virtual-leader.ts";
import { createReleasedVolumeController } from "./released-volumes.ts";

const name = "a".repeat(64);

test.each([
  ["rm db; work", [name]],
  ["scale db 0; work", []],
  [`rm db; work; create rescue replicas=0 volume=${name}:/old`, []],
])("after '%s', deletes %j once seven days have passed", async (lines, expected) => {
  const scenario = new ScenarioRunner();
  const { world } = scenario;
  for (const line of ["store m1", "holds m1", "create db", "work"]) scenario.run(line);
  const [task] = world.state.tasks();
  const report = {
    taskId: task.id,
    state: "running",
    timestamp: 0,
    message: "",
    keptVolumes: [{ name, target: "/db" }],
  };
  world.observe({ kind: "reports", nodeId: "m1", reports: [report] });
  scenario.run(`holds m1 ${name}`);
  const leader = new VirtualLeader(world, (port) => [createReleasedVolumeController(port)]);
  const deleted: string[] = [];
  const sendQuery = async (_: string, request) => {
    deleted.push(request.name);
    return [];
  };
  leader.setSession("m1", { supports: () => true, sendQuery });
  for (const line of lines.split("; ")) scenario.run(line);
  await leader.clock.advance(releasedVolumeRetentionMs - 1_000);
  expect(deleted).toEqual([]);
  await leader.clock.advance(2_000);
  expect(deleted).toEqual(expected);
  leader.stop();
});
