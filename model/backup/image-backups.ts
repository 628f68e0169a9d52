import type { View } from "../cluster/view.ts";
import { isSameImage } from "../service/same-image.ts";
import type { ServiceSpec } from "../service/spec.ts";
import type { ServiceId } from "../shared/id.ts";
import { cancelledError } from "./run.ts";

/** Whether a replica's backup before a new image has failed, and no backup of that replica has succeeded since. */
export function hasFailedBackupBeforeUpdate(view: Pick<View, "backupRuns" | "backupSchedule">, id: ServiceId): boolean {
  const slots = view.backupSchedule(id)?.slots ?? {};
  return [...view.backupRuns()].some(({ service, slot, state, error, precedes, meta }) => {
    if (service?.id !== id || precedes?.kind !== "update" || state !== "failed" || error === cancelledError)
      return false;
    return slots[slot]?.failures?.backup !== undefined && (slots[slot].lastGoodAt ?? 0) <= meta.createdAt;
  });
}

/** Returns the end of a rollback's message, which names each replica's last backup with the older image, or "". */
export function offerBackups(view: Pick<View, "backupRuns">, { Name, Mode }: ServiceSpec, olderImage: string): string {
  const runs = [...view.backupRuns()]
    .filter(({ kind, state, service }) => kind === "backup" && state === "complete" && service?.name === Name)
    .filter(({ image }) => image !== undefined && isSameImage(image, olderImage))
    .sort((left, right) => left.number - right.number);
  const newest = [...new Map(runs.map((run) => [run.slot, run])).values()];
  const [first] = newest;
  if (first === undefined) return "";
  const hasSlots = (Mode.Replicated?.Replicas ?? 1) > 1;
  const commands = newest.map(
    ({ id, slot }) => `"skein backup restore ${hasSlots ? `--slot ${slot} ` : ""}--backup ${id} ${Name}"`,
  );
  const time = new Date(first.startedAt ?? first.meta.createdAt).toISOString();
  return `; to return to that image with its data from ${time}, roll back with --yes, and then run ${commands.join(" and ")}`;
}
