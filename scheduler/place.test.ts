import { expect, test } from "vitest";
import type { Node } from "../model/node/node.ts";
import type { TaskSpec } from "../model/service/spec.ts";
import { asId } from "../model/shared/id.ts";
import type { Task } from "../model/task/task.ts";
import { Fleet } from "./fleet.ts";
import { buildRequirements, place as placing } from "./place.ts";
import { PlacementFailure } from "./placement-failure.ts";
import { ServiceLoad } from "./service-load.ts";
import { sampleNode, sampleSpec, sampleTask } from "./test/sample.ts";

const now = 1_000_000;

interface Group {
  readonly spec: TaskSpec;
  readonly waiting: readonly Task[];
  readonly siblings: readonly Task[];
}
interface Host {
  readonly node: Node;
  readonly tasks: readonly Task[];
}

function buildGroup(count: number, spec: TaskSpec, siblings: readonly Task[] = []): Group {
  return { spec, waiting: Array.from({ length: count }, (_, index) => sampleTask(`t${index}`, { spec })), siblings };
}

const hostOf = (node: Node, tasks: readonly Task[] = []): Host => ({ node, tasks });

/** Places all tasks of a group, one at a time. */
function place({ spec, waiting, siblings }: Group, all: readonly Host[]) {
  const fleet = new Fleet();
  for (const { node, tasks } of all) {
    fleet.setNode(node.id, node);
    for (const task of tasks) fleet.add(node.id, task);
  }
  const serviceLoad = new ServiceLoad(siblings);
  const like = { spec, specVersion: 1, ports: [] };
  const steps = placing(like, fleet, serviceLoad, now);
  const placed: Task[] = [];
  for (const task of waiting) {
    const host = steps.best();
    if (host === undefined) break;
    const there: Task = { ...task, nodeId: host.node.id, status: { ...task.status, state: "assigned" } };
    fleet.add(host.node.id, there);
    serviceLoad.add(there);
    steps.taken();
    placed.push(there);
  }
  const unplaced = waiting.slice(placed.length);
  return {
    placed,
    unplaced,
    why:
      unplaced.length === 0 ? "" : new PlacementFailure(buildRequirements(like, serviceLoad), fleet).explanation.text,
  };
}

function counts(group: Group, hosts: readonly Host[]): Record<string, number> {
  const { placed } = place(group, hosts);
  return Object.fromEntries(
    hosts.map(({ node }) => [node.id, placed.filter(({ nodeId }) => nodeId === node.id).length]),
  );
}

const hosts = (ids: readonly string[], tasks: readonly Task[] = []): Host[] =>
  ids.map((id) =>
    hostOf(
      sampleNode(id),
      tasks.filter((task) => task.nodeId === id),
    ),
  );

test("spreads a service's tasks evenly, and breaks ties by node ID", () => {
  expect(counts(buildGroup(7, sampleSpec()), hosts(["c", "b", "a"]))).toEqual({ a: 3, b: 2, c: 2 });
});

test("ranks nodes by their number of the service's tasks, then by their total number of tasks", () => {
  const own = [sampleTask("own", { node: "a", state: "running" })];
  const foreign = ["x", "y", "z"].map((id) =>
    sampleTask(id, { node: "b", state: "running", serviceId: asId("other") }),
  );
  const group = buildGroup(1, sampleSpec(), own);
  expect(counts(group, hosts(["a", "b"], [...own, ...foreign]))).toEqual({ a: 0, b: 1 });
  expect(counts(buildGroup(1, sampleSpec()), hosts(["a", "b"], [...own, ...foreign]))).toEqual({ a: 1, b: 0 });
});

test("ranks a node last when the service has recently failed on it five times", () => {
  const failures = (count: number, timestamp: number) =>
    Array.from({ length: count }, (_, index) =>
      sampleTask(`f${index}`, {
        node: "a",
        desiredState: "shutdown",
        status: { state: "failed", timestamp, message: "" },
      }),
    );
  const place1 = (siblings: readonly Task[]) => counts(buildGroup(1, sampleSpec(), siblings), hosts(["a", "b"]));
  expect(place1(failures(4, now))).toEqual({ a: 1, b: 0 });
  expect(place1(failures(5, now))).toEqual({ a: 0, b: 1 });
  expect(place1(failures(5, now - 300_001))).toEqual({ a: 1, b: 0 });
});

