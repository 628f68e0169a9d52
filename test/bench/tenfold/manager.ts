import { assert, assertPresent } from "../../../base/assert.ts";
import { omit } from "../../../base/collections.ts";
import { dayMs, targetSettings } from "../../../manager/features/backups/control/test/simulation.ts";
import { nodeStatus } from "../../../manager/plan/scenario/leader.ts";
import { findProblems } from "../../../manager/problems/problem.ts";
import { createDraft } from "../../../manager/store/draft.ts";
import { migrateState } from "../../../manager/store/migration/state.ts";
import { restoreSnapshot } from "../../../manager/store/snapshot.ts";
import type { State } from "../../../manager/store/state.ts";
import { LossError } from "../../../model/cluster/loss.ts";
import { encryptionLabels } from "../../../model/network/encryption.ts";
import { composeProjectsQuery } from "../../../model/parse/node-queries.ts";
import { asId } from "../../../model/shared/id.ts";
import type { ComposeProject } from "../../../model/stack/compose-takeover.ts";
import { isRunning } from "../../../model/task/task.ts";
import { v1 } from "../../../proto/rpc.ts";
import type { Benchmark } from "../run.ts";
import { createFile, SimulatedCluster } from "./cluster.ts";
import { formatMs, Report } from "./report.ts";

/*
 * Measures the leader's CPU time at a usual size and at ten times that, without Raft, sockets or engines. Work that is
 * linear grows tenfold. An operation that waits for tasks includes the simulated nodes' reports.
 */

/** A cluster has ten stacks, and the operations concern the stack `shop`. */
interface Site {
  readonly cluster: SimulatedCluster;
  /** The number of services in each stack. */
  readonly size: number;
}

/** Returns milliseconds of CPU time. */
type Operation = (site: Site) => Promise<number>;

const sizes = [10, 100] as const;
const stacks = ["shop", ...Array.from({ length: 9 }, (_, index) => `app${index}`)];
const servicesPerNode = 20;

const operations: Readonly<Record<string, Operation>> = {
  "deploy with a new image": ({ cluster, size }) =>
    measure(async () => {
      await cluster.connect("shop").deploy(createFile("shop", size, 2));
      await cluster.finish();
    }),
  "gate: dry run of a deploy": ({ cluster, size }) =>
    repeat(() => cluster.connect("shop").deploy(createFile("shop", size, 3), { DryRun: true })),
  "gate: rejected deploy without the volumes": rejectDeploy,
  "gate: dry run of a rollback": ({ cluster }) => repeat(() => cluster.connect("shop").rollBack({ DryRun: true })),
  "progress of a rollback": async ({ cluster }) => {
    const client = cluster.connect("shop");
    const number = assertPresent((await client.rollBack()).Revision, "the rollback's revision");
    const ms = await repeat(() => Promise.all([client.inspect(number), client.send("status")]));
    await cluster.finish();
    return ms;
  },
  "stack stop": (site) => runAction(site, "stop"),
  "stack start": (site) => runAction(site, "start"),
  "stack restart": (site) => runAction(site, "restart"),
  "planning a takeover": planTakeover,
  "planner: all services, as a new leader": ({ cluster }) => repeat(() => cluster.world.replan()),
  "planner: one task with a volume fails": failTasks,
  "list of problems, with a node down": listProblems,
  "opening and migrating a format 1 state": migrate,
  "turning encryption on": encrypt,
};

export const measureManagerGrowth: Benchmark = async (reportProgress) => {
  const report = new Report();
  const compare = async (what: string, subjects: readonly Site[], operation: Operation): Promise<void> => {
    const times: number[] = [];
    for (const site of subjects) times.push(await operation(site));
    const [, usual = 0, tenfold = 0] = times;
    const details = `${formatMs(usual)} and ${formatMs(tenfold)} of CPU time`;
    report.add({ what: `tenfold: ${what}`, result: `× ${(tenfold / usual).toFixed(1)}`, details });
  };
  // The first site only warms up the JIT compiler.
  const allSizes = [sizes[0], ...sizes];
  const sites: Site[] = [];
  reportProgress("deploying the stacks");
  for (const size of allSizes) sites.push(await createSite(size, stacks, (size * stacks.length) / servicesPerNode));
  for (const [what, operation] of Object.entries(operations)) await compare(what, sites, operation);
  // Half of a file's services have data.
  const dataSites: Site[] = [];
  for (const size of allSizes) dataSites.push(await createSite(size / 5, stacks, 3));
  await compare("a night of default backups", dataSites, backUp);
  for (const { cluster } of [...sites, ...dataSites]) cluster.stop();
  return report.rows;
};

async function createSite(size: number, names: readonly string[], nodes: number): Promise<Site> {
  const cluster = new SimulatedCluster(nodes);
  for (const stack of names) await cluster.connect(stack).deploy(createFile(stack, size, 1));
  await cluster.finish();
  return { cluster, size };
}

async function measure(work: () => unknown): Promise<number> {
  const before = process.threadCpuUsage();
  await work();
  const { user, system } = process.threadCpuUsage(before);
  return (user + system) / 1_000;
}

