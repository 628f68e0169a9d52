import { formatFailures } from "../failures/failure.ts";
import type { Outcome } from "./step.ts";

interface Summary {
  readonly text: string;
  readonly exitCode: number;
}

const slowestFilesMax = 15;
/**
 * The maximum number of lines for failures. It is chosen so that the failures and the table of steps fit into the last
 * 60 lines of a log.
 */
const failureLinesMax = 36;

/** Prints the summary of this process's run and exits. */
export function exitWithSummary(outcomes: readonly Outcome[]): void {
  const { text, exitCode } = summarize(outcomes, { isCi: process.env["CI"] === "true", seconds: process.uptime() });
  console.log(text);
  process.exitCode = exitCode;
}

/**
 * In CI, a step that was skipped or that skipped a test is treated as a failure. Outside CI, the summary only lists the
 * step.
 */
export function summarize(all: readonly Outcome[], run: { readonly isCi: boolean; readonly seconds: number }): Summary {
  const outcomes = run.isCi ? all.map(failIfSkipped) : all;
  const count = (kind: Outcome["kind"]): number => outcomes.filter((outcome) => outcome.kind === kind).length;
  const files = outcomes.flatMap((outcome) => outcome.files);
  const slowest = files
    .toSorted((left, right) => right.seconds - left.seconds)
    .slice(0, slowestFilesMax)
    .map(({ file, seconds }) => `${formatSeconds(seconds)}  ${file}`);
  const skipped = files.flatMap(({ file, skipped }) => skipped.map((title) => `${file} > ${title}`));
  const width = Math.max(...outcomes.map(({ step }) => step.name.length));
  const table = outcomes.map(
    ({ step, kind, seconds, note }) =>
      `${kind.padEnd(8)} ${step.name.padEnd(width)} ${formatSeconds(seconds)}  ${note || step.what}`,
  );
  const failures = outcomes.flatMap((outcome) => outcome.failures);
  const lines = [
    ...section("slowest files", slowest),
    ...section("skipped tests", skipped),
    ...section(`summary (${(run.seconds / 60).toFixed(1)} min)`, table),
    "",
    `${count("passed")} passed, ${count("failed")} failed, ${count("not run")} skipped`,
    ...section("failures", formatFailures(failures, failureLinesMax)),
  ];
  return { text: lines.join("\n"), exitCode: count("failed") === 0 ? 0 : 1 };
}

function failIfSkipped(outcome: Outcome): Outcome {
  if (outcome.kind === "not run") return { ...outcome, kind: "failed", note: `not run: ${outcome.note}` };
  const skipped = outcome.files.flatMap(({ file, skipped }) =>
    skipped.map((title) => ({ title: `${file} > ${title}`, details: ["skipped, which is a failure in CI"] })),
  );
  if (skipped.length === 0) return outcome;
  const note = outcome.note || `skipped tests: ${skipped.length}`;
  return { ...outcome, kind: "failed", note, failures: [...outcome.failures, ...skipped] };
}

function section(heading: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : ["", `── ${heading}`, ...lines];
}

function formatSeconds(seconds: number): string {
  return `${seconds.toFixed(1).padStart(6)} s`;
}
