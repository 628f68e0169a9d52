import { emptyConfigState } from "../../core/config.ts";
import type { Message } from "../../core/types.ts";
import { Random } from "../random.ts";
import { Checks } from "./checks/checks.ts";
import { assertLinearizable } from "./checks/linearizability.ts";
import { Client, History } from "./client.ts";
import type { SimContext, SnapshotTransfer } from "./context.ts";
import { Convergence } from "./convergence.ts";
import { type Counts, createCounts } from "./counts.ts";
import type { StoredSnapshot } from "./disk.ts";
import { EventQueue } from "./event-queue.ts";
import { type FaultProfile, pickProfile } from "./fault-profile.ts";
import { FaultInjector } from "./faults.ts";
import { checkInvariant, InvariantViolation } from "./invariant.ts";
import { Member } from "./member.ts";
import { Network } from "./network.ts";
import { Operator } from "./operator.ts";
import type { Process } from "./process.ts";
import { emptyImage } from "./state-machine.ts";
import { Trace } from "./trace.ts";

/** The result of one seed. `hash` is a fingerprint of all events in their order. */
export interface SimReport {
  readonly seed: number;
  readonly profile: string;
  readonly members: number;
  readonly hash: number;
  readonly events: number;
  readonly counts: Readonly<Counts>;
}

export interface SimOptions {
  /** Overrides the seed's random profile. */
  readonly profile?: FaultProfile;
  /** Called at the start, to schedule events in addition to the profile's random faults. */
  readonly script?: (context: ScriptContext) => void;
  /** Receives every event as a line of text. */
  readonly onEvent?: (line: string) => void;
}

/**
 * The maximum number of events per seed, used to detect livelocks. The limit is a hundred times the event count of a
 * busy seed.
 */
const eventsMax = 3_000_000;

/** The parts of the simulation that a script may use. */
export interface ScriptContext {
  readonly members: readonly Member[];
  readonly network: Network;
  readonly after: (delayMs: number, run: () => void) => void;
}

/** Thrown when a seed violates a guarantee. The message contains all details needed to investigate the failure. */
class SimFailure extends Error {
  readonly seed: number;

  constructor(seed: number, text: string, cause: unknown) {
    super(text, { cause });
    this.name = "SimFailure";
    this.seed = seed;
  }
}

/** Simulates a cluster with the events determined by the seed. Throws SimFailure if a Raft guarantee is violated. */
export function simulate(seed: number, options: SimOptions = {}): SimReport {
  const simulation = new Simulation(seed, options);
  try {
    return simulation.run();
  } catch (error) {
    throw new SimFailure(seed, simulation.describe(error), error);
  }
}

class Simulation implements SimContext {
  readonly random: Random;
  readonly profile: FaultProfile;
  readonly queue = new EventQueue();
  readonly trace: Trace;
  readonly counts = createCounts();
  readonly checks: Checks;
  faultsEnabled = true;
  readonly #seed: number;
  readonly #members = new Map<number, Member>();
  readonly #network: Network;
  readonly #history = new History();
  readonly #faults: FaultInjector;
  readonly #script: ((context: ScriptContext) => void) | undefined;
  #lastLeader = 0;

  constructor(seed: number, options: SimOptions) {
    this.#seed = seed;
    this.#script = options.script;
    this.random = new Random(seed);
    this.profile = options.profile ?? pickProfile(this.random);
    this.trace = new Trace(options.onEvent);
    this.#network = new Network(this, this.#members);
    this.#faults = new FaultInjector(this, this.#members, this.#network);
    this.checks = new Checks({
      processes: () => this.#processes(),
      hasOnDisk: (id, index, term) => this.#members.get(id)?.disk.has(index, term) === true,
      termOnDisk: (id) => this.#members.get(id)?.disk.term ?? 0,
      onLeader: (process) => this.#onLeader(process),
      onRivals: () => this.queue.after(0, () => this.checkLeases()),
    });
    this.#createMembers();
  }

