import { CliError } from "../client/error.ts";
import { parseDuration } from "../client/text/duration.ts";

/** Converts a `--since` or `--until` timestamp or relative duration to Unix seconds for the API. */
export function parseSinceFlag(input: string, now: number, flagName = "since"): string {
  if (/^\d+(\.\d+)?$/.test(input)) return input;
  const time = /^\d{4}-/.test(input) ? Date.parse(input) : now - parseAgeMs(input);
  if (Number.isNaN(time)) throw new CliError(`invalid value for "${flagName}": ${input}`);
  return (time / 1_000).toFixed(9);
}

/** Extends Go's durations with a leading number of days, as in "2d" or "1d12h". */
function parseAgeMs(input: string): number {
  const [, days = "0", rest = input] = /^(\d+(?:\.\d+)?)d(\d.*|)$/.exec(input) ?? [];
  return Number(days) * 86_400_000 + (rest === "" && input !== "" ? 0 : parseDuration(rest) / 1e6);
}
