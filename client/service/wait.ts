import { UnavailableError } from "../api/api.ts";
import type { ClientContext } from "../context.ts";
import { escapeLine } from "../text/escape.ts";
import { type Progress, type WaitTimer, waitFor } from "../wait.ts";
import { FailureReporter } from "./failure-reporter.ts";
import { describeUnconvergedService, formatProgressChanges, formatWaits, renderProgress } from "./progress.ts";
import { waitForProxies } from "./proxy-updates.ts";
import { printReleaseLog } from "./release-log.ts";
import { createPoller, type Rollout, type WaitTarget } from "./rollout.ts";

const defaultTimeoutNanos = 600e9;

export interface ServiceWaitOptions {
  readonly quiet?: boolean | undefined;
  /** The timeout in nanoseconds. 0 disables the timeout. */
  readonly timeout?: number | undefined;
}

/**
 * Waits until the services have been running for their monitor period. Returns exit code 0 on success. Otherwise prints
 * the reason to stderr and returns 1.
 */
export async function waitForServices(
  context: ClientContext,
  waitTargets: readonly (WaitTarget | string)[],
  options: ServiceWaitOptions,
): Promise<number> {
  const targets = waitTargets.map((target) => (typeof target === "string" ? { id: target } : target));
  if (targets.length === 0) return 0;
  const failures = new FailureReporter(context);
  const { views, states, outage } = await watchServices(context, targets, { ...options, failures });
  const failedView = views.find((_, index) => states[index] === "failed");
  if (failedView !== undefined) return reportFailure(context, failedView, failures);
  if (outage === undefined) await failures.printLatest(views);
  if (states.includes("crash-loop")) return reportCrashLoops(context, { views, states });
  if (outage !== undefined || states.some((state) => state !== "converged"))
    return reportTimeout(context, { views, states, outage }, getTimeoutMs(options));
  const service = views.flatMap(({ name, hasRoutes }) => (hasRoutes ? [name] : []));
  const proxyOptions = { quiet: options.quiet, timeoutMs: getTimeoutMs(options) };
  if (service.length > 0 && (await waitForProxies(context, { service }, proxyOptions)) !== 0) return 1;
  printTaskWarnings(context, views);
  const minorities = views.filter((_, index) => targets[index]?.hasLostMajority === true);
  for (const { name } of minorities)
    context.terminal.warn(
      `service ${escapeLine(name)} runs without a majority of its previous members: check that it still accepts writes\n`,
    );
  const isQuiet = options.quiet === true || minorities.length > 0;
  return reportKeptImages(context, targets) || reportConverged(context, views, isQuiet);
}

export function getTimeoutMs({ timeout = defaultTimeoutNanos }: ServiceWaitOptions): number {
  return timeout / 1e6;
}

/** Polls until a service has failed or is in a crash loop, all services have converged, or the timeout has expired. */
function watchServices(
  context: ClientContext,
  targets: readonly WaitTarget[],
  options: ServiceWaitOptions & { readonly failures: FailureReporter },
): Promise<PollResult> {
  const { terminal } = context;
  const timeoutMs = getTimeoutMs(options);
  let fetchViews = createPoller(context, targets, timeoutMs);
  let last: PollResult = { views: [], states: [] };
  const poll = async (timer: WaitTimer): Promise<Progress<PollResult>> => {
    const views = await fetchViews();
    if (views instanceof UnavailableError) {
      // Start a new progress display below the outage warning.
      last = { ...last, outage: views };
      return { hasPrinted: true };
    }
    const states = views.map((view) => toWaitState(view, options));
    const shownViews = last.outage === undefined ? last.views : [];
    last = { views, states };
    // A release command and the observation of canary tasks have their own time limits.
    const hasOwnTimeout = views.some(({ Phase }) => Phase === "release_running" || Phase === "canary_observing");
    if (options.timeout === undefined && hasOwnTimeout && timer.getElapsedMs() > timeoutMs / 2) {
      timer.restart();
      fetchViews = createPoller(context, targets, timeoutMs);
    }
    const isDone =
      states.includes("failed") || states.includes("crash-loop") || states.every((state) => state === "converged");
    const waits = formatWaits(views);
    const size = { width: terminal.width - 1, height: terminal.height - 1 - waits.length };
    return {
      hasPrinted: await options.failures.printFirst(views),
      done: isDone ? { result: last } : undefined,
      lines: [...renderProgress(views, size), ...waits],
      plainLines: [...formatProgressChanges(shownViews, views), ...waits],
    };
  };
  return waitFor(context, poll, {
    quiet: options.quiet,
    timeout: timeoutMs > 0 ? { ms: timeoutMs, onExpiry: () => last } : undefined,
    interruptHint: "The operation continues in the background. To check its progress, run: skein service ls",
  });
}

