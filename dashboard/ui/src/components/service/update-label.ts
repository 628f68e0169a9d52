import type { LiveUpdate } from "../../../../../model/api/live.ts";
import type { HoldPhase } from "../../../../../model/release/hold.ts";
import type { Tone } from "../common.tsx";

const labels: Readonly<Record<HoldPhase | LiveUpdate["state"], readonly [label: string, tone: Tone]>> = {
  updating: ["updating", "busy"],
  paused: ["update paused", "bad"],
  completed: ["updated", "good"],
  rollback_started: ["rolling back", "busy"],
  rollback_paused: ["rollback paused", "bad"],
  rollback_completed: ["rolled back", "busy"],
  release_pending: ["preparing release command", "busy"],
  release_running: ["running release command", "busy"],
  release_unknown: ["release result unknown", "bad"],
  release_failed: ["release command failed", "bad"],
  canary_starting: ["starting canary", "busy"],
  canary_observing: ["observing canary", "busy"],
  canary_ready: ["awaiting promotion", "busy"],
  canary_failed: ["canary failed", "bad"],
};

/**
 * Returns the badge for an update. An update that is waiting for a release command or a promotion is labeled by its
 * phase (`hold`), because its state may be a misleading `paused`.
 */
export function describeUpdate({ state, hold }: LiveUpdate): { readonly label: string; readonly tone: Tone } {
  // Fall back to "updating", because a manager that runs a newer version may report an unknown phase.
  const [label, tone] = labels[hold ?? state] ?? labels.updating;
  return { label, tone };
}
