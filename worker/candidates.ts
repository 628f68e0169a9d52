import { backoffDelay, withJitter } from "../base/backoff.ts";
import type { Random } from "../base/clock.ts";
import { never } from "../base/clock.ts";

/** One manager to dial, and how long to wait for its welcome. */
export interface Dial {
  readonly address: string;
  readonly patienceMs: number;
}

export interface Step {
  readonly dial?: Dial;
  /** When to call next() again, unless an event occurs earlier. */
  readonly wakeAt: number;
}

interface Standing {
  /** Whether there is an attempt or a session with this manager, which prevents another dial. */
  busy: boolean;
  /** While this manager is busy, no other manager is dialed before this time. */
  aloneUntil: number;
  endedAt: number;
  /**
   * A random tie-breaker for each search, so that workers that lost the same leader do not all dial the same follower
   * first.
   */
  turn: number;
  readyAt: number;
  failures: number;
  silences: number;
}

/**
 * Decides which managers to dial while searching for the leader. Attempts are staggered and may overlap. Each manager
 * has its own backoff, so an unresponsive host does not delay the others. All times are monotonic milliseconds.
 */
export class Candidates {
  readonly #random: Pick<Random, "fraction">;
  readonly #standings = new Map<string, Standing>();
  #known: readonly string[];
  #hint: string | undefined;
  #certain: string | undefined;
  /** When the current or last search began. */
  #since = Number.NEGATIVE_INFINITY;
  #foundAt: number | undefined;
  /** The delay after each dial, and the timeout for a manager's first response, in the current search. */
  #aloneMs: number = staggerMs.other;
  #patienceMs: number = patienceMs.first;

  constructor(known: readonly string[], random: Pick<Random, "fraction">) {
    this.#random = random;
    this.#known = known;
    // Workers that start together should not all dial the same manager first.
    const first = Math.floor(random.fraction() * known.length);
    for (const address of [...known.slice(first), ...known.slice(0, first)]) this.#standing(address);
  }

  get known(): readonly string[] {
    return this.#known;
  }

  /**
   * Starts a search, because the leader is lost or suspect. Resets the backoff, unless the last session was shorter
   * than `stableSessionMs`. The first dial is delayed by a random fraction of `spreadMs`.
   */
  begin(now: number, spreadMs = 0): void {
    const readyAt = now + this.#random.fraction() * spreadMs;
    this.#aloneMs = Math.min(Math.max(staggerMs.other, spreadMs / 2), staggerMs.many);
    this.#patienceMs = Math.max(patienceMs.first, spreadMs * 2);
    const goesOn = this.#foundAt !== undefined && now - this.#foundAt < lastedMs;
    for (const standing of this.#standings.values()) {
      standing.turn = this.#random.fraction();
      if (goesOn) standing.readyAt = Math.max(standing.readyAt, readyAt);
      else Object.assign(standing, { failures: 0, silences: 0, readyAt });
    }
    if (goesOn) return;
    this.#foundAt = undefined;
    this.#since = now;
  }

