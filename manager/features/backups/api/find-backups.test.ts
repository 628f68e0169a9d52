import { expect, test } from "vitest";
import { serviceSpec } from "../../../plan/scenario/spec.ts";
import { minuteMs, Simulation } from "../control/test/simulation.ts";
import { handleRestore } from "./run-routes.ts";

const plan = async (cluster: Simulation, request: object, now = cluster.leader.now): Promise<string> => {
  const manager = {
    view: () => cluster.state,
    now: () => now,
    managerStates: () => new Map([["m1", {}]]),
    queryClientOf: () => ({ supports: () => true }),
    getComponent: () => ({ list: () => cluster.target.snapshots }),
  };
  const body = Buffer.from(JSON.stringify({ DryRun: true, ...request }));
  const call = {
    params: { id: "db" },
    body,
    headers: { "content-type": "application/json" },
    caller: { role: "admin" },
  };
  return String((await handleRestore("restore", manager, call)).body);
};

test.each([
  ["a dump", ["skein.backup.command=dump", "skein.backup.restore-command=load"], "removeService"],
  ["a backup of fewer volumes", [], "removeService"],
  ["the backup of a stopped service", ["volume+=wal:/wal"], "stopService"],
])("warns before a restore if %s under another name is newer", async (_, options, kind) => {
  const cluster = new Simulation().deploy();
  const own = cluster.backUp();
  cluster.wait(minuteMs);
  const spec = serviceSpec("renamed", ["volume=data:/data", "skein.backup.to=offsite", ...options]);
  const { id } = cluster.run({ kind: "createService", spec });
  const newer = cluster.settle().run({ kind: "backUpService", id }).id;
  cluster.settle().run({ kind, id, stopped: true });
  cluster.settle();
  expect(await plan(cluster, {})).toContain(`--from renamed --backup ${newer}`);
  expect(await plan(cluster, { Backup: own })).not.toContain("--from");
});

test("names a backup that a restore skips because it is dated in the future", async () => {
  const cluster = new Simulation().deploy();
  const first = cluster.backUp();
  const now = cluster.leader.now;
  cluster.wait(30 * minuteMs);
  const second = cluster.backUp();
  cluster.settle();
  expect(await plan(cluster, {}, now)).toContain(`backup ${second} may be newer`);
  expect(await plan(cluster, { Backup: first }, now)).not.toContain("may be newer");
  expect(await plan(cluster, {})).not.toContain("may be newer");
});
