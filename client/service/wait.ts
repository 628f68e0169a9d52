import { omit } from "../../base/collections.ts";
import type { Node, Task } from "../../model/api/responses.ts";
import type { ServiceWithRollout } from "../../model/api/rollout-responses.ts";
import { UnavailableError } from "../api/api.ts";
import { encodeFilters } from "../api/filters.ts";
import type { ClientContext } from "../context.ts";
import { CliError } from "../error.ts";
import { escapeLine } from "../text/escape.ts";
import { type Progress, type WaitTimer, waitFor } from "../wait.ts";
import { type Convergence, computeConvergence, isStopped, type WaitTarget } from "./convergence.ts";
import { FailureReporter } from "./failure-reporter.ts";
import { listServicesLoadingUsers, withLoadingUsers } from "./loading-users.ts";
import { describeUnconvergedService, formatProgressChanges, renderProgress } from "./progress.ts";
import { waitForProxies } from "./proxy-updates.ts";
import { printReleaseLog } from "./release-log.ts";
import { createRollbackTracker } from "./rollback-tracker.ts";
import { hasRouteLabels } from "./urls.ts";

const failureGraceMs = 2_000;
const finalResponseGraceMs = 1_000;
/** The maximum delay that Node.js timers support. */
const maxTimerMs = 2 ** 31 - 1;
const defaultTimeoutNanos = 600e9;

export interface ServiceWaitOptions {
  readonly quiet?: boolean | undefined;
  /** The timeout in nanoseconds. 0 disables the timeout. */
  readonly timeout?: number | undefined;
  /**
   * If true, skips the monitor period. A deploy sets this option while it waits for dependencies, because all of the
   * stack's services are monitored at the end of the deploy.
   */
  readonly skipsMonitor?: boolean;
  /** Replaces the default hint if the command has further steps, which an interruption cancels. */
  readonly interruptHint?: string;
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
  if (states.includes("crashing")) return reportCrashLoops(context, { views, states });
  if (outage !== undefined || states.some((state) => state !== "converged"))
    return reportTimeout(context, { views, states, outage }, getTimeoutMs(options));
  if (options.skipsMonitor === true) return 0;
  const service = views.flatMap(({ name, hasRoutes }) => (hasRoutes === true ? [name] : []));
  if (service.length > 0)
    await waitForProxies(context, { service }, { quiet: options.quiet, timeoutMs: getTimeoutMs(options) });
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
  const statusTimesById = new Map(targets.map(({ id }) => [id, { settledAt: 0, failedAt: 0 }]));
  let fetchViews = createPoller(context, targets, timeoutMs);
  let last: PollResult = { views: [], states: [] };
  const poll = async (timer: WaitTimer): Promise<Progress<PollResult>> => {
    const views = await fetchViews();
    if (views instanceof UnavailableError) {
      // The state of the services is unknown during the outage, so reset their timers. Also start a new progress
      // display below the outage warning.
      for (const clock of statusTimesById.values()) Object.assign(clock, { settledAt: 0, failedAt: 0 });
      last = { ...last, outage: views };
      return { hasPrinted: true };
    }
    const now = context.now();
    // An explicit timeout means that the user is prepared to wait for that long.
    const crashingNames = options.timeout === undefined ? listCrashLoops(views) : [];
    const states = views.map((view, index) =>
      crashingNames.includes(view.name)
        ? "crashing"
        : classifyProgress(
            options.skipsMonitor === true ? { ...omit(view, ["rollout"]), monitorMs: 0 } : view,
            statusTimesById.get(targets[index]?.id ?? ""),
            now,
          ),
    );
    const shownViews = last.outage === undefined ? last.views : [];
    last = { views, states };
    // Do not apply the default timeout while a release command runs or canary tasks are being observed.
    if (
      options.timeout === undefined &&
      views.some(({ hasOwnTimeout }) => hasOwnTimeout) &&
      timer.getElapsedMs() > timeoutMs / 2
    ) {
      timer.restart();
      fetchViews = createPoller(context, targets, timeoutMs);
    }
    const isDone =
      states.includes("failed") || states.includes("crashing") || states.every((state) => state === "converged");
    return {
      hasPrinted: await options.failures.printFirst(views),
      done: isDone ? { result: last } : undefined,
      lines: renderProgress(views, { width: terminal.width - 1, height: terminal.height - 1 }),
      plainLines: formatProgressChanges(shownViews, views),
    };
  };
  return waitFor(context, poll, {
    quiet: options.quiet,
    timeout: timeoutMs > 0 ? { ms: timeoutMs, onExpiry: () => last } : undefined,
    interruptHint:
      options.interruptHint ??
      "The operation continues in the background. To check its progress, run: skein service ls",
  });
}

