import { expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import { asId } from "../../base/id.ts";
import { omit } from "../../base/omit.ts";
import { findUnmetRequirements, getNetworkRequirements } from "../../model/network/requirements.ts";
import { parseNetworkSpec } from "../../model/parse/network-spec.ts";
import { parseServiceSpec } from "../../model/parse/service-spec.ts";
import { joining, World } from "../plan/scenario/world.ts";

const lan = parseNetworkSpec({ Name: "lan", Driver: "macvlan", ConfigFrom: { Network: "config" } });

function withFormer(role: "manager" | "worker"): World {
  const world = new World();
  const node = joining("old", role);
  world.must({ ...node, description: omit(assertPresent(node.description, "a description"), ["hasLocalNetworks"]) });
  return world;
}

function serviceOn(targets: readonly string[], Ports: readonly object[] = []) {
  const TaskTemplate = { ContainerSpec: { Image: "x" }, Networks: targets.map((Target) => ({ Target })) };
  return parseServiceSpec({ Name: "web", TaskTemplate, EndpointSpec: { Ports } });
}

test("rejects a local network while an older manager could become the leader", () => {
  expect(() => withFormer("manager").must({ kind: "createNetwork", spec: lan })).toThrow(
    "manager old knows no macvlan",
  );
});

test("rejects promoting an older node while a local network exists", () => {
  const world = withFormer("worker");
  const { id, meta, spec, description } = assertPresent(world.state.node(asId("old")), "the node");
  world.must({ kind: "createNetwork", spec: lan });
  const promotion = { kind: "updateNode", id, version: meta.version, spec: { ...spec, Role: "manager" } } as const;
  const join = { ...joining("next", "manager"), description: assertPresent(description, "a description") };
  for (const command of [promotion, join]) expect(() => world.must(command)).toThrow("knows no macvlan networks");
  world.must({ kind: "removeNetwork", id: assertPresent(world.state.find("network", "name", "lan")[0], "lan").id });
  world.must(promotion);
});

test("rejects publishing ports from the bridge network while an older node could get the task", () => {
  const spec = serviceOn(["bridge"], [{ TargetPort: 80 }]);
  expect(() => withFormer("worker").must({ kind: "createService", spec })).toThrow("node old cannot publish ports");
});

test.each([
  [["lan"], ["old"]],
  [["bridge", "shop"], ["old"]],
  [["bridge"], []],
  [["shop"], []],
])("does not schedule tasks that use %j on %j", (networks, nodes) => {
  const world = withFormer("worker");
  for (const spec of [lan, parseNetworkSpec({ Name: "shop" })]) world.must({ kind: "createNetwork", spec });
  world.must({ kind: "createService", spec: serviceOn(networks) });
  const needs = getNetworkRequirements(
    assertPresent(world.state.serviceByName("web"), "the service").spec.TaskTemplate,
    world.state,
  );
  expect(
    [...world.state.nodes()].filter((node) => findUnmetRequirements(needs, node).length > 0).map(({ id }) => id),
  ).toEqual(nodes);
});
