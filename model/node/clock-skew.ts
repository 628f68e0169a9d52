import type { Instant } from "../../base/clock.ts";

/** How a node's clock differs from the clocks of most nodes. */
export interface ClockSkew {
  /** Negative if the clock is behind. */
  readonly aheadMs: number;
  /** The hostname of a node whose clock agrees with most nodes. */
  readonly reference: string;
  readonly since: Instant;
}
