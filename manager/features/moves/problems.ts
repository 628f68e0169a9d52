import type { Problem } from "../../../model/api/live.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { Service } from "../../../model/service/service.ts";
import { getOldCopy, getReservation } from "../../../model/volume/copy-state.ts";
import { followsVolumes } from "../../volume/copies.ts";
import { describeFailedMoveCopy, listFailedMoveCopies } from "../../volume/failed-move-copies.ts";

/** Warns about the copies that failed moves have kept. Such a copy may be the only one with the original data. */
export function findKeptCopyProblems(view: View, service: Service): readonly Problem[] {
  if (service.removedAt !== undefined || !followsVolumes(service)) return [];
  const name = service.spec.Name;
  const problems = new Map<string, Problem>();
  for (const copy of listFailedMoveCopies(view, service)) {
    const [{ id, hostname }] = copy.kept;
    const { since = 0, completeAt } = getOldCopy(copy.kept[0]) ?? {};
    // Until its node has checked a reserved copy, only a recorded loss of the source is a reason to warn.
    if (completeAt === undefined && copy.kept.every((volume) => getReservation(volume)?.lostHost === undefined))
      continue;
    const remove = `"skein volume rm ${copy.kept.map((volume) => volume.name).join(" ")} --node ${hostname}"`;
    const cleanup = `If you have not switched, and ${name} is running with all of its data, remove the unused copy with ${remove}`;
    problems.set(id, {
      id: `move-copy/${service.id}/${id}`,
      level: "warning",
      about: { kind: "service", id: service.id, name },
      volumes: copy.kept.map((volume) => volume.name),
      title: `Check the data of ${name} after a failed move`,
      cause: `the service does not use ${describeFailedMoveCopy(service, copy)}. ${cleanup}`,
      since: completeAt ?? since,
      command: "skein volume ls",
    });
  }
  return [...problems.values()];
}
