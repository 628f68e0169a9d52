import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { omit } from "../../../base/collections.ts";
import { asId } from "../../../base/id.ts";
import { findUnmetRequirements, getNetworkRequirements } from "../../../model/network/requirements.ts";
import { parseNetworkSpec } from "../../../model/parse/network-spec.ts";
import { parseServiceSpec } from "../../../model/parse/service-spec.ts";
import { joinCommand, TestLeader } from "../../plan/scenario/leader.ts";

const lan = parseNetworkSpec({ Name: "lan", Driver: "macvlan", ConfigFrom: { Network: "config" } });

function withOlderNode(role: "manager" | "worker"): TestLeader {
  const harness = new TestLeader();
  const node = joinCommand("old", role);
  harness.mustRun({
    ...node,
    description: omit(assertPresent(node.description, "a description"), ["hasLocalNetworks"]),
  });
  return harness;
}

function serviceOn(targets: readonly string[], Ports: readonly object[] = []) {
  const TaskTemplate = { ContainerSpec: { Image: "x" }, Networks: targets.map((Target) => ({ Target })) };
  return parseServiceSpec({ Name: "web", TaskTemplate, EndpointSpec: { Ports } });
}

test("rejects a node-local network when a manager runs an older version", () => {
  expect(() => withOlderNode("manager").mustRun({ kind: "createNetwork", spec: lan })).toThrow(
    "manager old does not support macvlan",
  );
});

test("rejects the promotion of a node that runs an older version while a node-local network exists", () => {
  const harness = withOlderNode("worker");
  const { id, meta, spec, description } = assertPresent(harness.state.node(asId("old")), "the node");
  harness.mustRun({ kind: "createNetwork", spec: lan });
  const promotion = { kind: "updateNode", id, version: meta.version, spec: { ...spec, Role: "manager" } } as const;
  const join = { ...joinCommand("next", "manager"), description: assertPresent(description, "a description") };
  for (const command of [promotion, join])
    expect(() => harness.mustRun(command)).toThrow("does not support macvlan networks");
  harness.mustRun({
    kind: "removeNetwork",
    id: assertPresent(harness.state.find("network", "name", "lan")[0], "lan").id,
  });
  harness.mustRun(promotion);
});

test("rejects published ports on the bridge network when a node that runs an older version could get the task", () => {
  const spec = serviceOn(["bridge"], [{ TargetPort: 80 }]);
  expect(() => withOlderNode("worker").mustRun({ kind: "createService", spec })).toThrow(
    "node old cannot publish ports",
  );
});

test.each([
  [["lan"], ["old"]],
  [["bridge", "shop"], ["old"]],
  [["bridge"], []],
  [["shop"], []],
])(
  "excludes nodes whose version is too old for the networks of a task (networks %j, excluded nodes %j)",
  (networks, nodes) => {
    const harness = withOlderNode("worker");
    for (const spec of [lan, parseNetworkSpec({ Name: "shop" })]) harness.mustRun({ kind: "createNetwork", spec });
    harness.mustRun({ kind: "createService", spec: serviceOn(networks) });
    const needs = getNetworkRequirements(
      assertPresent(harness.state.serviceByName("web"), "the service").spec.TaskTemplate,
      harness.state,
    );
    expect(
      [...harness.state.nodes()].filter((node) => findUnmetRequirements(needs, node).length > 0).map(({ id }) => id),
    ).toEqual(nodes);
  },
);
