import { formatWaitTime } from "../../../base/duration.ts";
import type { Node } from "../../../model/node/node.ts";
import { getNodeName, type Report } from "./report.ts";

export interface ClockReading {
  readonly node: Node;
  /** The clock's offset from the leader's clock. The measurement error is at most `errorMs`. */
  readonly aheadMs: number;
  readonly errorMs: number;
}

const toleranceMs = 2_000;
const fix = "synchronize the clock, for example with `timedatectl set-ntp true`";

/**
 * Compares all clocks with the median clock rather than with the leader, because the leader's own clock may be wrong.
 */
export function checkClocks(readings: readonly ClockReading[], report: Report): void {
  const sortedReadings = readings.toSorted((left, right) => left.aheadMs - right.aheadMs);
  const middleReadings = sortedReadings.slice(
    Math.floor((sortedReadings.length - 1) / 2),
    Math.floor(sortedReadings.length / 2) + 1,
  );
  const [median] = middleReadings.sort((left, right) => Math.abs(left.aheadMs) - Math.abs(right.aheadMs));
  if (median === undefined) return;
  for (const { node, aheadMs, errorMs } of readings) {
    const skewMs = Math.abs(aheadMs - median.aheadMs);
    const direction = aheadMs > median.aheadMs ? "ahead of" : "behind";
    const cause = `its clock is ${formatWaitTime(Math.round(skewMs / 1_000) * 1_000)} ${direction} ${getNodeName(median.node)}'s`;
    report.add("clock", [node], skewMs > toleranceMs + errorMs + median.errorMs ? { cause, fix } : undefined);
  }
}
