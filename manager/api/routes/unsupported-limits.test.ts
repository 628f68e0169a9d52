import { afterEach, beforeEach, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { findNodeProblems } from "../../problems/problem.ts";
import { FakeEndpoint } from "../test/fake-endpoint.ts";
import { sample } from "../test/fake-manager.ts";

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  addNode("pi", ["memory", "swappiness"]);
  addNode("modern", ["swappiness", "a limit of a newer version"]);
});
afterEach(() => endpoint.stop());

function addNode(name: string, unsupportedLimits: readonly string[]): void {
  const node = sample.node(name, name);
  const description = { ...assertPresent(node.description, "the sample's description"), unsupportedLimits };
  endpoint.manager.put("node", { ...node, description });
}

const specWith = (Resources: object) => ({
  Name: "web",
  TaskTemplate: { ContainerSpec: { Image: "busybox" }, Resources },
});

test.each([
  [{ Limits: { MemoryBytes: 64e6 } }, /^Resources.Limits.MemoryBytes has no effect on pi: .*cgroup_enable=memory/],
  [{ MemorySwappiness: 0 }, /^Resources.MemorySwappiness has no effect on modern, pi: .*cgroup v1/],
])("warns when some nodes cannot enforce a new service's limits: %j", async (resources, warning) => {
  expect(await endpoint.post("/services/create", specWith(resources))).toMatchObject({
    status: 201,
    value: { Warnings: [expect.stringMatching(warning)] },
  });
});

test("does not warn about limits that all nodes enforce", async () => {
  const { value } = await endpoint.post("/services/create", specWith({ Limits: { Pids: 5 }, MemorySwappiness: -1 }));
  expect(value).not.toHaveProperty("Warnings.0");
});

test("reports a disabled cgroup controller as a node problem", () => {
  addNode("old", ["pids"]);
  const problems = findNodeProblems(endpoint.manager.view(), sample.at).filter(({ id }) => id.startsWith("cgroup"));
  expect(problems).toMatchObject([
    { title: "Node pi does not enforce memory limits", cause: expect.stringContaining("cgroup_enable=memory") },
    { title: "Node old does not enforce pids limits", cause: expect.stringContaining("cgroup_disable=pids") },
  ]);
});
