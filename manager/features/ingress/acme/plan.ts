import { never } from "../../../../base/clock.ts";
import { addToCount, takeTurns } from "../../../../base/collections.ts";
import { type ClockJump, getDeletionTime } from "../../../../model/cluster/clock-jump.ts";
import type { CertificateFailure } from "../../../../model/http/certificate.ts";
import type { Ingress } from "../../../../model/http/ingress.ts";
import { getRetryTime } from "./backoff.ts";
import { Budget, getIssuanceKind, historyMs } from "./budget.ts";
import { type Diagnosis, diagnoseSettings } from "./diagnosis.ts";
import { getRenewalTime } from "./renewal.ts";
import type { OwnedCertificate } from "./required.ts";
import type { RequiredCertificate } from "./required-certificates.ts";
import { type CertificateState, dayMs, getDirectory, hourMs, isFromFuture, isValidating } from "./state.ts";

/** How long before its expiry an internal certificate is renewed. Its start may have been moved back. */
const internalRenewalMs = 30 * dayMs;

export interface PlanInput {
  readonly now: number;
  readonly clockJumps?: readonly ClockJump[] | undefined;
  readonly ingress: Pick<Ingress, "settings" | "settingsChangedAt">;
  readonly required: readonly OwnedCertificate[];
  readonly rows: readonly CertificateState[];
  /**
   * True after a cluster backup is restored, until the user runs `skein swarm resume`. The original cluster may still
   * be running during that time.
   */
  readonly isSuspended: boolean;
  /** The running jobs, keyed by certificate ID. While a job runs, nothing else may modify its certificate. */
  readonly running: ReadonlyMap<string, Job>;
}

/** Work that contacts the CA or the DNS provider. */
export interface Job {
  readonly kind: "order" | "check-renewal" | "remove-record";
  readonly row: CertificateState;
  /** See `getQuotaOwner`. Empty if no route uses the certificate. */
  readonly owner: string;
}

export interface CertificatePlan {
  readonly jobs: readonly Job[];
  /** The certificates that the internal CA must issue. In this list and in `saved`, the stacks take turns. */
  readonly internal: readonly RequiredCertificate[];
  readonly saved: readonly CertificateState[];
  readonly removed: readonly string[];
  /**
   * The time at which the plan must be recomputed. A state change or a finished job can cause an earlier recomputation.
   */
  readonly wakeAt: number;
}

export const maxJobs = 16;
/** The number of job slots that only renewals can use. */
export const renewalReserve = 4;
/**
 * The maximum number of concurrent retry and maintenance jobs. It is lower than `maxJobs`, so that failing hosts cannot
 * delay certificates for new hosts.
 */
export const maxBackgroundJobs = 8;

/** Decides which certificates to order, renew, retry and remove. */
export function planCertificates(input: PlanInput): CertificatePlan {
  return new Planner(input).plan();
}

const suspensionDiagnosis: Diagnosis = {
  code: "other",
  message: 'certificate orders are suspended, because the cluster was restored from a backup: run "skein swarm resume"',
};

class Planner {
  readonly #input: PlanInput;
  readonly #directory: string;
  readonly #budget: Budget;
  /** The owner of each required certificate, by ID. */
  readonly #owners: ReadonlyMap<string, string>;
  readonly #candidates: Job[] = [];
  readonly #internalCertificates: RequiredCertificate[] = [];
  readonly #certificatesToSave: CertificateState[] = [];
  readonly #idsToRemove: string[] = [];
  #wakeAt = never;

  constructor(input: PlanInput) {
    this.#input = input;
    this.#directory = getDirectory(input.ingress.settings);
    this.#budget = new Budget(input.rows, input.required, this.#directory, input.now);
    this.#owners = new Map(input.required.map(({ id, owner }) => [id, owner]));
  }

