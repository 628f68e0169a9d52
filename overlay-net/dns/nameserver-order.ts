/**
 * The outcome of a nameserver's response. After a failure or a denial (NXDOMAIN), another nameserver may still resolve
 * the name.
 */
export type DnsOutcome = "answer" | "denial" | "failure";

/**
 * The next step of a query: which nameservers to query now, and when to check again if no response arrives. `isOver` is
 * true if the caller should stop waiting for responses.
 */
export interface QueryStep {
  readonly ask: readonly string[];
  readonly wakeInMs: number | undefined;
  readonly isOver: boolean;
}

/** How long to wait for one nameserver before also querying the next. Recursive resolution rarely takes longer. */
const hedgeDelayMs = 1_000;
/**
 * When a nameserver responds with NXDOMAIN, the nameservers listed after it in resolv.conf get this much more time to
 * respond.
 */
const nxdomainGraceMs = 1_000;
/**
 * A nameserver is considered slow if other servers answer before it on `overtakenMax` consecutive queries. It is
 * considered unresponsive if it does not respond to a query within `silentMs`.
 */
const thresholds = { lateMs: 500, overtakenMax: 3, silentMs: 2_500 } as const;
/**
 * How long a nameserver stays marked as slow or unresponsive. After this time it is treated normally again, because it
 * may have recovered.
 */
const penaltyMs = 60_000;

interface Penalty {
  readonly overtakenCount: number;
  readonly isSilent: boolean;
  readonly until: number;
}

/**
 * Tracks the nameservers that fail to respond while other nameservers do respond. Times are in milliseconds on the
 * monotonic clock.
 */
export class NameserverHealth {
  readonly #penalties = new Map<string, Penalty>();

  isSlow(server: string, now: number): boolean {
    const penalty = this.#getPenalty(server, now);
    return penalty !== undefined && (penalty.isSilent || penalty.overtakenCount >= thresholds.overtakenMax);
  }

  isSilent(server: string, now: number): boolean {
    return this.#getPenalty(server, now)?.isSilent === true;
  }

  /** Records that the nameserver responded promptly. */
  clear(server: string): void {
    this.#penalties.delete(server);
  }

  /** Records that another nameserver answered first. `waitedMs` is how long `server` had been silent at that point. */
  recordOvertaken(server: string, waitedMs: number, now: number): void {
    const before = this.#getPenalty(server, now);
    this.#penalties.set(server, {
      overtakenCount: (before?.overtakenCount ?? 0) + 1,
      isSilent: before?.isSilent === true || waitedMs >= thresholds.silentMs,
      until: now + penaltyMs,
    });
  }

  /** Discards the health records of nameservers that are no longer in use. */
  keepOnly(servers: readonly string[]): void {
    for (const server of this.#penalties.keys()) if (!servers.includes(server)) this.#penalties.delete(server);
  }

  #getPenalty(server: string, now: number): Penalty | undefined {
    const penalty = this.#penalties.get(server);
    return penalty !== undefined && now < penalty.until ? penalty : undefined;
  }
}

interface Attempt {
  readonly server: string;
  sentAt?: number;
  outcome?: DnsOutcome;
}

/**
 * Decides when to send a query to each nameserver. The next server is queried when the previous servers have failed. If
 * they are only slow, the next server is queried in parallel. The first answer is used. An NXDOMAIN response is
 * accepted only when no other server is still expected to resolve the name.
 */
export class QueryScheduler {
  /** In resolv.conf order. */
  readonly #attempts: readonly Attempt[];
  readonly #health: NameserverHealth;
  #lastSentAt = 0;
  #denial: { readonly at: number; readonly index: number } | undefined;

  constructor(servers: readonly string[], health: NameserverHealth) {
    this.#attempts = servers.map((server) => ({ server }));
    this.#health = health;
  }

  next(now: number): QueryStep {
    if (this.#attempts.some(({ outcome }) => outcome === "answer"))
      return { ask: [], wakeInMs: undefined, isOver: true };
    const ask: string[] = [];
    for (
      let candidate = this.#findNextNameserver(now);
      candidate !== undefined;
      candidate = this.#findNextNameserver(now)
    ) {
      candidate.sentAt = now;
      this.#lastSentAt = now;
      ask.push(candidate.server);
    }
    const awaitedAttempts = this.#attempts.filter(
      (candidate) => isPending(candidate) && this.#mayOverrideNxdomain(candidate, now),
    );
    return { ask, wakeInMs: this.#getWakeDelayMs(now), isOver: awaitedAttempts.length === 0 };
  }

  recordOutcome(server: string, outcome: DnsOutcome, now: number): void {
    const index = this.#attempts.findIndex((candidate) => candidate.server === server);
    const attempt = this.#attempts[index];
    if (attempt?.sentAt === undefined) return;
    attempt.outcome = outcome;
    if (now - attempt.sentAt < hedgeDelayMs) this.#health.clear(server);
    if (outcome === "denial") this.#denial ??= { at: now, index };
  }

  /** Call this once when the query finishes, regardless of the outcome. */
  end(now: number): void {
    // If no server responded, do not mark any server as slow or unresponsive, because the likely cause is this host's
    // own network connection.
    if (!this.#attempts.some(({ outcome }) => outcome === "answer" || outcome === "denial")) return;
    for (const { server, sentAt = now, outcome } of this.#attempts) {
      if (outcome === undefined && now - sentAt >= thresholds.lateMs)
        this.#health.recordOvertaken(server, now - sentAt, now);
    }
  }

  /**
   * Returns the next nameserver to query, or undefined if no query should be sent yet. Slow servers are tried last;
   * otherwise the order in resolv.conf applies.
   */
  #findNextNameserver(now: number): Attempt | undefined {
    const remaining = this.#attempts.filter((candidate) => candidate.sentAt === undefined);
    if (this.#denial !== undefined) return remaining.find((candidate) => this.#mayOverrideNxdomain(candidate, now));
    const shouldQueryNext = !this.#attempts.some(isPending) || now - this.#lastSentAt >= hedgeDelayMs;
    return shouldQueryNext
      ? (remaining.find(({ server }) => !this.#health.isSlow(server, now)) ?? remaining[0])
      : undefined;
  }

  /**
   * Returns whether to keep waiting for this server after another server responded with NXDOMAIN. A server that is
   * listed earlier in resolv.conf gets the full timeout, because it may be the only server that resolves internal
   * names.
   */
  #mayOverrideNxdomain({ server }: Attempt, now: number): boolean {
    if (this.#denial === undefined) return true;
    if (this.#health.isSilent(server, now)) return false;
    const isListedBeforeDenyingServer =
      this.#attempts.findIndex((candidate) => candidate.server === server) < this.#denial.index;
    return (
      isListedBeforeDenyingServer || (now - this.#denial.at < nxdomainGraceMs && !this.#health.isSlow(server, now))
    );
  }

  #getWakeDelayMs(now: number): number | undefined {
    if (this.#denial !== undefined) {
      const remaining = this.#denial.at + nxdomainGraceMs - now;
      return remaining > 0 ? remaining : undefined;
    }
    const hasUnqueriedServer = this.#attempts.some(({ sentAt }) => sentAt === undefined);
    return hasUnqueriedServer ? this.#lastSentAt + hedgeDelayMs - now : undefined;
  }
}

function isPending({ sentAt, outcome }: Attempt): boolean {
  return sentAt !== undefined && outcome === undefined;
}
