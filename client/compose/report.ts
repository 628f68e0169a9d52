import { isUnsetVariableWarning } from "./load/interpolate.ts";
import type { Diagnostics, SourceLocation } from "./source-location.ts";

/* Turns the recorded diagnostics into the lines that a user reads. */

export function listWarnings(diagnostics: Diagnostics): readonly string[] {
  return summarizeSeries(groupByCause(diagnostics.warnings, diagnostics));
}

/** The messages that a large project gets for dozens of variables or files. Each pattern captures the variable or file. */
const seriesPatterns: readonly RegExp[] = [
  /: the "(\w+)" variable is not set\. Defaulting to a blank string\.(?! Use)/,
  /: (\S+) is uploaded, and is read-only/,
  /: (\S+) needs no change/,
  /: (\S+) is mounted from the node/,
];
const maxSeriesLines = 3;

/** Shortens a long series to its first warning and the other names, so that the series does not bury other warnings. */
function summarizeSeries(lines: readonly string[]): readonly string[] {
  return seriesPatterns.reduce((remaining, pattern) => {
    const [first, ...others] = remaining.filter((line) => pattern.test(line));
    if (others.length < maxSeriesLines) return remaining;
    const summary = `${first} (the same applies to ${others.map((line) => pattern.exec(line)?.[1]).join(", ")})`;
    return remaining.filter((line) => !others.includes(line)).map((line) => (line === first ? summary : line));
  }, lines);
}

/** The ignored settings share one line. */
export function listNotes(diagnostics: Diagnostics): readonly string[] {
  const settings = [...new Set(diagnostics.harmless.map(({ message }) => message))].sort();
  return [
    ...(settings.length === 0 ? [] : [`these settings have no effect in a stack: ${settings.join(", ")}`]),
    ...summarizeSeries(groupByCause(diagnostics.notes, diagnostics)),
  ];
}

export function listErrors(diagnostics: Diagnostics): readonly string[] {
  return groupByCause(diagnostics.errors, diagnostics);
}

/** Reports a message once if it concerns the same key of several services, or the same variable. */
function groupByCause(texts: readonly string[], { findings }: Diagnostics): readonly string[] {
  const groups = Map.groupBy(new Set(texts), (text) => {
    const finding = findings.get(text);
    if (finding === undefined) return text;
    if (isUnsetVariableWarning(finding.message)) return finding.message;
    const [section, , ...keys] = finding.location.path;
    if (section !== "services") return text;
    return `${keys.filter((key) => typeof key === "string").join(".")} ${finding.message}`;
  });
  return [...groups.values()].map(
    (group) => `${group[0]}${formatRepetitions(group.flatMap((text) => findings.get(text)?.location ?? []))}`,
  );
}

function formatRepetitions(locations: readonly SourceLocation[]): string {
  const [first, ...others] = locations;
  if (first === undefined || others.length === 0) return "";
  const lines = new Set(
    others.map(
      ({ source, path }) => `${source.file === first.source.file ? "" : `${source.file}:`}${source.locate(path).line}`,
    ),
  );
  return ` (also on ${lines.size === 1 ? "line" : "lines"} ${[...lines].join(", ")})`;
}
