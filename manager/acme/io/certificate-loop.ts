import { assertPresent } from "../../../base/assert.ts";
import { never } from "../../../base/clock.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { CoalescedJob } from "../../../base/io/coalesced-job.ts";
import { wait } from "../../../base/io/wait.ts";
import type { Ingress } from "../../../model/http/ingress.ts";
import type { RequiredCertificate } from "../../../model/http/required-certificates.ts";
import { Issuer } from "../../ca/io/certificate.ts";
import { type CertificatePlan, type Job, planCertificates } from "../plan.ts";
import { listClusterCertificates } from "../required.ts";
import { type CertificateState, minuteMs } from "../state.ts";
import type { AcmeClient } from "./acme-client.ts";
import { createAcmeAccount, createInternalCa, issueInternal } from "./certificates.ts";
import { removeChallenge } from "./dns-challenge.ts";
import { CertificateWriter, createClient, type JobContext } from "./job-context.ts";
import { OrderJob } from "./order-job.ts";
import { type AcmeTuning, type CertificatePort, defaultTuning } from "./port.ts";
import { ProxyReadiness } from "./proxy-readiness.ts";
import { checkRenewal } from "./renewal-job.ts";

/**
 * The maximum sleep time. Timers use the monotonic clock, so the loop does not notice a jump of the wall clock until it
 * wakes up.
 */
const maxSleepMs = minuteMs;
/** The delay after a failed commit, for example while the disk is full. */
const commitRetryMs = 5_000;
/**
 * The maximum number of certificates per commit. This limit keeps the Raft entry small, and keeps key generation from
 * blocking the leader for long.
 */
const maxBatchSize = 25;
/** The delay between two batches, as a multiple of the time that the first batch took. */
const backlogDelayFactor = 4;
const maxBacklogDelayMs = 1_000;

/**
 * Executes the certificate plan on the leader. All progress is stored in the cluster state, so a new leader can
 * continue the work.
 */
export class CertificateLoop {
  readonly #port: CertificatePort & { readonly tuning: AcmeTuning };
  readonly #proxies: ProxyReadiness;
  readonly #reconcileJob = new CoalescedJob(() => this.#reconcile());
  readonly #runningJobs = new Map<string, Job>();
  readonly #jobPromises = new Set<Promise<void>>();
  #client: { readonly settings: string; readonly client: AcmeClient } | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(port: CertificatePort) {
    this.#port = { ...port, tuning: { ...defaultTuning, ...port.tuning } };
    this.#proxies = new ProxyReadiness(this.#port);
    port.signal.addEventListener("abort", () => clearTimeout(this.#timer), { once: true });
  }

  /** Recomputes the plan. Call this when the cluster state has changed. */
  wake(): void {
    void this.#reconcileJob.request();
  }

  /** Recomputes the plan, and resolves when no work remains until the next timer fires. */
  async settle(): Promise<void> {
    this.wake();
    do {
      await Promise.all(this.#jobPromises);
      await this.#reconcileJob.idle();
    } while (this.#jobPromises.size > 0);
  }

  async #reconcile(): Promise<void> {
    const { clock, log, signal } = this.#port;
    let wakeAt = never;
    try {
      while (!signal.aborted) {
        const startedAt = clock.monotonic();
        const plan = this.#plan();
        wakeAt = plan.wakeAt;
        const hasChanged = await this.#execute(plan);
        // While one stack has a backlog, leave most of the leader's time to API requests and to the other stacks.
        if (Math.max(plan.internal.length, plan.saved.length) > maxBatchSize)
          await wait(Math.min(backlogDelayFactor * (clock.monotonic() - startedAt), maxBacklogDelayMs), signal);
        if (!hasChanged) break;
      }
    } catch (error) {
      if (!signal.aborted) log("failed to update certificates; retrying", { error: getErrorMessage(error) });
      wakeAt = clock.now() + commitRetryMs;
    }
    clearTimeout(this.#timer);
    if (wakeAt !== never && !signal.aborted)
      this.#timer = setTimeout(() => this.wake(), Math.min(Math.max(wakeAt - clock.now(), 1), maxSleepMs));
  }

  #plan(): CertificatePlan {
    const view = this.#port.view();
    return planCertificates({
      now: this.#port.clock.now(),
      ingress: view.ingress() ?? { settings: {} },
      required: listClusterCertificates(view),
      rows: [...view.certificates()],
      isSuspended: view.cluster()?.schedulesSuspendedAt !== undefined,
      running: this.#runningJobs,
    });
  }

  /** Returns true if the cluster state was changed, in which case the plan must be recomputed. */
  async #execute({ jobs, internal, saved, removed }: CertificatePlan): Promise<boolean> {
    const { view, submit, clock, random, signal } = this.#port;
    const ingress = view().ingress();
    const keys = {
      ...(jobs.length > 0 && ingress?.acmeAccount === undefined && { acmeAccount: createAcmeAccount() }),
      ...(internal.length > 0 &&
        ingress?.internalCa === undefined && { internalCa: createInternalCa(clock.now(), random) }),
    };
    if (Object.keys(keys).length > 0) {
      await submit({ kind: "createIngressKeys", keys }, signal);
      return true;
    }
    for (const job of jobs) this.#start(job, assertPresent(ingress, "the ingress row"));
    if (internal.length + saved.length + removed.length === 0) return false;
    const rows = [
      ...this.#issueInternalCertificates(internal.slice(0, maxBatchSize), ingress),
      ...saved.slice(0, maxBatchSize),
    ];
    await submit({ kind: "saveCertificates", saved: rows, removed: removed.slice(0, 10 * maxBatchSize) }, signal);
    return true;
  }

  #issueInternalCertificates(
    required: readonly RequiredCertificate[],
    ingress: Ingress | undefined,
  ): readonly CertificateState[] {
    if (required.length === 0) return [];
    const { clock, random } = this.#port;
    const issuer = new Issuer(assertPresent(ingress?.internalCa, "the internal CA"));
    return required.map((row) => ({ ...row, issued: issueInternal(issuer, row.host, clock.now(), random) }));
  }

  #start(job: Job, ingress: Ingress): void {
    const { log, signal } = this.#port;
    const { id, host } = job.row;
    const context = this.#createContext(ingress);
    this.#runningJobs.set(id, job);
    const completion = runJob(job, context)
      .catch(async (error: unknown) => {
        if (!signal.aborted) log("failed to save a certificate; retrying", { host, error: getErrorMessage(error) });
        await wait(commitRetryMs, signal).catch(() => undefined);
      })
      .then(() => {
        this.#runningJobs.delete(id);
        this.#jobPromises.delete(completion);
        this.wake();
      });
    this.#jobPromises.add(completion);
  }

  #createContext(ingress: Ingress): JobContext {
    const account = assertPresent(ingress.acmeAccount, "the ACME account");
    const settings = JSON.stringify(ingress.settings);
    if (this.#client?.settings !== settings)
      this.#client = { settings, client: createClient(this.#port, ingress, account.key) };
    return { ...this.#port, ingress, account, client: this.#client.client, proxies: this.#proxies };
  }
}

function runJob({ kind, row, owner }: Job, context: JobContext): Promise<void> {
  const writer = new CertificateWriter(context, row);
  if (kind === "order") return new OrderJob(context, writer, owner).run();
  return kind === "check-renewal" ? checkRenewal(context, writer) : removeChallenge(context, writer);
}
