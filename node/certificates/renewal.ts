import type { Clock, Random } from "../../base/clock.ts";
import { getErrorMessage } from "../../base/error.ts";
import { watchClockJumps } from "../../base/io/clock-jump.ts";
import { wait } from "../../base/io/wait.ts";
import { getValidity } from "../../manager/ca/io/validity.ts";
import { getRenewalRetryDelayMs, getRenewalTime } from "../../manager/ca/renewal.ts";
import type { TrustItem } from "../../model/task/assignment.ts";
import type { Logger } from "../log.ts";
import type { Identity } from "../state/identity.ts";

export interface RenewalOptions {
  readonly identity: () => Identity;
  /** Requests a new certificate and stores it. */
  readonly renew: () => Promise<void>;
  /** Describes the clock skew between this host and the managers, if there is any. */
  readonly detectClockSkew: () => Promise<string | undefined>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

const hourMs = 3_600_000;
/**
 * The minimum time between renewals. If certificates are very short-lived, each new certificate may already be due for
 * renewal. This limit then keeps the node from flooding the leader with requests.
 */
const minRenewalIntervalMs = 1_000;
/**
 * The maximum retry delay while the node has no valid certificate. The delay is limited because the node cannot operate
 * until the renewal succeeds.
 */
const maxRetryWithoutCertificateMs = 60_000;
const newCertificateMaxAgeMs = 60_000;
/**
 * How long a jump of the clock postpones a scheduled renewal. If the clock is wrong and this node is the leader, the other
 * nodes would reject the new certificate.
 */
const jumpDelayMs = 24 * hourMs;

/**
 * Renews this node's certificate in three cases: the renewal is due, a manager rejects the certificate, or the root CA
 * is rotated.
 */
export class RenewalScheduler {
  readonly #options: RenewalOptions;
  #wakeUp = new AbortController();
  #isRejected = false;
  /** The time of the last renewal, on the monotonic clock. */
  #renewedAt = Number.NEGATIVE_INFINITY;
  /**
   * The root CAs that this node should trust, and the time (on the monotonic clock) at which to request a certificate
   * under these roots.
   */
  #desiredRoots: { readonly roots: string; readonly at: number } | undefined;
  #lastError: string | undefined;
  /** The time of the last jump, on the monotonic clock. */
  #jumpedAt = Number.NEGATIVE_INFINITY;

  constructor(options: RenewalOptions) {
    this.#options = options;
  }

  /** The error of the last renewal attempt. Undefined if the attempt succeeded. */
  get lastError(): string | undefined {
    return this.#lastError;
  }

  /** Sets the root CAs that this node should trust, and schedules a renewal if they have changed. */
  setTrustedRoots({ roots, spreadMs }: TrustItem): void {
    if (this.#desiredRoots?.roots === roots) return;
    const { clock, random } = this.#options;
    this.#desiredRoots = { roots, at: clock.monotonic() + random.fraction() * spreadMs };
    this.#wakeUp.abort();
  }

  /** Called when a manager rejects this node's certificate. */
  onCertificateRejected(): void {
    // Do not renew a certificate that has just been issued. A manager that rejects it must have a wrong clock, and
    // would reject the next certificate too.
    const isNewlyIssued = this.#options.clock.monotonic() - this.#renewedAt < newCertificateMaxAgeMs;
    if (this.#isRejected || isNewlyIssued) return;
    this.#isRejected = true;
    this.#wakeUp.abort();
  }

  /** Runs until the signal aborts, and then rejects with the abort reason. */
  async run(): Promise<void> {
    const { identity, clock, random, log, renew, signal } = this.#options;
    watchClockJumps(clock, signal, () => {
      this.#renewedAt = Number.NEGATIVE_INFINITY; // A certificate from before the jump may be rejected, however new it is.
      this.#jumpedAt = clock.monotonic();
      this.#wakeUp.abort();
    });
    for (let fraction = random.fraction(), failures = 0; ; ) {
      const certificate = identity().certificate;
      const ms = this.#dueInMs(certificate, fraction);
      if (ms > 0) {
        // A timer for weeks would overflow.
        await this.#sleepFor(Math.min(ms, hourMs));
        continue;
      }
      const lacksValidCertificate = this.#isRejected || !this.#isCurrent(certificate);
      this.#wakeUp = new AbortController();
      const desiredRoots = this.#desiredRoots;
      try {
        await renew();
        [failures, fraction] = [0, random.fraction()];
        [this.#isRejected, this.#lastError, this.#renewedAt] = [false, undefined, this.#options.clock.monotonic()];
        // Treat the root CAs in the leader's response as current, unless a newer list of root CAs arrived during the
        // request.
        if (this.#desiredRoots === desiredRoots) this.#desiredRoots = { roots: identity().root, at: 0 };
        log.info("renewed the node certificate", { until: getValidity(identity().certificate).notAfter });
        await wait(minRenewalIntervalMs, this.#options.signal);
      } catch (error) {
        this.#options.signal.throwIfAborted();
        failures += 1;
        const clockSkew = await this.#options.detectClockSkew();
        this.#lastError = clockSkew ?? getErrorMessage(error);
        log.warn("failed to renew the node certificate", {
          error: getErrorMessage(error),
          ...(clockSkew && { clocks: clockSkew }),
        });
        await this.#sleepFor(
          Math.min(getRenewalRetryDelayMs(failures - 1), lacksValidCertificate ? maxRetryWithoutCertificateMs : hourMs),
        );
      }
    }
  }

  #dueInMs(certificate: string, fraction: number): number {
    const { clock, identity } = this.#options;
    if (this.#isRejected || !this.#isCurrent(certificate)) return 0;
    const validity = getValidity(certificate);
    const postponedMs = Math.min(
      this.#jumpedAt + jumpDelayMs - clock.monotonic(),
      validity.notAfter - clock.now() - jumpDelayMs,
    );
    const scheduledRenewalInMs = Math.max(getRenewalTime(validity, fraction) - clock.now(), postponedMs);
    const hasDesiredRoots = this.#desiredRoots === undefined || this.#desiredRoots.roots === identity().root;
    return hasDesiredRoots
      ? scheduledRenewalInMs
      : Math.min(scheduledRenewalInMs, (this.#desiredRoots?.at ?? 0) - clock.monotonic());
  }

  #isCurrent(certificate: string): boolean {
    const { notBefore, notAfter } = getValidity(certificate);
    const now = this.#options.clock.now();
    return notBefore <= now && now <= notAfter;
  }

  /** Sleeps for `ms`. Returns early if a manager rejects the certificate, the root CAs change, or the clock jumps. */
  async #sleepFor(ms: number): Promise<void> {
    const { signal } = this.#options;
    await wait(ms, AbortSignal.any([signal, this.#wakeUp.signal])).catch(() => signal.throwIfAborted());
    if (this.#wakeUp.signal.aborted) this.#wakeUp = new AbortController();
  }
}
