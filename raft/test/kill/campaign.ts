import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { eventually } from "../cluster.ts";
import { Random } from "../random.ts";
import { Client } from "./client.ts";
import { ProcessCluster } from "./cluster.ts";
import { drawRound, type Fault, type Victim } from "./faults.ts";
import { History } from "./history.ts";
import type { MemberProcess } from "./member-process.ts";
import type { Direction } from "./network.ts";
import type { Dump } from "./protocol.ts";
import { verifyRun } from "./verify.ts";

export interface CampaignOptions {
  readonly members: number;
  readonly kills: number;
  readonly seed: number;
  readonly clients: number;
  /** Whether leases are enabled. The leader then serves about half of the reads from its lease. */
  readonly leases: boolean;
  readonly progress: (line: string) => void;
}

export interface Report {
  readonly counts: Readonly<Record<CounterName, number>>;
  readonly operations: { readonly ok: number; readonly failed: number; readonly unknown: number };
  readonly leaderChanges: number;
  readonly longestGapMs: number;
  /**
   * The longest recovery time. It is measured from the end of a round, when all faults are repaired, until the next
   * write succeeds.
   */
  readonly slowestRecoveryMs: number;
  readonly verdict: string;
  /** Empty if no guarantee was violated. */
  readonly problems: readonly string[];
  /** The directory with the members' data and the history. It is kept only if there are problems. */
  readonly kept: string | undefined;
}

type CounterName = "rounds" | "kills" | "restarts" | "stops" | "cuts" | "resets" | "changes";

const progressDeadlineMs = 60_000;
/** A shorter history would prove little, so a slow host runs additional rounds. */
const minSuccessfulOperations = 100;
/** The number of rounds between two member replacements. */
const roundsPerChange = 6;

/**
 * Kills, pauses and partitions members under load, until the requested number of kills is reached. All faults are
 * repaired at the end of each round. At the end of the run, the client history is checked.
 */
export async function campaign(options: CampaignOptions): Promise<Report> {
  const cluster = await ProcessCluster.create(options.members, options.leases);
  return new Campaign(cluster, options).run();
}

class Campaign {
  readonly #cluster: ProcessCluster;
  readonly #options: CampaignOptions;
  readonly #random: Random;
  readonly #history = new History();
  readonly #counts = { rounds: 0, kills: 0, restarts: 0, stops: 0, cuts: 0, resets: 0, changes: 0 };
  #slowestRecoveryMs = 0;

  constructor(cluster: ProcessCluster, options: CampaignOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#random = new Random(options.seed);
  }

