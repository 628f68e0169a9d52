import type { Random } from "../random.ts";

/** The mean time between faults of each kind, in milliseconds. Infinity disables a fault. */
export interface FaultIntervals {
  readonly crash: number;
  readonly blackout: number;
  readonly partition: number;
  readonly heal: number;
  readonly conditions: number;
  readonly diskSpeed: number;
  readonly diskFull: number;
  readonly drift: number;
  readonly pause: number;
  readonly change: number;
  readonly transfer: number;
  readonly snapshot: number;
  readonly spuriousReport: number;
  /** The interval between worst-case scenarios for leader leases (see lease-traps.ts). */
  readonly trap: number;
}

/**
 * The kinds and rates of faults for one simulation seed. Profiles vary, because some bugs only appear under many faults
 * and other bugs only after long quiet periods.
 */
export interface FaultProfile {
  readonly name: string;
  readonly members: number;
  readonly initialVoters: readonly number[];
  readonly initialLearners: readonly number[];
  /** The duration of the fault phase. */
  readonly faultPhaseMs: number;
  readonly preVote: boolean;
  readonly checkQuorum: boolean;
  /**
   * The lease duration, or 0 to disable leases. The duration is always short enough to be safe at this profile's
   * maximum clock drift.
   */
  readonly leaseTicks: number;
  /** The members that have leases enabled. */
  readonly leaseMembers: readonly number[];
  /** The maximum clock drift, as a fraction. */
  readonly drift: number;
  /** The spread of randomized election timeouts, in ticks. A small spread causes simultaneous campaigns. */
  readonly electionTimeoutSpread: number;
  readonly intervals: FaultIntervals;
  /** The maximum latency of a message that is not deliberately delayed. */
  readonly latencyMs: number;
  readonly loss: number;
  readonly duplicate: number;
  readonly slow: number;
  readonly slowMs: number;
  /** The mean time that a process waits for a CPU, or 0 for no CPU starvation. */
  readonly starvedMs: number;
  /**
   * The probability that a crash only kills the process, which preserves the page cache. All other crashes are power
   * failures.
   */
  readonly killShare: number;
  readonly downMs: number;
  /** The probability that a new leader crashes shortly after its election, while its first entries are in flight. */
  readonly newLeaderCrashRate: number;
  /** The probability that a partition leaves the leader and a few of its followers in a minority. */
  readonly minority: number;
  readonly clients: number;
  /** The client request timeout. */
  readonly clientTimeoutMs: number;
  readonly thinkMs: number;
  readonly keys: number;
  readonly readShare: number;
  readonly padBytes: number;
  readonly snapshotEntries: number;
  readonly keepEntries: number;
  readonly segmentBytes: number;
  /** The size limit of one message. With a small limit, each message carries a single entry. */
  readonly messageBytes: number;
  readonly inflight: number;
  readonly encrypted: boolean;
}

/**
 * Returns true if both pre-vote and check-quorum are off. Elections are then more disruptive, but safety must still
 * hold.
 */
export function lacksElectionGuards({ preVote, checkQuorum }: FaultProfile): boolean {
  return !preVote && !checkQuorum;
}

export const tickMs = 100;
export const electionTicks = 10;

/** Picks a random profile. Most profiles mix all faults, and some focus on one kind. */
export function pickProfile(random: Random): FaultProfile {
  const base = createMixedProfile(random);
  const kind = random.next();
  if (kind < 0.15) return createRivalsProfile(base, random);
  if (kind < 0.35) return createMembershipProfile(base, random);
  if (kind < 0.5) return createLeasesProfile(base, random);
  if (kind < 0.7) return createSplitsProfile(base, random);
  if (kind < 0.75)
    return { ...base, name: "calm", intervals: { ...base.intervals, crash: never, partition: never, blackout: never } };
  if (kind < 0.8) return { ...base, name: "starved", starvedMs: 30 + random.below(300) };
  return base;
}

const never = Number.POSITIVE_INFINITY;

/** Returns a profile with the driver's default timings and no random faults, for scripted tests. */
export function createQuietProfile(members: number): FaultProfile {
  const ids = Array.from({ length: members }, (_, at) => at + 1);
  return {
    name: "scripted",
    members,
    initialVoters: ids,
    initialLearners: [],
    faultPhaseMs: 60_000,
    preVote: true,
    checkQuorum: true,
    leaseTicks: 0,
    leaseMembers: ids,
    drift: 0.001,
    electionTimeoutSpread: electionTicks / 2,
    intervals: noFaults,
    latencyMs: 8,
    loss: 0,
    duplicate: 0,
    slow: 0,
    slowMs: 100,
    starvedMs: 0,
    killShare: 0,
    downMs: 1_000,
    newLeaderCrashRate: 0,
    minority: 0,
    clients: 2,
    clientTimeoutMs: 4_000,
    thinkMs: 100,
    keys: 2,
    readShare: 0.5,
    padBytes: 0,
    snapshotEntries: 100,
    keepEntries: 20,
    segmentBytes: 16_384,
    messageBytes: 4_000,
    inflight: 16,
    encrypted: false,
  };
}

