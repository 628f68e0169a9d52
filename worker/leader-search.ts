import { backoffDelay, withJitter } from "../base/backoff.ts";
import type { Random } from "../base/clock.ts";
import { never } from "../base/clock.ts";
import { formatRelayedAddress, parseManagerAddress } from "../proto/leader-relay.ts";

/** A manager to connect to, and how long to wait for its welcome message. */
export interface DialRequest {
  readonly address: string;
  readonly timeoutMs: number;
}

export interface DialStep {
  readonly dial?: DialRequest;
  /** The time at which to call next() again. Call it earlier if an event occurs. */
  readonly wakeAt: number;
}

interface DialState {
  /** Whether there is a pending attempt or an open session with this manager. A busy manager is not dialed again. */
  busy: boolean;
  /** No other manager is dialed before this time, unless the connection attempt to this manager ends first. */
  exclusiveUntil: number;
  endedAt: number;
  /** The start of the oldest attempt since this manager last responded. An open session counts as an attempt. */
  unansweredSince: number;
  /**
   * A random tie-breaker that is chosen again for each search. Without it, all workers that lost the same leader would
   * dial the same follower first.
   */
  tieBreaker: number;
  readyAt: number;
  failures: number;
  timeouts: number;
}

/**
 * Decides which managers to dial while searching for the leader. Attempts are staggered and may overlap. Each manager
 * has its own backoff, so an unresponsive host does not delay the others. All times are monotonic milliseconds.
 */
export class LeaderSearch {
  readonly #random: Pick<Random, "fraction">;
  readonly #states = new Map<string, DialState>();
  #knownAddresses: readonly string[];
  #hint: string | undefined;
  #confirmedLeader: string | undefined;
  /** The relayed address to dial next. */
  #relayed: string | undefined;
  /** The latest relayed attempt. */
  #lastRelayed: { readonly state: DialState; readonly at: number } | undefined;
  /** The start time of the current or most recent search. */
  #startedAt = Number.NEGATIVE_INFINITY;
  #leaderFoundAt: number | undefined;
  /**
   * The delay between two connection attempts in the current search. `#timeoutMs` is the time to wait for a manager's
   * first response.
   */
  #staggerMs: number = staggerMs.other;
  #timeoutMs: number = timeoutMs.first;

  constructor(known: readonly string[], random: Pick<Random, "fraction">) {
    this.#random = random;
    this.#knownAddresses = known;
    // Workers that start together should not all dial the same manager first.
    const first = Math.floor(random.fraction() * known.length);
    for (const address of [...known.slice(first), ...known.slice(0, first)]) this.#getState(address);
  }

  get known(): readonly string[] {
    return this.#knownAddresses;
  }

