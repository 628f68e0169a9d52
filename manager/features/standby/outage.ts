import type { Instant } from "../../../base/clock.ts";
import { formatAge } from "../../../base/duration.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getHostname } from "../../../model/node/description.ts";
import { listCompleteStandbys } from "../../../model/volume/standby.ts";
import { createPlacementCheck } from "../../plan/explain.ts";
import type { ReplicaOnNode } from "../../plan/outage.ts";
import { listFailoverReservations } from "../../plan/place/failover-capacity.ts";

/** Names the standby copy that a failover could use after the replica's node has failed. */
export function explainOutage(view: View, { service, slot, nodeId }: ReplicaOnNode, now: Instant): readonly string[] {
  const standby = listCompleteStandbys(view, service.id, slot).find(({ to }) => to !== nodeId);
  const node = standby && view.node(standby.to);
  if (standby === undefined || node === undefined) return [];
  const otherReservations = listFailoverReservations(view).filter(
    (reservation) => reservation.serviceId !== service.id || reservation.slot !== slot,
  );
  const [obstacle = standby.taskError] = createPlacementCheck(view, service, otherReservations, "all")(node);
  const copy = `${getHostname(node)} has a standby copy (${formatAge(now - standby.capturedAt)} old)`;
  return [obstacle === undefined ? copy : `${copy}, but could not run the task: ${obstacle}`];
}
