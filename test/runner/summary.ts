import { formatFailures } from "../failures/failure.ts";
import type { Outcome } from "./step.ts";

interface Summary {
  readonly text: string;
  readonly exitCode: number;
}

interface Run {
  readonly isCi: boolean;
  readonly seconds: number;
  /** The needs of the selected tests that this host does not meet. */
  readonly lacks?: readonly string[];
}

const namesMax = 6;
const slowestFilesMax = 15;
/**
 * The maximum number of lines for failures. It is chosen so that the failures and the table of steps fit into the last
 * 60 lines of a log.
 */
const failureLinesMax = 36;

/** Prints the summary of this process's run and exits. */
export function exitWithSummary(outcomes: readonly Outcome[], lacks: readonly string[]): void {
  const { text, exitCode } = summarize(outcomes, {
    isCi: process.env["CI"] === "true",
    seconds: process.uptime(),
    lacks,
  });
  console.log(text);
  process.exitCode = exitCode;
}

/**
 * In CI, a step that was skipped or that skipped a test is treated as a failure. Outside CI, the summary only reports
 * the omissions.
 */
export function summarize(all: readonly Outcome[], run: Run): Summary {
  const outcomes = run.isCi ? all.map(failIfSkipped) : all;
  const count = (kind: Outcome["kind"]): number => outcomes.filter((outcome) => outcome.kind === kind).length;
  const files = outcomes.flatMap((outcome) => outcome.files);
  const slowest = files
    .toSorted((left, right) => right.seconds - left.seconds)
    .slice(0, slowestFilesMax)
    .map(({ file, seconds }) => `${formatSeconds(seconds)}  ${file}`);
  const width = Math.max(...outcomes.map(({ step }) => step.name.length));
  const table = outcomes.map(
    ({ step, kind, seconds, note }) =>
      `${kind.padEnd(8)} ${step.name.padEnd(width)} ${formatSeconds(seconds)}  ${note || step.what}`,
  );
  const failures = outcomes.flatMap((outcome) => outcome.failures);
  const lines = [
    ...section("slowest files", slowest),
    ...section(`summary (${(run.seconds / 60).toFixed(1)} min)`, table),
    "",
    ...formatOmissions(all, run),
    `${count("passed")} passed, ${count("failed")} failed, ${count("not run")} skipped`,
    ...section("failures", formatFailures(failures, failureLinesMax)),
  ];
  return { text: lines.join("\n"), exitCode: count("failed") === 0 ? 0 : 1 };
}

/** Returns one line about everything that did not run, or no line if everything ran. */
function formatOmissions(outcomes: readonly Outcome[], { lacks = [] }: Run): readonly string[] {
  const formatNames = (names: readonly string[], noun: string): string =>
    names.length > namesMax ? `${names.length} ${noun}` : names.join(", ");
  const parts = outcomes.filter(({ kind }) => kind === "not run").map(({ step }) => step.name);
  const omittedFiles = outcomes.flatMap(({ step }) => step.omittedFiles ?? []);
  const partialFiles = outcomes.flatMap(({ files }) => files).filter(({ skipped }) => skipped.length > 0);
  const tests = partialFiles.flatMap(({ skipped }) => skipped).length;
  const where = formatNames(
    partialFiles.map(({ file }) => file),
    "files",
  );
  const items = [
    formatNames(parts, "parts"),
    formatNames(omittedFiles, "test files"),
    tests === 0 ? "" : `${tests} of the tests in ${where}`,
  ].filter((item) => item !== "");
  const reason = lacks.length === 0 ? "" : ` Missing on this host: ${lacks.join(", ")}.`;
  return items.length === 0 ? [] : [`Left out: ${items.join("; ")}.${reason}`];
}

function failIfSkipped(outcome: Outcome): Outcome {
  if (outcome.kind === "not run") return { ...outcome, kind: "failed", note: `not run: ${outcome.note}` };
  const skipped = [
    ...(outcome.step.omittedFiles ?? []),
    ...outcome.files.flatMap(({ file, skipped }) => skipped.map((title) => `${file} > ${title}`)),
  ].map((title) => ({ title, details: ["skipped, which is a failure in CI"] }));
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