test("counts only reservations against a node's capacity", () => {
  const reserving = sampleSpec({ Resources: { Reservations: { NanoCPUs: 1.5e9 } } });
  const limited = sampleSpec({ Resources: { Limits: { NanoCPUs: 64e9 } } });
  const { placed, unplaced, why } = place(buildGroup(5, reserving), hosts(["a", "b"]));
  expect([placed.length, unplaced.length, why]).toEqual([4, 1, "no suitable node (insufficient resources on 2 nodes)"]);
  expect(place(buildGroup(5, limited), hosts(["a"])).placed).toHaveLength(5);
});

test("counts both named and discrete generic resources", () => {
  const offer = [
    { DiscreteResourceSpec: { Kind: "disk", Value: 3 } },
    { NamedResourceSpec: { Kind: "gpu", Value: "u1" } },
    { NamedResourceSpec: { Kind: "gpu", Value: "u2" } },
  ];
  const requirements = (Kind: string, Value: number) =>
    sampleSpec({ Resources: { Reservations: { GenericResources: [{ DiscreteResourceSpec: { Kind, Value } }] } } });
  const fits = (spec: TaskSpec) =>
    place(buildGroup(9, spec), [hostOf(sampleNode("a", {}, { genericResources: offer }), [])]).placed.length;
  expect([
    fits(requirements("disk", 1)),
    fits(requirements("disk", 2)),
    fits(requirements("gpu", 1)),
    fits(requirements("tpu", 1)),
  ]).toEqual([3, 1, 2, 0]);
});

test("sorts the filters in the error message by the number of nodes that they rejected", () => {
  const paused = sampleNode("p", { spec: { Labels: {}, Role: "worker", Availability: "pause" } });
  const arm = (id: string) => sampleNode(id, {}, { architecture: "aarch64" });
  const all = [paused, arm("x"), arm("y")].map((node) => hostOf(node));
  const spec = sampleSpec({ Placement: { Platforms: [{ Architecture: "amd64", OS: "linux" }] } });
  expect(place(buildGroup(1, spec), all).why).toBe(
    "no suitable node (unsupported platform on 2 nodes; 1 node not available for new tasks)",
  );
  expect(place(buildGroup(1, spec), []).why).toBe("no suitable node");
});

test.each([
  ["amd64", "x86_64", true],
  ["arm64", "aarch64", true],
  ["", "x86_64", true],
  ["arm64", "x86_64", false],
])("matches CPU architectures (required %s, node %s, matches: %s)", (Architecture, architecture, fits) => {
  const spec = sampleSpec({ Placement: { Platforms: [{ Architecture, OS: "linux" }] } });
  const host = hostOf(sampleNode("a", {}, { architecture }), []);
  expect(place(buildGroup(1, spec), [host]).placed.length === 1).toBe(fits);
});

test("rejects a node that lacks the required volume or log driver", () => {
  const spec = sampleSpec({
    LogDriver: { Name: "fluentd" },
    ContainerSpec: {
      Image: "web",
      Mounts: [{ Type: "volume", Target: "/data", VolumeOptions: { DriverConfig: { Name: "nfs" } } }],
    },
  });
  const withPlugins = (...plugins: readonly [string, string][]) =>
    hostOf(sampleNode("a", {}, { plugins: plugins.map(([type, name]) => ({ type, name })) }), []);
  expect(place(buildGroup(1, spec), [withPlugins(["Volume", "local"])]).why).toBe(
    "no suitable node (missing plugin on 1 node)",
  );
  expect(place(buildGroup(1, spec), [withPlugins(["Volume", "nfs:latest"], ["Log", "fluentd"])]).unplaced).toEqual([]);
  expect(place(buildGroup(1, spec), [withPlugins()]).unplaced).toEqual([]);
});

