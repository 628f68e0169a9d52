/**
 * Prints rows as a table, with their keys as headers. The first column is left-aligned and the others are
 * right-aligned.
 */
export function printTable(rows: readonly Readonly<Record<string, string>>[]): void {
  const [first] = rows;
  if (first === undefined) return;
  const names = Object.keys(first);
  const widths = names.map((name) => Math.max(name.length, ...rows.map((row) => (row[name] ?? "").length)));
  const line = (cells: readonly string[]): string =>
    cells.map((cell, at) => (at === 0 ? cell.padEnd(widths[at] ?? 0) : cell.padStart(widths[at] ?? 0))).join("  ");
  for (const cells of [names, ...rows.map((row) => names.map((name) => row[name] ?? ""))]) console.log(line(cells));
}
