import { existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { assertPresent } from "../../../base/assert.ts";
import { until } from "../../../deploy/tools/until.ts";
import { Worker } from "../../../raft/bench/ipc.ts";
import type { RunScope } from "../../../raft/test/run-scope.ts";
import { freePort } from "../../cluster/harness/cluster.ts";
import { RestClient } from "../rest-client.ts";
import type { ManagerCalls, ManagerSetup } from "./manager.ts";
import type { ProfilerCalls } from "./profiler.ts";
import type { WorkersCalls, WorkersSetup } from "./workers.ts";

export interface BenchManager {
  readonly address: string;
  readonly process: Worker<ManagerCalls>;
  readonly rest: RestClient;
}

/** A process of the cluster, and its role. */
export interface ClusterProcess {
  readonly name: string;
  readonly role: "leader" | "followers" | "workers";
  readonly process: Worker<ProfilerCalls>;
}

interface NodeRow {
  readonly ID: string;
  readonly Status: { readonly State: string };
  readonly ManagerStatus?: { readonly Leader?: boolean; readonly Addr: string };
}

const clientsMax = 32;
/**
 * The maximum number of simulated workers per process. The limit is needed because the workers in a process share one
 * event loop, whereas each real worker has its own event loop.
 */
const workersPerProcessMax = 450;

/** Three manager processes with Raft logs on disk, plus several processes that host the workers. */
export class Cluster {
  readonly #scope: RunScope;
  readonly #directory: string;
  readonly #memory: string;
  readonly #managers: BenchManager[] = [];
  /** The processes that host the workers. The first process is killed in the recovery phase. */
  readonly #workerGroups: { readonly size: number; readonly process: Worker<WorkersCalls> }[] = [];
  /** The node IDs of the workers in the first worker process. That process hosts a tenth of all workers. */
  #victims: ReadonlySet<string> = new Set();

  constructor(runScope: RunScope) {
    this.#scope = runScope;
    this.#directory = mkdtempSync(join(runScope.directory, "cluster-"));
    this.#memory = mkdtempSync(join(existsSync("/dev/shm") ? "/dev/shm" : tmpdir(), "skein-bench-control-"));
    process.once("exit", this.#removeDirectories);
  }

  /** Starts three managers that run no tasks, as in swarmkit's benchmarks. */
  async start(): Promise<void> {
    for (const name of ["m1", "m2", "m3"]) this.#managers.push(await this.#startManager(name));
    const [first, ...others] = this.#managers;
    if (first === undefined) return;
    await first.rest.requestOk("POST", "/swarm/init", { Availability: "drain" });
    const { Manager: JoinToken } = await this.#tokens();
    for (const { rest } of others) {
      const request = { RemoteAddrs: [first.address], JoinToken, Availability: "drain" };
      await rest.requestOk("POST", "/swarm/join", request);
    }
    await until({ what: "three managers", timeoutMs: 30_000 }, async () => (await this.readyNodes()) === 3);
  }

  /** Starts the worker processes and waits until they have loaded, so that only the joins are measured. */
  async prepare(count: number, kind: WorkersSetup["kind"]): Promise<void> {
    const victimCount = Math.floor(count / 10);
    const groupCount = Math.ceil((count - victimCount) / workersPerProcessMax);
    const share = Math.ceil((count - victimCount) / groupCount);
    const sizes = Array.from({ length: groupCount }, (_, at) => Math.min(share, count - victimCount - at * share));
    for (const size of [victimCount, ...sizes]) this.#workerGroups.push({ size, process: this.#startWorkers(kind) });
    await Promise.all(this.#workerGroups.map(({ process }) => process.call("ready", undefined)));
  }

  /** Joins all workers to the cluster, `parallel` at a time. Returns the seconds until all workers are ready. */
  async join(count: number, parallel: number): Promise<number> {
    const { Worker: token } = await this.#tokens();
    const remote = (await this.leader()).address;
    const started = performance.now();
    let first = 1;
    const joining = this.#workerGroups.map(({ size, process }) => {
      const order = { first, count: size, remote, token, parallel: Math.ceil((parallel * size) / count) };
      first += size;
      return process.call("join", order);
    });
    const [ids = []] = await Promise.all(joining);
    this.#victims = new Set(ids);
    const waitOptions = { what: `${count} ready workers`, timeoutMs: 300_000, everyMs: 100 };
    await until(waitOptions, async () => (await this.readyNodes()) === count + this.#managers.length);
    return (performance.now() - started) / 1000;
  }

  /** Waits for a leader and returns it. */
  async leader(): Promise<BenchManager> {
    return await until({ what: "a leader", timeoutMs: 60_000, everyMs: 20 }, async () => {
      const rows = await this.#nodes().catch(() => []);
      const address = rows.find((row) => row.ManagerStatus?.Leader === true)?.ManagerStatus?.Addr;
      return this.#managers.find((manager) => manager.address === address);
    });
  }

  /** The number of workers that have joined so far. */
  async joined(): Promise<number> {
    const counts = await Promise.all(this.#workerGroups.map(({ process }) => process.call("joined", undefined)));
    return counts.reduce((sum, count) => sum + count, 0);
  }

  /** Returns the cluster's live processes. */
  async processes(): Promise<readonly ClusterProcess[]> {
    const leader = await this.leader();
    const managers = this.#managers.map(({ process }, at) => ({
      name: `m${at + 1}`,
      role: process === leader.process ? ("leader" as const) : ("followers" as const),
      process,
    }));
    const workers = this.#workerGroups.map(({ process }, at) => ({
      name: `w${at + 1}`,
      role: "workers" as const,
      process,
    }));
    return [...managers, ...workers].filter(({ process }) => isAlive(process));
  }

  async readyNodes(): Promise<number> {
    return (await this.#nodes()).filter(({ Status }) => Status.State === "ready").length;
  }

  /** Abruptly kills the leader and a tenth of the workers. Returns the remaining managers and the killed nodes. */
  async kill(): Promise<{ readonly managers: readonly BenchManager[]; readonly lost: ReadonlySet<string> }> {
    const leader = await this.leader();
    await Promise.all([
      leader.process.kill(),
      assertPresent(this.#workerGroups[0], "the first worker process").process.kill(),
    ]);
    this.#managers.splice(this.#managers.indexOf(leader), 1);
    return { managers: this.#managers, lost: this.#victims };
  }

  async close(): Promise<void> {
    await Promise.all(this.#managers.map(({ rest }) => rest.close()));
    await Promise.all([...this.#workerGroups, ...this.#managers].map(({ process }) => process).map(killIfAlive));
    this.#removeDirectories();
    process.removeListener("exit", this.#removeDirectories);
  }

  readonly #removeDirectories = (): void => {
    rmSync(this.#memory, { recursive: true, force: true, maxRetries: 10, retryDelay: 50 });
    rmSync(this.#directory, { recursive: true, force: true, maxRetries: 10, retryDelay: 50 });
  };

  async #startManager(name: string): Promise<BenchManager> {
    const directory = join(this.#directory, name);
    mkdirSync(directory);
    const address = `127.0.0.1:${await freePort()}`;
    const setup: ManagerSetup = { directory, address, socket: join(directory, "skein.sock") };
    const process = withSkeindNodeOptions(() => new Worker<ManagerCalls>(this.#scope, getPath("manager"), setup));
    await process.call("ready", undefined);
    return { address, process, rest: new RestClient(setup.socket, clientsMax) };
  }

  #startWorkers(kind: WorkersSetup["kind"]): Worker<WorkersCalls> {
    const setup: WorkersSetup = { directory: this.#memory, kind };
    return withSkeindNodeOptions(() => new Worker<WorkersCalls>(this.#scope, getPath("workers"), setup));
  }

  async #tokens(): Promise<{ readonly Manager: string; readonly Worker: string }> {
    // These casts match the API's response types.
    const { JoinTokens } = (await this.#read("/swarm")) as { JoinTokens: { Manager: string; Worker: string } };
    return JoinTokens;
  }

  async #nodes(): Promise<readonly NodeRow[]> {
    return (await this.#read("/nodes")) as NodeRow[];
  }

  /** Sends a GET request. Retries if the leader changes, which can happen on a busy host. */
  async #read(path: string): Promise<unknown> {
    return await until({ what: `a response to GET ${path}`, timeoutMs: 60_000 }, async () => {
      const response = await this.#managers[0]?.rest.request("GET", path);
      return response?.status === 200 ? response.body : undefined;
    });
  }
}

/** Starts a process with the same Node.js options as bin/skeind. Child processes inherit this process's `execArgv`. */
function withSkeindNodeOptions<Child>(start: () => Child): Child {
  process.execArgv.push("--max-semi-space-size=8");
  try {
    return start();
  } finally {
    process.execArgv.pop();
  }
}

function isAlive({ process }: Worker<never>): boolean {
  return process.exitCode === null && process.signalCode === null;
}

async function killIfAlive(child: Worker<never>): Promise<void> {
  if (isAlive(child)) await child.kill();
}

function getPath(name: string): string {
  return fileURLToPath(new URL(`./${name}.ts`, import.meta.url));
}
