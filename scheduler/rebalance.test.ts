import fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { Node } from "../model/node/node.ts";
import type { Move } from "../model/service/rebalance.ts";
import type { TaskSpec } from "../model/service/spec.ts";
import { asId, type NodeId } from "../model/shared/id.ts";
import type { Task } from "../model/task/task.ts";
import { getRemainingCapacity } from "./capacity.ts";
import { findRejectingFilter } from "./filter.ts";
import { Fleet } from "./fleet.ts";
import { buildRequirements, getActiveFilters, place } from "./place.ts";
import { rebalance } from "./rebalance.ts";
import { ServiceLoad } from "./service-load.ts";
import { sampleNode, sampleSpec, sampleTask } from "./test/sample.ts";

/** A test node with some tasks of the service, and some unrelated tasks that only add load. */
interface TestNode {
  readonly node: Node;
  readonly own: number;
  readonly others: number;
}
interface Case {
  readonly spec: TaskSpec;
  readonly spots: readonly TestNode[];
}

const failures = new Map<NodeId, number>();

function spot(
  id: string,
  part: Partial<TestNode> & { zone?: string; cpus?: number; availability?: "pause" } = {},
): TestNode {
  const { own = 0, others = 0, zone = "a", cpus = 8, availability = "active" } = part;
  const spec = { Labels: { zone }, Role: "worker", Availability: availability } as const;
  return { node: sampleNode(id, { spec }, { nanoCpus: cpus * 1e9 }), own, others };
}

function getSpec(options: { reserve?: boolean; max?: number; spread?: boolean; notIn?: string } = {}): TaskSpec {
  const { reserve = false, max = 0, spread = false, notIn } = options;
  return sampleSpec({
    ...(reserve ? { Resources: { Reservations: { NanoCPUs: 1e9 } } } : {}),
    Placement: {
      MaxReplicas: max,
      ...(spread ? { Preferences: [{ Spread: { SpreadDescriptor: "node.labels.zone" } }] } : {}),
      ...(notIn === undefined ? {} : { Constraints: [`node.labels.zone!=${notIn}`] }),
    },
  });
}

function getTasks({ spec, spots }: Case): readonly Task[] {
  return spots.flatMap(({ node, own }) =>
    Array.from({ length: own }, (_, at) => sampleTask(`${node.id}${at}`, { spec, node: node.id, state: "running" })),
  );
}

function getFleet({ spots }: Case, tasks: readonly Task[]): Fleet {
  const fleet = new Fleet();
  for (const { node, others } of spots) {
    fleet.setNode(node.id, node);
    const foreign = { serviceId: asId<"service">("other"), node: node.id, state: "running" } as const;
    for (let at = 0; at < others; at += 1) fleet.add(node.id, sampleTask(`x${at}`, foreign));
  }
  for (const task of tasks) if (task.nodeId !== undefined) fleet.add(task.nodeId, task);
  return fleet;
}

const groupFor = (spec: TaskSpec) => ({ spec, specVersion: 1, ports: [] });

function computeMoves(given: Case, tasks = getTasks(given)): readonly Move[] {
  return rebalance({ group: groupFor(given.spec), tasks, hosts: getFleet(given, tasks).all(), failures });
}

function getEligible({ spec, spots }: Case): readonly TestNode[] {
  const banned = (spec.Placement?.Constraints ?? []).map((text) => text.split("!=")[1]);
  return spots.filter(
    ({ node }) => node.spec.Availability === "active" && !banned.includes(node.spec.Labels["zone"] ?? ""),
  );
}

/** Returns the task count per node when `count` tasks are placed from scratch. */
function placeFromScratch({ spec, spots }: Case, count: number): readonly number[] {
  const fleet = getFleet({ spec, spots }, []);
  const serviceLoad = new ServiceLoad();
  const placing = place(groupFor(spec), fleet, serviceLoad, 0);
  for (let at = 0; at < count; at += 1) {
    const host = placing.best();
    if (host === undefined) break;
    const task = sampleTask(`new${at}`, { spec, node: host.node.id, state: "assigned" });
    fleet.add(host.node.id, task);
    serviceLoad.add(task);
    placing.taken();
  }
  return spots.map(({ node }) => serviceLoad.liveOn(node.id));
}

