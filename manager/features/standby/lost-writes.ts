import type { Instant } from "../../../base/clock.ts";
import type { Problem } from "../../../model/api/live.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { Service } from "../../../model/service/service.ts";
import { getDivergenceTime, getRestoredTime, isPermanentOldCopy } from "../../../model/volume/copy-state.ts";
import { getAvailability } from "../../volume/copies.ts";
import { getSlotVolumes } from "../../volume/slot-data.ts";

/** A user may want to keep the old copy, so its alert must also end without a removal. */
const alertMs = 7 * 24 * 3_600_000;

/** Describes the old copy that the replica's last failover left behind, if its node has returned. */
export function describeLostWrites(view: View, service: Service, slot: number): string | undefined {
  const { failover } = service;
  if (failover?.state !== "completed" || failover.slot !== slot || failover.replacesData === true) return undefined;
  const { from, capturedAt } = failover;
  const copies = getSlotVolumes(view, service, slot, from)
    .flatMap((name) => [...view.volumesNamed(name)])
    .filter(({ nodeId, formerNodeIds }) => nodeId === from || formerNodeIds?.includes(from))
    .filter((copy) => getRestoredTime(copy) === undefined || getDivergenceTime([copy]) !== undefined)
    .filter((copy) => isPermanentOldCopy(copy) && getAvailability(view, copy) === "available");
  const [hostname, names] = [copies[0]?.hostname, copies.map(({ name }) => name)];
  if (hostname === undefined) return undefined;
  return `the old copy of volume ${names.join(", ")} on ${hostname} has any writes after ${new Date(capturedAt).toISOString()} that the failover lost: if they are not needed, run "skein volume rm ${names.join(" ")} --node ${hostname}"`;
}

export function findLostWriteProblems(view: View, service: Service, now: Instant): readonly Problem[] {
  const { id, spec, failover } = service;
  if (failover?.endedAt === undefined || now - failover.endedAt >= alertMs) return [];
  const cause = describeLostWrites(view, service, failover.slot);
  if (cause === undefined) return [];
  return [
    {
      id: `lost-writes/${id}/${failover.slot}`,
      level: "warning",
      about: { kind: "service", id, name: spec.Name },
      volumes: getSlotVolumes(view, service, failover.slot, failover.from),
      title: `The data of ${spec.Name} from before its failover is available again`,
      cause,
      since: failover.endedAt,
      reporter: failover.from,
      command: `skein service explain ${spec.Name}`,
    },
  ];
}
