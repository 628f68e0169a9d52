import type { Instant } from "../../../base/clock.ts";
import { omit } from "../../../base/collections.ts";
import { applyBackupLabelEdit } from "../../../model/backup/held-labels.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import {
  getRequestedService,
  type HeldService,
  type HeldUpdateStatus,
  isCanaryPhase,
  isHeld,
} from "../../../model/release/hold.ts";
import { hasSameReleaseCommand } from "../../../model/release/release-command.ts";
import {
  countRequiredCanaries,
  formatRetryHint,
  hasSameContainer,
  startCanaries,
  startRelease,
  withUpdateStatus,
} from "../../../model/release/transitions.ts";
import { producesSameTasks } from "../../../model/service/canonical-spec.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import { precondition } from "../../../model/shared/error.ts";
import type { Draft } from "../../store/draft.ts";

/*
 * User commands for updates that are on hold. Such an update leaves the replicas unchanged while it waits for its
 * release command, or for the promotion of its canary tasks. See model/release/hold.ts.
 */

/**
 * Returns the initial update status of a new service. If the service has a release command, its tasks wait until that
 * command has succeeded.
 */
export function getInitialUpdateStatus(spec: ServiceSpec, now: Instant): Pick<ConfiguredService, "updateStatus"> {
  if (getServiceSettings(spec).release === undefined) return {};
  return { updateStatus: startRelease(now) };
}

export interface UpdateOptions {
  readonly now: Instant;
  /**
   * Whether the user requested this spec again, for example with a stack deploy. If so, a failed release command or
   * canary is retried.
   */
  readonly isRetry: boolean;
}

/**
 * Puts an update on hold if it must first run a release command or canary tasks. `updated` is the service that would be
 * stored for an ordinary update.
 */
export function holdUpdate(
  draft: Draft,
  before: ConfiguredService,
  updated: ConfiguredService,
  options: UpdateOptions,
): ConfiguredService {
  const next = isHeld(before) ? keepServingSpec(before, updated) : updated;
  const status = isHeld(before) ? continueHold(draft, before, next, options) : startHold(next, options.now);
  if (status === undefined) return next;
  return withUpdateStatus(next, status);
}

function startHold(service: ConfiguredService, now: Instant): HeldUpdateStatus | undefined {
  const { spec, previousSpec } = service;
  const { release, canary } = getServiceSettings(spec);
  if (release === undefined && canary === undefined) return undefined;
  if (release !== undefined && (previousSpec === undefined || !hasSameContainer(previousSpec, spec)))
    return startRelease(now);
  return countRequiredCanaries(service) > 0 ? startCanaries(now) : undefined;
}

/**
 * Keeps `previousSpec` when an unfinished update is changed or replaced. The spec of the unfinished update is not known
 * to work, so rollbacks must not use it. While an update is on hold, restarts also use `previousSpec`.
 */
export function keepServingSpec(before: ConfiguredService, updated: ConfiguredService): ConfiguredService {
  const { previousSpec, previousSpecVersion, previousRegistryAuth } = before;
  const rest = omit(updated, ["previousSpec", "previousSpecVersion", "previousRegistryAuth"]);
  if (previousSpec === undefined || previousSpecVersion === undefined) return rest;
  // Scaling is independent of the unfinished update, so rolling back that update must not undo the scaling.
  const keepsTasks = updated.specVersion === before.specVersion;
  const isScaled = keepsTasks && !isSame(updated.spec.Mode, before.spec.Mode);
  const servingSpec = keepsTasks ? applyBackupLabelEdit(previousSpec, before.spec, updated.spec) : previousSpec;
  return {
    ...rest,
    previousSpec: isScaled ? { ...servingSpec, Mode: updated.spec.Mode } : servingSpec,
    previousSpecVersion,
    ...(previousRegistryAuth !== undefined && { previousRegistryAuth }),
  };
}

