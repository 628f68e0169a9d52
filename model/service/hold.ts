import type { Instant } from "../../base/clock.ts";
import type { Service } from "./service.ts";

/**
 * Keeps one slot of a replicated service stopped while its volumes are copied or replaced. Holds are stored in the
 * service row and not in the spec, so a deploy does not remove them.
 */
export interface SlotHold {
  /** The ID of the move or backup run that created the hold. */
  readonly owner: string;
  readonly slot: number;
  /** Completes the sentence "the task is stopped for …". */
  readonly reason: string;
  /** When the planner removes the hold. If absent, the hold stays until its owner releases it. */
  readonly until?: Instant;
}

export function findHold({ holds }: Service, slot: number): SlotHold | undefined {
  return holds?.find((hold) => hold.slot === slot);
}

/** Returns the service with only the holds that satisfy `keep`. Returns the same row if nothing changes. */
export function filterHolds(service: Service, keep: (hold: SlotHold) => boolean): Service {
  const { holds = [], ...rest } = service;
  const kept = holds.filter(keep);
  if (kept.length === holds.length) return service;
  return kept.length === 0 ? rest : { ...rest, holds: kept };
}
