import type { BenchContext, BenchResults } from "./bench.ts";
import type { Outcome } from "./load.ts";
import type { Lag } from "./member.ts";
import { type Member, RaftSystem } from "./raft-system.ts";
import { poll, sleep } from "./system.ts";
import { formatTable } from "./table.ts";

const snapshotEntries = 60_000;
const clients = 32;
const valueBytes = 256;

/** Measures a snapshot transfer to a new member while clients keep writing. */
export async function measureSnapshot(bench: BenchContext): Promise<BenchResults> {
  const { scope, certificate, quick } = bench;
  const megabytes = quick ? 50 : 500;
  const ballastBytes = megabytes * 1e6;
  const name = "snapshot";
  const system = await RaftSystem.start({
    name,
    encrypted: true,
    scope,
    certificate,
    ballastBytes,
    snapshotEntries,
  });
  const leader = await system.waitForLeader();
  bench.progress("snapshot: writing until every member has taken a snapshot");
  await writeUntilSnapshot(system, leader);
  await leader.worker.call("load", { clients, valueBytes, seconds: 2, warmUpSeconds: 0 });
  const before = await write(bench, system, leader, 3);
  bench.progress(`snapshot: sending ${megabytes} MB to a new member`);
  const newMember = await system.prepare();
  for (const { worker } of [leader, newMember]) await worker.call("watchLag", {});
  const loading = write(bench, system, leader, 300);
  const start = performance.now();
  await leader.worker.call("add", newMember.setup);
  const seconds = (performance.now() - start) / 1_000;
  const lags = [await leader.worker.call("lag", {}), await newMember.worker.call("lag", {})] as const;
  const { restores } = await newMember.worker.call("counts", {});
  if (restores === 0) throw new Error("no snapshot to measure: the new member caught up from the log");
  await bench.client.call("endLoad", {});
  const during = await loading;
  await system.close();
  return { tables: [report({ megabytes, seconds, lags, before, during })], conclusions: [] };
}

interface Measurement {
  readonly megabytes: number;
  readonly seconds: number;
  readonly lags: readonly [Lag, Lag];
  readonly before: Outcome;
  readonly during: Outcome;
}

function report({ megabytes, seconds, lags: [leader, newMember], before, during }: Measurement): string {
  const title = `sending a ${megabytes} MB snapshot to a new member while ${clients} clients write`;
  return formatTable(
    title,
    ["what", "value"],
    [
      ["time until promoted to voter, s", seconds],
      ["MB/s", megabytes / seconds],
      ["leader event loop lag, p99 ms", leader.p99Ms],
      ["leader event loop lag, max ms", leader.maxMs],
      ["receiver event loop lag, p99 ms", newMember.p99Ms],
      ["receiver event loop lag, max ms", newMember.maxMs],
      ["writes/s before", before.writesPerSecond],
      ["writes/s during the transfer", during.writesPerSecond],
      ["write p99 before, ms", before.p99Ms],
      ["write p99 during the transfer, ms", during.p99Ms],
    ],
  );
}

/** Writes until every member has finished taking a snapshot. */
async function writeUntilSnapshot(system: RaftSystem, leader: Member): Promise<void> {
  await poll(
    "a snapshot on every member",
    async () => {
      const counts = await Promise.all(system.members.map(({ worker }) => worker.call("counts", {})));
      if (counts.every(({ snapshotsTaken }) => snapshotsTaken > 0)) return true;
      const { appliedIndex } = await leader.worker.call("status", {});
      if (appliedIndex > snapshotEntries) await sleep(200);
      else await leader.worker.call("load", { clients: 256, valueBytes, seconds: 1, warmUpSeconds: 0 });
      return undefined;
    },
    120_000,
  );
}

function write(bench: BenchContext, { path }: RaftSystem, leader: Member, seconds: number): Promise<Outcome> {
  const targets = [leader.setup.address];
  return bench.client.call("load", { clients, valueBytes, seconds, warmUpSeconds: 0, path, targets, connections: 8 });
}
