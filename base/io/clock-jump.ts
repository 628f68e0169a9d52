import type { Clock } from "../clock.ts";
import { waitCoalesced } from "./coalesced-wait.ts";

const checkIntervalMs = 1_000;
const minJumpMs = 5_000;

/**
 * Calls `onJump` when the wall clock has jumped against the monotonic clock, until the signal aborts. Timers use the
 * monotonic clock, so every timer that waits for a time of day must be recomputed then. A suspended host counts too.
 */
export function watchClockJumps(clock: Clock, signal: AbortSignal, onJump: () => void): void {
  let offset = clock.now() - clock.monotonic();
  const check = (): void => {
    const previous = offset;
    offset = clock.now() - clock.monotonic();
    if (Math.abs(offset - previous) >= minJumpMs) onJump();
    schedule();
  };
  // The wait rejects only when the signal aborts.
  const schedule = (): void => void waitCoalesced(checkIntervalMs, signal).then(check, () => undefined);
  schedule();
}
