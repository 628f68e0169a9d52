import { electionTicks, tickMs } from "./climate.ts";
import type { Member } from "./member.ts";
import type { Network } from "./network.ts";
import type { World } from "./world.ts";

interface Ground {
  readonly world: World;
  readonly members: readonly Member[];
  readonly network: Network;
}

/**
 * Sets up scenarios that random faults produce too rarely: a leader keeps running while another is elected, at the
 * moment when a stale lease would do the most harm.
 */
export class Traps {
  readonly #world: World;
  readonly #members: readonly Member[];
  readonly #network: Network;

  constructor({ world, members, network }: Ground) {
    this.#world = world;
    this.#members = members;
    this.#network = network;
  }

  spring(): void {
    const { random, counts } = this.#world;
    const leader = random.pick(this.#members.filter(({ process }) => process?.core.soft.role === "leader"));
    if (leader === undefined || leader.paused || this.#members.length < 2) return;
    const others = this.#members.filter((member) => member !== leader);
    const heir = random.pick(others);
    if (heir === undefined) return;
    counts.traps += 1;
    this.#world.note("walks into a trap", leader.id);
    if (random.chance(0.5)) this.#spreadClocks(leader, others);
    const style = random.next();
    if (style < 0.35) this.#successorUnheard(leader, heir);
    else if (style < 0.65) this.#forgetfulVoters(leader, heir, others);
    else if (style < 0.85) this.#longSleep(leader);
    else this.#deafen(leader);
    this.#later(random.below(4_000), () => this.#network.mend());
  }

  /** The leader transfers leadership, and then stops receiving messages. */
  #successorUnheard(leader: Member, heir: Member): void {
    const { random, counts } = this.#world;
    leader.process?.input(() => leader.process?.core.transferLeadership(heir.id));
    counts.transfers += 1;
    this.#later(random.below(15), () => this.#deafen(leader));
  }

  /** One voter has had no leader contact for a long time. The other voters restart and forget their recent contact. */
  #forgetfulVoters(leader: Member, heir: Member, others: readonly Member[]): void {
    const { random } = this.#world;
    this.#network.cut(leader.id, heir.id);
    const fallMs = electionTicks * tickMs + random.below(electionTicks * tickMs);
    this.#later(fallMs, () => {
      this.#cutOff(leader);
      for (const other of others) {
        if (other === heir) continue;
        other.crash(false);
        this.#later(random.below(50), () => other.start());
      }
    });
  }

  /** The leader pauses for about one lease or election timeout while client calls are pending. */
  #longSleep(leader: Member): void {
    leader.pause(1 + this.#world.random.below(2.5 * electionTicks * tickMs));
  }

  #deafen(leader: Member): void {
    for (const { id } of this.#members) if (id !== leader.id) this.#network.cut(id, leader.id);
  }

  #cutOff(leader: Member): void {
    this.#deafen(leader);
    for (const { id } of this.#members) if (id !== leader.id) this.#network.cut(leader.id, id);
  }

  /** Makes the leader's clock as slow, and the other clocks as fast, as the profile allows. */
  #spreadClocks(leader: Member, others: readonly Member[]): void {
    const { climate, agenda } = this.#world;
    leader.clock.setRate(1 - climate.drift, agenda.now);
    for (const other of others) other.clock.setRate(1 + climate.drift, agenda.now);
  }

  #later(delayMs: number, act: () => void): void {
    this.#world.agenda.after(1 + delayMs, () => {
      if (this.#world.troubled) act();
    });
  }
}
