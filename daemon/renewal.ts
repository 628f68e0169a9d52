import type { Clock, Random } from "../base/clock.ts";
import { getErrorMessage } from "../base/error.ts";
import { wait } from "../base/io/wait.ts";
import { validityOf } from "../manager/ca/io/validity.ts";
import { renewAt, renewalRetryMs } from "../manager/ca/renewal.ts";
import type { TrustItem } from "../model/task/assignment.ts";
import type { Identity } from "./identity.ts";
import type { Logger } from "./log.ts";

export interface RenewalOptions {
  readonly identity: () => Identity;
  /** Gets a new certificate and takes it. */
  readonly renew: () => Promise<void>;
  /** Says what is wrong with the clocks, if anything is. */
  readonly clockFault: () => Promise<string | undefined>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

const hourMs = 3_600_000;
/** Protects the leader from certificates that are valid for so short that they are due again at once. */
const pauseMs = 1_000;
/** Without a valid certificate, the node can do nothing else than try again. */
const outsideRetryMsMax = 60_000;
const newMs = 60_000;

/**
 * Renews this node's certificate: when it is due, when managers do not accept it any more, and when they want it to be signed by another
 * root.
 */
export class Renewal {
  readonly #options: RenewalOptions;
  #sleep = new AbortController();
  #isStranger = false;
  /** On the monotonic clock. */
  #renewedAt = Number.NEGATIVE_INFINITY;
  /** The roots that the managers want this node to trust, and when to ask for them, on the monotonic clock. */
  #wanted: { readonly roots: string; readonly at: number } | undefined;
  #fault: string | undefined;

  constructor(options: RenewalOptions) {
    this.#options = options;
  }

  /** Why the last attempt has failed; undefined if it has not. */
  get fault(): string | undefined {
    return this.#fault;
  }

  /** Tells which roots the managers want this node to trust. */
  follow({ roots, spreadMs }: TrustItem): void {
    if (this.#wanted?.roots === roots) return;
    const { clock, random } = this.#options;
    this.#wanted = { roots, at: clock.monotonic() + random.fraction() * spreadMs };
    this.#sleep.abort();
  }

  /** Tells that a manager does not know this node by its certificate. */
  refused(): void {
    // A manager that refuses a new one has a wrong clock, and would refuse the next one as well.
    const isNew = this.#options.clock.monotonic() - this.#renewedAt < newMs;
    if (this.#isStranger || isNew) return;
    this.#isStranger = true;
    this.#sleep.abort();
  }

  /** Runs until the signal aborts, and rejects with its reason. */
  async run(): Promise<void> {
    const { identity, random, log, renew } = this.#options;
    for (let fraction = random.fraction(), failures = 0; ; ) {
      const certificate = identity().certificate;
      const ms = this.#dueInMs(certificate, fraction);
      if (ms > 0) {
        // Wakes up at least every hour, because the machine may have slept.
        await this.#rest(Math.min(ms, hourMs));
        continue;
      }
      const isOutside = this.#isStranger || !this.#isCurrent(certificate);
      this.#sleep = new AbortController();
      const wanted = this.#wanted;
      try {
        await renew();
        [failures, fraction] = [0, random.fraction()];
        [this.#isStranger, this.#fault, this.#renewedAt] = [false, undefined, this.#options.clock.monotonic()];
        // The leader knows best which roots count. What came meanwhile may be newer than its answer.
        if (this.#wanted === wanted) this.#wanted = { roots: identity().root, at: 0 };
        log.info("the certificate is renewed", { until: validityOf(identity().certificate).notAfter });
        await wait(pauseMs, this.#options.signal);
      } catch (error) {
        this.#options.signal.throwIfAborted();
        failures += 1;
        const clocks = await this.#options.clockFault();
        this.#fault = clocks ?? getErrorMessage(error);
        log.warn("could not renew the certificate", { error: getErrorMessage(error), ...(clocks && { clocks }) });
        await this.#rest(Math.min(renewalRetryMs(failures - 1), isOutside ? outsideRetryMsMax : hourMs));
      }
    }
  }

  #dueInMs(certificate: string, fraction: number): number {
    const { clock, identity } = this.#options;
    if (this.#isStranger || !this.#isCurrent(certificate)) return 0;
    const regular = renewAt(validityOf(certificate), fraction) - clock.now();
    const hasMoved = this.#wanted === undefined || this.#wanted.roots === identity().root;
    return hasMoved ? regular : Math.min(regular, (this.#wanted?.at ?? 0) - clock.monotonic());
  }

  #isCurrent(certificate: string): boolean {
    const { notBefore, notAfter } = validityOf(certificate);
    const now = this.#options.clock.now();
    return notBefore <= now && now <= notAfter;
  }

  /** Resolves after the time, or when there is news. */
  async #rest(ms: number): Promise<void> {
    const { signal } = this.#options;
    await wait(ms, AbortSignal.any([signal, this.#sleep.signal])).catch(() => signal.throwIfAborted());
    if (this.#sleep.signal.aborted) this.#sleep = new AbortController();
  }
}
