import { setTimeout as pause } from "node:timers/promises";
import type { Node, Service, Task } from "../../model/api/responses.ts";
import { filtersOf } from "../api/filters.ts";
import { AwayFailure } from "../api/outage.ts";
import type { Context } from "../command.ts";
import { CliFailure } from "../failure.ts";
import { redrawing } from "../redraw.ts";
import { visibleLine } from "../text/visible.ts";
import { type Awaited, type Convergence, viewOf } from "./convergence.ts";
import { reportKeptImages, warnOfCachedImages } from "./kept-images.ts";
import { complaint, news, picture } from "./progress.ts";

const pollMs = 200;
const lostForMs = 2_000;
const lastAnswerMs = 1_000;
/** The maximum delay that Node.js timers support. */
const timerMsMax = 2 ** 31 - 1;
const defaultTimeoutNanos = 600e9;

export interface WaitOptions {
  readonly quiet?: boolean | undefined;
  /** In nanoseconds. 0 disables the timeout. */
  readonly timeout?: number | undefined;
  /** Skips the monitor period. Used for dependencies, because a deploy monitors all of its services at the end. */
  readonly isFirst?: boolean;
}

/**
 * Waits until the services have been running for their monitor period. Returns 0, or prints the reason to stderr and
 * returns 1.
 */
export async function waitForServices(
  context: Context,
  awaited: readonly (Awaited | string)[],
  options: WaitOptions,
): Promise<number> {
  const targets = awaited.map((target) => (typeof target === "string" ? { id: target } : target));
  if (targets.length === 0) return 0;
  try {
    return await watch(context, targets, options);
  } catch (error) {
    if (context.signal.aborted)
      context.terminal.warn(
        "\nInterrupted. The operation continues in the background. To check its progress, run: skein service ls\n",
      );
    throw error;
  }
}

async function watch(context: Context, targets: readonly Awaited[], options: WaitOptions): Promise<number> {
  const limitMs = (options.timeout ?? defaultTimeoutNanos) / 1e6;
  const isQuiet = options.quiet === true;
  const isFirst = options.isFirst === true;
  let show = display(context, isQuiet);
  const clocks = new Map(targets.map(({ id }) => [id, { settledAt: 0, failedAt: 0 }]));
  const startedAt = context.now();
  const ask = asker(context, targets, limitMs);
  let last: Seen = { views: [], states: [] };
  for (;;) {
    const views = await ask();
    const now = context.now();
    if (views instanceof AwayFailure) {
      // The services' state is unknown during the outage. Restart the progress display below the outage warning.
      show = display(context, isQuiet);
      for (const clock of clocks.values()) Object.assign(clock, { settledAt: 0, failedAt: 0 });
      last = { ...last, away: views };
    } else {
      show(views);
      const states = views.map((view, index) =>
        judged(isFirst ? { ...view, watchMs: 0 } : view, clocks.get(targets[index]?.id ?? ""), now),
      );
      const failed = views.find((_, index) => states[index] === "failed");
      if (failed !== undefined) return ended(context, failed);
      if (states.every((state) => state === "converged")) {
        if (isFirst) return 0;
        warnOfCachedImages(context, views);
        return reportKeptImages(context, targets) || converged(context, views, isQuiet);
      }
      last = { views, states };
    }
    if (limitMs > 0 && now - startedAt > limitMs) return timedOut(context, last, limitMs);
    await pause(pollMs, undefined, { signal: context.signal });
  }
}

/** The most recent poll result. */
interface Seen {
  readonly views: readonly Convergence[];
  readonly states: readonly string[];
  /** Set if the managers have stopped responding. */
  readonly away?: AwayFailure;
}

interface Clocks {
  settledAt: number;
  failedAt: number;
}

/**
 * A service has converged once it has been settled for its monitor period. A failure must persist briefly before it is
 * reported.
 */
