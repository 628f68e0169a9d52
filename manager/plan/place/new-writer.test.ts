import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { versionLabel } from "../../../model/node/node.ts";
import { asId } from "../../../model/shared/id.ts";
import { isLive } from "../../../model/task/task.ts";
import { ScenarioRunner } from "../scenario/runner.ts";

const waiting = expect.stringMatching(/lacks the check for other writers.*skein machine upgrade/);

function createCluster() {
  const script = new ScenarioRunner();
  const run = (...lines: readonly string[]): void => {
    for (const line of lines) expect(script.run(line), line).not.toMatch(/^unknown|error|rejected/i);
  };
  const setVersion = (name: string, version: string): void => {
    const nodeId = asId<"node">(name);
    const before = assertPresent(script.world.state.node(nodeId)?.description, "a description");
    const description = { ...before, engineLabels: { ...before.engineLabels, [versionLabel]: version } };
    script.world.observe({ kind: "nodeStatus", nodeId, state: "ready", message: "", description });
  };
  /** Returns each task's node, or the reason why the task waits. */
  const listPlaces = () =>
    [...script.world.state.tasks()]
      .filter(isLive)
      .sort((left, right) => left.slot - right.slot)
      .map(({ nodeId, status }) => (status.state === "pending" ? status.error : nodeId));
  run("nodes w1 w2", "availability m1 drain");
  return { run, setVersion, listPlaces };
}

test("places new replicas with data only on upgraded nodes", () => {
  const { run, setVersion, listPlaces } = createCluster();
  setVersion("w1", "0.4.0");
  run("create db replicas=2 volume=data{{.Task.Slot}}:/data");
  expect(listPlaces()).toEqual(["w2", "w2"]);
});

test.each(["", "volume=data:/data:ro", "volume=data:/data skein.volume-sharing=on"])(
  "places a service with %j on an older node",
  (options) => {
    const { run, setVersion, listPlaces } = createCluster();
    setVersion("w1", "0.4.0");
    run(`create db constraint=node.hostname==w1 ${options}`.trim());
    expect(listPlaces()).toEqual(["w1"]);
  },
);

test("holds back a new service until the node with its volume is upgraded", () => {
  const { run, setVersion, listPlaces } = createCluster();
  run("store w1", "holds w1 data");
  setVersion("w1", "0.4.0");
  run("create db volume=data:/data");
  expect(listPlaces()).toEqual([waiting]);
  setVersion("w1", "0.5.0");
  expect(listPlaces()).toEqual(["w1"]);
});

test("restarts a replica on an older node while a new replica waits", () => {
  const { run, setVersion, listPlaces } = createCluster();
  run("create db constraint=node.hostname==w1 volume=data{{.Task.Slot}}:/data", "work");
  setVersion("w1", "0.4.0");
  run("scale db 2");
  for (const lines of [["report db.1a=failed", "wait 10000"], ["restart db"], ["stop db", "work", "start db"]]) {
    run(...lines, "work", "wait 10000", "work");
    expect(listPlaces(), lines[0]).toEqual(["w1", waiting]);
  }
  setVersion("w1", "0.5.0");
  expect(listPlaces()).toEqual(["w1", "w1"]);
});