  plan(): CertificatePlan {
    const { rows, required, running } = this.#input;
    const unusedCertificates = new Map(rows.map((row) => [row.id, row]));
    for (const [id, { kind, row, owner }] of running)
      if (kind === "order") this.#budget.reserve(unusedCertificates.get(id) ?? row, owner);
    for (const { id, issuer, host } of required) {
      const row: CertificateState = unusedCertificates.get(id) ?? { id, issuer, host };
      unusedCertificates.delete(row.id);
      if (row.issuer === "internal") this.#planInternalCertificate(row);
      else if (!running.has(row.id)) this.#planAcmeCertificate(row);
    }
    for (const row of unusedCertificates.values()) if (!running.has(row.id)) this.#planUnusedCertificate(row);
    const jobs = this.#selectJobs();
    return {
      jobs,
      internal: takeTurns(this.#internalCertificates, (row) => this.#getOwner(row)),
      saved: takeTurns(this.#certificatesToSave, (row) => this.#getOwner(row)),
      removed: this.#idsToRemove,
      wakeAt: this.#wakeAt,
    };
  }

  #planInternalCertificate({ id, host, issuer, issued }: CertificateState): void {
    const { now } = this.#input;
    if (issued === undefined || issued.notBefore > now || this.#isDue(issued.notAfter - internalRenewalMs))
      this.#internalCertificates.push({ id, host, issuer });
  }

  #planAcmeCertificate(row: CertificateState): void {
    const { now, ingress, isSuspended } = this.#input;
    const issued = row.issued?.directory === this.#directory ? row.issued : undefined;
    const hasOpenOrder = row.order?.directory === this.#directory;
    if (issued === undefined || hasOpenOrder || this.#isDue(getRenewalTime(issued, row.renewal, now))) {
      const obstacle = isSuspended ? suspensionDiagnosis : diagnoseSettings(row.host, ingress.settings);
      if (obstacle !== undefined) this.#saveFailure(row, { ...obstacle, at: now, retryAt: now });
      else if (this.#isDue(getRetryTime(row, ingress, now))) this.#planOrder(row);
      else if (!isValidating(row)) this.#planRecordRemoval(row);
    } else if (row.failure !== undefined || row.order !== undefined) {
      // Discard the order and its failure, which are no longer needed. This happens, for example, if the user switched
      // back to the previous ACME directory.
      const { failure: _failure, backoff: _backoff, order: _order, ...rest } = row;
      this.#certificatesToSave.push(rest);
    } else if (!isSuspended && !this.#planRecordRemoval(row)) {
      const { checkedAt = 0, checkAt = 0 } = row.renewal ?? {};
      if (isFromFuture(checkedAt, now) || this.#isDue(checkAt)) this.#addCandidate("check-renewal", row);
    }
  }

  #planOrder(row: CertificateState): void {
    const limit = this.#budget.findExhausted(row, this.#getOwner(row));
    if (limit === undefined) {
      this.#addCandidate("order", row);
      return;
    }
    this.#isDue(limit.until);
    // If the rate limit for failed validations was reached, keep showing the validation error. That error is more
    // useful than a rate limit message.
    const cause = limit.name === "validations" ? row.failure : undefined;
    const failure = cause ?? { code: "rate-limited", message: limit.message, at: this.#input.now };
    this.#saveFailure(row, { ...failure, retryAt: limit.until });
  }

  /**
   * Handles a certificate that no route uses. A route may need the certificate again, so the stored record is kept as
   * long as it holds something useful: a valid certificate, attempts that count toward a rate limit, or an active
   * backoff.
   */
  #planUnusedCertificate(row: CertificateState): void {
    const { issuer, issued, attempts = [], backoff, challengeRecord } = row;
    if (challengeRecord !== undefined) {
      this.#planRecordRemoval(row);
      return;
    }
    const backoffEnd = backoff === undefined ? 0 : backoff.retryAt + hourMs;
    const keepUntil = Math.max(issued?.notAfter ?? 0, backoffEnd, ...attempts.map(({ at }) => at + historyMs));
    if (issuer === "internal" || this.#isDue(getDeletionTime(this.#input, keepUntil))) this.#idsToRemove.push(row.id);
  }

  #planRecordRemoval(row: CertificateState): boolean {
    const { challengeRecord } = row;
    const isDue =
      challengeRecord !== undefined && !this.#input.isSuspended && this.#isDue(challengeRecord.retryAt ?? 0);
    if (isDue) this.#addCandidate("remove-record", row);
    return isDue;
  }

  #saveFailure(row: CertificateState, failure: CertificateFailure): void {
    const getRetryTime = ({ at, retryAt }: CertificateFailure): number => (retryAt === at ? 0 : retryAt);
    const isStored = row.failure?.message === failure.message && getRetryTime(row.failure) === getRetryTime(failure);
    if (!isStored) this.#certificatesToSave.push({ ...row, failure });
  }

  #addCandidate(kind: Job["kind"], row: CertificateState): void {
    this.#candidates.push({ kind, row, owner: this.#getOwner(row) });
  }

