import type { SimContext } from "./context.ts";
import { electionTicks, tickMs } from "./fault-profile.ts";
import type { Member } from "./member.ts";
import type { Network } from "./network.ts";

interface TrapOptions {
  readonly context: SimContext;
  readonly members: readonly Member[];
  readonly network: Network;
}

/**
 * Sets up worst-case scenarios for leases, because random faults produce such scenarios too rarely. In each scenario,
 * the old leader keeps running while a new leader is elected. The election is timed so that a stale lease would do the
 * most harm.
 */
export class LeaseTraps {
  readonly #context: SimContext;
  readonly #members: readonly Member[];
  readonly #network: Network;

  constructor({ context, members, network }: TrapOptions) {
    this.#context = context;
    this.#members = members;
    this.#network = network;
  }

  trigger(): void {
    const { random, counts } = this.#context;
    const leader = random.pick(this.#members.filter(({ process }) => process?.core.soft.role === "leader"));
    if (leader === undefined || leader.paused || this.#members.length < 2) return;
    const otherMembers = this.#members.filter((member) => member !== leader);
    const successor = random.pick(otherMembers);
    if (successor === undefined) return;
    counts.traps += 1;
    this.#context.note("walks into a trap", leader.id);
    if (random.chance(0.5)) this.#spreadClocks(leader, otherMembers);
    const style = random.next();
    if (style < 0.35) this.#transferThenIsolate(leader, successor);
    else if (style < 0.65) this.#restartVoters(leader, successor, otherMembers);
    else if (style < 0.85) this.#pauseLeader(leader);
    else this.#blockIncoming(leader);
    this.#later(random.below(4_000), () => this.#network.heal());
  }

  /** The leader transfers leadership, and then stops receiving messages. */
  #transferThenIsolate(leader: Member, successor: Member): void {
    const { random, counts } = this.#context;
    leader.process?.input(() => leader.process?.core.transferLeadership(successor.id));
    counts.transfers += 1;
    this.#later(random.below(15), () => this.#blockIncoming(leader));
  }

  /**
   * Disconnects one voter from the leader until that voter's election timeout has passed. Then isolates the leader and
   * restarts the other voters, so that they lose the record of their recent contact with the leader.
   */
  #restartVoters(leader: Member, successor: Member, otherMembers: readonly Member[]): void {
    const { random } = this.#context;
    this.#network.cut(leader.id, successor.id);
    const delayMs = electionTicks * tickMs + random.below(electionTicks * tickMs);
    this.#later(delayMs, () => {
      this.#isolate(leader);
      for (const other of otherMembers) {
        if (other === successor) continue;
        other.crash(false);
        this.#later(random.below(50), () => other.start());
      }
    });
  }

  /** The leader pauses for about one lease or election timeout while client calls are pending. */
  #pauseLeader(leader: Member): void {
    leader.pause(1 + this.#context.random.below(2.5 * electionTicks * tickMs));
  }

  #blockIncoming(leader: Member): void {
    for (const { id } of this.#members) if (id !== leader.id) this.#network.cut(id, leader.id);
  }

  #isolate(leader: Member): void {
    this.#blockIncoming(leader);
    for (const { id } of this.#members) if (id !== leader.id) this.#network.cut(leader.id, id);
  }

  /** Slows down the leader's clock and speeds up the other clocks, as far as the profile allows. */
  #spreadClocks(leader: Member, otherMembers: readonly Member[]): void {
    const { profile, queue } = this.#context;
    leader.clock.setRate(1 - profile.drift, queue.now);
    for (const other of otherMembers) other.clock.setRate(1 + profile.drift, queue.now);
  }

  #later(delayMs: number, act: () => void): void {
    this.#context.queue.after(1 + delayMs, () => {
      if (this.#context.faultsEnabled) act();
    });
  }
}
