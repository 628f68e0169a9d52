import { assertPresent } from "../../../../../base/assert.ts";
import { getConfirmedTime } from "../../../../../model/cluster/clock-jump.ts";
import type { Ingress } from "../../../../../model/http/ingress.ts";
import { Issuer } from "../../../../ca/io/certificate.ts";
import type { Job, Planner } from "../../../../io/controller/controller.ts";
import { type Job as AcmeWork, type CertificatePlan, planCertificates } from "../plan.ts";
import { listClusterCertificates } from "../required.ts";
import type { RequiredCertificate } from "../required-certificates.ts";
import type { CertificateState } from "../state.ts";
import type { AcmeClient } from "./acme-client.ts";
import { createAcmeAccount, createInternalCa, issueInternal } from "./certificates.ts";
import { removeChallenge } from "./dns-challenge.ts";
import { CertificateWriter, createClient, type JobContext } from "./job-context.ts";
import { OrderJob } from "./order-job.ts";
import { type AcmeTuning, type CertificatePort, defaultTuning } from "./port.ts";
import { ProxyReadiness } from "./proxy-readiness.ts";
import { checkRenewal } from "./renewal-job.ts";

/**
 * The maximum number of certificates per commit. This limit keeps the Raft entry small, and keeps key generation from
 * blocking the leader for long.
 */
const maxBatchSize = 25;
/** The delay between two batches, as a multiple of the time that the first batch took. */
const backlogDelayFactor = 4;
const maxBacklogDelayMs = 1_000;
const saveKey = "save";

/**
 * Turns the certificate plan into jobs. All progress is stored in the cluster state, so a new leader can continue the
 * work.
 */
export class CertificateJobs {
  readonly #port: CertificatePort & { readonly tuning: AcmeTuning };
  readonly #proxies: ProxyReadiness;
  readonly #work = new WeakMap<Job, AcmeWork>();
  #client: { readonly settings: string; readonly client: AcmeClient } | undefined;

  constructor(port: CertificatePort) {
    this.#port = { ...port, tuning: { ...defaultTuning, ...port.tuning } };
    this.#proxies = new ProxyReadiness(this.#port);
  }

  readonly plan: Planner = ({ view, now, running }) => {
    // A job that started now would read a certificate that is about to be overwritten.
    if (running.has(saveKey)) return { jobs: [] };
    const { clock, random } = this.#port;
    const startedAt = clock.monotonic();
    const ingress = view.ingress();
    const runningWork = [...running.values()].flatMap((job) => this.#work.get(job) ?? []);
    const plan = planCertificates({
      now,
      clockJumps: view.cluster()?.clockJumps,
      ingress: ingress ?? { settings: {} },
      required: listClusterCertificates(view),
      rows: [...view.certificates()],
      isSuspended: view.cluster()?.schedulesSuspendedAt !== undefined,
      running: new Map(runningWork.map((work) => [work.row.id, work])),
    });
    const needsAccount = plan.jobs.length > 0 && ingress?.acmeAccount === undefined;
    const needsCa = plan.internal.length > 0 && ingress?.internalCa === undefined;
    const createKeys = (signal: AbortSignal): Promise<unknown> => {
      const keys = {
        ...(needsAccount && { acmeAccount: createAcmeAccount() }),
        ...(needsCa && { internalCa: createInternalCa(now, random) }),
      };
      return this.#port.submit({ kind: "createIngressKeys", keys }, signal);
    };
    const saveJob = { key: saveKey, failure: "failed to update certificates; retrying" };
    if (needsAccount || needsCa) return { jobs: [{ ...saveJob, run: createKeys }] };
    const jobs = plan.jobs.map((work) => this.#createJob(work, assertPresent(ingress, "the ingress row")));
    if (plan.internal.length + plan.saved.length + plan.removed.length > 0)
      jobs.push({ ...saveJob, run: (signal) => this.#saveBatch(plan, startedAt, signal) });
    return { jobs, wakeAt: plan.wakeAt };
  };

  async #saveBatch(
    { internal, saved, removed }: CertificatePlan,
    startedAt: number,
    signal: AbortSignal,
  ): Promise<void> {
    const { view, submit, clock } = this.#port;
    const rows = [
      ...this.#issueInternalCertificates(internal.slice(0, maxBatchSize), view().ingress()),
      ...saved.slice(0, maxBatchSize),
    ];
    await submit({ kind: "saveCertificates", saved: rows, removed: removed.slice(0, 10 * maxBatchSize) }, signal);
    // While one stack has a backlog, leave most of the leader's time to API requests and to the other stacks.
    if (Math.max(internal.length, saved.length) > maxBatchSize)
      await clock.sleep(Math.min(backlogDelayFactor * (clock.monotonic() - startedAt), maxBacklogDelayMs), signal);
  }

  #issueInternalCertificates(
    required: readonly RequiredCertificate[],
    ingress: Ingress | undefined,
  ): readonly CertificateState[] {
    if (required.length === 0) return [];
    const { clock, random, view } = this.#port;
    const issuer = new Issuer(assertPresent(ingress?.internalCa, "the internal CA"));
    const now = clock.now();
    // Cover the time before a forward jump. After a backward jump, last at least as long as the previous certificate.
    const timeBeforeJumps = getConfirmedTime(view().cluster(), now);
    return required.map((row) => {
      const otherTimes = [timeBeforeJumps, view().certificate(row.id)?.issued?.notAfter ?? now];
      return { ...row, issued: issueInternal(issuer, row.host, now, random, otherTimes) };
    });
  }

  #createJob(work: AcmeWork, ingress: Ingress): Job {
    const job: Job = {
      key: work.row.id,
      failure: "failed to save a certificate; retrying",
      logFields: { host: work.row.host },
      run: () => runJob(work, this.#createContext(ingress)),
    };
    this.#work.set(job, work);
    return job;
  }

  #createContext(ingress: Ingress): JobContext {
    const account = assertPresent(ingress.acmeAccount, "the ACME account");
    const settings = JSON.stringify(ingress.settings);
    if (this.#client?.settings !== settings)
      this.#client = { settings, client: createClient(this.#port, ingress, account.key) };
    return { ...this.#port, ingress, account, client: this.#client.client, proxies: this.#proxies };
  }
}

function runJob({ kind, row, owner }: AcmeWork, context: JobContext): Promise<void> {
  const writer = new CertificateWriter(context, row);
  if (kind === "order") return new OrderJob(context, writer, owner).run();
  return kind === "check-renewal" ? checkRenewal(context, writer) : removeChallenge(context, writer);
}
