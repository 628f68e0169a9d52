import { setImmediate } from "node:timers/promises";
import type { Pausable } from "../pausable.ts";

const sliceMs = 10;

interface SliceOptions {
  /** Returns monotonic milliseconds. */
  readonly now?: () => number;
  /** Called after each pause. It throws to abandon the computation, for example because its input has changed. */
  readonly onResume?: () => void;
}

/** Runs the computation, and lets the event loop handle timers and I/O after each slice. A short one is never paused. */
export async function runInSlices<Result>(
  work: Pausable<Result>,
  { now = () => performance.now(), onResume }: SliceOptions = {},
): Promise<Result> {
  for (let pauseAt = now() + sliceMs; ; ) {
    const step = work.next();
    if (step.done === true) return step.value;
    if (now() < pauseAt) continue;
    await setImmediate();
    onResume?.();
    pauseAt = now() + sliceMs;
  }
}
