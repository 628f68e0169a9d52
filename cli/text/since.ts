import { CliFailure } from "../failure.ts";
import { parseDuration } from "./duration.ts";

/** Converts a `--since` timestamp or relative duration to Unix seconds for the API. */
export function sinceText(given: string, now: number): string {
  if (/^\d+(\.\d+)?$/.test(given)) return given;
  const time = /^\d{4}-/.test(given) ? Date.parse(given) : now - parseDuration(given) / 1e6;
  if (Number.isNaN(time)) throw new CliFailure(`invalid value for "since": ${given}`);
  return (time / 1_000).toFixed(9);
}