test("spreads tasks over the labels in the placement preferences, one label at a time", () => {
  const at = (id: string, zone: string, rack: string) =>
    hostOf(sampleNode(id, { spec: { Labels: { zone, rack }, Role: "worker", Availability: "active" } }), []);
  const all = [at("a", "1", "x"), at("b", "1", "x"), at("c", "1", "y"), at("d", "2", "x")];
  const Preferences = ["node.labels.zone", "node.labels.rack"].map((SpreadDescriptor) => ({
    Spread: { SpreadDescriptor },
  }));
  expect(counts(buildGroup(8, sampleSpec({ Placement: { Preferences } })), all)).toEqual({ a: 1, b: 1, c: 2, d: 4 });
});

test("falls back to other label values when the preferred nodes are full", () => {
  const at = (id: string, zone: string) =>
    hostOf(sampleNode(id, { spec: { Labels: { zone }, Role: "worker", Availability: "active" } }), []);
  const Preferences = [{ Spread: { SpreadDescriptor: "node.labels.zone" } }];
  const spec = sampleSpec({ Placement: { Preferences, MaxReplicas: 2 } });
  expect(counts(buildGroup(9, spec), [at("a", "1"), at("b", "2"), at("c", "2")])).toEqual({ a: 2, b: 2, c: 2 });
});

test("invalidates cached filter results when a node changes", () => {
  const spec = sampleSpec({
    Placement: {
      Constraints: ["node.labels.zone==a"],
      Preferences: [{ Spread: { SpreadDescriptor: "node.labels.rack" } }],
    },
  });
  const inZone = (id: string, zone: string): Node =>
    sampleNode(id, { spec: { Labels: { zone, rack: "r" }, Role: "worker", Availability: "active" } });
  const fleet = new Fleet();
  const first = () => placing({ spec, specVersion: 1, ports: [] }, fleet, new ServiceLoad(), now).best()?.node.id;
  fleet.setNode(asId("n1"), inZone("n1", "a"));
  expect(first()).toBe("n1");
  fleet.setNode(asId("n1"), inZone("n1", "b"));
  expect(first()).toBeUndefined();
  fleet.setNode(asId("n2"), inZone("n2", "a"));
  expect(first()).toBe("n2");
  fleet.setNode(asId("n2"), undefined);
  expect(first()).toBeUndefined();
});

test("does not reuse cached eligible nodes for different requirements", () => {
  const fleet = new Fleet();
  const log = { type: "Log", name: "loki" };
  const nodes = [
    sampleNode("arm", {}, { architecture: "arm64", plugins: [{ ...log, name: "other" }] }),
    sampleNode("paused", { spec: { Labels: {}, Role: "worker", Availability: "pause" } }, { plugins: [log] }),
    sampleNode(
      "ssd",
      { spec: { Labels: { disk: "ssd" }, Role: "worker", Availability: "active" } },
      { plugins: [log] },
    ),
  ];
  for (const node of nodes) fleet.setNode(node.id, node);
  // Only services with spread preferences use the fleet's cached host lists.
  const Preferences = [{ Spread: { SpreadDescriptor: "node.labels.zone" } }];
  const asks: readonly [Partial<TaskSpec>, readonly string[]][] = [
    [{ Placement: { Preferences } }, ["arm", "ssd"]],
    [{ Placement: { Preferences }, Runtime: "attachment" }, ["arm", "paused", "ssd"]],
    [{ Placement: { Preferences }, LogDriver: { Name: "loki" } }, ["ssd"]],
    [{ Placement: { Preferences, Constraints: ["node.labels.disk==ssd"] } }, ["ssd"]],
    [{ Placement: { Preferences, Constraints: ["node.labels.disk!=ssd"] } }, ["arm"]],
    [{ Placement: { Preferences, Platforms: [{ OS: "linux", Architecture: "arm64" }] } }, ["arm"]],
    [{ Placement: { Preferences, Platforms: [{ OS: "linux", Architecture: "amd64" }] } }, ["ssd"]],
  ];
  for (const [part, want] of asks) {
    const steps = placing({ spec: sampleSpec(part), specVersion: 1, ports: [] }, fleet, new ServiceLoad([]), now);
    const got = nodes.map(() => {
      const host = steps.best();
      steps.taken();
      return host?.node.id;
    });
    expect([...new Set(got)].sort(), JSON.stringify(part)).toEqual(want);
  }
});