  /**
   * Starts a search for the leader. Call this when the session was lost or the leader has missed heartbeats. The
   * backoff is reset, unless the last session was shorter than `stableSessionMs`. The first connection attempt is
   * delayed by a random fraction of `spreadMs`.
   */
  begin(now: number, spreadMs = 0): void {
    this.#relayed = undefined;
    const readyAt = now + this.#random.fraction() * spreadMs;
    this.#staggerMs = Math.min(Math.max(staggerMs.other, spreadMs / 2), staggerMs.many);
    this.#timeoutMs = Math.max(timeoutMs.first, spreadMs * 2);
    const shouldKeepBackoff = this.#leaderFoundAt !== undefined && now - this.#leaderFoundAt < stableSessionMs;
    for (const state of this.#states.values()) {
      state.tieBreaker = this.#random.fraction();
      if (shouldKeepBackoff) state.readyAt = Math.max(state.readyAt, readyAt);
      else Object.assign(state, { failures: 0, timeouts: 0, readyAt });
      // Each search tries the direct connection first, because the link may have been repaired. There is no time
      // for that if a relayed session has already missed heartbeats.
      if (!state.busy && this.#lastRelayed?.state.busy !== true) state.unansweredSince = never;
    }
    if (shouldKeepBackoff) return;
    this.#leaderFoundAt = undefined;
    this.#startedAt = now;
  }

  /**
   * Returns the manager to dial now, if any. Call this method again after each connection attempt and after every
   * event.
   */
  next(now: number): DialStep {
    if (this.#relayed !== undefined) return this.#dialRelayed(this.#relayed, now);
    const idleManagers = this.#candidates().filter(([, { busy }]) => !busy);
    const readyAt = Math.min(never, ...idleManagers.map(([, state]) => state.readyAt));
    const wakeAt = Math.max(readyAt, this.#getNextDialTime());
    if (wakeAt > now) return { wakeAt };
    const ready = idleManagers.filter(([, state]) => state.readyAt <= now);
    const [address, state] = ready.reduce((left, right) => (this.#shouldDialBefore(right, left) ? right : left));
    const delayMs = address === this.#confirmedLeader ? staggerMs.certain : this.#staggerMs;
    Object.assign(state, {
      busy: true,
      exclusiveUntil: now + delayMs,
      unansweredSince: Math.min(state.unansweredSince, now),
    });
    if (address === this.#hint) this.#hint = undefined;
    this.#confirmedLeader = undefined;
    return {
      dial: { address, timeoutMs: backoffDelay({ first: this.#timeoutMs, max: timeoutMs.most }, state.timeouts) },
      wakeAt: now,
    };
  }

  /** A relayed attempt delays no other attempt, because the leader may be dead. */
  #dialRelayed(address: string, now: number): DialStep {
    const state = this.#getState(address);
    state.busy = true;
    this.#relayed = undefined;
    this.#lastRelayed = { state, at: now };
    return { dial: { address, timeoutMs: this.#timeoutMs }, wakeAt: now };
  }

  /** Replaces the known managers with the list that the leader sent. An empty list is ignored. */
  setManagers(known: readonly string[]): void {
    if (known.length === 0) return;
    this.#knownAddresses = known;
    const knownSet = new Set(known);
    for (const [address, { busy }] of this.#states) if (!busy && !knownSet.has(address)) this.#states.delete(address);
    for (const address of known) this.#getState(address);
  }

  /** Records that this manager is believed to be the leader, so that it is dialed next. */
  hint(address: string): void {
    const state = this.#getState(address);
    if (state.busy) return;
    this.#hint = address;
    // Still wait briefly before dialing, so that two managers that redirect to each other do not cause a tight loop.
    state.readyAt = Math.min(state.readyAt, state.endedAt + hintDelayMs);
  }

  /**
   * Records that this manager has just served a request as the leader. The manager is dialed next, and gets more time
   * to respond before other managers are dialed.
   */
  confirmLeader(address: string): void {
    this.#confirmedLeader = address;
    this.hint(address);
  }

  /** Records that the leader has accepted this worker's session. */
  markConnected(now: number): void {
    this.#leaderFoundAt = now;
    this.#hint = undefined;
  }

  /** Records that a connection attempt to the manager timed out. */
  markTimedOut(address: string, now: number): void {
    this.markFailed(address, now);
    this.#getState(address).timeouts += 1;
  }

  /** Records that this worker canceled the attempt. This is not counted as a failure of the manager. */
  markCanceled(address: string, now: number): void {
    Object.assign(this.#getState(address), { busy: false, endedAt: now });
  }

  /**
   * Records that the manager is not the leader. If it names a leader that does not respond to this node, the next
   * attempt goes to that leader through the manager.
   */
  markRefused(address: string, leader: string | undefined, now: number): void {
    this.markFailed(address, now, { hasResponded: true });
    if (leader === undefined || leader === address) return;
    this.hint(leader);
    const isUnreachable = now - this.#getState(leader).unansweredSince >= 2 * this.#staggerMs;
    // Two attempts that reach the leader together would end each other's sessions.
    const isRelaying = this.#lastRelayed?.state.busy === true && now - this.#lastRelayed.at < relayStaggerMs;
    if (!isUnreachable || isRelaying || parseManagerAddress(address).relay !== undefined) return;
    const relayed = formatRelayedAddress(leader, address);
    if (!this.#getState(relayed).busy) this.#relayed = relayed;
  }

  /** Records that the manager is unreachable, or that its session has ended. */
  markFailed(address: string, now: number, { hasResponded = false } = {}): void {
    const state = this.#getState(address);
    if (hasResponded) state.unansweredSince = never;
    // Retry frequently at first, because a new leader marks nodes as down if they reconnect late. Later, retry less
    // often to reduce the load on the managers.
    const maxRetryMs = now - this.#startedAt < fastRetryPeriodMs ? retryMs.urgent : retryMs.most;
    const delayMs = withJitter(
      backoffDelay({ first: retryMs.first, max: maxRetryMs }, state.failures),
      this.#random.fraction(),
    );
    Object.assign(state, { busy: false, endedAt: now, readyAt: now + delayMs, failures: state.failures + 1 });
  }

  /**
   * Returns the earliest time for the next connection attempt. The delay gives the most recently dialed manager time to
   * respond.
   */
  #getNextDialTime(): number {
    const deadlines = this.#candidates().flatMap(([, { busy, exclusiveUntil }]) => (busy ? [exclusiveUntil] : []));
    return Math.max(Number.NEGATIVE_INFINITY, ...deadlines);
  }

  /**
   * Defines the order in which managers are dialed. The presumed leader comes first. The other managers are sorted by
   * the end time of their last connection attempt or session, oldest first. If the session with a leader was just lost,
   * that manager therefore comes last.
   */
  #shouldDialBefore(left: readonly [string, DialState], right: readonly [string, DialState]): boolean {
    if (left[0] === this.#hint) return true;
    if (right[0] === this.#hint) return false;
    return left[1].endedAt === right[1].endedAt
      ? left[1].tieBreaker < right[1].tieBreaker
      : left[1].endedAt < right[1].endedAt;
  }

  /** Returns the managers to choose from, in the order in which they were added. */
  #candidates(): readonly (readonly [string, DialState])[] {
    const eligibleAddresses = new Set([...this.#knownAddresses, ...(this.#hint === undefined ? [] : [this.#hint])]);
    return [...this.#states].filter(([address, { busy }]) => busy || eligibleAddresses.has(address));
  }

  #getState(address: string): DialState {
    const known = this.#states.get(address);
    if (known !== undefined) return known;
    const distantPast = Number.NEGATIVE_INFINITY;
    const state = {
      busy: false,
      exclusiveUntil: distantPast,
      endedAt: distantPast,
      unansweredSince: never,
      tieBreaker: 0,
      readyAt: distantPast,
      failures: 0,
      timeouts: 0,
    };
    this.#states.set(address, state);
    return state;
  }
}

/**
 * How long to wait for a manager's response before also dialing the next manager.
 * - `certain` applies to a leader that has just issued this node's certificate. The worker waits longer for this
 *   leader, because a slow response means that many nodes are joining. Dialing other managers would then only add load.
 * - `many` is the maximum delay, and applies when many workers are searching at once.
 */
const staggerMs = { certain: 1_500, other: 200, many: 4_000 } as const;
/**
 * How long to wait for a manager's welcome message. Other managers are dialed in the meantime. When thousands of
 * workers reconnect at once, their handshakes queue up, and timing out early would only add retries to the queue. The
 * timeout is therefore long enough for a manager to process the whole queue. It is increased for a manager that has
 * timed out before.
 */
const timeoutMs = { first: 8_000, most: 32_000 } as const;
const retryMs = { first: 100, urgent: 300, most: 2_000 } as const;
/**
 * The initial period of a search, during which the short retry delay applies. It is longer than the time that a new
 * leader waits for nodes to reconnect.
 */
const fastRetryPeriodMs = 10_000;
const hintDelayMs = 100;
/** How long a relayed attempt may take before another follower is tried as well. */
const relayStaggerMs = 2_000;
/** A session that lasts at least this long resets the backoff. */
const stableSessionMs = 2_000;
