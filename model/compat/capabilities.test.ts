import { expect, test } from "vitest";
import { asId } from "../../base/id.ts";
import type { NodeDescription } from "../node/node.ts";
import { hasCapability, lacksCapability, mapCapabilityFlags, requireCapability } from "./capabilities.ts";

function describeNode(fields: Partial<NodeDescription>): { description: NodeDescription } {
  const engine = { engineVersion: "28.0.0", engineLabels: {}, plugins: [] };
  return {
    description: {
      hostname: "w1",
      architecture: "x86_64",
      os: "linux",
      nanoCpus: 1,
      memoryBytes: 1,
      ...engine,
      ...fields,
    },
  };
}

test("keeps reporting the flags that released leaders read", () => {
  expect(mapCapabilityFlags(true)).toMatchObject({
    canLock: true,
    followsRoot: true,
    holdsUpdates: true,
    hasLocalNetworks: true,
    hasSecretEnv: true,
    hasOneOffTasks: true,
    hasStackRevisions: true,
    hasLeaderRelay: true,
  });
});

test("a node without a description neither has nor lacks a capability", () => {
  expect([hasCapability({}, "autolock"), lacksCapability({}, "autolock")]).toEqual([false, false]);
  expect(() => requireCapability([{}], "autolock")).not.toThrow();
});

test("a node whose kernel has no IPv6 still supports multiple subnets", () => {
  expect(hasCapability(describeNode({ hasIpv6: false }), "multipleSubnets")).toBe(true);
  expect(lacksCapability(describeNode({}), "multipleSubnets")).toBe(true);
});

test("names the first node that lacks a required capability, by its ID if it has no hostname", () => {
  const current = describeNode({ hostname: "m1", ...mapCapabilityFlags(true) });
  expect(() => requireCapability([current, describeNode({})], "secretEnv")).toThrow(
    "node w1 runs an older version of Skein that does not support secrets in environment variables: upgrade it first",
  );
  const unnamed = { id: asId<"node">("n1"), ...describeNode({ hostname: "" }) };
  expect(() => requireCapability([unnamed], "secretEnv")).toThrow("node n1 runs");
});
