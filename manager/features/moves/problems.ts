import type { Problem } from "../../../model/api/live.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { Service } from "../../../model/service/service.ts";
import { followsVolumes } from "../../volume/copies.ts";
import { describeFailedMoveCopy, listFailedMoveCopies } from "../../volume/failed-move-copies.ts";
import { getSlotTasks } from "../../volume/slot-data.ts";

/** Warns if a task has started without the copy that a failed move has kept. That copy may be the only original. */
export function findKeptCopyProblems(view: View, service: Service): readonly Problem[] {
  if (!followsVolumes(service)) return [];
  const name = service.spec.Name;
  const problems = new Map<string, Problem>();
  for (const copy of listFailedMoveCopies(view, service)) {
    const [{ id, hostname, reservedBy, supersededAt = 0, copiedAt: since = supersededAt }] = copy.kept;
    // Until its node has checked a reserved copy, only a recorded loss of the source is a reason to warn.
    if (reservedBy !== undefined && copy.kept.every(({ lostSource }) => lostSource === undefined)) continue;
    const tasks = getSlotTasks(view, service, copy.slot);
    // The error of a waiting task already offers the copy.
    if (!tasks.some(({ meta, status }) => meta.createdAt >= since && status.runningAt !== undefined)) continue;
    const remove = `run "docker volume rm ${copy.kept.map((volume) => volume.name).join(" ")}" on ${hostname}`;
    problems.set(id, {
      id: `move-copy/${service.id}/${id}`,
      level: "warning",
      about: { kind: "service", id: service.id, name },
      title: `Check the data of ${name} after a failed move`,
      cause: `the service does not use ${describeFailedMoveCopy(service, copy)}; if its data is complete, ${remove}`,
      since,
      command: "skein volume ls",
    });
  }
  return [...problems.values()];
}