  /** Returns the manager to dial now, if any. Call it again after each dial and after every event. */
  next(now: number): Step {
    const free = this.#candidates().filter(([, { busy }]) => !busy);
    const readyAt = Math.min(never, ...free.map(([, standing]) => standing.readyAt));
    const wakeAt = Math.max(readyAt, this.#staggeredTo());
    if (wakeAt > now) return { wakeAt };
    const ready = free.filter(([, standing]) => standing.readyAt <= now);
    const [address, standing] = ready.reduce((left, right) => (this.#isBefore(right, left) ? right : left));
    const aloneMs = address === this.#certain ? staggerMs.certain : this.#aloneMs;
    Object.assign(standing, { busy: true, aloneUntil: now + aloneMs });
    if (address === this.#hint) this.#hint = undefined;
    this.#certain = undefined;
    return {
      dial: { address, patienceMs: backoffDelay({ first: this.#patienceMs, max: patienceMs.most }, standing.silences) },
      wakeAt: now,
    };
  }

  /** Adopts the leader's list of managers. An empty list is ignored. */
  learn(known: readonly string[]): void {
    if (known.length === 0) return;
    this.#known = known;
    const kept = new Set(known);
    for (const [address, { busy }] of this.#standings) if (!busy && !kept.has(address)) this.#standings.delete(address);
    for (const address of known) this.#standing(address);
  }

  /** Records that this manager is believed to be the leader, so that it is dialed next. */
  hint(address: string): void {
    const standing = this.#standing(address);
    if (standing.busy) return;
    this.#hint = address;
    // A short delay remains, so that two managers that redirect to each other do not cause a tight loop.
    standing.readyAt = Math.min(standing.readyAt, standing.endedAt + hintPauseMs);
  }

  /**
   * Records that this manager has just served a request as the leader. It is dialed next, and other dials are delayed
   * for longer.
   */
  certain(address: string): void {
    this.#certain = address;
    this.hint(address);
  }

  /** Records that the leader has accepted this worker's session. */
  found(now: number): void {
    this.#foundAt = now;
    this.#hint = undefined;
  }

  /** Records that the manager did not respond within the dial's timeout. */
  silent(address: string, now: number): void {
    this.failed(address, now);
    this.#standing(address).silences += 1;
  }

  /** Records that this worker canceled the attempt, which is not a failure of the manager. */
  dropped(address: string, now: number): void {
    Object.assign(this.#standing(address), { busy: false, endedAt: now });
  }

  /** Records that the manager is not the leader, is unreachable, or has closed the session. */
  failed(address: string, now: number): void {
    const standing = this.#standing(address);
    // Retries are frequent at first, because a new leader marks late nodes as down. Later they slow down to reduce the
    // load on the managers.
    const most = now - this.#since < urgentMs ? retryMs.urgent : retryMs.most;
    const pause = withJitter(
      backoffDelay({ first: retryMs.first, max: most }, standing.failures),
      this.#random.fraction(),
    );
    Object.assign(standing, { busy: false, endedAt: now, readyAt: now + pause, failures: standing.failures + 1 });
  }

  /** Returns the earliest time for the next dial, which gives the most recently dialed manager time to respond. */
  #staggeredTo(): number {
    const alone = this.#candidates().flatMap(([, { busy, aloneUntil }]) => (busy ? [aloneUntil] : []));
    return Math.max(Number.NEGATIVE_INFINITY, ...alone);
  }

  /**
   * The hinted leader comes first, then the manager whose last attempt or session ended longest ago. A lost leader
   * therefore comes last.
   */
  #isBefore(left: readonly [string, Standing], right: readonly [string, Standing]): boolean {
    if (left[0] === this.#hint) return true;
    if (right[0] === this.#hint) return false;
    return left[1].endedAt === right[1].endedAt ? left[1].turn < right[1].turn : left[1].endedAt < right[1].endedAt;
  }

  /** Returns the managers to choose from, in the order in which they were added. */
  #candidates(): readonly (readonly [string, Standing])[] {
    const wanted = new Set([...this.#known, ...(this.#hint === undefined ? [] : [this.#hint])]);
    return [...this.#standings].filter(([address, { busy }]) => busy || wanted.has(address));
  }

  #standing(address: string): Standing {
    const known = this.#standings.get(address);
    if (known !== undefined) return known;
    const long = Number.NEGATIVE_INFINITY;
    const standing = { busy: false, aloneUntil: long, endedAt: long, turn: 0, readyAt: long, failures: 0, silences: 0 };
    this.#standings.set(address, standing);
    return standing;
  }
}

/**
 * The delay between two dials while the first is unanswered. `certain` applies to a leader that has just issued this
 * node's certificate: if it is slow, many nodes are joining, and dialing other managers would add load. `many` is the
 * maximum, for when many workers search at once.
 */
const staggerMs = { certain: 1_500, other: 200, many: 4_000 } as const;
/**
 * How long to wait for a manager's welcome. This does not delay other dials. When thousands of workers reconnect at
 * once, their handshakes queue up and retrying makes it worse. The timeout therefore covers all of them, and grows for
 * a host that has timed out before.
 */
const patienceMs = { first: 8_000, most: 32_000 } as const;
const retryMs = { first: 100, urgent: 300, most: 2_000 } as const;
/** How long a search uses the short retry delay. This is longer than a new leader's reconnect grace period. */
const urgentMs = 10_000;
const hintPauseMs = 100;
/** A session that lasts at least this long resets the backoff. */
const lastedMs = 2_000;
