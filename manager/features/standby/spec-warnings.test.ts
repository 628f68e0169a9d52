import { expect, test } from "vitest";
import type { ContainerSpec } from "../../../model/service/spec.ts";
import { serviceSpec } from "../../plan/scenario/spec.ts";
import { createCluster } from "./test/cluster.ts";

function create(options: string, container: Partial<ContainerSpec> = {}): readonly string[] {
  const base = serviceSpec("app", options.split(" "));
  const TaskTemplate = { ...base.TaskTemplate, ContainerSpec: { ...base.TaskTemplate.ContainerSpec, ...container } };
  const { warnings } = createCluster().run({ kind: "createService", spec: { ...base, TaskTemplate } });
  return warnings.filter((warning) => warning.includes("standby"));
}

test.each([
  ["volume=own:/data constraint=node.hostname==w1", "its constraints match fewer than two"],
  ["volume=own:/data cpus=5", "its reservations fit on fewer than two"],
  ["volume=own:/data replicas=3", "use volume own on every node"],
  ["volume=own-{{.Node.Hostname}}:/data", "depends on the node"],
  ["volume=data:/data", "app cannot be refreshed while service db can write to volume data"],
])("warns about a standby copy with %s", (options, text) => {
  expect(create(`skein.standby=1m ${options}`)).toContainEqual(expect.stringContaining(text));
});

test("warns about a sidecar only if it can write", () => {
  expect(create("volume=data:/data")).toEqual([expect.stringContaining("db cannot be refreshed while service app")]);
  expect(
    create("replicas=1", { Mounts: [{ Type: "volume", Source: "data", Target: "/data", ReadOnly: true }] }),
  ).toEqual([]);
});

test("warns about a health check only if it is less frequent than the refreshes", () => {
  const container = { Healthcheck: { Test: ["CMD", "true"] } };
  expect(create("volume=own:/data skein.standby=10s", container)).toEqual([
    expect.stringContaining("once per health check"),
  ]);
  expect(create("volume=own:/data skein.standby=30s", container)).toEqual([]);
});

test("names a down node instead of blaming the constraints", () => {
  const cluster = createCluster();
  cluster.setStatus("w2", "down");
  const spec = serviceSpec("app", ["volume=own:/data", "skein.standby=1m", "constraint=node.hostname!=m1"]);
  expect(cluster.run({ kind: "createService", spec }).warnings).toEqual([expect.stringContaining("(unavailable: w2)")]);
});
