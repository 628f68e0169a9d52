import { deliberateDifferences } from "./deliberate.ts";

const section = /(?<=<!-- Generated from test\/differential\/compare\/deliberate\.ts[^\n]*-->\n\n)(\|.*\n)*/;

/** Returns the text of docs/reference/swarm-differences.md with the current table of deliberate differences. */
export function withDeliberateTable(page: string): string {
  if (!section.test(page))
    throw new Error("docs/reference/swarm-differences.md lacks the comment that marks the generated table");
  const header = ["Subject", "Swarm", "Skein", "Reason"];
  const rows = deliberateDifferences.map(({ subject, swarm, skein, reason }) => [subject, swarm, skein, reason]);
  const widths = header.map((title, column) => Math.max(title.length, ...rows.map((row) => row[column]?.length ?? 0)));
  const lines = [header, widths.map((width) => "-".repeat(width)), ...rows].map(
    (cells) => `| ${cells.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join(" | ")} |\n`,
  );
  return page.replace(section, () => lines.join(""));
}
