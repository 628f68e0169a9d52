import { assertPresent } from "../../../base/assert.ts";
import { addToCount } from "../../../base/collections.ts";
import type { Store } from "../../../manager/io/store.ts";
import { type ClusterLayout, createStore, getZone } from "./cluster.ts";
import { type ApplyMode, Leader, type Measurement } from "./leader.ts";

/** One row of the results table. */
export interface PlacingRow {
  readonly what: string;
  readonly tasks: number;
  /**
   * The time to plan and apply the placement. The measurement starts while the tasks are pending, and ends when the
   * store contains the assigned tasks.
   */
  readonly scheduling: Times;
  /**
   * The placement time, including the time to encode Raft entries. This covers all of the leader's work except Raft
   * itself.
   */
  readonly turns: Times & { readonly count: number; readonly worstMs: number; readonly megabytes: number };
  /** swarmkit's reference time in seconds for the same case on similar hardware. It is not measured here. */
  readonly known?: number;
  readonly outcome: string;
}

interface Times {
  readonly seconds: number;
  readonly cpuSeconds: number;
}

interface Case {
  readonly nodes: number;
  readonly tasks: number;
  readonly isConstrained: boolean;
  readonly known?: number;
}

export const placingCases: readonly Case[] = [
  { nodes: 1_000, tasks: 1_000, isConstrained: false, known: 0.14 },
  { nodes: 1_000, tasks: 10_000, isConstrained: false, known: 1.1 },
  { nodes: 1_000, tasks: 100_000, isConstrained: false, known: 11.5 },
  { nodes: 1_000, tasks: 1_000, isConstrained: true, known: 0.17 },
  { nodes: 1_000, tasks: 10_000, isConstrained: true, known: 1.6 },
  { nodes: 1_000, tasks: 100_000, isConstrained: true, known: 13.3 },
  { nodes: 5_000, tasks: 100_000, isConstrained: true, known: 39 },
  { nodes: 10_000, tasks: 100_000, isConstrained: false },
  { nodes: 10_000, tasks: 1_000_000, isConstrained: false },
];

/**
 * Places all tasks of a benchmark case, and verifies the result. Runs once with Raft entry encoding and once without.
 * Small cases are run several times.
 */
export function measurePlacing(item: Case): PlacingRow {
  const rounds = item.tasks <= 10_000 ? 5 : item.tasks <= 100_000 ? 3 : 1;
  const scheduled = Array.from({ length: rounds }, () => run(item, "rows"));
  const encoded = Array.from({ length: rounds }, () => run(item, "entries"));
  return {
    what: `${item.nodes} nodes, ${item.tasks} tasks${item.isConstrained ? ", constraints" : ""}`,
    tasks: item.tasks,
    scheduling: medianRun(scheduled),
    turns: medianRun(encoded),
    ...(item.known === undefined ? {} : { known: item.known }),
    outcome: [...new Set([...scheduled, ...encoded].map(({ outcome }) => outcome))].join(", "),
  };
}

function run(item: Case, through: ApplyMode) {
  const layout: ClusterLayout = { ...item, services: item.tasks / replicas, replicas, tasks: "waiting" };
  const store = createStore(layout);
  globalThis.gc?.();
  const cycles = new Leader(store, through).settle();
  const sum = (pick: (turn: Measurement) => number) => cycles.reduce((total, turn) => total + pick(turn), 0);
  return {
    seconds: sum(({ ms }) => ms) / 1_000,
    cpuSeconds: sum(({ cpuMs }) => cpuMs) / 1_000,
    count: cycles.length,
    worstMs: Math.max(...cycles.map(({ ms }) => ms)),
    megabytes: sum(({ bytes }) => bytes) / 1e6,
    outcome: verifyPlacement(store, layout),
  };
}

const replicas = 100;

/** Returns the run with the median CPU time. */
function medianRun<Run extends Times>(runs: readonly Run[]): Run {
  const ordered = runs.toSorted((left, right) => left.cpuSeconds - right.cpuSeconds);
  return assertPresent(ordered[runs.length >> 1], "at least one run");
}

/**
 * Verifies that every task is on a node that satisfies its constraints, and that tasks are spread evenly: overall, per
 * service, and across racks if requested.
 */
function verifyPlacement({ state }: Store, { isConstrained }: ClusterLayout): string {
  const perNode = new Map([...state.nodes()].map(({ id }) => [id, 0]));
  const faults = new Set<string>();
  for (const [number, service] of [...state.services()].entries()) {
    const ofService = new Map<string, number>();
    const ofRack = new Map<string, number>();
    for (const task of state.tasksOfService(service.id)) {
      const node = task.nodeId === undefined ? undefined : state.node(task.nodeId);
      if (node === undefined) faults.add("a task is unassigned");
      else {
        if (isConstrained && node.spec.Labels["zone"] !== getZone(number)) faults.add("a task violates its constraint");
        addToCount(ofService, node.id, 1);
        addToCount(ofRack, node.spec.Labels["rack"] ?? "", 1);
        addToCount(perNode, node.id, 1);
      }
    }
    if (!isConstrained && getSpan(ofService.values()) > 1) faults.add("a service is spread unevenly");
    if (isConstrained && getSpan(ofRack.values()) > 1) faults.add("a service is spread unevenly across racks");
  }
  // Check the number of tasks per node only if there are no placement preferences. A preference to spread across racks
  // takes priority over node load. Because racks may differ in size, nodes may then have different numbers of tasks.
  // Every service gets its first task before the others, and its later tasks avoid that node even if it has the lowest load.
  if (!isConstrained && getSpan(perNode.values()) > 2) faults.add("the node loads are uneven");
  return faults.size === 0 ? (isConstrained ? "constraints satisfied, racks even" : "even") : [...faults].join(", ");
}

function getSpan(counts: Iterable<number>): number {
  const all = [...counts];
  return (
    all.reduce((most, count) => Math.max(most, count), 0) -
    all.reduce((least, item) => Math.min(least, item), all[0] ?? 0)
  );
}
