import { wait } from "../base/io/wait.ts";
import type { ClientContext } from "./context.ts";
import { createRedrawer, type Terminal } from "./terminal.ts";
import { escapeLine } from "./text/escape.ts";
import { truncate } from "./text/table.ts";

const defaultIntervalMs = 200;

/** The outcome of one poll. */
export interface Progress<Result> {
  /** Set once the wait is over. */
  readonly done?: { readonly result: Result } | undefined;
  /** The current status, which replaces the previous status on a terminal. If absent, the output stays unchanged. */
  readonly lines?: readonly string[];
  /**
   * The status for output that cannot be redrawn, if it differs from `lines`. A line is printed unless the previous
   * status contained it too.
   */
  readonly plainLines?: readonly string[];
  /** Set if the poll printed a message. The next status then starts below that message instead of erasing it. */
  readonly hasPrinted?: boolean;
  /** Extends the interval before the next poll. */
  readonly minDelayMs?: number;
}

export interface WaitContext extends Pick<ClientContext, "now" | "signal"> {
  readonly terminal?: Terminal;
  /** Replaces the real timer. */
  readonly sleep?: (ms: number) => Promise<void>;
}

export interface WaitOptions<Result> {
  readonly intervalMs?: number;
  /** Hides the progress. */
  readonly quiet?: boolean | undefined;
  /** Receives the progress line by line, instead of the terminal. */
  readonly log?: (line: string) => void;
  /** By default, the wait has no timeout. `onExpiry` throws an error, or returns the result of the wait. */
  readonly timeout?: { readonly ms: number; readonly onExpiry: () => Result } | undefined;
  /** Printed after "Interrupted." on Ctrl-C. It explains what happens to the operation. */
  readonly interruptHint?: string;
}

/** The timer that the timeout applies to. */
export interface WaitTimer {
  getElapsedMs(): number;
  restart(): void;
}

/** Calls `poll` until it returns a result, and shows the progress in the meantime. Errors of `poll` end the wait. */
export async function waitFor<Result>(
  context: WaitContext,
  poll: (timer: WaitTimer) => Promise<Progress<Result>>,
  options: WaitOptions<Result> = {},
): Promise<Result> {
  const { now, signal, terminal, sleep = (ms) => wait(ms, signal) } = context;
  const { intervalMs = defaultIntervalMs, timeout, interruptHint } = options;
  let startedAt = now();
  const timer: WaitTimer = {
    getElapsedMs: () => now() - startedAt,
    restart: () => {
      startedAt = now();
    },
  };
  let show = createDisplay(terminal, options.log);
  try {
    for (;;) {
      const { done, lines, plainLines, hasPrinted, minDelayMs = 0 } = await poll(timer);
      if (hasPrinted === true) show = createDisplay(terminal, options.log);
      if (lines !== undefined && options.quiet !== true) show(lines, plainLines ?? lines);
      if (done !== undefined) return done.result;
      if (timeout !== undefined && timer.getElapsedMs() >= timeout.ms) return timeout.onExpiry();
      await sleep(Math.max(intervalMs, minDelayMs));
    }
  } catch (error) {
    if (signal.aborted && interruptHint !== undefined) terminal?.warn(`\nInterrupted. ${interruptHint}\n`);
    throw error;
  }
}

type Display = (lines: readonly string[], plainLines: readonly string[]) => void;

/** Redraws the status in place on a terminal. Otherwise prints the lines that have changed. */
function createDisplay(terminal: Terminal | undefined, log: ((line: string) => void) | undefined): Display {
  if (log === undefined && terminal?.isInteractive === true) {
    const redraw = createRedrawer(terminal);
    // A line that wraps would break the redraw.
    return (lines) => redraw(lines.map((line) => truncate(escapeLine(line), terminal.width - 1)));
  }
  const print = log ?? ((line: string) => terminal?.printLine(line));
  let previousLines = new Set<string>();
  return (_lines, plainLines) => {
    for (const line of plainLines) if (!previousLines.has(line)) print(line);
    previousLines = new Set(plainLines);
  };
}
