import { join } from "node:path";
import { getErrorMessage } from "../../../base/error.ts";
import { cpuSeconds } from "../process-cost.ts";
import type { Cluster, ClusterProcess } from "./cluster.ts";
import { withDeadline } from "./deadline.ts";

export interface PhasesOptions {
  readonly cluster: Cluster;
  /** The prefix for profile names. */
  readonly label: string;
  /** The directory for per-phase CPU profiles of all processes. Undefined disables profiling. */
  readonly profiles: string | undefined;
  /**
   * The time limit, measured from the start of the first phase. No phase starts after the limit. A phase that is
   * already running may exceed the limit by at most a minute.
   */
  readonly secondsMax: number;
}

interface Measurement<Result> {
  readonly result: Result;
  /** The CPU seconds of the leader, the followers, the workers and the clients, formatted as text. */
  readonly cost: string;
}

/** Runs the phases of a benchmark in sequence. A failed phase is reported, and the next phase still runs. */
export class Phases {
  readonly #options: PhasesOptions;
  readonly #started = performance.now();
  #failures = 0;

  constructor(options: PhasesOptions) {
    this.#options = options;
  }

  /** The number of phases that failed or were skipped. */
  get failures(): number {
    return this.#failures;
  }

  /**
   * Returns undefined if the phase failed or was skipped for lack of time. `progress` is printed periodically while the
   * phase runs.
   */
  async run<Result>(
    name: string,
    work: () => Promise<Result>,
    progress: () => Promise<string> = () => Promise.resolve(""),
  ): Promise<Measurement<Result> | undefined> {
    const seconds = (performance.now() - this.#started) / 1000;
    if (seconds > this.#options.secondsMax)
      return this.#failed(name, `skipped, time limit reached after ${seconds.toFixed(0)} s`);
    const stopProgress = printProgress(name, progress);
    try {
      const left = this.#options.secondsMax + graceSeconds - seconds;
      return await withDeadline(left, this.#measured(name, work));
    } catch (error) {
      return this.#failed(name, getErrorMessage(error));
    } finally {
      stopProgress();
    }
  }

  #failed(name: string, reason: string): undefined {
    this.#failures += 1;
    process.stdout.write(`failed: ${name}: ${reason}\n`);
  }

  async #measured<Result>(name: string, work: () => Promise<Result>): Promise<Measurement<Result>> {
    const { cluster, profiles, label } = this.#options;
    const before = new Map<number, number>();
    const parts = await cluster.processes();
    if (profiles !== undefined) await Promise.all(parts.map((part) => part.process.call("startProfile", undefined)));
    for (const { process } of parts) before.set(process.pid, cpuSeconds(process.pid));
    const clients = process.cpuUsage();
    try {
      const result = await work();
      const clientSeconds = microseconds(process.cpuUsage(clients)) / 1_000_000;
      const left = await cluster.processes();
      const cost = costText(left, ({ process }) => cpuSeconds(process.pid) - (before.get(process.pid) ?? 0));
      return { result, cost: `${cost}, ${clientSeconds.toFixed(2)} s clients` };
    } finally {
      // Write profiles even if the phase failed, because they are most useful in that case.
      if (profiles !== undefined) {
        const pathOf = (part: ClusterProcess): string => join(profiles, `${label}-${name}-${part.name}.cpuprofile`);
        const left = await cluster.processes();
        await Promise.all(left.map((part) => part.process.call("stopProfile", pathOf(part))));
      }
    }
  }
}

const graceSeconds = 60;

function microseconds({ user, system }: NodeJS.CpuUsage): number {
  return user + system;
}

function costText(parts: readonly ClusterProcess[], secondsOf: (part: ClusterProcess) => number): string {
  const sum = (role: ClusterProcess["role"]): string => {
    const seconds = parts.filter((part) => part.role === role).map(secondsOf);
    return `${seconds.reduce((total, item) => total + item, 0).toFixed(2)} s ${role}`;
  };
  return `cpu ${sum("leader")}, ${sum("followers")}, ${sum("workers")}`;
}

const progressIntervalMs = 10_000;

/** Prints progress to stderr, so that it does not mix with the table. Returns a function that stops printing. */
function printProgress(name: string, progress: () => Promise<string>): () => void {
  const started = performance.now();
  const timer = setInterval(() => {
    const seconds = ((performance.now() - started) / 1000).toFixed(0);
    const reportProgress = (text: string): boolean => process.stderr.write(`  … ${name}, ${seconds} s ${text}\n`);
    progress().then(reportProgress, (error: unknown) => reportProgress(getErrorMessage(error)));
  }, progressIntervalMs);
  return () => clearInterval(timer);
}
