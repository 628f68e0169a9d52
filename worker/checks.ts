import type { MonotonicTime } from "../base/clock.ts";
import { toPrintable } from "../base/printable.ts";
import { type Check, checkNames } from "../model/labels/checks.ts";
import type { CheckResult, CheckResults } from "../model/task/checks.ts";
import type { TaskContext } from "./step.ts";

/* Turns the probes of a `ready` or `primary` check into the result that the worker reports. */

export interface ProbeResult {
  readonly isPassing: boolean;
  /** Such as "HTTP 503" or "exit code 1". */
  readonly summary: string;
  /** The response body, or the output of the command. */
  readonly details?: string;
  readonly isTimeout?: true;
}

export interface CheckState {
  readonly result?: CheckResult | undefined;
  /** Whether a probe of this state has produced the result, as opposed to an earlier process or other settings. */
  readonly isConfirmed: boolean;
  /** The number of consecutive failed probes while the result is still passing. */
  readonly failures: number;
  /** See `CheckResult.keepsTraffic`. */
  readonly keepsTraffic?: true;
  /** The time of the first probe, until the check has passed once. */
  readonly startedAt?: MonotonicTime;
  readonly reportedOutput?: { readonly pattern: string; readonly at: MonotonicTime; readonly updates: number };
}

const retryDelayMs = 250;
const maxOutputLength = 300;
/** Each report is a Raft write, so the delay before a different output is reported doubles with each such report. */
const outputDelayMs = { first: 1_000, max: 300_000 } as const;

/** `isNewCheck` is true if the check has just been added to a running task, or has a new probe. */
export function createCheckState(result: CheckResult | undefined, now: MonotonicTime, isNewCheck = false): CheckState {
  const keepsTraffic = result?.keepsTraffic === true || (isNewCheck && result?.isPassing !== false);
  return {
    result,
    isConfirmed: false,
    failures: 0,
    ...(keepsTraffic && { keepsTraffic }),
    ...(result === undefined && { startedAt: now }),
  };
}

export function applyProbe(state: CheckState, check: Check, probe: ProbeResult, now: MonotonicTime): CheckState {
  if (probe.isPassing) return { result: { isPassing: true, output: "" }, isConfirmed: true, failures: 0 };
  const failures = state.failures + 1;
  // An inherited result may be long outdated, so one failure ends it. A timeout proves less, because the host may be busy.
  const mayRetry = state.isConfirmed || probe.isTimeout === true;
  if (state.result?.isPassing === true && mayRetry && failures < check.retries) return { ...state, failures };
  const output = formatOutput(probe);
  // Many responses include a time or a log position, which is no reason for another report.
  const pattern = `${probe.summary} ${output.replace(/\d/g, "").slice(0, maxOutputLength / 2)}`;
  const { reportedOutput: last } = state;
  if (last !== undefined) {
    const delayMs = Math.min(outputDelayMs.first * 2 ** last.updates, outputDelayMs.max);
    if (last.pattern === pattern || now < last.at + delayMs) return state;
  }
  const reportedOutput = { pattern, at: now, updates: last === undefined ? 0 : last.updates + 1 };
  const result = { isPassing: false, output, ...(state.keepsTraffic && { keepsTraffic: true }) };
  return { ...state, result, isConfirmed: true, failures: 0, reportedOutput };
}

/** Returns the delay before the next probe. A new task is probed more often, so that it gets its traffic soon. */
export function getProbeDelay({ failures, startedAt }: CheckState, { intervalMs }: Check, now: MonotonicTime): number {
  if (failures > 0) return Math.min(intervalMs, retryDelayMs);
  return startedAt === undefined ? intervalMs : Math.min(intervalMs, retryDelayMs + (now - startedAt) / 4);
}

function formatOutput({ summary, details = "" }: ProbeResult): string {
  const text = toPrintable(details.replace(/\s+/g, " ")).trim();
  const output = text === "" ? summary : `${summary}: ${text}`;
  return output.length > maxOutputLength ? `${output.slice(0, maxOutputLength - 1).toWellFormed()}…` : output;
}

/** Returns the results of the task's current checks. The last report supplies them until a probe has finished. */
export function getCheckResults({
  item,
  checkResults,
  report,
}: Pick<TaskContext, "item" | "checkResults" | "report">): CheckResults | undefined {
  const entries = checkNames.flatMap((name) => {
    const result = item?.checks?.[name] && (checkResults?.[name] ?? report?.checks?.[name]);
    return result === undefined ? [] : [[name, result] as const];
  });
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

/** A task must not be reported as running without its results, because the managers would treat it as ready. */
export function awaitsFirstProbe(context: TaskContext): boolean {
  const results = getCheckResults(context);
  return checkNames.some((name) => context.item?.checks?.[name] !== undefined && results?.[name] === undefined);
}
