import { nanosPerMs } from "./clock.ts";
import { parserLimits } from "./parser-limits.ts";

/** Nanoseconds per duration unit. */
export const nanosPerUnit: Readonly<Record<string, number>> = {
  ns: 1,
  us: 1e3,
  µs: 1e3,
  ms: 1e6,
  s: 1e9,
  m: 60e9,
  h: 3_600e9,
};

/**
 * Parses a Go duration ("1m30s", "1.5h", "-2s", "0") to nanoseconds. Returns undefined if the string is invalid or
 * overflows Go's time.Duration.
 */
export function parseDurationNanos(text: string): number | undefined {
  if (text.length > parserLimits.quantityLengthMax) return undefined;
  const body = text.startsWith("-") || text.startsWith("+") ? text.slice(1) : text;
  if (body === "0") return 0;
  if (!durationRegex.test(body)) return undefined;
  let nanos = 0;
  for (const [, count, unit] of body.matchAll(partRegex)) nanos += Number(count) * (nanosPerUnit[unit ?? ""] ?? 0);
  if (nanos >= 2 ** 63) return undefined;
  return Math.round(text.startsWith("-") ? -nanos : nanos);
}

const partPattern = String.raw`(\d+(?:\.\d*)?|\.\d+)(ns|us|µs|ms|s|m|h)`;
const partRegex = new RegExp(partPattern, "g");
const durationRegex = new RegExp(`^(?:${partPattern})+$`);

/** Parses a duration to milliseconds. Returns undefined if the duration is invalid or negative. */
export function parseDurationMs(text: string | undefined): number | undefined {
  const nanos = text === undefined ? undefined : parseDurationNanos(text);
  return nanos === undefined || nanos < 0 ? undefined : nanos / nanosPerMs;
}

/** Formats milliseconds in whole seconds, rounded up: "5s", "2m40s", "5m". */
export function formatWaitTime(ms: number): string {
  const totalSeconds = Math.ceil(ms / 1000);
  const [minutes, seconds] = [Math.floor(totalSeconds / 60), totalSeconds % 60];
  if (minutes === 0) return `${seconds}s`;
  return seconds === 0 ? `${minutes}m` : `${minutes}m${seconds}s`;
}

/** Formats the age of a copy, rounded down: "40s", "12m", "5h", "3d". */
export function formatAge(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1_000));
  if (seconds < 120) return `${seconds}s`;
  if (seconds < 7_200) return `${Math.floor(seconds / 60)}m`;
  return seconds < 172_800 ? `${Math.floor(seconds / 3_600)}h` : `${Math.floor(seconds / 86_400)}d`;
}

export function formatSeconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)}s`;
}
