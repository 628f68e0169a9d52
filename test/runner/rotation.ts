import { type Durations, estimateSeconds } from "./list.ts";
import type { Part } from "./select.ts";

/** One share for each day of the week, so that a nightly run covers every long part within a week. */
export const shareCount = 7;

/** A new part counts as ten minutes until durations.json has its duration. */
const unmeasuredSeconds = 600;

/** Parses the value of `--share`. Monday in UTC is share 1. */
export function parseShare(value: string, now: Date): number {
  if (value === "today") return now.getUTCDay() || shareCount;
  const share = Number(value);
  if (/^\d+$/.test(value) && share >= 1 && share <= shareCount) return share;
  throw new Error(`invalid --share "${value}": use a number from 1 to ${shareCount}, or "today"`);
}

/** Divides the parts into shares of about the same duration, and returns the parts of one share in their order. */
export function selectShare(parts: readonly Part[], share: number, durations: Durations): readonly Part[] {
  const getSeconds = ({ name }: Part): number => estimateSeconds(name, durations) ?? unmeasuredSeconds;
  const totals = Array.from({ length: shareCount }, () => 0);
  const selected = new Set<Part>();
  for (const part of parts.toSorted((left, right) => getSeconds(right) - getSeconds(left))) {
    const shortest = Math.min(...totals);
    const index = totals.indexOf(shortest);
    totals[index] = shortest + getSeconds(part);
    if (index === share - 1) selected.add(part);
  }
  return parts.filter((part) => selected.has(part));
}
