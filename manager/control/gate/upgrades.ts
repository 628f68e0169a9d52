import { findBackupTarget } from "../../../model/backup/coverage.ts";
import { hasFailedBackupBeforeUpdate } from "../../../model/backup/image-backups.ts";
import { type Loss, toLossName } from "../../../model/cluster/loss.ts";
import { isDatabaseService } from "../../../model/service/database-service.ts";
import { isSameImage, shortenImage } from "../../../model/service/same-image.ts";
import type { ServiceTransition, Transition } from "./transition.ts";

/** The first failure of a backup before a new image stops the update. Another failure does not, so it needs consent. */
export function listUnprotectedUpgrade(
  { before: view }: Transition,
  { name, before, after }: ServiceTransition,
): readonly Loss[] {
  if (before === undefined || after === undefined) return [];
  const { Image } = after.spec.TaskTemplate.ContainerSpec;
  if (isSameImage(before.spec.TaskTemplate.ContainerSpec.Image, Image) || !isDatabaseService(before.spec)) return [];
  if (findBackupTarget(view, after.spec) === undefined || !hasFailedBackupBeforeUpdate(view, before.id)) return [];
  const Message = `service ${name} may get the image ${shortenImage(Image)} without a backup, because the last backup before a new image has failed: to prevent that, fix the cause, and run "skein backup run ${name}"`;
  return [{ Kind: "backups", Name: toLossName("backups", `${name}+${shortenImage(Image)}`), Service: name, Message }];
}