const noFaults: FaultIntervals = {
  crash: never,
  blackout: never,
  partition: never,
  heal: never,
  conditions: never,
  diskSpeed: never,
  diskFull: never,
  drift: never,
  pause: never,
  change: never,
  transfer: never,
  snapshot: never,
  spuriousReport: never,
  trap: never,
};

function createMixedProfile(random: Random): FaultProfile {
  const between = (low: number, high: number): number => low * (high / low) ** random.next();
  const maybe = (low: number, high: number): number => (random.chance(0.3) ? never : between(low, high));
  const members = 1 + random.below(7);
  const ids = Array.from({ length: members }, (_, at) => at + 1);
  const founding = random.chance(0.3) ? 1 : 1 + random.below(members);
  const learners = founding < members && random.chance(0.3) ? 1 : 0;
  const lease = random.chance(0.4);
  const drift = random.chance(0.5) ? 0.05 : 0.15;
  const rough = random.chance(0.2);
  return {
    name: "mixed",
    members,
    initialVoters: ids.slice(0, founding),
    initialLearners: ids.slice(founding, founding + learners),
    faultPhaseMs: 15_000 + random.below(30_000),
    preVote: !rough || random.chance(0.5),
    checkQuorum: !rough || lease,
    leaseTicks: lease ? getMaxLeaseTicks(drift) : 0,
    leaseMembers: random.chance(0.8) ? ids : ids.filter(() => random.chance(0.7)),
    drift,
    electionTimeoutSpread: random.pick([2, 5, 5, 10]) ?? 5,
    intervals: {
      crash: maybe(1_000, 20_000),
      blackout: maybe(10_000, 60_000),
      partition: maybe(2_000, 20_000),
      heal: between(1_000, 10_000),
      conditions: maybe(2_000, 20_000),
      diskSpeed: maybe(2_000, 20_000),
      diskFull: maybe(5_000, 40_000),
      drift: maybe(1_000, 10_000),
      pause: maybe(1_000, 20_000),
      change: maybe(500, 10_000),
      transfer: maybe(1_000, 20_000),
      snapshot: maybe(500, 10_000),
      spuriousReport: maybe(1_000, 20_000),
      trap: maybe(3_000, 30_000),
    },
    latencyMs: random.pick([8, 8, 8, 30, 100]) ?? 8,
    loss: random.chance(0.3) ? 0 : between(0.001, 0.2),
    duplicate: random.chance(0.3) ? 0 : between(0.001, 0.2),
    slow: random.chance(0.3) ? 0 : between(0.001, 0.2),
    slowMs: between(20, 3_000),
    starvedMs: 0,
    killShare: random.next(),
    downMs: between(100, 8_000),
    newLeaderCrashRate: random.chance(0.3) ? random.next() * 0.5 : 0,
    minority: 0.2,
    clients: 1 + random.below(4),
    clientTimeoutMs: random.pick([200, 1_000, 4_000]) ?? 1_000,
    thinkMs: between(50, 800),
    keys: 1 + random.below(4),
    readShare: 0.2 + random.next() * 0.5,
    padBytes: random.chance(0.3) ? 0 : random.below(random.chance(0.3) ? 900 : 120),
    snapshotEntries: random.pick([5, 10, 20, 40, 1_000]) ?? 20,
    keepEntries: random.pick([0, 1, 5, 20]) ?? 5,
    segmentBytes: random.pick([1_024, 2_048, 4_096, 16_384]) ?? 4_096,
    messageBytes: random.pick([1, 200, 1_000, 4_000]) ?? 1_000,
    inflight: random.pick([1, 2, 4, 16]) ?? 4,
    // Enable encryption only rarely, because it is slow and has little effect on the simulation.
    encrypted: random.chance(0.03),
  };
}

/**
 * Returns the longest safe lease duration in ticks. This is the election timeout, reduced by the clock drift and by a
 * margin of two ticks. The margin covers a follower that runs two ticks in a row.
 */
function getMaxLeaseTicks(drift: number): number {
  return Math.floor(((electionTicks - 2) * (1 - drift)) / (1 + drift));
}