/** The most recent poll result. */
interface PollResult {
  readonly views: readonly Rollout[];
  readonly states: readonly Rollout["Outcome"][];
  /** Set if the managers have stopped responding. */
  readonly outage?: UnavailableError | undefined;
}

/** An explicit timeout means that the user is prepared to wait that long for a crashing service. */
function toWaitState({ Outcome }: Rollout, { timeout }: ServiceWaitOptions): Rollout["Outcome"] {
  if (Outcome === "held") return "converged";
  return Outcome === "crash-loop" && timeout !== undefined ? "starting" : Outcome;
}

/** Prints each warning of the replicas once, such as a failed pull. `--quiet` does not hide these warnings. */
export function printTaskWarnings({ terminal }: ClientContext, views: readonly Rollout[]): void {
  const replicas = views.flatMap(({ Replicas }) => Replicas).filter(({ Warning }) => Warning !== undefined);
  for (const [warning, affected] of Map.groupBy(replicas, ({ Warning }) => Warning)) {
    const more = affected.length > 1 ? ` and ${affected.length - 1} more` : "";
    terminal.warn(`${escapeLine(`warning: ${affected[0]?.Name}${more}: ${warning}`)}\n`);
  }
}

function reportConverged({ terminal }: ClientContext, views: readonly Rollout[], isQuiet: boolean): number {
  const held = views.filter(({ Outcome }) => Outcome === "held").map(({ name }) => name);
  for (const name of held) terminal.print(describePromotion([name], `skein service rollback ${name}`));
  if (isQuiet || held.length > 0) return 0;
  // No command waits for a run of a scheduled job, so "converged" would suggest a success that was not checked.
  const jobs = views.filter(({ Goal }) => Goal === "scheduled");
  for (const { name } of jobs)
    terminal.printLine(`Job ${name} is scheduled. For the results of its runs, run: skein service runs ${name}`);
  if (jobs.length < views.length)
    terminal.print(views.length === 1 ? "Service converged\n" : `All ${views.length} services converged\n`);
  return 0;
}

export function describePromotion(names: readonly string[], abortCommand: string): string {
  return [
    `The update of ${names.join(", ")} is paused at the canary stage, and the old tasks keep running.`,
    `  To continue, run: skein service promote ${names.join(" ")}`,
    `  To abort, run:    ${abortCommand}`,
  ]
    .map((line) => `${escapeLine(line)}\n`)
    .join("");
}

async function reportFailure(context: ClientContext, view: Rollout, failures: FailureReporter): Promise<number> {
  const [name, reason] = [escapeLine(view.name), escapeLine(view.Failure ?? "")];
  if (view.ReleaseTaskID !== undefined) await printReleaseLog(context, view.name, view.ReleaseTaskID);
  else await failures.printCause(view);
  context.terminal.warn(
    `service ${name} did not converge: ${reason}\nFor details, run: skein service ps --no-trunc ${name}\n`,
  );
  return 1;
}

function reportCrashLoops({ terminal }: ClientContext, { views, states }: PollResult): number {
  const names = views.filter((_, index) => states[index] === "crash-loop").map(({ name }) => escapeLine(name));
  for (const name of names) {
    terminal.warn(
      `service ${name} did not converge: its tasks keep exiting. Skein continues to restart them.\n` +
        `For the full log, run: skein service logs --all ${name}\n`,
    );
  }
  return 1;
}

function reportTimeout({ terminal }: ClientContext, { views, states, outage }: PollResult, timeoutMs: number): number {
  const unconvergedDescriptions = views
    .filter((_, index) => states[index] !== "converged")
    .map(describeUnconvergedService);
  const reasons =
    outage === undefined
      ? unconvergedDescriptions
      : [`the managers are unavailable: ${outage.message}`, ...unconvergedDescriptions];
  terminal.warn(
    `not converged after ${timeoutMs / 1_000}s; the operation continues in the background:\n${reasons.join("\n")}\n`,
  );
  return 1;
}

/**
 * Warns about services that kept their previous image. Returns exit code 1 if any service did, so that a CI pipeline
 * does not report a successful release.
 */
export function reportKeptImages({ terminal }: ClientContext, targets: readonly WaitTarget[]): number {
  const images = [...new Set(targets.flatMap(({ keptImage }) => keptImage ?? []))];
  for (const image of images) terminal.warn(`image not updated, still running ${escapeLine(image)}\n`);
  return images.length === 0 ? 0 : 1;
}
