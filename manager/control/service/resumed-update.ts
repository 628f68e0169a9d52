import { isStopped } from "../../../model/labels/stopped.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import { isSameImage } from "../../../model/service/same-image.ts";
import { isUpdatePaused } from "../../../model/service/service.ts";
import type { Draft } from "../../store/draft.ts";
import type { Context } from "../context.ts";

/**
 * Notifies the features of each paused update that a command has continued. Many commands can do that, including a
 * rollback that keeps the image, so this reads only the stored services. `draft` must contain no earlier writes.
 */
export function notifyResumedUpdates(draft: Draft, context: Context): void {
  for (const { table, row: after } of draft.changes()) {
    if (table !== "service" || after === undefined || after.removedAt !== undefined) continue;
    const before = draft.before("service", after.id);
    if (before === undefined || !isUpdatePaused(before) || isUpdatePaused(after) || isStopped(after.spec)) continue;
    const [from = "", to = ""] = [before, after].map(
      (row) => getRequestedService(row).spec.TaskTemplate.ContainerSpec.Image,
    );
    if (!isSameImage(from, to)) continue;
    for (const feature of context.features) feature.onServiceUpdate?.(draft, getRequestedService(before), context);
  }
}
