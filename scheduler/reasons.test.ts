import { describe, expect, test } from "vitest";
import type { PortConfig, TaskSpec } from "../model/service/spec.ts";
import { filters, getRejectionReasons } from "./filter.ts";
import { Host } from "./host.ts";
import { buildRequirements } from "./place.ts";
import { sampleNode, sampleSpec, sampleTask } from "./test/sample.ts";

const httpPort: PortConfig = { Protocol: "tcp", TargetPort: 80, PublishedPort: 8080, PublishMode: "host" };
const greedy = sampleSpec({
  ContainerSpec: {
    Image: "web",
    Mounts: [{ Type: "volume", Target: "/data", VolumeOptions: { DriverConfig: { Name: "rexray" } } }],
  },
  LogDriver: { Name: "loki" },
  Resources: {
    Reservations: {
      NanoCPUs: 2e9,
      MemoryBytes: 2 ** 30,
      GenericResources: [{ DiscreteResourceSpec: { Kind: "gpu", Value: 2 } }],
    },
  },
  Placement: {
    Constraints: ["node.labels.disk==ssd", "node.role!=worker", "node.ip==10.0.0.0/8", "node.color==red"],
    MaxReplicas: 1,
    Platforms: [{ OS: "linux", Architecture: "arm64" }],
  },
});
const engine = {
  plugins: [
    { type: "Volume", name: "local" },
    { type: "Log", name: "json-file" },
  ],
  memoryBytes: 2 ** 29,
};
const drained = sampleNode(
  "full",
  {
    spec: { Labels: { disk: "hdd" }, Role: "worker", Availability: "drain" },
    status: { state: "down", message: "heartbeat failure", address: "192.168.0.7" },
  },
  engine,
);
const busy = sampleTask("busy", {
  state: "running",
  node: "full",
  spec: sampleSpec({ Resources: { Reservations: { NanoCPUs: 3.5e9 } } }),
  ports: [httpPort],
});

function hosts(): readonly Host[] {
  const full = new Host(drained);
  full.load.add(busy);
  return [full, new Host(sampleNode("free")), new Host(sampleNode("bare", {}, { nanoCpus: 0 }))];
}

function requirementsFor(spec: TaskSpec, live = 1) {
  return buildRequirements({ spec, specVersion: 1, ports: spec === greedy ? [httpPort] : [] }, { liveOn: () => live });
}

test("lists every reason for rejecting a node, including the resource amounts", () => {
  const [full = new Host(drained)] = hosts();
  expect(getRejectionReasons(requirementsFor(greedy), full)).toEqual([
    "the node is down (heartbeat failure)",
    "the node's availability is drain",
    "needs 2 CPUs, 0.5 free",
    "needs 1024 MiB of memory, 512 free",
    "needs 2 gpu, 0 free",
    "volume plugin rexray is not installed",
    "log plugin loki is not installed",
    'constraint node.labels.disk==ssd is not satisfied: the node has "hdd"',
    'constraint node.role!=worker is not satisfied: the node has "worker"',
    'constraint node.ip==10.0.0.0/8 is not satisfied: the node has "192.168.0.7"',
    "constraint node.color==red is not satisfied: unknown key",
    "the image supports linux/arm64, but the node is linux/x86_64",
    "host port tcp/8080 is in use",
    "already runs 1 tasks (maximum per node: 1)",
  ]);
});

test("returns no reasons for an eligible node", () => {
  expect(getRejectionReasons(requirementsFor(sampleSpec()), new Host(sampleNode("free")))).toEqual([]);
});

test("never rounds the requested and free amounts to the same value", () => {
  const spec = sampleSpec({ Resources: { Reservations: { MemoryBytes: 2 ** 30 + 1 } } });
  const host = new Host(sampleNode("tight", {}, { memoryBytes: 2 ** 30 }));
  expect(getRejectionReasons(requirementsFor(spec), host)).toEqual(["needs 1024.001 MiB of memory, 1024 free"]);
});

describe.each(filters.map((filter, index) => [index, filter] as const))("filter %i", (_, filter) => {
  test.each([greedy, sampleSpec()])("returns reasons exactly when the filters reject the node", (spec) => {
    for (const live of [0, 1]) {
      const requirements = requirementsFor(spec, live);
      for (const host of hosts().filter(() => filter.appliesTo(requirements))) {
        expect(filter.reasons(requirements, host).length === 0).toBe(filter.admits(requirements, host));
      }
    }
  });
});
