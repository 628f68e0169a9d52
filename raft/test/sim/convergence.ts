import type { SimContext } from "./context.ts";
import { tickMs } from "./fault-profile.ts";
import { checkInvariant } from "./invariant.ts";
import type { Member } from "./member.ts";
import type { Operator } from "./operator.ts";
import type { Process } from "./process.ts";
import { encodeCommand } from "./state-machine.ts";

/** After all faults are repaired, the cluster must converge within this many milliseconds. */
const boundMs = 60_000;
const roundMs = 3 * tickMs;

/**
 * Checks that the cluster converges in time after all faults are repaired. There must be exactly one leader, a new
 * write and a new read must succeed, and all members must have the same state.
 */
export class Convergence {
  readonly #context: SimContext;
  readonly #members: readonly Member[];
  readonly #operator: Operator;
  #writes = 0;
  #written = false;
  #readBack = false;

  constructor(context: SimContext, members: readonly Member[], operator: Operator) {
    this.#context = context;
    this.#members = members;
    this.#operator = operator;
  }

  /** Runs until the cluster has converged, and returns the elapsed milliseconds. */
  run(): number {
    const { queue } = this.#context;
    const start = queue.now;
    let nextRound = start;
    while (!this.#hasConverged()) {
      checkInvariant(queue.now < start + boundMs, 0, () => `no progress within ${boundMs} ms after healing`);
      if (queue.now >= nextRound) {
        nextRound = queue.now + roundMs;
        this.#round();
      }
      queue.step();
    }
    return queue.now - start;
  }

  /**
   * If the cluster is in a joint configuration, makes the leader leave that configuration. Otherwise writes a value and
   * reads it back.
   */
  #round(): void {
    const process = this.#leader();
    if (process === undefined) return;
    if (process.core.config.outgoing.length > 0) {
      this.#operator.change(process);
      return;
    }
    this.#writes += 1;
    const value = `end.${this.#writes}`;
    const data = encodeCommand({ kind: "write", key: "end", value }, 0);
    process.write({
      proposal: { kind: "normal", data },
      value,
      respond: (outcome) => {
        if (outcome !== "ok") return;
        this.#written = true;
        this.#read(process, value);
      },
    });
  }

  #read(process: Process, value: string): void {
    const respond = (outcome: string, read: string | undefined): void => {
      if (outcome !== "ok") return;
      checkInvariant(
        read !== undefined && parseWriteNumber(read) >= parseWriteNumber(value),
        process.id,
        () => `reads ${read} after ${value}`,
      );
      this.#readBack = true;
    };
    process.read({ key: "end", lease: false, respond });
  }

  #hasConverged(): boolean {
    if (!this.#written || !this.#readBack) return false;
    const leader = this.#leader();
    if (leader === undefined || leader.core.config.outgoing.length > 0) return false;
    const { config, appliedIndex, lastIndex } = leader.core;
    if (appliedIndex !== lastIndex) return false;
    const ids = [...config.voters, ...config.learners];
    const processes = ids.map((id) => this.#members.find((member) => member.id === id)?.process);
    if (processes.some((process) => process?.core.appliedIndex !== appliedIndex)) return false;
    for (const process of processes) {
      const same = process?.state.digest === leader.state.digest;
      checkInvariant(
        same,
        process?.id ?? 0,
        () => `the states at ${appliedIndex} differ: ${process?.id} and ${leader.id}`,
      );
    }
    return true;
  }

  /** Returns the leader if there is exactly one. */
  #leader(): Process | undefined {
    const processes = this.#members.flatMap(({ process }) => process ?? []);
    const leaders = processes.filter(({ core }) => core.soft.role === "leader");
    const [leader] = leaders;
    return leaders.length === 1 ? leader : undefined;
  }
}

function parseWriteNumber(value: string): number {
  return Number(value.split(".")[1]);
}
