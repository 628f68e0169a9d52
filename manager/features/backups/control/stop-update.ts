import type { Instant } from "../../../../base/clock.ts";
import type { BackupRun } from "../../../../model/backup/run.ts";
import { backupLabel } from "../../../../model/labels/features/backups.ts";
import { getRequestedService, isCanaryPhase } from "../../../../model/release/hold.ts";
import { isSameImage } from "../../../../model/service/same-image.ts";
import type { UpdateStatus } from "../../../../model/service/service.ts";
import { rollBack } from "../../../plan/apply-actions.ts";
import { rolledBack } from "../../../plan/reconcile/update.ts";
import type { Draft } from "../../../store/draft.ts";
import { hasLiveReplica } from "../../../store/service-rollback.ts";

/**
 * Fails the update that has waited for this failed backup, whatever its failure action is. A paused update would not
 * protect the data, because the task's next restart would use the new image.
 */
export function stopUpdate(draft: Draft, { service: subject, precedes }: BackupRun, now: Instant): void {
  const row = subject && draft.service(subject.id);
  if (row === undefined || row.removedAt !== undefined || precedes?.kind !== "update") return;
  const service = getRequestedService(row);
  const { spec, updateStatus } = service;
  if (precedes.guardedImage === undefined || !isSameImage(spec.TaskTemplate.ContainerSpec.Image, precedes.guardedImage))
    return;
  // After a further change of a paused update, the previous spec has the new image too.
  const hasWayBack = !isSameImage(
    (service.previousSpec ?? spec).TaskTemplate.ContainerSpec.Image,
    precedes.guardedImage,
  );
  // The gate asks for consent only if the image changes, which it does not when a paused update continues.
  const override = hasWayBack && !hasLiveReplica(draft, service, now) ? "--yes" : `${backupLabel.off}=off and --yes`;
  // The error itself can contain the output of a dump command, which must not reach a webhook.
  const cause = `the backup before the new image has failed: for the cause, run "skein backup runs ${spec.Name}"; update again after "skein backup run ${spec.Name}" has succeeded, or with ${override} to do without the backup`;
  const hold = updateStatus?.hold;
  const paused: UpdateStatus = {
    state: "paused",
    startedAt: updateStatus?.startedAt ?? now,
    message: cause,
    failure: { cause },
    ...(hold && { hold: { ...hold, phase: isCanaryPhase(hold) ? "canary_failed" : "release_failed" } }),
  };
  if (hasWayBack) rollBack(draft, service, { kind: "rollBack", message: `${rolledBack}: ${cause}`, paused }, now);
  else draft.put("service", { ...service, updateStatus: paused });
}
