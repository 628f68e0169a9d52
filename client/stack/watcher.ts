import type { StackRevisionDetails, StackServiceStatus } from "../../model/stack/api.ts";
import { ApiError, ignoreNotFound, UnavailableError } from "../api/api.ts";
import type { ClientContext } from "../context.ts";
import { CliError } from "../error.ts";
import { FailureReporter } from "../service/failure-reporter.ts";
import { formatProgressChanges, formatServiceLine, formatWaits, renderProgress } from "../service/progress.ts";
import { printReleaseOutput } from "../service/release-log.ts";
import { createPoller, type Rollout } from "../service/rollout.ts";
import { getTimeoutMs } from "../service/wait.ts";
import { escapeLine } from "../text/escape.ts";
import { type Progress, type WaitTimer, waitFor } from "../wait.ts";
import type { RevisionOptions } from "./request.ts";
import { getStackPath, listRevisions } from "./revisions.ts";

const maxPollMs = 30_000;
/** Managers delay their responses during a leader election. */
const minPollMs = 5_000;
/** Limits the size of a poll. The remaining services are polled once these have converged. */
const maxPolledServices = 50;
/** A large deploy has larger polls and also takes longer, so a fixed interval would make the leader's work quadratic. */
const delayPerServiceMs = 10;
const maxDelayMs = 2_000;

/** Shows the progress of a stack revision. The managers alone decide its result. */
export class RevisionWatcher {
  readonly failures: FailureReporter;
  readonly #context: ClientContext;
  readonly #stack: string;
  readonly #number: number;
  readonly #options: RevisionOptions;
  readonly #printed = new Set<string>();
  readonly #views = new Map<string, Rollout>();
  /** For each service, its state when its tasks were last polled. */
  readonly #polledStates = new Map<string, StackServiceStatus["State"]>();
  #revision: StackRevisionDetails | undefined;
  #outage = "";

  constructor(context: ClientContext, stack: string, number: number, options: RevisionOptions) {
    this.failures = new FailureReporter(context);
    this.#context = context;
    this.#stack = stack;
    this.#number = number;
    this.#options = options;
  }

  /** The result of the latest poll. */
  get revision(): StackRevisionDetails | undefined {
    return this.#revision;
  }

