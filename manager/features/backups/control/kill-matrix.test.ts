import { describe, expect, test } from "vitest";
import { assert } from "../../../../base/assert.ts";
import { isUnfinished } from "../../../../model/backup/run.ts";
import { isRunning } from "../../../../model/task/task.ts";
import { dayMs, hourMs, minuteMs, Simulation } from "./test/simulation.ts";

/*
 * Injects every kind of fault before every step of every backup operation, and checks the invariants after each step.
 */

interface Operation {
  readonly options: readonly string[];
  /** The node that runs the jobs. */
  readonly node: string;
  /** Returns the run's ID. */
  start(simulation: Simulation): string;
}

const backUp = (...options: readonly string[]): Operation => ({ options, node: "w1", start: (each) => each.backUp() });
const dump = ["skein.backup.command=dump", "skein.backup.restore-command=load", "skein.backup.volumes=data"];

function restore(kind: "restoreService" | "recoverService", ...options: readonly string[]): Operation {
  const node = kind === "restoreService" ? "w1" : "w2";
  const start = (simulation: Simulation): string => {
    simulation.backUp();
    simulation.settle();
    for (let count = 0; count < 1_000; count += 1) simulation.node("w1").write();
    if (kind === "recoverService") simulation.setStatus("w1", "down");
    return simulation.restore(kind, node);
  };
  return { options, node, start };
}

const operations: Readonly<Record<string, Operation>> = {
  "a backup in pause mode": backUp(),
  "a backup in stop mode": backUp("skein.backup.mode=stop", "restart=none"),
  "a dump": backUp(...dump),
  "a backup before a new image": {
    ...backUp(),
    start: (simulation) => {
      simulation.update("image=postgres:17");
      return simulation.runs[0]?.id ?? "";
    },
  },
  "a restore": restore("restoreService"),
  "a recovery": restore("recoverService"),
};

interface Fault {
  /** Whether the run may fail because of the fault. */
  readonly canFail: boolean;
  inject(simulation: Simulation, node: string): void;
}

const faults: Readonly<Record<string, Fault>> = {
  "the leader changes": { canFail: false, inject: (simulation) => simulation.changeLeader(1_000) },
  "there is no leader for an hour": { canFail: true, inject: (simulation) => simulation.changeLeader(hourMs) },
  "the clock is set back by a week": { canFail: true, inject: (simulation) => simulation.changeLeader(-7 * dayMs) },
  "skeind restarts": {
    canFail: false,
    inject: (simulation, node) => {
      simulation.setStatus(node, "unknown");
      simulation.node(node).restart();
      simulation.settle().setStatus(node, "ready");
    },
  },
  "the node is down for an hour": {
    canFail: true,
    inject: (simulation, node) => {
      simulation.setStatus(node, "down");
      simulation.node(node).restart();
      simulation.wait(hourMs).setStatus(node, "ready");
    },
  },
  "the data node reconnects": { canFail: true, inject: (simulation) => simulation.setStatus("w1", "ready") },
  "the service is updated": { canFail: false, inject: (simulation) => simulation.update("image=web:2") },
};

function checkInvariants(simulation: Simulation): void {
  const { state, nodes, target, backups } = simulation;
  const writers = [...state.tasks()].filter(({ desiredState, away }) => desiredState === "running" && !away);
  assert(writers.filter(isRunning).length <= 1, "there is no second writer");
  for (const { containers, volumes } of nodes.values()) {
    for (const names of containers.values()) {
      const counters = new Set(names.map((name) => volumes.get(name)));
      assert(counters.size === 1 && !counters.has(undefined), "a task runs only on complete and consistent data");
    }
  }
  for (const { parts } of backups)
    assert(new Set(parts.map(({ snapshot }) => target.read(snapshot))).size === 1, "a listed backup is consistent");
}

function checkOutcome(simulation: Simulation, id: string): void {
  const { state, nodes, runs, backups } = simulation;
  const run = simulation.getRun(id);
  expect(runs.filter(isUnfinished)).toEqual([]);
  expect([...nodes.keys()].flatMap((nodeId) => simulation.listJobs(nodeId))).toEqual([]);
  const hosts = [...nodes].filter(([, { containers }]) => containers.size > 0).map(([name]) => name);
  const hasMoved = run.kind === "recover" && run.state === "complete";
  expect(hosts).toEqual([hasMoved ? "w2" : "w1"]);
  expect([...state.tasks()].filter(isRunning)).toHaveLength(1);
  if (run.kind === "backup") {
    if (run.state === "complete") expect(backups.filter((backup) => backup.id === id)).toHaveLength(1);
    expect(backups.length).toBeLessThanOrEqual(runs.filter(({ kind }) => kind === "backup").length);
    return;
  }
  // Data that was written after the backup has a counter above 1,000. A restore must never delete that data.
  const isRestored = (simulation.node(hosts[0] ?? "").volumes.get("data") ?? 0) < 1_000;
  expect(isRestored).toBe(run.state === "complete");
  const kept = run.kind === "restore" && isRestored ? `data.before-${id}` : "data";
  expect(simulation.node("w1").volumes.get(kept)).toBeGreaterThan(1_000);
}

describe.each(Object.entries(operations))("%s", (_name, operation) => {
  test.each(Object.entries(faults))(
    "ends with exactly one task and complete data when %s at any step",
    (_fault, fault) => {
      let steps = 0;
      for (let isFinished = false; !isFinished; steps += 1) {
        const simulation = new Simulation().deploy(...operation.options);
        const id = operation.start(simulation);
        simulation.onStep = () => checkInvariants(simulation);
        for (let step = 0; step < steps && !isFinished; step += 1) isFinished = !simulation.step();
        fault.inject(simulation, operation.node);
        simulation.wait(minuteMs);
        const { state, error } = simulation.getRun(id);
        if (!fault.canFail || isFinished) expect({ steps, state, error }).toEqual({ steps, state: "complete" });
        simulation.setStatus("w1", "ready");
        checkOutcome(simulation.wait(minuteMs), id);
      }
      expect(steps).toBeGreaterThan(5);
    },
  );
});
