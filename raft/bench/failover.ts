import type { BenchContext, BenchResults } from "./bench.ts";
import { LinkProxies, memberName } from "./link-proxy.ts";
import { summarize } from "./load.ts";
import { type Member, RaftSystem } from "./raft-system.ts";
import { sleep } from "./system.ts";
import { type Cell, formatTable } from "./table.ts";

interface LeaderFailure {
  readonly label: string;
  /**
   * Whether members connect through link proxies. Scenarios that kill a member do not use proxies, because a proxy
   * would keep accepting connections on behalf of the dead member.
   */
  readonly usesProxies: boolean;
  readonly inject: (leader: Member, proxies: LinkProxies) => void;
  readonly undo: (leader: Member, proxies: LinkProxies) => void;
}

const failureModes: readonly LeaderFailure[] = [
  {
    label: "process killed",
    usesProxies: false,
    inject: ({ worker }) => worker.process.kill("SIGKILL"),
    undo: (leader) => leader.restart(),
  },
  {
    label: "process stopped (SIGSTOP)",
    usesProxies: false,
    inject: ({ worker }) => worker.process.kill("SIGSTOP"),
    undo: ({ worker }) => worker.process.kill("SIGCONT"),
  },
  {
    label: "network link cut",
    usesProxies: true,
    inject: ({ setup }, proxies) => proxies.cut(memberName(setup.id)),
    undo: ({ setup }, proxies) => proxies.heal(memberName(setup.id)),
  },
];

/**
 * Measures the time from a leader failure to the next successful write. The members use the default timeouts, and the
 * client keeps retrying its write on all remaining members.
 */
export async function measureFailover(bench: BenchContext): Promise<BenchResults> {
  const rows: Cell[][] = [];
  for (const failure of failureModes) {
    const times = await measureOutages(bench, failure, bench.quick ? 5 : 50);
    const { p50Ms, p95Ms, maxMs } = summarize(times);
    rows.push([failure.label, String(times.length), p50Ms, p95Ms, maxMs]);
  }
  const title =
    "time from leader failure to the next successful write, default timings (tick 100 ms, election 11 to 15 ticks)";
  return { tables: [formatTable(title, ["loss", "times", "p50 ms", "p95 ms", "max ms"], rows)], conclusions: [] };
}

async function measureOutages(bench: BenchContext, failure: LeaderFailure, times: number): Promise<readonly number[]> {
  const { scope, certificate, client } = bench;
  const proxies = new LinkProxies();
  const between = (id: number, address: string): Promise<string> => proxies.listen(memberName(id), address);
  const options = { name: failure.label, encrypted: true, scope, certificate };
  const system = await RaftSystem.start(failure.usesProxies ? { ...options, between } : options);
  const { path, addresses: targets } = system;
  const outagesMs: number[] = [];
  while (outagesMs.length < times) {
    bench.progress(`failover: ${failure.label}, ${outagesMs.length + 1} of ${times}`);
    const leader = await system.waitForLeader();
    await client.call("firstWrite", { path, targets });
    // Wait for a random time, so that the leader fails at a random point between two heartbeats.
    await sleep(300 + Math.random() * 200);
    const failedAt = process.hrtime.bigint();
    failure.inject(leader, proxies);
    const written = await client.call("firstWrite", {
      path,
      targets: targets.filter((address) => address !== leader.setup.address),
    });
    outagesMs.push(Number(BigInt(written) - failedAt) / 1e6);
    failure.undo(leader, proxies);
  }
  await system.close();
  return outagesMs;
}
