import { describe, expect, test } from "vitest";
import { type ConditionKind, conditionKinds, conditionRules, getConditions } from "../../model/node/condition.ts";
import { asId } from "../../model/shared/id.ts";
import { isRunning } from "../../model/task/task.ts";
import { explainService } from "./explain.ts";
import { ScenarioRunner } from "./scenario/runner.ts";

/* A node condition never keeps a task from the only node where it can run. */

/** The commands that give w1 each condition with a filter. The other conditions only affect the ranking. */
const faults = {
  "disk-full": ["describe w1 full=/var/lib/docker"],
  "disk-read-only": ["describe w1 readonly=/var/lib/docker"],
  "runtime-hung": ["describe w1 hang=stuck", "wait 10000"],
  "no-data-path": ["describe w1 mesh=none", "describe w2 unreachable=w1", "wait 15000"],
  "disk-hung": ["describe w1 hung=/var/lib/docker", "wait 500"],
  "packet-loss": ["describe w2 lossy=w1", "describe w3 lossy=w1", "wait 5000"],
} as const satisfies Partial<Record<ConditionKind, readonly string[]>>;

function createCluster() {
  const runner = new ScenarioRunner({ fullReconcileMaxTasks: 0, rehearse: true });
  const { world } = runner;
  const play = (...lines: readonly string[]): string => {
    const output = lines.map((line) => runner.run(line)).join("\n");
    expect(world.replan()).toEqual([]);
    return output;
  };
  const listRunning = () => [...world.state.tasks()].filter(isRunning).map(({ nodeId }) => nodeId);
  play("nodes w1 w2 w3", "availability m1 pause", "availability w2 pause", "availability w3 pause");
  return { world, play, listRunning };
}

describe.each(Object.entries(faults))("%s", (kind, fault) => {
  test.each([
    ["the only active node", "", "web.1a"],
    ["its constraint", "constraint=node.id==w1", "web.1a"],
    ["its volume", "volume=data:/data", "web.1a"],
    ["its global mode", "global", "web.w1a"],
  ])("restarts a crashed task that is bound by %s, after the restart delay", (reason, options, task) => {
    const { world, play, listRunning } = createCluster();
    play(`create web port=80:80 ${options}`.trim(), "work");
    if (reason === "its constraint" || reason === "its volume") play("availability w2 active");
    play(...fault, `report ${task}=failed`, "work");
    expect(getConditions(world.state.node(asId("w1"))).map((condition) => condition.kind)).toEqual([kind]);
    expect(listRunning()).toEqual([]);
    play("wait 5000", "work");
    expect(listRunning()).toEqual(["w1"]);
  });

  test("starts a new service on the node, and `service explain` agrees", () => {
    const { world, play, listRunning } = createCluster();
    play(...fault, "create web port=80:80 replicas=0");
    const results = explainService(world.state, world.state.serviceByName("web"));
    expect(results.filter(({ reasons }) => reasons.length === 0)).toMatchObject([{ nodeId: "w1" }]);
    play("scale web 1", "work");
    expect(listRunning()).toEqual(["w1"]);
  });

  test("uses the node only after the healthy nodes have no capacity left", () => {
    const { play, listRunning } = createCluster();
    play("availability w2 active", ...fault, "create web port=80:80 replicas=2 cpus=2", "work");
    expect(listRunning()).toEqual(["w2", "w2"]);
    play("scale web 3", "work");
    expect(listRunning().sort()).toEqual(["w1", "w2", "w2"]);
  });
});

test("moves a task from its last resort as soon as a healthy node can run it", () => {
  const { play, listRunning } = createCluster();
  play(...faults["no-data-path"], "create web port=80:80", "work", "wait 600000", "work");
  expect(listRunning()).toEqual(["w1"]);
  play("availability w2 active", "work");
  expect(listRunning()).toEqual(["w2"]);
});

test("prefers a full disk to a hung runtime, also for a task that leaves the hung node", () => {
  const { play, listRunning } = createCluster();
  play("create old", "work", "availability w2 active", "describe w2 full=/var/lib/docker", ...faults["runtime-hung"]);
  play("create new", "work w2");
  expect(listRunning()).toEqual(["w2", "w2"]);
});

test("covers every condition that makes a node the last resort", () => {
  expect(conditionKinds.filter((kind) => conditionRules[kind].lastResortFor !== undefined)).toEqual(
    Object.keys(faults),
  );
});