  run(): SimReport {
    const members = [...this.#members.values()];
    const operator = new Operator(this, members);
    for (const member of members) member.start();
    this.#faults.begin();
    operator.begin();
    this.#script?.({ members, network: this.#network, after: (ms, run) => this.queue.after(ms, run) });
    for (let id = 1; id <= this.profile.clients; id += 1) new Client(id, this, members, this.#history).scheduleCall();
    while (this.queue.now < this.profile.faultPhaseMs && this.queue.step());
    this.faultsEnabled = false;
    this.note("heals", 0);
    this.#faults.heal();
    this.counts.recoveryMs = new Convergence(this, members, operator).run();
    this.checks.checkFinalState();
    this.counts.simulatedMs = this.queue.now;
    assertLinearizable(this.#history.calls);
    const { hash, count } = this.trace;
    const { name } = this.profile;
    return { seed: this.#seed, profile: name, members: members.length, hash, events: count, counts: this.counts };
  }

  note(event: string, memberId: number, detail?: string | number | Message): void {
    checkInvariant(
      this.trace.count < eventsMax,
      memberId,
      () => `more than ${eventsMax} events: the simulation is probably in a livelock`,
    );
    this.trace.note(this.queue.now, event, memberId, detail);
  }

  send(message: Message): void {
    this.#network.send(message);
  }

  sendSnapshot(shipment: SnapshotTransfer): void {
    this.#network.sendSnapshot(shipment);
  }

  describe(error: unknown): string {
    const memberId = error instanceof InvariantViolation ? error.memberId : 0;
    const event = error instanceof Error ? error.message : String(error);
    const at = error instanceof Error && !(error instanceof InvariantViolation) ? `\n${error.stack}` : "";
    return [
      `seed ${this.#seed} (${this.profile.name}) at ${this.queue.now} ms: ${memberId === 0 ? "" : `member ${memberId}: `}${event}`,
      ...[...this.#members.values()].map((member) => `  ${describeMember(member)}`),
      "most recent events:",
      ...this.trace.last().map((line) => `  ${line}`),
      `to reproduce: npm run sim -- --seed ${this.#seed}${at}`,
    ].join("\n");
  }

  /**
   * Creates the members. The initial members start from the same snapshot. The other members have no state until a
   * leader contacts them.
   */
  #createMembers(): void {
    const { members, initialVoters, initialLearners } = this.profile;
    const config = { ...emptyConfigState, voters: initialVoters, learners: initialLearners };
    const initialSnapshot: StoredSnapshot = { mark: { index: 1, term: 1, config }, image: emptyImage };
    this.checks.commits.addInitialEntry(1, 1);
    this.checks.configs.checkApply(0, 1, config);
    for (let id = 1; id <= members; id += 1) {
      const isInitialMember = initialVoters.includes(id) || initialLearners.includes(id);
      this.#members.set(id, new Member(id, this, isInitialMember ? initialSnapshot : undefined));
    }
  }

  #processes(): readonly Process[] {
    return [...this.#members.values()].flatMap(({ process }) => process ?? []);
  }

  checkLeases(): void {
    if (this.profile.leaseTicks === 0) return;
    for (const { process, paused } of this.#members.values()) {
      if (process !== undefined && !paused) this.checks.checkLease(process);
    }
  }

  #onLeader({ id }: Process): void {
    this.counts.elections += 1;
    if (this.#lastLeader !== 0 && this.#lastLeader !== id) this.counts.leaderChanges += 1;
    this.#lastLeader = id;
    this.#faults.onLeaderElected(id);
  }
}

function describeMember({ id, process, paused, disk }: Member): string {
  if (process === undefined) return `${id} is down`;
  const { core } = process;
  const { voters, outgoing, learners } = core.config;
  return (
    `${id} ${core.soft.role} of term ${core.hard.term}, leader ${core.soft.leader}, log ${core.firstIndex}..` +
    `${core.lastIndex}, commit ${core.hard.commit}, applied ${core.appliedIndex}, voters (${voters})(${outgoing}), ` +
    `learners (${learners})${paused ? ", paused" : ""}${disk.full ? ", disk full" : ""}`
  );
}
