import type { View } from "../../model/cluster/view.ts";
import type { Volume } from "../../model/cluster/volume.ts";
import { hasNodeVolumes } from "../../model/labels/volume-affinity.ts";
import { getServingService } from "../../model/release/hold.ts";
import type { Service } from "../../model/service/service.ts";
import { getOldCopy, getReservation } from "../../model/volume/copy-state.ts";
import { isDetached } from "./copies.ts";
import { describeMovedCopy, formatUseCommand } from "./hints.ts";
import { findLostSource } from "./move-checks.ts";
import { hasData } from "./replicas.ts";
import { getSlotVolumes, listVolumeSlots } from "./slot-data.ts";

/** The volumes of one slot that the target of a failed move has kept, because the source may have lost them. */
interface FailedMoveCopy {
  readonly kept: readonly [Volume, ...Volume[]];
  /** The names of the slot's other volumes. */
  readonly missing: readonly string[];
}

/** If the replicas use the same volume names, a copy is listed once for each slot. */
export function listFailedMoveCopies(view: View, service: Service): readonly FailedMoveCopy[] {
  if (!hasData(view, service) && !hasNodeVolumes(getServingService(service).spec.TaskTemplate)) return [];
  const isKept = (copy: Volume): boolean =>
    getOldCopy(copy)?.completeAt !== undefined ||
    (getReservation(copy)?.from !== undefined && findLostSource(view, copy) !== undefined);
  const keptCopies = [...view.supersededVolumes()].filter((copy) => isKept(copy) && !isDetached(view, copy));
  return [...Map.groupBy(keptCopies, ({ nodeId }) => nodeId)].flatMap(([nodeId, copies]) =>
    [...new Set([...listVolumeSlots(view, service), ...(service.stoppedSlots ?? [])])].flatMap(
      (slot): FailedMoveCopy[] => {
        const names = getSlotVolumes(view, service, slot, nodeId);
        const [first, ...more] = names.flatMap((name) => copies.filter((copy) => copy.name === name));
        const missing = names.filter((name) => !copies.some((copy) => copy.name === name));
        return first === undefined ? [] : [{ kept: [first, ...more], missing }];
      },
    ),
  );
}

/** The advice is conditional, because the source may be intact and have newer data. */
export function describeFailedMoveCopy({ spec }: Service, { kept, missing }: FailedMoveCopy): string {
  const [first] = kept;
  const data =
    getOldCopy(first)?.completeAt === undefined || missing.length > 0
      ? `the data that a failed move may have left on ${first.hostname}`
      : `the data in ${describeMovedCopy(first)}`;
  const limit = missing.length === 0 ? "" : `, which does not include volume ${missing.join(" or ")}`;
  const steps = `"skein service stop ${spec.Name}", "${formatUseCommand(kept, first.hostname)}" and "skein service start ${spec.Name}"`;
  return `${data}${limit}. If ${spec.Name} is missing data, switch to that copy with ${steps}; the service then no longer sees any data written since the move`;
}
