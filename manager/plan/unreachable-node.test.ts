import { expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import type { View } from "../../model/cluster/view.ts";
import { findUnmetRequirements, getNetworkRequirements } from "../../model/network/requirements.ts";
import type { NodeDescription } from "../../model/node/node.ts";
import { parseNetworkSpec } from "../../model/parse/network-spec.ts";
import { parseServiceSpec } from "../../model/parse/service-spec.ts";
import { asId } from "../../model/shared/id.ts";
import { buildPeerItem } from "../assign/shared-items.ts";
import { joinCommand, TestLeader } from "./scenario/leader.ts";

const nodeId = asId<"node">("w1");
const behindRouter = "203.0.113.7";

function withWorker(): TestLeader {
  const world = new TestLeader();
  world.mustRun(joinCommand("w1", "worker"));
  return world;
}

function report(world: TestLeader, part: Partial<NodeDescription>, address?: string): void {
  const node = assertPresent(world.state.node(nodeId), "the node");
  const description = { ...assertPresent(node.description, "a description"), ...part };
  const status = { state: "ready", message: "", address: address ?? node.dataPathAddress } as const;
  world.observe({ kind: "nodeStatus", nodeId, ...status, description });
}

function isPlaced(world: TestLeader): boolean {
  return [...world.state.tasks()].some((task) => task.nodeId === nodeId && task.status.state !== "pending");
}

function createService(world: TestLeader, uses: "overlay" | "ingress" | "host port"): void {
  world.mustRun({ kind: "createNetwork", spec: parseNetworkSpec({ Name: "app" }) });
  const TaskTemplate = {
    ContainerSpec: { Image: "x" },
    Networks: uses === "overlay" ? [{ Target: "app" }] : [],
    Placement: { Constraints: ["node.id==w1"] },
  };
  const Ports = uses === "overlay" ? [] : [{ TargetPort: 80, PublishMode: uses === "ingress" ? "ingress" : "host" }];
  world.mustRun({
    kind: "createService",
    spec: parseServiceSpec({ Name: "web", TaskTemplate, EndpointSpec: { Ports } }),
  });
}

test.each([
  ["overlay", { meshReach: "none" }, undefined, true],
  ["ingress", { meshReach: "none" }, undefined, true],
  ["host port", { meshReach: "none" }, undefined, true],
  ["overlay", { meshReach: "probing" }, undefined, true],
  ["overlay", { meshReach: "workers" }, undefined, true],
  ["overlay", { meshReach: "probing" }, behindRouter, false],
  ["overlay", { meshReach: "workers" }, behindRouter, false],
  ["overlay", { meshReach: "managers" }, behindRouter, true],
  ["overlay", { meshReach: "probing", localAddress: "172.31.0.5" }, undefined, false],
  ["overlay", {}, behindRouter, true],
] as const)(
  "places tasks according to node reachability (task with %s, node reports %j from %s, placed: %s)",
  (uses, part, address, expected) => {
    const world = withWorker();
    report(world, part, address);
    createService(world, uses);
    expect(isPlaced(world)).toBe(expected);
  },
);

test("places a pending task as soon as its node can reach a manager again", () => {
  const world = withWorker();
  report(world, { meshReach: "workers" }, behindRouter);
  createService(world, "overlay");
  expect(isPlaced(world)).toBe(false);
  report(world, { meshReach: "managers" }, behindRouter);
  expect(isPlaced(world)).toBe(true);
});

test("sends a node's NAT source addresses to its peers", () => {
  const world = withWorker();
  report(world, { localAddress: "172.31.0.5" }, behindRouter);
  expect(buildPeerItem(world.state, assertPresent(world.state.node(nodeId), "the node"))?.sourceAddresses).toEqual([
    "172.31.0.5",
    behindRouter,
  ]);
});

test("does not place tasks with unencrypted networks on a node behind a router", () => {
  const world = withWorker();
  createService(world, "overlay");
  report(world, { meshReach: "managers" }, behindRouter);
  const { TaskTemplate } = assertPresent(world.state.serviceByName("web"), "the service").spec;
  const cluster = { ...world.state.cluster(), encryption: { covers: "mesh" } };
  const view: View = Object.create(world.state, { cluster: { value: () => cluster } });
  const lacks = findUnmetRequirements(
    getNetworkRequirements(TaskTemplate, view),
    assertPresent(world.state.node(nodeId), "the node"),
  );
  expect(lacks).toContainEqual(expect.stringContaining("can only use encrypted networks"));
});