function listCrashLoops(views: readonly Convergence[]): readonly string[] {
  return views
    .filter(({ rollout, status }) => rollout?.State === "crash-loop" && status.kind === "working")
    .map(({ name }) => name);
}

/** The most recent poll result. */
interface PollResult {
  readonly views: readonly Convergence[];
  readonly states: readonly string[];
  /** Set if the managers have stopped responding. */
  readonly outage?: UnavailableError | undefined;
}

interface StatusTimes {
  settledAt: number;
  failedAt: number;
}

/**
 * Classifies a service's progress. A service has converged once it has stayed in the desired state for its monitor
 * period. A failure is reported only if it persists for a short time.
 */
function classifyProgress(
  view: Convergence,
  statusTimes: StatusTimes | undefined,
  now: number,
): "converged" | "failed" | "working" {
  if (statusTimes === undefined) return "working";
  const { kind } = view.status;
  statusTimes.settledAt = kind === "settled" ? statusTimes.settledAt || now : 0;
  statusTimes.failedAt = kind === "failed" ? statusTimes.failedAt || now : 0;
  if (kind === "held") return "converged";
  if (kind === "settled" && now - statusTimes.settledAt >= view.monitorMs && view.rollout?.State !== "monitoring")
    return "converged";
  return kind === "failed" && now - statusTimes.failedAt >= failureGraceMs ? "failed" : "working";
}

/**
 * Returns a function that polls all services with two requests. The function fetches the node list only when a new node
 * appears, or while a service is stopping, which a node that goes down would block. If the managers are unavailable, the
 * function returns the error instead of throwing it.
 */
export function createPoller(
  { api, signal }: ClientContext,
  targets: readonly (WaitTarget & { readonly mayBeRemoved?: boolean })[],
  timeoutMs: number,
): () => Promise<readonly Convergence[] | UnavailableError> {
  const ids = targets.map(({ id }) => id);
  const nodesById = new Map<string, Node>();
  const withRollbackResult = createRollbackTracker();
  // Allow the last response to arrive slightly after the timeout, because managers delay their responses during a
  // leader election.
  const deadlineMs = Math.ceil(timeoutMs) + finalResponseGraceMs;
  const deadline = timeoutMs > 0 && deadlineMs < maxTimerMs ? AbortSignal.timeout(deadlineMs) : undefined;
  const pollSignal = deadline === undefined ? signal : AbortSignal.any([signal, deadline]);
  const fetchViews = async (): Promise<readonly Convergence[]> => {
    const services = await api.poll<readonly ServiceWithRollout[]>(
      "/services",
      { filters: encodeFilters([], { id: ids }), rollout: "true" },
      pollSignal,
    );
    const listTasks = async (service: readonly string[], more: Record<string, string[]>): Promise<readonly Task[]> =>
      service.length === 0 ? [] : api.poll("/tasks", { filters: encodeFilters([], { ...more, service }) }, pollSignal);
    // While an update is running its release command or canary tasks, the old tasks still serve requests. For such a
    // service, and for a service that is stopping, list the old tasks as well as the up-to-date tasks.
    const unfilteredServiceIds = services
      .filter((service) => service.UpdateStatus?.Phase !== undefined || isStopped(service))
      .map(({ ID }) => ID);
    const otherServiceIds = ids.filter((id) => !unfilteredServiceIds.includes(id));
    const tasks = [
      ...(await listTasks(otherServiceIds, { "_up-to-date": ["true"] })),
      ...(await listTasks(unfilteredServiceIds, {})),
    ];
    const hasNewNode = tasks.some(({ NodeID = "" }) => NodeID !== "" && !nodesById.has(NodeID));
    if (hasNewNode || services.some(isStopped)) {
      for (const node of await api.poll<readonly Node[]>("/nodes", {}, pollSignal)) nodesById.set(node.ID, node);
    }
    const loadingIds = await listServicesLoadingUsers(api, services, pollSignal);
    return targets.flatMap((target) => {
      const service = services.find(({ ID }) => ID === target.id);
      if (service === undefined && target.mayBeRemoved === true) return [];
      if (service === undefined) throw new CliError(`service ${target.id} was removed before it converged`);
      const serviceTasks = tasks.filter((task) => task.ServiceID === target.id);
      const view = computeConvergence({
        target,
        service: withRollbackResult(service, target),
        tasks: serviceTasks,
        nodes: [...nodesById.values()],
      });
      const routedView = hasRouteLabels(service.Spec.Labels) ? { ...view, hasRoutes: true } : view;
      return loadingIds.includes(target.id) ? withLoadingUsers(routedView) : routedView;
    });
  };
  return () =>
    fetchViews().catch((error: unknown) => {
      if (error instanceof UnavailableError) return error;
      if (deadline?.aborted === true && !signal.aborted)
        return new UnavailableError("request timed out", { isUnapplied: true });
      throw error;
    });
}

