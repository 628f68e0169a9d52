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
  /** When to call next() again, unless something happens earlier. */
  readonly wakeAt: number;
}

interface Standing {
  /** There is an attempt or a session with this manager, so it is not dialled again. */
  busy: boolean;
  /** While this manager is busy, no other one is dialled before this time. */
  aloneUntil: number;
  endedAt: number;
  /** Random, drawn for each search: workers that lost the same leader should not all ask the same follower first. */
  turn: number;
  readyAt: number;
  failures: number;
  silences: number;
}

/**
 * Decides which managers to dial in the search for the leader. Attempts overlap, each started a little after the one
 * before, and every manager has its own retry times: a silent host delays no other. All times are milliseconds of one
 * monotonic clock.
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
  /** For the current search: the pause after each dial, and how long to wait for a manager's first answer. */
  #aloneMs: number = staggerMs.other;
  #patienceMs: number = patienceMs.first;

  constructor(known: readonly string[], random: Pick<Random, "fraction">) {
    this.#random = random;
    this.#known = known;
    // Workers that start together should not all ask the same manager first.
    const first = Math.floor(random.fraction() * known.length);
    for (const address of [...known.slice(first), ...known.slice(0, first)]) this.#standing(address);
  }

  get known(): readonly string[] {
    return this.#known;
  }

  /**
   * Starts a search, because the leader is lost or in doubt. Retries start over with short pauses, unless the last
   * session was shorter than `lastedMs`: then the pauses go on growing. No manager is dialled before a random part of
   * `spreadMs` has passed.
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

  /** The manager to dial now, if any. To be called again right after each dial, and whenever something has happened. */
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

  /** Takes over the leader's list of managers; an empty list is ignored. */
  learn(known: readonly string[]): void {
    if (known.length === 0) return;
    this.#known = known;
    const kept = new Set(known);
    for (const [address, { busy }] of this.#standings) if (!busy && !kept.has(address)) this.#standings.delete(address);
    for (const address of known) this.#standing(address);
  }

  /** Somebody named this manager as the leader, so it is dialled next. */
  hint(address: string): void {
    const standing = this.#standing(address);
    if (standing.busy) return;
    this.#hint = address;
    // There is still a pause: two managers that name each other as the leader must not be asked in turn without end.
    standing.readyAt = Math.min(standing.readyAt, standing.endedAt + hintPauseMs);
  }

  /**
   * This manager has just answered another request as the leader: it is dialled next, and the others only after a
   * longer pause.
   */
  certain(address: string): void {
    this.#certain = address;
    this.hint(address);
  }

  /** The leader has welcomed this worker. */
  found(now: number): void {
    this.#foundAt = now;
    this.#hint = undefined;
  }

  /** The manager did not answer within the `patienceMs` of its dial. */
  silent(address: string, now: number): void {
    this.failed(address, now);
    this.#standing(address).silences += 1;
  }

  /** This worker ended the attempt itself, so it does not count as a failure of the manager. */
  dropped(address: string, now: number): void {
    Object.assign(this.#standing(address), { busy: false, endedAt: now });
  }

  /** The manager does not lead, could not be reached, or the session with it has ended. */
  failed(address: string, now: number): void {
    const standing = this.#standing(address);
    // At first retries are frequent, because a new leader takes a node that comes too late for dead. Later they are
    // rarer, to spare the managers.
    const most = now - this.#since < urgentMs ? retryMs.urgent : retryMs.most;
    const pause = withJitter(
      backoffDelay({ first: retryMs.first, max: most }, standing.failures),
      this.#random.fraction(),
    );
    Object.assign(standing, { busy: false, endedAt: now, readyAt: now + pause, failures: standing.failures + 1 });
  }

  /** No manager is dialled before this time, so that the one dialled last has a moment to answer. */
  #staggeredTo(): number {
    const alone = this.#candidates().flatMap(([, { busy, aloneUntil }]) => (busy ? [aloneUntil] : []));
    return Math.max(Number.NEGATIVE_INFINITY, ...alone);
  }

  /**
   * The manager named as leader comes first, then the one whose last attempt or session ended longest ago. So a lost
   * leader comes last.
   */
  #isBefore(left: readonly [string, Standing], right: readonly [string, Standing]): boolean {
    if (left[0] === this.#hint) return true;
    if (right[0] === this.#hint) return false;
    return left[1].endedAt === right[1].endedAt ? left[1].turn < right[1].turn : left[1].endedAt < right[1].endedAt;
  }

  /** The managers to choose from, in the order in which they became known. */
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
 * Pause between two dials while the first is unanswered. `certain`: a leader that has just issued this node's
 * certificate and is slow to welcome it is busy, because many nodes join at once; asking other managers as well would
 * add to their load. `many`: the longest pause, for when many workers search at once.
 */
const staggerMs = { certain: 1_500, other: 200, many: 4_000 } as const;
/**
 * How long to wait for a manager's welcome; no other dial is delayed by that. When thousands of workers return at once,
 * their handshakes queue up, and starting over makes it worse. So this is longer than all of them should take, and
 * longer still for a host that was too slow before.
 */
const patienceMs = { first: 8_000, most: 32_000 } as const;
const retryMs = { first: 100, urgent: 300, most: 2_000 } as const;
/** For this long a search retries at the fast pace (`retryMs.urgent`). Longer than a new leader waits for its nodes. */
const urgentMs = 10_000;
const hintPauseMs = 100;
/** A session of at least this length resets the retry pauses. */
const lastedMs = 2_000;
