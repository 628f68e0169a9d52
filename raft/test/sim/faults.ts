import type { SimContext } from "./context.ts";
import { type FaultIntervals, type FaultProfile, lacksElectionGuards, tickMs } from "./fault-profile.ts";
import { LeaseTraps } from "./lease-traps.ts";
import type { Member } from "./member.ts";
import type { Network } from "./network.ts";

/** Injects host, disk, clock and network faults while `faultsEnabled` is true. */
export class FaultInjector {
  readonly #context: SimContext;
  readonly #byId: ReadonlyMap<number, Member>;
  readonly #network: Network;

  constructor(context: SimContext, members: ReadonlyMap<number, Member>, network: Network) {
    this.#context = context;
    this.#byId = members;
    this.#network = network;
  }

  get #members(): readonly Member[] {
    return [...this.#byId.values()];
  }

  begin(): void {
    const { profile } = this.#context;
    this.#network.conditions = profile;
    const members = this.#members;
    for (const member of members) {
      this.#drift(member);
      if (profile.starvedMs > 0) this.#starve(member);
      member.onPowerLoss = () => {
        if (this.#context.faultsEnabled) this.#fail(member, true);
      };
    }
    this.#scheduleFault("crash", () => this.#crash());
    this.#scheduleFault("blackout", () => this.#blackout());
    this.#scheduleFault("partition", () => this.#partition());
    this.#scheduleFault("heal", () => this.#network.heal());
    this.#scheduleFault("conditions", () => this.#changeNetworkConditions(profile));
    this.#scheduleFault("diskSpeed", () => this.#changeDiskSpeed());
    this.#scheduleFault("diskFull", () => this.#fillDisk());
    this.#scheduleFault("drift", () => this.#drift(this.#pickMember()));
    this.#scheduleFault("pause", () => this.#pause());
    const traps = new LeaseTraps({ context: this.#context, members, network: this.#network });
    this.#scheduleFault("trap", () => traps.trigger());
  }

  /** Repairs all links, disks and clocks, and starts every stopped member. */
  heal(): void {
    this.#network.heal();
    this.#network.resetConditions();
    for (const member of this.#members) {
      member.disk.full = false;
      member.disk.setSyncLatency({ low: 1, high: 5 });
      member.clock.setRate(1, this.#context.queue.now);
      member.resume();
      // Restart the member, so that it uses the driver's default election settings (see `coreOptions`).
      if (lacksElectionGuards(this.#context.profile)) member.crash(false);
      member.start();
    }
  }

  /** Randomly crashes a new leader while its first entries are in flight. */
  onLeaderElected(id: number): void {
    const { queue, random, profile, counts } = this.#context;
    if (!this.#context.faultsEnabled || !random.chance(profile.newLeaderCrashRate)) return;
    queue.after(1 + random.below(random.pick([10, 50, 300]) ?? 50), () => {
      const member = this.#byId.get(id);
      if (!this.#context.faultsEnabled || member?.up !== true) return;
      counts.newLeaderCrashes += 1;
      this.#fail(member, !random.chance(profile.killShare));
    });
  }

  /** Calls `inject` repeatedly at random intervals, with the mean interval from the profile. */
  #scheduleFault(kind: keyof FaultIntervals, inject: () => void): void {
    const { queue, profile, random } = this.#context;
    const mean = profile.intervals[kind];
    if (!Number.isFinite(mean)) return;
    const next = (): void => {
      const delayMs = 1 + Math.floor(-Math.log(1 - random.next()) * mean);
      queue.after(delayMs, () => {
        if (!this.#context.faultsEnabled) return;
        inject();
        next();
      });
    };
    next();
  }

  #crash(): void {
    const { random, profile } = this.#context;
    const member = this.#pickMember();
    if (!member.up) return;
    const kill = random.chance(profile.killShare);
    if (!kill && random.chance(0.6)) member.failAtNextSync();
    else this.#fail(member, !kill);
  }

  #fail(member: Member, power: boolean): void {
    const { random, counts } = this.#context;
    counts.crashes += 1;
    const led = member.process?.core.soft.role === "leader";
    member.crash(power);
    if (led && random.chance(0.5)) this.#suspect(member.id);
    this.#restartLater(member);
  }

  /** The whole cluster loses power at once. */
  #blackout(): void {
    this.#context.counts.blackouts += 1;
    for (const member of this.#members) {
      member.crash(true);
      this.#restartLater(member);
    }
  }

  #restartLater(member: Member): void {
    const { queue, random, profile } = this.#context;
    const downMs = random.chance(0.4) ? 1 + random.below(200) : 1 + random.below(profile.downMs);
    queue.after(downMs, () => member.start());
  }

  /** Notifies a leader's followers that their connections to it have broken, as the transport would. */
  #suspect(id: number): void {
    const { counts, random } = this.#context;
    for (const { process } of this.#members) {
      if (process === undefined || process.core.soft.leader !== id) continue;
      counts.suspicions += 1;
      process.input(() => process.core.suspectLeader(random.below(5)));
    }
  }

  #partition(): void {
    const { random, counts, profile } = this.#context;
    const style = random.next();
    counts.partitions += 1;
    if (!random.chance(0.3)) this.#network.heal();
    if (random.chance(profile.minority)) this.#leaveLeaderInMinority();
    else if (style < 0.3) this.#split();
    else if (style < 0.5) this.#isolate(this.#pickMember());
    else if (style < 0.75) this.#isolateLeader();
    else this.#cutSomeLinks();
  }

  /** Partitions the members into two random groups. */
  #split(): void {
    this.#separate(this.#members.filter(() => this.#context.random.chance(0.5)));
  }

  #separate(group: readonly Member[]): void {
    const ids = new Set(group.map(({ id }) => id));
    this.#context.note("separates", 0, [...ids].join(" "));
    this.#eachLink((from, to) => {
      if (ids.has(from) !== ids.has(to)) this.#network.cut(from, to);
    });
  }

  /**
   * Creates a partition that leaves the leader in the minority. The leader keeps running for a while, and replicates
   * entries that the majority never receives.
   */
  #leaveLeaderInMinority(): void {
    const { random, counts } = this.#context;
    const leader = random.pick(this.#members.filter(({ process }) => process?.core.soft.role === "leader"));
    if (leader === undefined) return;
    counts.minorityLeaders += 1;
    const otherMembers = this.#members.filter((member) => member !== leader);
    const maxFollowers = Math.max(0, Math.ceil(this.#members.length / 2) - 2);
    const followers = Array.from({ length: maxFollowers }, () => random.pick(otherMembers)).flatMap(
      (member) => member ?? [],
    );
    this.#separate([leader, ...followers.slice(0, random.below(maxFollowers + 1))]);
  }

  /** Blocks a member's incoming traffic, outgoing traffic, or both. */
  #isolate(member: Member): void {
    const style = this.#context.random.pick(["both", "deaf", "mute"] as const) ?? "both";
    if (style !== "both") this.#context.counts.oneWayPartitions += 1;
    this.#context.note(`isolates (${style})`, member.id);
    this.#eachLink((from, to) => {
      if (from === member.id && style !== "deaf") this.#network.cut(from, to);
      if (to === member.id && style !== "mute") this.#network.cut(from, to);
    });
  }

  #isolateLeader(): void {
    const leaders = this.#members.filter(({ process }) => process?.core.soft.role === "leader");
    const leader = this.#context.random.pick(leaders);
    if (leader === undefined) return;
    this.#context.counts.isolatedLeaders += 1;
    this.#isolate(leader);
    // Sometimes simulate a transport that mistakes the partition for a crash of the leader's process.
    if (this.#context.random.chance(0.3)) this.#suspect(leader.id);
  }

  #cutSomeLinks(): void {
    const share = this.#context.random.next();
    this.#context.counts.oneWayPartitions += 1;
    this.#context.note("cuts single directions", 0, share.toFixed(2));
    this.#eachLink((from, to) => {
      if (this.#context.random.chance(share)) this.#network.cut(from, to);
    });
  }

  #eachLink(visit: (from: number, to: number) => void): void {
    for (const from of this.#members) {
      for (const to of this.#members) if (from !== to) visit(from.id, to.id);
    }
  }

  #changeNetworkConditions(profile: FaultProfile): void {
    const { random } = this.#context;
    const factor = random.pick([0, 0.3, 1, 3]) ?? 1;
    const scaled = (share: number): number => Math.min(0.5, share * factor);
    this.#network.conditions = {
      latencyMs: profile.latencyMs,
      loss: scaled(profile.loss),
      duplicate: scaled(profile.duplicate),
      slow: scaled(profile.slow),
      slowMs: profile.slowMs,
    };
  }

  #changeDiskSpeed(): void {
    const { random, counts } = this.#context;
    const speeds = [
      { low: 1, high: 5 },
      { low: 5, high: 40 },
      { low: 50, high: 500 },
      { low: 300, high: 3_000 },
    ];
    const speed = random.pick(speeds) ?? { low: 1, high: 5 };
    if (speed.high >= 500) counts.slowDisks += 1;
    this.#pickMember().disk.setSyncLatency(speed);
  }

  #fillDisk(): void {
    const { random, counts, queue } = this.#context;
    const { disk, id } = this.#pickMember();
    if (disk.full) return;
    counts.fullDisks += 1;
    disk.full = true;
    this.#context.note("has a full disk", id);
    queue.after(100 + random.below(6_000), () => {
      disk.full = false;
    });
  }

  #drift(member: Member): void {
    const { random, profile, counts, queue } = this.#context;
    counts.drifts += 1;
    // Favor the maximum allowed drift, because it is the most likely to expose bugs.
    const share = random.chance(0.4) ? (random.chance(0.5) ? -1 : 1) : random.next() * 2 - 1;
    member.clock.setRate(1 + profile.drift * share, queue.now);
  }

  #pause(): void {
    const { random, counts } = this.#context;
    const member = this.#pickMember();
    if (!member.up || member.paused) return;
    counts.pauses += 1;
    // The durations simulate garbage collection pauses, suspended processes, and pauses of about one election timeout.
    member.pause(random.pick([30, 150, 800, 1_200, 5_000].map((ms) => 1 + random.below(ms))) ?? tickMs);
  }

  /** Simulates an overloaded host: the process runs for a few milliseconds and then waits for a CPU again. */
  #starve(member: Member): void {
    const { queue, random, profile, counts } = this.#context;
    let meanMs = 0;
    let changesAt = 0;
    const wait = (): void => {
      if (!this.#context.faultsEnabled) return;
      if (queue.now >= changesAt) {
        // The load on each host changes periodically.
        changesAt = queue.now + random.below(60_000);
        meanMs = 2 * profile.starvedMs * random.next() ** 2;
      }
      const waitMs = 1 + Math.floor(-Math.log(1 - random.next()) * meanMs);
      counts.cpuStalls += 1;
      member.pause(waitMs);
      queue.after(waitMs + 1 + random.below(20), wait);
    };
    wait();
  }

  #pickMember(): Member {
    // The cast is safe because there is always at least one member.
    return this.#context.random.pick(this.#members) as Member;
  }
}
