import { omit } from "../../../../../base/collections.ts";
import { formatCopyStatus, isCurrentCopy } from "../../../../../client/volume.ts";
import type { VolumeCopy } from "../../../../../model/api/volume-responses.ts";
import type { BackupStatus } from "../../../../../model/backup/api.ts";
import { getRestoredVolume } from "../../../../../model/volume/move-protocol.ts";

export { getRestoredVolume, isCurrentCopy };

/** Whether the copy holds the volume's current data but is unavailable, for example because its node is down. */
export function isUnavailableCopy(copy: VolumeCopy): boolean {
  return isCurrentCopy(copy) && copy.Availability !== "available" && copy.Content !== "remote";
}

/** Whether tasks wait for a user's choice, because a recovered cluster state lacks the copy's replacement. */
export function isOutdatedCopy(copy: VolumeCopy): boolean {
  return copy.State === "outdated";
}

/** Whether tasks wait until a user selects this copy or another copy. */
export function needsChoice(copy: VolumeCopy): boolean {
  return isOutdatedCopy(copy) || copy.State === "unconfirmed";
}

export function getCopyState(copy: VolumeCopy): readonly ["good" | "busy" | "bad" | "off", string] {
  const label = formatCopyStatus(copy);
  if (isUnavailableCopy(copy) || needsChoice(copy)) return ["bad", label];
  if (label === "reserved" || label === "chosen") return ["busy", label];
  return [label === "in use" ? "good" : "off", label];
}

/**
 * Returns the backup status of the service that backs up this volume. A status with problems takes precedence. The
 * status has the time of the last backup that contains the volume.
 */
export function findBackupStatus(
  { Name, Services }: Pick<VolumeCopy, "Name" | "Services">,
  statuses: readonly BackupStatus[],
): BackupStatus | undefined {
  const matches = statuses.filter(
    ({ Service = "", Volumes, BackedUpVolumes }) =>
      Services.includes(Service) &&
      (Volumes?.some((source) => matchesSource(source, Name)) !== false || BackedUpVolumes.includes(Name)),
  );
  const complete = matches.filter(({ BackedUpVolumes }) => BackedUpVolumes.includes(Name));
  const status = matches.find(({ Problems }) => Problems.length > 0) ?? complete[0] ?? matches[0];
  const LastGoodAt = status?.LastGoodAtByVolume?.[Name];
  return status && { ...omit(status, ["LastGoodAt"]), ...(LastGoodAt !== undefined && { LastGoodAt }) };
}

/** Whether a templated mount source can expand to this volume name. Each `{{...}}` placeholder matches any text. */
export function matchesSource(source: string, name: string): boolean {
  const [first = "", ...rest] = source.split(/\{\{.*?\}\}/);
  const last = rest.pop();
  if (last === undefined) return source === name;
  if (!name.startsWith(first)) return false;
  let position = first.length;
  for (const literal of rest) {
    const index = name.indexOf(literal, position);
    if (index < 0) return false;
    position = index + literal.length;
  }
  return name.slice(position).endsWith(last);
}

export function getCopyKey({ NodeID, Name }: VolumeCopy): string {
  return `${NodeID}/${Name}`;
}

export const volumesPath = "/skein/v1/volumes";