/**
 * Warns about tasks that use a cached image because their pull failed, and about anonymous volumes. Prints each distinct
 * warning once. The warnings go to stderr, so `--quiet` does not hide them.
 */
export function printTaskWarnings({ terminal }: ClientContext, views: readonly Convergence[]): void {
  const warnings = views
    .flatMap((view) => view.slots)
    .flatMap(({ name, imageWarning }) => (imageWarning === undefined ? [] : [{ name, text: imageWarning }]));
  for (const [warning, affected] of Map.groupBy(warnings, ({ text }) => text)) {
    const more = affected.length > 1 ? ` and ${affected.length - 1} more` : "";
    terminal.warn(`${escapeLine(`warning: ${affected[0]?.name}${more}: ${warning}`)}\n`);
  }
}

function reportConverged({ terminal }: ClientContext, views: readonly Convergence[], isQuiet: boolean): number {
  const held = views.filter(({ status }) => status.kind === "held").map(({ name }) => name);
  for (const name of held) terminal.print(describePromotion([name], `skein service rollback ${name}`));
  if (isQuiet || held.length > 0) return 0;
  // No command waits for a run of a scheduled job, so "converged" would suggest a success that was not checked.
  const jobs = views.filter(({ targetState }) => targetState === "scheduled");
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

async function reportFailure(context: ClientContext, view: Convergence, failures: FailureReporter): Promise<number> {
  const { status } = view;
  const reason = status.kind === "failed" ? escapeLine(status.reason) : "";
  const name = escapeLine(view.name);
  if (status.kind === "failed" && status.releaseTaskId !== undefined)
    await printReleaseLog(context, view.name, status.releaseTaskId);
  else await failures.printCause(view);
  context.terminal.warn(
    `service ${name} did not converge: ${reason}\nFor details, run: skein service ps --no-trunc ${name}\n`,
  );
  return 1;
}

function reportCrashLoops({ terminal }: ClientContext, { views, states }: PollResult): number {
  const names = views.filter((_, index) => states[index] === "crashing").map(({ name }) => escapeLine(name));
  for (const name of names) {
    terminal.warn(
      `service ${name} did not converge: its tasks keep exiting. Skein continues to restart them.\n` +
        `For the full log, run: skein service logs --all ${name}\n`,
    );
  }
  terminal.warn("To wait longer, for example for a slow database, set --timeout.\n");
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