  get views(): readonly Rollout[] {
    return [...this.#views.values()];
  }

  /** Polls until the revision has a result, or only once with --detach. After `limitMs`, returns it unfinished. */
  watch(limitMs = Number.POSITIVE_INFINITY): Promise<StackRevisionDetails> {
    const endsAt = this.#context.now() + limitMs;
    const ms = getTimeoutMs(this.#options);
    const onExpiry = (): never => {
      throw new CliError(
        `not converged after ${ms / 1_000}s; the operation continues in the background:\nthe managers are unavailable: ${this.#outage}`,
      );
    };
    const poll = async (timer: WaitTimer): Promise<Progress<StackRevisionDetails>> => {
      try {
        const progress = await this.#poll(Math.ceil(Math.max(minPollMs, Math.min(ms || maxPollMs, maxPollMs))));
        // The managers enforce the timeout as long as they are available.
        timer.restart();
        const result = this.#context.now() < endsAt ? undefined : this.#revision;
        return result === undefined ? progress : { ...progress, done: { result } };
      } catch (error) {
        if (!(error instanceof UnavailableError)) throw error;
        this.#outage = error.message;
        return { hasPrinted: true };
      }
    };
    return waitFor(this.#context, poll, { quiet: this.#options.quiet, timeout: ms > 0 ? { ms, onExpiry } : undefined });
  }

  async #poll(timeoutMs: number): Promise<Progress<StackRevisionDetails>> {
    const { width, height } = this.#context.terminal;
    const revision = await this.#fetchRevision(timeoutMs);
    this.#revision = revision;
    if (this.#options.detach === true) {
      this.#printSteps(revision);
      return { done: { result: revision } };
    }
    const before = this.views;
    // The tasks of a replaced revision would show the progress of its successor.
    if ((revision.SupersededBy ?? revision.RolledBackBy) === undefined) await this.#pollTasks(revision, timeoutMs);
    const { views } = this;
    const hasPrintedRelease = await this.#printReleaseOutput(before);
    // The progress of the earlier services is the reason for the new steps, so it comes first.
    this.#printProgress(before, views.slice(0, before.length));
    const hasPrintedSteps = this.#printSteps(revision) || hasPrintedRelease;
    this.#printProgress([], views.slice(before.length));
    const hasStarted = revision.Services.some(({ State }) => State === "updating" || State === "monitoring");
    // One sentence per line, because a terminal would truncate a command at the end of a long line.
    const stepWaits = revision.WaitingFor === undefined ? [] : `Waiting for ${revision.WaitingFor}`.split(/(?<=\.) /);
    const waiting = revision.State !== "deploying" ? [] : hasStarted ? formatWaits(views) : stepWaits;
    // The services end their monitor periods at different times, which must not repeat the line.
    const unprinted = waiting.filter((line) => !hasStarted || !this.#printed.has(line));
    for (const line of waiting) this.#printed.add(line);
    const updating = revision.Services.filter(({ State }) => State === "updating");
    // After a promotion, the revision stays paused until the managers take its next step.
    const isResuming = revision.State === "paused" && !revision.Services.some(({ State }) => State === "held");
    return {
      minDelayMs: Math.min(maxDelayMs, delayPerServiceMs * updating.length),
      hasPrinted: (await this.failures.printFirst(views)) || hasPrintedSteps,
      done: revision.State === "deploying" || isResuming ? undefined : { result: revision },
      lines: [
        ...renderProgress(views, { width: width - 1, height: height - 1 - Math.max(1, waiting.length) }),
        ...waiting,
      ],
      plainLines: unprinted,
    };
  }

  async #fetchRevision(timeoutMs: number): Promise<StackRevisionDetails> {
    const { api, signal } = this.#context;
    const deadline = AbortSignal.timeout(timeoutMs);
    const path = `${getStackPath(this.#stack)}/revisions/${this.#number}` as const;
    try {
      const revision = await api.poll(path, {}, AbortSignal.any([signal, deadline]));
      // A stack that is removed and deployed again reuses the numbers.
      if (revision.CreatedAt === (this.#revision ?? revision).CreatedAt) return revision;
    } catch (error) {
      if (deadline.aborted && !signal.aborted) throw new UnavailableError("request timed out", { isUnapplied: true });
      if (!(error instanceof ApiError) || error.status !== 404) throw error;
      // The history has a size limit, so one large revision can push out the revision that it supersedes.
      const later = (await ignoreNotFound(listRevisions(api, this.#stack)))?.find((each) => each.Number > this.#number);
      if (later !== undefined)
        throw new CliError(
          `revision ${this.#number} of stack ${this.#stack} was replaced by revision ${later.Number}, and is no longer in the history. To check the stack, run: skein stack history ${this.#stack}`,
        );
    }
    throw new CliError(`stack ${this.#stack} was removed before revision ${this.#number} had finished`);
  }

  /** Returns whether it printed anything. */
  #printSteps({ Services, Steps, Removed }: StackRevisionDetails): boolean {
    const { terminal } = this.#context;
    const lines = [
      ...Steps.flatMap((step) => describeStep(step, Services)),
      ...Removed.map(({ Kind, Name }) => `Removing ${Kind} ${Name}`),
    ];
    const steps = [...new Set(lines)].filter((line) => !this.#printed.has(line));
    for (const line of steps) terminal.printLine(line);
    for (const line of steps) this.#printed.add(line);
    return steps.length > 0;
  }

  /** A terminal shows the progress in place instead. */
  #printProgress(before: readonly Rollout[], after: readonly Rollout[]): void {
    const { terminal } = this.#context;
    if (terminal.isInteractive || this.#options.quiet === true) return;
    const format = (view: Rollout): string | undefined => formatLogLine(view, this.#revision);
    for (const line of formatProgressChanges(before, after, format)) terminal.printLine(line);
  }

  /** Returns whether a release command has ended since the previous poll. */
  async #printReleaseOutput(before: readonly Rollout[]): Promise<boolean> {
    if (this.#options.quiet === true) return false;
    const ended = before.filter(
      ({ name, ReleaseTaskID }) =>
        ReleaseTaskID !== undefined && this.#views.get(name)?.ReleaseTaskID !== ReleaseTaskID,
    );
    for (const { name, ReleaseTaskID = "" } of ended) await printReleaseOutput(this.#context, name, ReleaseTaskID);
    return ended.length > 0;
  }

  async #pollTasks({ Services, State: revisionState }: StackRevisionDetails, timeoutMs: number): Promise<void> {
    // One service is enough to show the monitor period.
    const monitored = Services.find(({ State }) => State === "monitoring")?.Name;
    const due = Services.filter(({ Name, ID, State, Effect }) => {
      if (ID === undefined || State === "pending") return false;
      const previous = this.#polledStates.get(Name) ?? (Effect === "keep" ? "converged" : "pending");
      return State === "updating" || State !== previous || Name === monitored;
    });
    do {
      const batch = due.splice(0, maxPolledServices);
      if (batch.length === 0) return;
      const targets = batch.map(({ ID = "" }) => ({ id: ID, mayBeRemoved: true }));
      const views = await createPoller(this.#context, targets, timeoutMs)();
      if (views instanceof UnavailableError) throw views;
      for (const view of views) this.#views.set(view.name, view);
      for (const { Name, State } of batch) this.#polledStates.set(Name, State);
    } while (revisionState !== "deploying");
  }
}

/** A log needs one line for each event. The step has already announced an update that has replaced no task yet. */
function formatLogLine(
  { Note: note, ...view }: Rollout,
  revision: StackRevisionDetails | undefined,
): string | undefined {
  if (view.Phase !== undefined)
    return note === undefined || note.Kind === "preparation" ? undefined : escapeLine(`${view.name}: ${note.Text}`);
  const isRestart = revision?.Services.find(({ Name }) => Name === view.name)?.Effect === "restart";
  if ((view.Done === 0 && isRestart) || view.Outcome === "failed") return undefined;
  // An update that completes must not repeat its last count with another word.
  const Goal = view.Goal === "running" && isRestart ? "updated" : view.Goal;
  const isAnnounced = note?.Kind === "rollback" && revision?.RollbackTo !== undefined;
  return formatServiceLine({ ...view, Goal, ...(note && !isAnnounced && { Note: note }) });
}

function describeStep(
  { Kind, Name }: StackRevisionDetails["Steps"][number],
  services: readonly StackServiceStatus[],
): readonly string[] {
  if (Kind !== "write")
    return [`${{ reserve: "Creating", stop: "Stopping", remove: "Removing" }[Kind]} service ${Name}`];
  const { ID, Effect } = services.find((service) => service.Name === Name) ?? {};
  if (ID === undefined || Effect === "keep") return [];
  return [Effect === "create" ? `Creating service ${Name}` : `Updating service ${Name} (id: ${ID})`];
}
