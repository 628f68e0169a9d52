import type { TestLeader } from "../../../plan/scenario/leader.ts";
import { createDraft } from "../../../store/draft.ts";
import { apply } from "../../../store/state.ts";
import { applyClockChange } from "../clock-change.ts";

/** Moves the time as the leader loop does after a jump. A backward jump counts as a correction by default. */
export function jumpClock(world: TestLeader, byMs: number, isCorrection = byMs < 0): void {
  const change = { from: world.now, to: world.now + byMs, isCorrection };
  world.now = change.to;
  for (let isComplete = false; !isComplete; ) {
    const draft = createDraft(world.state);
    isComplete = applyClockChange(draft, change);
    apply(world.state, { index: world.state.index + 1, nowMs: world.now, changes: draft.changes() });
  }
  world.changeLeader();
}
