import type { Row } from "../run.ts";

/** Collects rows, and prints each row at once, so that an interrupted run still has results. */
export class Report {
  readonly rows: Row[] = [];

  add(row: Row): void {
    this.rows.push(row);
    console.log(`${process.stdout.isTTY ? "\r\x1b[K" : ""}    ${row.what}: ${row.result}; ${row.details}`);
  }
}

export function formatMs(ms: number): string {
  if (ms >= 1_000) return `${(ms / 1_000).toFixed(1)} s`;
  return `${ms.toFixed(ms < 10 ? 1 : 0)} ms`;
}
