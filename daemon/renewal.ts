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
  /** Requests a new certificate and stores it. */
  readonly renew: () => Promise<void>;
  /** Describes the clock skew to the managers, if there is any. */
  readonly clockFault: () => Promise<string | undefined>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

const hourMs = 3_600_000;
/** Protects the leader from a renewal loop when certificates are so short-lived that they are due again immediately. */
const pauseMs = 1_000;
/** Caps the retry delay, because a node without a valid certificate can do nothing else. */
const outsideRetryMsMax = 60_000;
const newMs = 60_000;

/** Renews this node's certificate when it is due, when a manager rejects it, and when the root CA is rotated. */
export class Renewal {
  readonly #options: RenewalOptions;
  #sleep = new AbortController();
  #isStranger = false;
  /** On the monotonic clock. */
  #renewedAt = Number.NEGATIVE_INFINITY;
  /** The root CAs that this node should trust, and the monotonic time at which to renew for them. */
  #wanted: { readonly roots: string; readonly at: number } | undefined;
  #fault: string | undefined;

  constructor(options: RenewalOptions) {
    this.#options = options;
  }

  /** The error of the last attempt. Undefined if it succeeded. */
  get fault(): string | undefined {
    return this.#fault;
  }

  /** Sets the root CAs that this node should trust, and schedules a renewal if they have changed. */
  follow({ roots, spreadMs }: TrustItem): void {
    if (this.#wanted?.roots === roots) return;
    const { clock, random } = this.#options;
    this.#wanted = { roots, at: clock.monotonic() + random.fraction() * spreadMs };
    this.#sleep.abort();
  }

  /** Called when a manager rejects this node's certificate. */
  refused(): void {
    // A manager that rejects a newly issued certificate has a wrong clock, and would also reject the next one.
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
        // Wakes up at least every hour, because the host may have been suspended.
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
        // The leader's response is authoritative for the root CAs, unless an update arrived during the request.
        if (this.#wanted === wanted) this.#wanted = { roots: identity().root, at: 0 };
        log.info("renewed the node certificate", { until: validityOf(identity().certificate).notAfter });
        await wait(pauseMs, this.#options.signal);
      } catch (error) {
        this.#options.signal.throwIfAborted();
        failures += 1;
        const clocks = await this.#options.clockFault();
        this.#fault = clocks ?? getErrorMessage(error);
        log.warn("failed to renew the node certificate", { error: getErrorMessage(error), ...(clocks && { clocks }) });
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

  /** Sleeps for `ms`, or until a rejection or root CA change wakes it up. */
  async #rest(ms: number): Promise<void> {
    const { signal } = this.#options;
    await wait(ms, AbortSignal.any([signal, this.#sleep.signal])).catch(() => signal.throwIfAborted());
    if (this.#sleep.signal.aborted) this.#sleep = new AbortController();
  }
}
