import { expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import { explainService } from "../../manager/plan/explain.ts";
import { joinCommand, nodeStatus, TestLeader } from "../../manager/plan/scenario/leader.ts";
import { networkSpec, serviceSpec } from "../../manager/plan/scenario/spec.ts";
import type { Observation } from "../../model/cluster/observation.ts";
import { asId } from "../../model/shared/id.ts";
import { getRows, Leader, withCorruptRow } from "./leader.ts";

/*
 * Objects stored by older versions may not match the current types. They must neither crash the leader nor block other
 * services and nodes.
 */

/** Creates a cluster with three ready workers. */
function cluster(): TestLeader {
  const world = new TestLeader();
  for (const name of ["w1", "w2", "w3"]) {
    world.turn([joinCommand(name, "worker")]);
    world.observe(nodeStatus(asId(name), "ready"));
  }
  return world;
}

function createLeaderWithCorruptNode(description: object, world = cluster()): Leader {
  return new Leader(withCorruptRow(getRows(world), "node", "w1", { description }), world.now);
}

function getPlaces({ state }: Leader, name: string): readonly string[] {
  const tasks = state.tasksOfService(state.serviceByName(name)?.id ?? asId(""));
  return tasks
    .map(({ nodeId, status }) => `${nodeId} ${status.state}${status.error ? ` (${status.error})` : ""}`)
    .sort();
}

const onWorkers = ["constraint=node.role==worker"];

test("quarantines a node whose stored resources are unreadable, keeps its tasks and reports the reason", () => {
  const world = cluster();
  world.mustRun({ kind: "createService", spec: serviceSpec("old", ["global", ...onWorkers]) });
  const leader = createLeaderWithCorruptNode({ genericResources: 5 }, world);
  const before = getPlaces(leader, "old");
  leader.runUntilIdle();
  leader.mustRun({ kind: "createService", spec: serviceSpec("web", ["replicas=4", ...onWorkers]) });
  leader.mustRun({ kind: "createService", spec: serviceSpec("gpu", ["generic=gpu:1", ...onWorkers]) });
  expect(getPlaces(leader, "old")).toEqual(before);
  expect(getPlaces(leader, "web")).toEqual(["w2 assigned", "w2 assigned", "w3 assigned", "w3 assigned"]);
  const reason = "node w1 is set aside: description.genericResources is not a list";
  expect(leader.state.node(asId("w1"))?.status).toMatchObject({ state: "ready", message: reason });
  expect(explainService(leader.state, assertPresent(leader.state.serviceByName("web"), "web"))).toMatchObject([
    { hostname: "m1" },
    { hostname: "w1", reasons: [reason] },
    { hostname: "w2", reasons: [] },
    { hostname: "w3", reasons: [] },
  ]);
  expect(leader.log).toEqual([reason]);
});

test("quarantines a node with an unreadable hostname", () => {
  const leader = createLeaderWithCorruptNode({ hostname: 5 });
  leader.runUntilIdle();
  expect(leader.log).toEqual([]);
  leader.mustRun({ kind: "createService", spec: serviceSpec("named", ["constraint=node.hostname==w3"]) });
  leader.mustRun({ kind: "createService", spec: serviceSpec("lost", ["constraint=node.hostname==w1"]) });
  expect(getPlaces(leader, "named")).toEqual(["w3 assigned"]);
  const otherTasks = "scheduling constraints not satisfied on 3 nodes";
  expect(getPlaces(leader, "lost")).toEqual([
    `undefined pending (no suitable node (${otherTasks}; 1 node not available for new tasks))`,
  ]);
  expect(leader.log).toEqual(["node w1 is set aside: description.hostname is not a string"]);
});

test("releases a node from quarantine as soon as the node sends a new description", () => {
  const leader = createLeaderWithCorruptNode({ hostname: 5 });
  leader.mustRun({ kind: "createService", spec: serviceSpec("lost", ["constraint=node.hostname==w1"]) });
  const { description } = joinCommand("w1", "worker");
  leader.observe({ ...nodeStatus(asId("w1"), "ready"), description } as Observation);
  expect(getPlaces(leader, "lost")).toEqual(["w1 assigned"]);
  leader.runUntilIdle(3_600_000);
  expect(leader.state.node(asId("w1"))?.status.message).toBe("");
});

test("creates networks when a node's stored network list is corrupt", () => {
  const leader = createLeaderWithCorruptNode({ networks: ["x", 5, "10.0.0.0/24"] });
  leader.mustRun({ kind: "createNetwork", spec: networkSpec("front", []) });
  expect(leader.state.networkByName("front")?.subnet).toBe("10.1.0.0/24");
  expect(leader.log).toEqual([]);
});

test("leaves a quarantined service unchanged until it is updated", () => {
  const world = cluster();
  for (const name of ["bad", "good"]) world.mustRun({ kind: "createService", spec: serviceSpec(name, ["replicas=2"]) });
  const { id } = assertPresent(world.state.serviceByName("bad"), "bad");
  const spec = { TaskTemplate: { Placement: { Constraints: 5 } } };
  const leader = new Leader(withCorruptRow(getRows(world), "service", id, { spec, specVersion: 2 }), world.now);
  const before = getPlaces(leader, "bad");
  leader.runUntilIdle(3_600_000);
  expect(leader.log).toHaveLength(1);
  const [reason = ""] = leader.log;
  expect(reason).toMatch(/^service bad is set aside: /);
  expect(getPlaces(leader, "bad")).toEqual(before.map((place) => `${place} (${reason})`));
  const service = assertPresent(leader.state.service(id), "bad");
  expect(explainService(leader.state, service).map(({ reasons }) => reasons)).toEqual([
    [reason],
    [reason],
    [reason],
    [reason],
  ]);
  leader.mustRun({ kind: "createService", spec: serviceSpec("another", ["replicas=2"]) });
  expect(getPlaces(leader, "another")).toHaveLength(2);
  const { version } = service.meta;
  leader.mustRun({
    kind: "updateService",
    id,
    version,
    spec: serviceSpec("bad", ["replicas=3"]),
    registryAuthFrom: "spec",
    rollback: false,
  });
  expect(getPlaces(leader, "bad").filter((place) => / assigned$/.test(place))).toHaveLength(3);
});