/** Returns the mean of as many runs as the system's coarse CPU clock needs. */
async function repeat(work: () => unknown): Promise<number> {
  let [ms, count] = [0, 0];
  for (; ms < 300; count += 1) ms += await measure(work);
  return ms / count;
}

function rejectDeploy({ cluster, size }: Site): Promise<number> {
  const client = Object.assign(cluster.connect("shop"), { query: "" });
  const lines = Object.entries(createFile("shop", size, 3));
  const file = Object.fromEntries(lines.map(([key, line]) => [key, line.replace(/volume=\S+/, "")]));
  return repeat(async () => {
    const error = await client.deploy(file).catch((thrown: unknown) => thrown);
    assert(error instanceof LossError, "the gate must reject the deploy");
  });
}

function runAction({ cluster }: Site, action: string): Promise<number> {
  return measure(async () => {
    await cluster.connect("shop").send(action);
    await cluster.finish();
  });
}

function planTakeover({ cluster, size }: Site): Promise<number> {
  const containers = Array.from({ length: size }, (_, index) => ({
    ...{ id: `c${index}`, name: `old-s${index}-1`, service: `s${index}`, image: "app:1", restartPolicy: "always" },
    ...{ isRunning: true, dependsOn: [], ports: [], openPorts: [] },
    mounts: index % 2 === 0 ? [{ source: `old_data${index}`, target: "/data", isWritable: true }] : [],
  }));
  const projects: readonly ComposeProject[] = [{ name: "old", directory: "/srv/old", containers }];
  const client = cluster.connect("old");
  client.nodeClient = { supports: (topic) => topic === composeProjectsQuery.topic, sendQuery: async () => projects };
  return repeat(() =>
    client.deploy(createFile("old", size, 1), { DryRun: true, Takeover: { Project: "old", NodeID: "m1" } }),
  );
}

async function failTasks({ cluster }: Site): Promise<number> {
  const { world } = cluster;
  const tasks = [...world.state.tasks()]
    .filter(isRunning)
    .filter(({ spec }) => spec.ContainerSpec.Mounts !== undefined);
  const failing = tasks.slice(0, 50);
  const ms = await measure(() => {
    for (const { id: taskId, nodeId = asId<"node">("m1") } of failing)
      world.observe({
        kind: "reports",
        nodeId,
        reports: [{ taskId, state: "failed", timestamp: world.now, message: "" }],
      });
  });
  world.now += 60_000;
  await cluster.finish();
  await cluster.finish();
  return ms / failing.length;
}

async function listProblems({ cluster }: Site): Promise<number> {
  const { world } = cluster;
  world.observe(nodeStatus(asId("w1"), "down"));
  world.now += 120_000;
  await cluster.finish();
  const ms = await repeat(() => assert(findProblems(world.state, world.now).length > 1, "services must have problems"));
  world.observe(nodeStatus(asId("w1"), "ready"));
  await cluster.finish();
  return ms;
}

function migrate({ cluster: { world } }: Site): Promise<number> {
  const snapshot = encodeFormat1(world.state);
  return repeat(() => {
    const sink = restoreSnapshot();
    sink.push(snapshot);
    const draft = createDraft(sink.finish(world.state.index));
    migrateState(draft, world.now);
    assert(
      draft.changes().some(({ table }) => table === "replica"),
      "the migration must create replicas",
    );
  });
}

/** Approximates an old snapshot: rows without a format, no replicas, and tasks without roles. */
function encodeFormat1(state: State): Uint8Array {
  const changes = state.tableNames
    .filter((table) => table !== "replica")
    .flatMap((table) =>
      [...state.all(table)].map((row) => {
        const old = "desiredState" in row ? omit(row, ["role", "origin"]) : row;
        return { table, id: row.id, row: Buffer.from(JSON.stringify(old)) };
      }),
    );
  return v1.Entry.encode({ changes }).finish();
}

function encrypt({ cluster: { world } }: Site): Promise<number> {
  const getCluster = () => assertPresent(world.state.cluster(), "the cluster");
  const confirmPhase = (): void => {
    const { phase } = getCluster().encryption ?? {};
    for (const node of [...world.state.nodes()]) {
      const encryption = { problem: "", ...(phase && { phase }) };
      const description = { ...assertPresent(node.description, "the node's description"), encryption };
      world.observe({ kind: "nodeStatus", nodeId: node.id, state: "ready", message: "", description });
    }
  };
  confirmPhase();
  return measure(() => {
    const { meta, spec } = getCluster();
    const Labels = { [encryptionLabels.everything]: "true" };
    world.mustRun({ kind: "updateCluster", version: meta.version, spec: { ...spec, Labels } });
    for (let round = 0; getCluster().encryption?.phase !== "on"; round += 1) {
      assert(round < 10, "the cluster must become encrypted");
      confirmPhase();
    }
  });
}

/** Measures the second night, because the first backups do not wait for their schedules. */
async function backUp({ cluster, size }: Site): Promise<number> {
  cluster.world.mustRun({ kind: "addBackupTarget", id: "offsite", target: { ...targetSettings, isDefault: true } });
  cluster.runBackups(0);
  cluster.runBackups(dayMs);
  const services = (size * stacks.length) / 2;
  return await measure(() =>
    assert(cluster.runBackups(dayMs) === services, "every service with data must be backed up"),
  );
}