const sorted = (numbers: readonly number[]) => [...numbers].sort((left, right) => left - right);
const sumOf = (numbers: readonly number[]) => numbers.reduce((sum, number) => sum + number, 0);

/** Whether the task counts on the eligible nodes are as even as they would be if all tasks were placed from scratch. */
function isEven(given: Case, counts: readonly number[]): boolean {
  const spots = getEligible(given);
  const spread = (given.spec.Placement?.Preferences ?? []).length > 0;
  const zones = spread ? ["a", "b"] : ["a"];
  const inZone = (zone: string) => (_: unknown, at: number) => !spread || spots[at]?.node.spec.Labels["zone"] === zone;
  const totals = (of: readonly number[]) => sorted(zones.map((zone) => sumOf(of.filter(inZone(zone)))));
  const fresh = placeFromScratch({ ...given, spots }, sumOf(counts));
  return (
    totals(counts).join() === totals(fresh).join() &&
    zones.every((zone) => {
      const own = counts.filter(inZone(zone));
      const alone = placeFromScratch({ ...given, spots: spots.filter(inZone(zone)) }, sumOf(own));
      return sorted(own).join() === sorted(alone).join();
    })
  );
}

function vectors(length: number, total: number): readonly (readonly number[])[] {
  if (length === 0) return total === 0 ? [[]] : [];
  return Array.from({ length: total + 1 }, (_, first) => first).flatMap((first) =>
    vectors(length - 1, total - first).map((rest) => [first, ...rest]),
  );
}

function fewestMoves(given: Case): number {
  const spots = getEligible(given);
  const own = spots.map((one) => one.own);
  const ends = vectors(spots.length, sumOf(own)).filter((counts) => isEven(given, counts));
  return Math.min(...ends.map((counts) => sumOf(counts.map((count, at) => Math.max(0, (own[at] ?? 0) - count)))));
}

const cases: fc.Arbitrary<Case> = fc
  .record({
    options: fc.record({
      reserve: fc.boolean(),
      max: fc.constantFrom(0, 0, 3),
      spread: fc.boolean(),
      notIn: fc.constantFrom(undefined, undefined, "b"),
    }),
    spots: fc.array(
      fc.record({
        own: fc.nat(3),
        others: fc.nat(3),
        zone: fc.constantFrom("a", "b"),
        cpus: fc.constantFrom(3, 4, 5),
        availability: fc.constantFrom(undefined, undefined, undefined, "pause" as const),
      }),
      { minLength: 1, maxLength: 4 },
    ),
  })
  .map(({ options: { notIn, ...options }, spots }) => ({
    spec: getSpec(notIn === undefined ? options : { ...options, notIn }),
    spots: spots.map(({ availability, ...part }, at) =>
      spot(`n${at}`, availability === undefined ? part : { ...part, availability }),
    ),
  }));

const runs = { numRuns: Number(process.env["RUNS"] ?? 300) };

