/**
 * The outcome of a nameserver's response. After a failure or a denial (NXDOMAIN), another nameserver may still resolve
 * the name.
 */
export type Verdict = "answer" | "denial" | "failure";

/**
 * The nameservers to query now, and when to check again if no response arrives. `isOver` means that no pending response
 * is worth waiting for.
 */
export interface Step {
  readonly ask: readonly string[];
  readonly wakeInMs: number | undefined;
  readonly isOver: boolean;
}

/** How long to wait for one nameserver before also querying the next. Recursive resolution rarely takes longer. */
const aloneMs = 1_000;
/** After NXDOMAIN, how long to wait for nameservers listed later in resolv.conf to return an answer. */
const objectionMs = 1_000;
/**
 * A nameserver is slow after `overtakenMax` consecutive queries that other servers answered first, and silent after one
 * query without a response for `silentMs`.
 */
const marks = { lateMs: 500, overtakenMax: 3, silentMs: 2_500 } as const;
/** How long a nameserver stays penalized. It is then treated normally again, because it may have recovered. */
const markedMs = 60_000;

interface Mark {
  readonly overtaken: number;
  readonly isSilent: boolean;
  readonly until: number;
}

/**
 * Tracks which nameservers fail to respond to queries that other nameservers answer. Times are monotonic milliseconds.
 */
export class NameserverMemory {
  readonly #marks = new Map<string, Mark>();

  isSlow(server: string, now: number): boolean {
    const mark = this.#markOf(server, now);
    return mark !== undefined && (mark.isSilent || mark.overtaken >= marks.overtakenMax);
  }

  isSilent(server: string, now: number): boolean {
    return this.#markOf(server, now)?.isSilent === true;
  }

  /** Records that the nameserver responded promptly. */
  clear(server: string): void {
    this.#marks.delete(server);
  }

  /** Records that another nameserver responded while this one had been pending for `waitedMs`. */
  overtaken(server: string, waitedMs: number, now: number): void {
    const before = this.#markOf(server, now);
    this.#marks.set(server, {
      overtaken: (before?.overtaken ?? 0) + 1,
      isSilent: before?.isSilent === true || waitedMs >= marks.silentMs,
      until: now + markedMs,
    });
  }

  /** Forgets nameservers that are no longer in use. */
  keepOnly(servers: readonly string[]): void {
    for (const server of this.#marks.keys()) if (!servers.includes(server)) this.#marks.delete(server);
  }

  #markOf(server: string, now: number): Mark | undefined {
    const mark = this.#marks.get(server);
    return mark !== undefined && now < mark.until ? mark : undefined;
  }
}

interface Attempt {
  readonly server: string;
  askedAt?: number;
  verdict?: Verdict;
}

/**
 * Schedules one query across the nameservers. The next server is queried when the previous servers fail, or in parallel
 * when they are slow. The first answer wins. NXDOMAIN is final once no remaining server could override it.
 */
export class Inquiry {
  /** In resolv.conf order. */
  readonly #attempts: readonly Attempt[];
  readonly #memory: NameserverMemory;
  #lastAskedAt = 0;
  #denial: { readonly at: number; readonly index: number } | undefined;

  constructor(servers: readonly string[], memory: NameserverMemory) {
    this.#attempts = servers.map((server) => ({ server }));
    this.#memory = memory;
  }

  next(now: number): Step {
    if (this.#attempts.some(({ verdict }) => verdict === "answer"))
      return { ask: [], wakeInMs: undefined, isOver: true };
    const ask: string[] = [];
    for (let one = this.#due(now); one !== undefined; one = this.#due(now)) {
      one.askedAt = now;
      this.#lastAskedAt = now;
      ask.push(one.server);
    }
    const awaited = this.#attempts.filter((one) => isPending(one) && this.#mayKnowBetter(one, now));
    return { ask, wakeInMs: this.#wakeInMs(now), isOver: awaited.length === 0 };
  }

  note(server: string, verdict: Verdict, now: number): void {
    const index = this.#attempts.findIndex((one) => one.server === server);
    const attempt = this.#attempts[index];
    if (attempt?.askedAt === undefined) return;
    attempt.verdict = verdict;
    if (now - attempt.askedAt < aloneMs) this.#memory.clear(server);
    if (verdict === "denial") this.#denial ??= { at: now, index };
  }

  /** Call this once when the query finishes, regardless of the outcome. */
  end(now: number): void {
    // If no server responded, this host's connection is more likely at fault than every nameserver.
    if (!this.#attempts.some(({ verdict }) => verdict === "answer" || verdict === "denial")) return;
    for (const { server, askedAt = now, verdict } of this.#attempts) {
      if (verdict === undefined && now - askedAt >= marks.lateMs) this.#memory.overtaken(server, now - askedAt, now);
    }
  }

  /** Returns the next nameserver to query, if one is due. Fast servers come first, then resolv.conf order applies. */
  #due(now: number): Attempt | undefined {
    const left = this.#attempts.filter((one) => one.askedAt === undefined);
    if (this.#denial !== undefined) return left.find((one) => this.#mayKnowBetter(one, now));
    const isTime = !this.#attempts.some(isPending) || now - this.#lastAskedAt >= aloneMs;
    return isTime ? (left.find(({ server }) => !this.#memory.isSlow(server, now)) ?? left[0]) : undefined;
  }

  /**
   * Returns whether to wait for this server despite an NXDOMAIN. Servers listed earlier may be the only ones that
   * resolve internal names, so they get the full timeout.
   */
  #mayKnowBetter({ server }: Attempt, now: number): boolean {
    if (this.#denial === undefined) return true;
    if (this.#memory.isSilent(server, now)) return false;
    const isEarlier = this.#attempts.findIndex((one) => one.server === server) < this.#denial.index;
    return isEarlier || (now - this.#denial.at < objectionMs && !this.#memory.isSlow(server, now));
  }

  #wakeInMs(now: number): number | undefined {
    if (this.#denial !== undefined) {
      const left = this.#denial.at + objectionMs - now;
      return left > 0 ? left : undefined;
    }
    const isAnyLeft = this.#attempts.some(({ askedAt }) => askedAt === undefined);
    return isAnyLeft ? this.#lastAskedAt + aloneMs - now : undefined;
  }
}

function isPending({ askedAt, verdict }: Attempt): boolean {
  return askedAt !== undefined && verdict === undefined;
}
