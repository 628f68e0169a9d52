import type { Instant } from "../../../base/clock.ts";
import { isStopped } from "../../../model/labels/stopped.ts";
import { switchLabel } from "../../../model/labels/takeover.ts";
import { isHeld } from "../../../model/release/hold.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import { keepServingSpec } from "./held-update.ts";

/**
 * Makes a change that replaces no tasks, such as scaling or a new label, part of an unfinished rolling update. The
 * rollback target would otherwise become the spec that is still being rolled out, and that may be broken.
 */
export function joinUnfinishedUpdate(
  before: ConfiguredService,
  next: ConfiguredService,
  now: Instant,
): ConfiguredService {
  const { specVersion, previousSpecVersion = specVersion, previousSpec, spec } = before;
  const state = before.updateStatus?.state;
  const isUnfinished = (state === "updating" || state === "paused") && previousSpecVersion !== specVersion;
  if (!isUnfinished || next.specVersion !== specVersion || isHeld(before) || isHeld(next)) return next;
  // The temporary specs of `skein takeover` must not remain as the rollback target.
  const isTakeover = [previousSpec, spec].some((item) => item?.Labels[switchLabel] !== undefined);
  if (isTakeover || isStopped(next.spec)) return next;
  const joined = keepServingSpec(before, next);
  if (state === "paused") return joined;
  // The planner starts an update only for outdated tasks, but the last new task must still be monitored. The start time
  // changes, because clients ignore the result of an update that started before their request.
  return { ...joined, updateStatus: { state, startedAt: now, message: "update in progress" } };
}
