import type { Instant } from "../../../base/clock.ts";
import { formatClockTime } from "../../ca/renewal.ts";

/** The smallest clock skew that is reported. Certificates are backdated by one hour, so a smaller skew is harmless. */
const minReportedSkewMs = 3_600_000;

/** Describes the skew between two clocks for an error message. Returns undefined if the skew is harmless. */
export function describeClockSkew(managerTime: Instant | undefined, own: Instant): string | undefined {
  if (managerTime === undefined || Math.abs(managerTime - own) < minReportedSkewMs) return undefined;
  return `the clock on this host reads ${formatClockTime(own)}, but the manager's clock reads ${formatClockTime(managerTime)}: correct whichever clock is wrong`;
}