  async run(): Promise<Report> {
    const stop = new AbortController();
    const clients = this.#clients().map((client) => client.run(stop.signal));
    const { problems } = this.#cluster;
    let final: Dump | undefined;
    try {
      await this.#waitForProgress();
      const isComplete = (): boolean =>
        this.#counts.kills >= this.#options.kills && this.#history.counts.ok > minSuccessfulOperations;
      while (!isComplete() && problems.length === 0) await this.#round();
      stop.abort();
      await Promise.all(clients);
      this.#history.endGap();
      final = await this.#cluster.waitForConvergence();
    } catch (error) {
      problems.push(error instanceof Error ? error.message : String(error), await this.#cluster.describe());
    } finally {
      stop.abort();
      await Promise.all(clients);
    }
    const result = verifyRun(this.#history, final);
    problems.push(...result.problems);
    return this.#end(result.verdict);
  }

  async #end(verdict: string): Promise<Report> {
    const { problems, root, leaders } = this.#cluster;
    const keep = problems.length > 0;
    await this.#cluster.close({ keep });
    if (keep) await writeFile(join(root, "history.json"), JSON.stringify(this.#history.operations));
    return {
      counts: this.#counts,
      operations: this.#history.counts,
      leaderChanges: leaders.size,
      longestGapMs: this.#history.longestGapMs,
      slowestRecoveryMs: this.#slowestRecoveryMs,
      verdict,
      problems,
      kept: keep ? root : undefined,
    };
  }

  #clients(): readonly Client[] {
    const { clients, seed } = this.#options;
    const shared = { seed, members: () => this.#cluster.members, history: this.#history, tally: { requests: 0 } };
    return Array.from({ length: clients }, (_, at) => new Client({ id: at + 1, ...shared }));
  }

  async #round(): Promise<void> {
    this.#counts.rounds += 1;
    const change = this.#counts.rounds % roundsPerChange === 2 ? this.#replaceMember() : Promise.resolve();
    // The result is awaited below. Prevent an unhandled rejection until then.
    change.catch(() => undefined);
    const effects: Promise<void>[] = [];
    for (const { afterMs, fault } of drawRound(this.#random, this.#options.members)) {
      await pause(afterMs);
      effects.push(this.#inject(fault));
    }
    await Promise.all(effects);
    await this.#cluster.startAll();
    await this.#waitForProgress();
    await change;
    await this.#cluster.terminateRemoved();
    const { kills, rounds } = this.#counts;
    const { ok, failed, unknown } = this.#history.counts;
    this.#options.progress(
      `round ${rounds}: ${kills} kills, ${this.#cluster.leaders.size} leaders, ${ok} ok, ${failed} failed, ${unknown} unknown`,
    );
  }

  /** Waits for a successful write that started after all faults were repaired. Throws on timeout. */
  async #waitForProgress(): Promise<void> {
    const start = this.#history.now();
    const { problems } = this.#cluster;
    await eventually(
      () => this.#history.newestWriteCall >= start || problems.length > 0,
      "a successful write after the repair",
      progressDeadlineMs,
    );
    this.#slowestRecoveryMs = Math.max(this.#slowestRecoveryMs, (this.#history.now() - start) / 1_000);
  }

  /** Adds a new member and removes an old member while faults are being injected. */
  async #replaceMember(): Promise<void> {
    const [departing] = this.#find([this.#random.below(this.#cluster.members.length)]);
    const atOnce = this.#random.chance(0.5);
    const newMember = await this.#cluster.prepare();
    if (departing === undefined) return;
    if (atOnce) {
      await this.#cluster.replace(departing, newMember);
    } else {
      await this.#cluster.addMember(newMember);
      await this.#cluster.removeMember(departing);
    }
    this.#counts.changes += 1;
  }

  /** Injects a fault. Resolves when the fault is over, even if the members have not recovered yet. */
  async #inject(fault: Fault): Promise<void> {
    switch (fault.kind) {
      case "kill":
        return this.#kill(fault);
      case "stop": {
        const stopped = this.#find(fault.victims).filter((member) => member.stop());
        this.#counts.stops += stopped.length;
        await pause(fault.forMs);
        for (const member of stopped) member.resume();
        return;
      }
      case "cut": {
        const directions = this.#listDirections(fault);
        this.#counts.cuts += 1;
        this.#cluster.network.cut(directions);
        await pause(fault.forMs);
        this.#cluster.network.heal(directions);
        return;
      }
      case "reset":
        this.#counts.resets += 1;
        for (const member of this.#find([fault.victim])) this.#cluster.network.reset(member.id);
    }
  }

  async #kill(fault: Extract<Fault, { kind: "kill" }>): Promise<void> {
    const victims = this.#find(fault.victims);
    await this.#killAll(victims);
    await pause(fault.downMs);
    this.#restart(victims);
    if (fault.againMs === undefined) return;
    await pause(fault.againMs);
    await this.#killAll(victims);
    this.#restart(victims);
  }

  async #killAll(victims: readonly MemberProcess[]): Promise<void> {
    const killed = await Promise.all(victims.map((member) => member.kill()));
    this.#counts.kills += killed.filter(Boolean).length;
  }

  #restart(victims: readonly MemberProcess[]): void {
    for (const member of victims) {
      if (!member.running) this.#counts.restarts += 1;
      member.start();
    }
  }

  #find(victims: readonly Victim[]): readonly MemberProcess[] {
    const { members, leader } = this.#cluster;
    const found = victims.map((victim) => (victim === "leader" ? leader : members[victim % members.length]));
    return [...new Set(found)].filter((member) => member !== undefined);
  }

  #listDirections({ apart, deaf, mute }: Extract<Fault, { kind: "cut" }>): readonly Direction[] {
    const inside = new Set(this.#find(apart));
    const outside = this.#cluster.members.filter((member) => !inside.has(member));
    // If all members are selected, partition each member from every other member.
    const peers = outside.length === 0 ? [...inside] : outside;
    return [...inside].flatMap((member) =>
      peers.flatMap((other) => [
        ...(deaf ? [{ from: other.id, to: member.id }] : []),
        ...(mute ? [{ from: member.id, to: other.id }] : []),
      ]),
    );
  }
}
