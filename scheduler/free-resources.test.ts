import { expect, test } from "vitest";
import type { PortConfig, TaskSpec } from "../model/service/spec.ts";
import { asId } from "../model/shared/id.ts";
import { getRemainingCapacity } from "./capacity.ts";
import { findRejectingFilter, getRejectionReasons } from "./filter.ts";
import { getFreeResources, isPortTaken } from "./free-resources.ts";
import { Host } from "./host.ts";
import { getDemand, getExcessDemand } from "./load.ts";
import { buildRequirements, getActiveFilters } from "./place.ts";
import { ServiceLoad } from "./service-load.ts";
import { sampleNode, sampleSpec, sampleTask } from "./test/sample.ts";

const port: PortConfig = { Protocol: "tcp", TargetPort: 80, PublishedPort: 8080, PublishMode: "host" };
const spec = sampleSpec({
  Resources: {
    Reservations: {
      NanoCPUs: 3e9,
      MemoryBytes: 6e9,
      GenericResources: [{ DiscreteResourceSpec: { Kind: "gpu", Value: 2 } }],
    },
  },
  Placement: { MaxReplicas: 1 },
});
const old = sampleTask("old", { state: "running", node: "w1", spec, ports: [port] });
const gpus = { genericResources: [{ DiscreteResourceSpec: { Kind: "gpu", Value: 3 } }] };

function hostWith(...tasks: readonly (typeof old)[]): Host {
  const host = new Host(sampleNode("w1", {}, gpus));
  for (const task of tasks) host.load.add(task);
  return host;
}

test("lets a successor reuse its predecessor's resources on the same node", () => {
  const demand = getDemand(old.spec, old.ports);
  const getAvailability = (host: Host, node?: string) => {
    const released = node === undefined ? undefined : { node: asId<"node">(node), demand, names: [] };
    const free = getFreeResources(host, released);
    return [free.nanoCpus, free.memoryBytes, free.generic("gpu"), isPortTaken("tcp/8080", host, released)];
  };
  expect(getAvailability(hostWith(old))).toEqual([1e9, 2e9, 1, true]);
  expect(getAvailability(hostWith(old), "w2")).toEqual([1e9, 2e9, 1, true]);
  expect(getAvailability(hostWith(old), "w1")).toEqual([4e9, 8e9, 3, false]);
  const another = sampleTask("another", { state: "running", node: "w1", ports: [port] });
  expect(isPortTaken("tcp/8080", hostWith(old, another), { node: asId("w1"), demand, names: [] })).toBe(true);
});

test("places a successor on a full node only if its predecessor runs on that node", () => {
  const serviceLoad = new ServiceLoad([old]);
  const group = { spec, specVersion: 2, ports: [port] };
  const rejections = (predecessor?: typeof old) => {
    const requirements = buildRequirements(predecessor === undefined ? group : { ...group, predecessor }, serviceLoad);
    return [
      findRejectingFilter(getActiveFilters(requirements), requirements, hostWith(old)) === undefined,
      getRejectionReasons(requirements, hostWith(old)),
    ];
  };
  expect(rejections(old)).toEqual([true, []]);
  const reasons = [
    "needs 3 CPUs, 1 free",
    "needs 5722.046 MiB of memory, 1907.348 free",
    "needs 2 gpu, 1 free",
    "host port tcp/8080 is in use",
    "already runs 1 tasks (maximum per node: 1)",
  ];
  expect(rejections()).toEqual([false, reasons]);
  expect(rejections(sampleTask("elsewhere", { state: "running", node: "w2", spec }))).toEqual([false, reasons]);
});

test("computes the difference between two tasks' resource demands", () => {
  const amounts = (nanoCpus: number, memoryBytes: number, gpu: number) => ({
    nanoCpus,
    memoryBytes,
    generic: new Map(gpu === 0 ? [] : [["gpu", gpu]]),
  });
  expect(getExcessDemand(amounts(3, 1, 2), amounts(1, 2, 0))).toEqual(amounts(2, 0, 2));
  expect(getExcessDemand(amounts(1, 1, 1), amounts(1, 1, 1))).toEqual(amounts(0, 0, 0));
});

test("passes a named resource from a task to its successor", () => {
  const named = (...names: readonly string[]) =>
    names.map((Value) => ({ NamedResourceSpec: { Kind: "gpu", Value } }) as const);
  const requirementsWith = (...names: readonly string[]) =>
    sampleSpec({ Resources: { Reservations: { GenericResources: named(...names) } } });
  const holder = sampleTask("holder", {
    state: "running",
    node: "w1",
    spec: requirementsWith("u1"),
    genericResources: named("u1"),
  });
  const host = new Host(sampleNode("w1", {}, { genericResources: named("u1", "u2", "u3") }));
  host.load.add(holder);
  const against = (wanted: TaskSpec, predecessor?: typeof holder) => {
    const group = { spec: wanted, specVersion: 2, ports: [] };
    const requirements = buildRequirements(
      predecessor === undefined ? group : { ...group, predecessor },
      new ServiceLoad([holder]),
    );
    const reasons = getRejectionReasons(requirements, host);
    expect(findRejectingFilter(getActiveFilters(requirements), requirements, host) === undefined).toBe(
      reasons.length === 0,
    );
    if (predecessor === undefined) expect(getRemainingCapacity(requirements, host)).toBe(Number(reasons.length === 0));
    return reasons;
  };
  expect(against(requirementsWith("u2"))).toEqual([]);
  expect(against(requirementsWith("u1", "u2"))).toEqual(["gpu=u1 is in use by another task"]);
  expect(against(requirementsWith("u1", "u2"), holder)).toEqual([]);
  expect(against(requirementsWith("u4"))).toEqual(["the node does not have gpu=u4"]);
});

test("reserves only an address for a task that was stopped before it started", () => {
  const { load } = hostWith({ ...old, desiredState: "shutdown", neverStarted: true });
  expect([load.held, load.wanted, load.nanoCpus, load.ports.size]).toEqual([1, 0, 0, 0]);
});
