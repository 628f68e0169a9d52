import { beforeEach, expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import type { Node } from "../../model/node/node.ts";
import type { MeshReachability } from "../../model/node/reachability.ts";
import { parseServiceSpec } from "../../model/parse/service-spec.ts";
import { asId, type NodeId } from "../../model/shared/id.ts";
import { computeDesiredState } from "../../overlay-net/desired-state.ts";
import { MeshReachabilityMonitor } from "../../overlay-net/io/mesh/reachability.ts";
import { Assigner } from "../assign/assigner.ts";
import { managerFeatures } from "../control/test/features.ts";
import { joinCommand, nodeStatus, TestLeader } from "./scenario/leader.ts";

/*
 * These tests cover the whole sequence. Manager m1 receives its assignments, probes its peers, and reports the result.
 * That result then affects task placement.
 */

const [m1, m2] = [asId<"node">("m1"), asId<"node">("m2")];
let world: TestLeader;
let assigner: Assigner;

beforeEach(() => {
  world = new TestLeader();
  assigner = new Assigner(() => world.state, managerFeatures);
  world.onApplied = (changes) => {
    assigner.onCommit(changes);
    assigner.getAssignments(m1);
  };
  world.mustRun(joinCommand("m2", "manager"));
  report(m2, "managers");
  world.mustRun({ kind: "setManager", nodeId: m2, manager: { raftId: 2, address: "m2" } });
});

function getNode(id: NodeId): Node {
  return assertPresent(world.state.node(id), "the node");
}

function report(nodeId: NodeId, meshReach: MeshReachability): void {
  const { description, dataPathAddress: address } = getNode(nodeId);
  const changed = { ...assertPresent(description, "a description"), meshReach };
  world.observe({ kind: "nodeStatus", nodeId, state: "ready", message: "", address, description: changed });
}

/** Returns the result of m1's probes when no peer responds. */
async function probeWithoutResponses(): Promise<MeshReachability> {
  const { own, shared } = assertPresent(assigner.getAssignments(m1), "the assignments");
  const items = shared.flatMap((part) =>
    [...part.keys()].map((key) => [key, assertPresent(part.get(key), key).item] as const),
  );
  const desired = assertPresent(computeDesiredState(new Map([...items, ...own]), 1_500), "the desired state");
  const monitor = new MeshReachabilityMonitor({ probe: async () => false, now: () => 0, log: () => {} });
  for (let round = 0; round < 5; round += 1) await monitor.check(desired);
  return monitor.reach;
}

/** Creates a service with an ingress port, and returns the nodes of its tasks. */
function deploy(): readonly (NodeId | undefined)[] {
  const spec = {
    Name: "web",
    TaskTemplate: { ContainerSpec: { Image: "x" } },
    Mode: { Replicated: { Replicas: 2 } },
    EndpointSpec: { Ports: [{ TargetPort: 80 }] },
  };
  world.mustRun({ kind: "createService", spec: parseServiceSpec(spec) });
  return [...world.state.tasks()].map(({ nodeId }) => nodeId);
}

test("reports a manager as unreachable when the other manager does not respond", async () => {
  expect(await probeWithoutResponses()).toBe("none");
});

test("does not probe the lost managers after a recovery from loss of quorum", async () => {
  world.mustRun({ kind: "takeOver", nodeId: m1, manager: { raftId: 3, address: "m1" }, lost: [m2] });
  expect(await probeWithoutResponses()).toBe("managers");
});

test("places all tasks on one manager when no node can reach another", () => {
  report(m1, "none");
  report(m2, "none");
  expect(deploy()).toEqual([m1, m1]);
});

test("places tasks on a manager whose only peer is down", () => {
  report(m1, "none");
  world.observe(nodeStatus(m2, "down"));
  expect(deploy()).toEqual([m1, m1]);
});

test("does not place tasks on an unreachable manager while another node is reachable", () => {
  report(m1, "none");
  report(m2, "workers");
  expect(deploy()).toEqual([m2, m2]);
});