/** A profile with frequent competing campaigns and short-lived leaders. */
function createRivalsProfile(base: FaultProfile, random: Random): FaultProfile {
  const usesElectionGuards = random.chance(0.3);
  const intervals = {
    ...base.intervals,
    crash: 1_000 + random.below(5_000),
    change: never,
    partition: never,
    blackout: never,
  };
  const members = random.pick([3, 3, 3, 4, 5, 5, 7]) ?? 3;
  return {
    ...base,
    name: "rivals",
    members,
    initialVoters: Array.from({ length: members }, (_, at) => at + 1),
    faultPhaseMs: 30_000 + random.below(60_000),
    latencyMs: random.pick([8, 30, 100]) ?? 30,
    loss: random.chance(0.5) ? 0 : random.next() * 0.3,
    initialLearners: [],
    preVote: usesElectionGuards,
    checkQuorum: usesElectionGuards,
    leaseTicks: 0,
    electionTimeoutSpread: random.pick([2, 5]) ?? 2,
    downMs: random.pick([100, 300, 2_000]) ?? 300,
    newLeaderCrashRate: 0.5 + random.next() * 0.5,
    messageBytes: 1,
    thinkMs: 30 + random.below(100),
    intervals,
  };
}

/**
 * Creates a profile with frequent partitions. A leader in the minority appends entries that are never committed, and
 * then rejoins a majority that has a different log.
 */
function createSplitsProfile(base: FaultProfile, random: Random): FaultProfile {
  const members = random.pick([3, 4, 5, 5, 5, 6, 7]) ?? 5;
  const intervals = {
    ...base.intervals,
    partition: 1_000 + random.below(2_000),
    heal: 1_000 + random.below(2_000),
    transfer: 1_000 + random.below(3_000),
    crash: random.chance(0.5) ? never : 5_000,
    blackout: never,
    change: never,
  };
  return {
    ...base,
    name: "splits",
    members,
    initialVoters: Array.from({ length: members }, (_, at) => at + 1),
    initialLearners: [],
    checkQuorum: random.chance(0.5) || base.leaseTicks > 0,
    electionTimeoutSpread: random.pick([2, 5, 10]) ?? 5,
    loss: Math.min(base.loss, 0.05),
    minority: 0.8,
    newLeaderCrashRate: random.chance(0.3) ? 0.3 : 0,
    clients: 4,
    clientTimeoutMs: random.pick([50, 200, 1_000]) ?? 200,
    thinkMs: 20 + random.below(80),
    messageBytes: random.pick([1, 1, 200, 4_000]) ?? 1,
    readShare: 0.2,
    intervals,
  };
}

/** A profile with constant membership changes, crashes and partitions. */
function createMembershipProfile(base: FaultProfile, random: Random): FaultProfile {
  const change = 150 + random.below(500);
  const intervals = { ...base.intervals, change, crash: 5_000, partition: 2_000 + random.below(4_000), heal: 2_000 };
  return {
    ...base,
    name: "reshuffles",
    members: Math.max(base.members, 3),
    loss: Math.min(base.loss, 0.02),
    intervals,
  };
}

/** Creates a profile in which partitioned or paused leaders receive lease reads, and clock drift is at its maximum. */
function createLeasesProfile(base: FaultProfile, random: Random): FaultProfile {
  const drift = random.chance(0.5) ? 0.05 : 0.15;
  const intervals = {
    ...base.intervals,
    crash: random.chance(0.7) ? never : base.intervals.crash,
    blackout: never,
    partition: 8_000,
    conditions: never,
    diskSpeed: random.chance(0.7) ? never : base.intervals.diskSpeed,
    diskFull: never,
    pause: 8_000,
    drift: 4_000,
    change: random.chance(0.7) ? never : base.intervals.change,
    trap: 4_000,
  };
  const members = random.pick([3, 3, 4, 5]) ?? 3;
  return {
    ...base,
    name: "leases",
    members,
    initialVoters: Array.from({ length: members }, (_, at) => at + 1),
    initialLearners: [],
    minority: 0.5,
    loss: Math.min(base.loss, 0.02),
    newLeaderCrashRate: 0,
    slow: random.pick([0, 0, 0.1, 0.3]) ?? 0,
    slowMs: 500 + random.below(1_500),
    clientTimeoutMs: 150,
    preVote: random.chance(0.7),
    checkQuorum: true,
    leaseTicks: getMaxLeaseTicks(drift),
    drift,
    keys: 1,
    clients: 4,
    thinkMs: 30 + random.below(100),
    readShare: 0.6,
    intervals,
  };
}
