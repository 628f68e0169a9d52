/** A cause of a failed vitest run: a test, a hook, a file that failed to load, or an unhandled error. */
export interface Failure {
  readonly title: string;
  /** The detail lines, most important first. */
  readonly details: readonly string[];
}

const widthMax = 400;
const detailsMax = 12;

/** Formats the failures in at most `linesMax` lines. The lines are divided among the failures. */
export function formatFailures(failures: readonly Failure[], linesMax: number): readonly string[] {
  const shown = failures.length > linesMax ? failures.slice(0, linesMax - 1) : failures;
  const detailsEach = Math.min(detailsMax, Math.floor(linesMax / Math.max(1, failures.length)) - 1);
  const lines = shown.flatMap(({ title, details }) => [
    title,
    ...details.slice(0, Math.max(0, detailsEach)).map((line) => `    ${line}`),
  ]);
  const more = failures.length - shown.length;
  return [...lines, ...(more > 0 ? [`and ${more} more`] : [])].map(truncateLine);
}

function truncateLine(line: string): string {
  return line.length <= widthMax ? line : `${line.slice(0, widthMax)}…`;
}
