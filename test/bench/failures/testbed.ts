import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { assertPresent } from "../../../base/assert.ts";
import type { Lab } from "../../../deploy/lab/lab.ts";
import { findHostProcesses, readProcesses } from "../../../deploy/lab/processes.ts";
import { type Cluster, skeinCluster } from "../cluster.ts";

/** A scenario's cluster, and the helper processes and background work that end with the scenario. */
export class Testbed {
  readonly lab: Lab;
  readonly isSkein: boolean;
  /** The leader before the fault. */
  readonly leader: string;
  readonly follower: string;
  /** The API socket of the third manager, which no scenario touches. */
  readonly apiSocket: string;
  readonly #abort = new AbortController();
  /** Aborts when the scenario ends. If a helper fails, the reason is the helper's error. */
  readonly signal = this.#abort.signal;
  readonly #background: Promise<unknown>[] = [];

  constructor(cluster: Cluster, leader: string) {
    const [follower = "", observer = ""] = ["m1", "m2", "m3"].filter((name) => name !== leader);
    this.lab = cluster.lab;
    this.isSkein = cluster === skeinCluster;
    this.leader = leader;
    this.follower = follower;
    this.apiSocket = cluster.socketOf(cluster.lab.host(observer));
  }

  /** Returns the processes of a lab host whose command line matches. Throws if there are none. */
  findPids(host: string, pattern: RegExp): readonly number[] {
    const { all } = findHostProcesses(readProcesses(), this.lab.host(host));
    const pids = all.filter(({ argv }) => pattern.test(argv.join(" "))).map(({ pid }) => pid);
    if (pids.length === 0) throw new Error(`no process on ${host} matches ${pattern}`);
    return pids;
  }

  /** Returns the process that runs Raft on a manager. */
  findOrchestrator(host: string): number {
    const { agent, engine } = findHostProcesses(readProcesses(), this.lab.host(host));
    return assertPresent(this.isSkein ? agent : engine, `the daemon on ${host}`).pid;
  }

  /** Starts a process that must run until the scenario ends. */
  spawn([command = "", ...args]: readonly string[]): ChildProcessWithoutNullStreams {
    const child = spawn(command, args, { signal: this.signal, killSignal: "SIGKILL" });
    let errors = "";
    const append = (data: unknown): void => {
      errors = (errors + String(data)).slice(-500);
    };
    child.on("error", append).stderr.on("data", append);
    this.runInBackground(
      new Promise((_, reject) => child.once("close", () => reject(new Error(`${command} exited: ${errors.trim()}`)))),
    );
    return child;
  }

  runInBackground(work: Promise<unknown>): void {
    this.#background.push(work.catch((error: unknown) => this.#abort.abort(error)));
  }

  async close(): Promise<void> {
    this.#abort.abort();
    await Promise.all(this.#background);
  }
}