describe("for any cluster", () => {
  test("spreads tasks evenly with the fewest moves", () => {
    fc.assert(
      fc.property(cases, (given) => {
        const moves = computeMoves(given);
        const after = (id: NodeId, own: number) =>
          own - moves.filter(({ from }) => from === id).length + moves.filter(({ to }) => to === id).length;
        const counts = getEligible(given).map(({ node, own }) => after(node.id, own));
        expect(isEven(given, counts)).toBe(true);
        expect(moves).toHaveLength(fewestMoves(given));
      }),
      runs,
    );
  });

  test("moves a task only if there is capacity for its replacement while the task is still running", () => {
    fc.assert(
      fc.property(cases, (given) => {
        let tasks = getTasks(given);
        const fleet = getFleet(given, tasks);
        for (const { task, from, to } of computeMoves(given)) {
          const serviceLoad = new ServiceLoad(tasks);
          const host = fleet.get(to);
          const requirements = buildRequirements(groupFor(given.spec), serviceLoad);
          expect(host && findRejectingFilter(getActiveFilters(requirements), requirements, host)).toBeUndefined();
          const moved = { ...task, nodeId: to };
          fleet.add(to, moved);
          fleet.remove(from, task);
          tasks = tasks.map((one) => (one.id === task.id ? moved : one));
        }
        expect(computeMoves(given, tasks)).toEqual([]);
      }),
      runs,
    );
  });

  test("computes node capacity consistently with the scheduler's filters", () => {
    fc.assert(
      fc.property(cases, (given) => {
        const tasks = getTasks(given);
        const serviceLoad = new ServiceLoad(tasks);
        const fleet = getFleet(given, tasks);
        const requirements = buildRequirements(groupFor(given.spec), serviceLoad);
        const moving = getActiveFilters(requirements).filter((filter) => filter.dependsOnLoad);
        for (const host of fleet.all()) {
          const room = getRemainingCapacity(requirements, host);
          let admitted = 0;
          for (; admitted < 300 && findRejectingFilter(moving, requirements, host) === undefined; admitted += 1) {
            const task = sampleTask(`more${admitted}`, { spec: given.spec, node: host.node.id, state: "assigned" });
            fleet.add(host.node.id, task);
            serviceLoad.add(task);
          }
          expect(Math.max(0, room)).toBe(admitted);
        }
      }),
      { numRuns: 50 },
    );
  });
});

describe("examples", () => {
  const summary = (given: Case) => computeMoves(given).map(({ task, to }) => `${task.id} to ${to}`);

  test("moves only as many tasks to a new node as are needed for an even spread", () => {
    expect(summary({ spec: getSpec(), spots: [spot("m", { own: 3 }), spot("n", { own: 3 }), spot("o")] })).toEqual([
      "m2 to o",
      "n2 to o",
    ]);
  });

  test("treats a difference of one task as balanced", () => {
    expect(summary({ spec: getSpec(), spots: [spot("m", { own: 1 }), spot("n")] })).toEqual([]);
  });

  test("balances zones before nodes", () => {
    const spots = [spot("m", { own: 1 }), spot("n", { own: 1 }), spot("o", { own: 1 }), spot("p", { zone: "b" })];
    expect(summary({ spec: getSpec(), spots })).toEqual([]);
    expect(summary({ spec: getSpec({ spread: true }), spots })).toEqual(["o0 to p"]);
  });

  test("moves no tasks to a full node", () => {
    const spots = [spot("m", { own: 4 }), spot("n", { cpus: 0 })];
    expect(summary({ spec: getSpec({ reserve: true }), spots })).toEqual([]);
  });

  test("skips paused nodes and nodes where the service failed recently", () => {
    expect(summary({ spec: getSpec(), spots: [spot("m", { own: 4, availability: "pause" }), spot("n")] })).toEqual([]);
    const given = { spec: getSpec(), spots: [spot("m", { own: 4 }), spot("n")] };
    const tasks = getTasks(given);
    const failed = new Map([[asId<"node">("n"), 5]]);
    const hosts = getFleet(given, tasks).all();
    expect(rebalance({ group: groupFor(given.spec), tasks, hosts, failures: failed })).toEqual([]);
  });

  test("moves only running tasks, newest first", () => {
    const given = { spec: getSpec(), spots: [spot("m"), spot("n")] };
    const at = (createdAt: number) => ({ meta: { version: 0, createdAt, updatedAt: 0 }, node: "m", spec: given.spec });
    const tasks = [
      sampleTask("old", { ...at(1), state: "running" }),
      sampleTask("young", { ...at(2), state: "running" }),
      sampleTask("coming", { ...at(3), state: "preparing" }),
    ];
    expect(computeMoves(given, tasks).map(({ task }) => task.id)).toEqual(["young"]);
  });
});