function continueHold(
  draft: Draft,
  before: HeldService,
  next: ConfiguredService,
  options: UpdateOptions,
): HeldUpdateStatus | undefined {
  const { now } = options;
  const { updateStatus } = before;
  const hasNewTasks = next.specVersion !== before.specVersion;
  if (hasNewTasks) rejectRestart(before, next.spec);
  const { release } = getServiceSettings(next.spec);
  if (!hasSameContainer(before.spec, next.spec)) return startHold(next, now);
  if (isCanaryPhase(updateStatus.hold)) {
    if (release !== undefined && getServiceSettings(before.spec).release === undefined) return startHold(next, now);
    if (!hasNewTasks) return getRetryStatus(before, options) ?? updateStatus;
    return countRequiredCanaries(next) > 0 ? startCanaries(now) : undefined;
  }
  if (release === undefined || !hasSameReleaseCommand(before.spec, next.spec)) return startHold(next, now);
  const { releaseTaskId, phase } = updateStatus.hold;
  // Replace a release command task that is still waiting to start, because the update may have changed the task's
  // timeout or placement.
  const isPrepared = releaseTaskId !== undefined && draft.task(releaseTaskId)?.desiredState === "ready";
  if (isPrepared && phase === "release_pending") return startRelease(updateStatus.startedAt);
  return getRetryStatus(before, options) ?? updateStatus;
}

/**
 * Returns the update status for retrying a failed release command or canary, or the canary of a failed stack revision.
 * Returns undefined if the update has not failed.
 */
export function getRetryStatus(
  { updateStatus: { hold } }: HeldService,
  { now, isRetry }: UpdateOptions,
): HeldUpdateStatus | undefined {
  if (!isRetry) return undefined;
  if (hold.phase === "release_failed" || hold.phase === "release_unknown") return startRelease(now);
  return hold.phase === "canary_failed" || hold.needsPromotion === true ? startCanaries(now) : undefined;
}

/**
 * Rejects a forced restart while an update is on hold. A restart would replace the old tasks, but those tasks must keep
 * running for as long as the update is on hold.
 */
function rejectRestart({ spec }: HeldService, requested: ServiceSpec): void {
  const { ForceUpdate } = spec.TaskTemplate;
  if (!producesSameTasks(spec, { ...requested, TaskTemplate: { ...requested.TaskTemplate, ForceUpdate } })) return;
  throw precondition(
    `service ${spec.Name} cannot be restarted while its update is paused at the release command or canary stage: finish the update or roll it back first. ` +
      `For details, run: skein service explain ${spec.Name}`,
  );
}

/**
 * Returns the service to store after a manual rollback. If the rollback aborts an update that was on hold, the aborted
 * spec is not saved as `previousSpec`. Otherwise a second rollback would deploy the aborted spec without running its
 * release command or canary tasks.
 */
export function finalizeManualRollback(before: ConfiguredService, rolledBack: ConfiguredService): ConfiguredService {
  const next = rolledBack.specVersion === before.specVersion ? rolledBack : omit(rolledBack, ["automaticRollback"]);
  if (!isHeld(before)) return next;
  return omit(next, ["previousSpec", "previousSpecVersion", "previousRegistryAuth"]);
}

/**
 * Marks unfinished release commands as failed. Call this when the cluster continues from an older state, because such
 * a command may have run since.
 */
export function failUnfinishedReleases(draft: Draft): void {
  for (const service of [...draft.services()].map(getRequestedService).filter(isHeld)) {
    const { spec, updateStatus } = service;
    const { hold } = updateStatus;
    const hasSucceeded =
      hold.releaseTaskId !== undefined && draft.task(hold.releaseTaskId)?.status.state === "complete";
    if (isCanaryPhase(hold) || hold.phase === "release_failed" || hasSucceeded) continue;
    const message = `the release command may already have run, because the cluster was recovered from a state that may be outdated${formatRetryHint(spec)}`;
    draft.put(
      "service",
      withUpdateStatus(service, { ...updateStatus, message, hold: { ...hold, phase: "release_failed" } }),
    );
  }
}