  #getOwner({ id }: Pick<CertificateState, "id">): string {
    return this.#owners.get(id) ?? "";
  }

  /** Selects the jobs to start now. Jobs beyond the concurrency limits are reconsidered when a running job finishes. */
  #selectJobs(): readonly Job[] {
    const running = [...this.#input.running.values()];
    const usedSlots = new Map<string, number>();
    const occupySlots = (job: Job): void => {
      for (const [pool] of this.#listSlotPools(job)) addToCount(usedSlots, pool, 1);
    };
    running.forEach(occupySlots);
    const byPriority = (left: Job, right: Job): number =>
      Number(isBackground(left)) - Number(isBackground(right)) ||
      Number(this.#isRenewal(right)) - Number(this.#isRenewal(left));
    const longestWaitingFirst = this.#candidates.toSorted(
      (left, right) => byPriority(left, right) || (left.row.backoff?.retryAt ?? 0) - (right.row.backoff?.retryAt ?? 0),
    );
    // The running jobs count as turns, so that a free slot goes to the stack with the fewest jobs.
    const queue = takeTurns([...running, ...longestWaitingFirst], ({ owner }) => owner)
      .filter(({ row }) => !this.#input.running.has(row.id))
      .sort(byPriority);
    const jobs: Job[] = [];
    for (const job of queue) {
      if (this.#listSlotPools(job).some(([pool, size]) => (usedSlots.get(pool) ?? 0) >= size)) continue;
      if (job.kind === "order" && !this.#budget.canReserve(job.row, job.owner)) continue;
      if (job.kind === "order") this.#budget.reserve(job.row, job.owner);
      occupySlots(job);
      jobs.push(job);
    }
    return jobs;
  }

  /** Returns the pools from which the job needs a slot, with their sizes. One stack gets at most half of each pool. */
  #listSlotPools(job: Job): readonly (readonly [name: string, size: number])[] {
    const pools: [string, number][] = [["all", maxJobs]];
    if (isBackground(job)) pools.push(["background", maxBackgroundJobs]);
    if (!this.#isRenewal(job)) pools.push(["unreserved", maxJobs - renewalReserve]);
    return [...pools, ...pools.map(([name, size]) => [`${name}/${job.owner}`, size / 2] as const)];
  }

  #isRenewal({ kind, row }: Job): boolean {
    return kind === "order" && getIssuanceKind(row, this.#directory) === "renewal";
  }

  /** Whether the time has been reached. If not, schedules a wake-up for that time. */
  #isDue(time: number): boolean {
    if (time > this.#input.now) this.#wakeAt = Math.min(this.#wakeAt, time);
    return time <= this.#input.now;
  }
}

function isBackground({ kind, row }: Job): boolean {
  return kind !== "order" || row.backoff !== undefined;
}