function judged(view: Convergence, clocks: Clocks | undefined, now: number): "converged" | "failed" | "working" {
  if (clocks === undefined) return "working";
  const { kind } = view.verdict;
  clocks.settledAt = kind === "settled" ? clocks.settledAt || now : 0;
  clocks.failedAt = kind === "failed" ? clocks.failedAt || now : 0;
  if (kind === "settled" && now - clocks.settledAt >= view.watchMs) return "converged";
  return kind === "failed" && now - clocks.failedAt >= lostForMs ? "failed" : "working";
}

/**
 * Returns a function that polls all services with two requests, and fetches nodes only when a new node appears. If the
 * managers are unavailable, it returns the error instead of throwing.
 */
function asker(
  { api, signal }: Context,
  targets: readonly Awaited[],
  limitMs: number,
): () => Promise<readonly Convergence[] | AwayFailure> {
  const ids = targets.map(({ id }) => id);
  const known = new Map<string, Node>();
  // Managers without a leader hold requests for a while, so allow the last response to arrive slightly late.
  const overMs = Math.ceil(limitMs) + lastAnswerMs;
  const over = limitMs > 0 && overMs < timerMsMax ? AbortSignal.timeout(overMs) : undefined;
  const until = over === undefined ? signal : AbortSignal.any([signal, over]);
  const look = async (): Promise<readonly Convergence[]> => {
    const services = await api.poll<readonly Service[]>("/services", { filters: filtersOf([], { id: ids }) }, until);
    const filters = filtersOf([], { "_up-to-date": ["true"], service: ids });
    const tasks = await api.poll<readonly Task[]>("/tasks", { filters }, until);
    if (tasks.some((task) => (task.NodeID ?? "") !== "" && !known.has(task.NodeID ?? ""))) {
      for (const node of await api.poll<readonly Node[]>("/nodes", {}, until)) known.set(node.ID, node);
    }
    return targets.map((awaited) => {
      const service = services.find(({ ID }) => ID === awaited.id);
      if (service === undefined) throw new CliFailure(`service ${awaited.id} was removed before it converged`);
      const own = tasks.filter((task) => task.ServiceID === awaited.id);
      return viewOf({ awaited, service, tasks: own, nodes: [...known.values()] });
    });
  };
  return () =>
    look().catch((error: unknown) => {
      if (error instanceof AwayFailure) return error;
      if (over?.aborted === true && !signal.aborted) return new AwayFailure("request timed out", { isUndone: true });
      throw error;
    });
}

/** Redraws progress in place on a terminal. Otherwise prints a line for each change. */
function display({ terminal }: Context, isQuiet: boolean): (views: readonly Convergence[]) => void {
  let before: readonly Convergence[] = [];
  const redraw = redrawing(terminal);
  return (views) => {
    if (isQuiet) return;
    if (terminal.isInteractive) {
      redraw(picture(views, { width: terminal.width - 1, height: terminal.height - 1 }));
    } else for (const line of news(before, views)) terminal.print(`${line}\n`);
    before = views;
  };
}

function converged({ terminal }: Context, views: readonly Convergence[], isQuiet: boolean): number {
  if (!isQuiet) terminal.print(views.length === 1 ? "Service converged\n" : `All ${views.length} services converged\n`);
  return 0;
}

function ended({ terminal }: Context, view: Convergence): number {
  const why = view.verdict.kind === "failed" ? visibleLine(view.verdict.why) : "";
  const name = visibleLine(view.name);
  terminal.warn(`service ${name} did not converge: ${why}\nFor details, run: skein service ps --no-trunc ${name}\n`);
  return 1;
}

function timedOut({ terminal }: Context, { views, states, away }: Seen, limitMs: number): number {
  const late = views.filter((_, index) => states[index] !== "converged").map(complaint);
  const reasons = away === undefined ? late : [`the managers are unavailable: ${away.message}`, ...late];
  terminal.warn(
    `not converged after ${limitMs / 1_000}s; the operation continues in the background:\n${reasons.join("\n")}\n`,
  );
  return 1;
}
