import { live } from "../../data/live.ts";

/** Returns the managers' current time. Relative ranges use this time, because the browser's clock may be wrong. */
export function getClusterTime(): number {
  return Date.now() + live.snapshot().clockOffset;
}
