import { spawn } from "node:child_process";
import { availableParallelism } from "node:os";
import type { BenchContext, BenchResults } from "./bench.ts";
import { RaftSystem } from "./raft-system.ts";
import { sleep } from "./system.ts";
import { type Cell, formatTable } from "./table.ts";

interface Disturbance {
  readonly label: string;
  readonly seconds: number;
  /** Starts disturbing the cluster for a run that lasts `seconds`. Returns a function that stops the disturbance. */
  readonly begin: (bench: BenchContext, system: RaftSystem, seconds: number) => Promise<() => void>;
}

const stoppedShare = 0.8;

/** Measures leader changes and write throughput while a loaded cluster is disturbed. */
export async function measureStability(bench: BenchContext): Promise<BenchResults> {
  const rows: Cell[][] = [];
  for (const { label, seconds, begin } of listDisturbances(bench.quick)) {
    bench.progress(`calm: ${label}, ${seconds} s`);
    const { scope, certificate, client } = bench;
    const system = await RaftSystem.start({ name: label, encrypted: true, scope, certificate });
    const { setup, worker } = await system.waitForLeader();
    const { path, addresses } = system;
    const targets = [setup.address, ...addresses.filter((address) => address !== setup.address)];
    const before = await worker.call("status", {});
    const end = await begin(bench, system, seconds);
    const load = { path, targets, clients: 32, valueBytes: 256, connections: 8, seconds, warmUpSeconds: 0 };
    const outcome = await client.call("load", load);
    end();
    // Wait, because a member that resumed near the end of the run may still cause an election.
    await sleep(3_000);
    const after = await (await system.waitForLeader()).worker.call("status", {});
    rows.push([label, String(seconds), String(after.term - before.term), outcome.writesPerSecond, outcome.maxMs]);
    await system.close();
  }
  const columns = ["disturbance", "seconds", "leader changes", "writes/s", "max write ms"];
  return {
    tables: [formatTable("leader changes under disturbance, 32 clients writing 256 bytes", columns, rows)],
    conclusions: [],
  };
}

function listDisturbances(quick: boolean): readonly Disturbance[] {
  return [
    { label: "none", seconds: quick ? 3 : 20, begin: () => Promise.resolve(() => undefined) },
    { label: "all cores busy", seconds: quick ? 5 : 60, begin: keepCoresBusy },
    { label: "fdatasync delayed by 50 to 500 ms on the leader", seconds: quick ? 5 : 60, begin: slowDownLeader },
    {
      label: `follower resumes after a ${quick ? 6 : 60} s pause`,
      seconds: (quick ? 6 : 60) / stoppedShare,
      begin: stopFollower,
    },
  ];
}

/** Starts one busy-loop process per CPU core, at the same priority as the members and the clients. */
function keepCoresBusy({ scope }: BenchContext): Promise<() => void> {
  const loops = Array.from({ length: availableParallelism() }, () => {
    const loop = spawn(process.execPath, ["--eval", "for (;;) {}"], { stdio: "ignore" });
    scope.adopt(loop);
    return loop;
  });
  return Promise.resolve(() => {
    for (const loop of loops) loop.kill("SIGKILL");
  });
}

async function slowDownLeader(_: BenchContext, system: RaftSystem): Promise<() => void> {
  const { worker } = await system.waitForLeader();
  await worker.call("slowSyncs", { fromMs: 50, toMs: 500 });
  return () => void worker.call("slowSyncs", { fromMs: 0, toMs: 0 });
}

async function stopFollower(_: BenchContext, system: RaftSystem, seconds: number): Promise<() => void> {
  const leader = await system.waitForLeader();
  const follower = system.members.find((member) => member !== leader);
  follower?.worker.process.kill("SIGSTOP");
  // Resume the follower while the clients are still writing.
  const resumeTimer = setTimeout(() => follower?.worker.process.kill("SIGCONT"), stoppedShare * seconds * 1_000);
  return () => clearTimeout(resumeTimer);
}
