import type { View } from "../../../model/cluster/view.ts";
import { getServingService } from "../../../model/release/hold.ts";
import { getMode, type Service } from "../../../model/service/service.ts";
import { compareSlotsOf } from "../../../model/service/slot-order.ts";
import { listSlots } from "../../operations/slots.ts";
import { pinsReplicas } from "../../volume/replicas.ts";

/**
 * Records the current slots of a service with volumes, before a change of its replica count. If the slot numbers have a
 * gap, an added replica gets a lower number than a replica with data, and must still be the first to be removed.
 */
export function withSlotOrder<Row extends Service>(view: View, service: Row): Row {
  const { spec } = getServingService(service);
  const mode = getMode(spec.Mode);
  if (mode.kind !== "replicated" || mode.replicas === 0 || !pinsReplicas(view, service)) return service;
  const current = listSlots(view, service).toSorted(compareSlotsOf(service));
  const stoppedSlots = [...new Set([...current, ...(service.stoppedSlots ?? [])])];
  const isDefaultOrder = stoppedSlots.every((slot, position) => slot === position + 1);
  return isDefaultOrder && service.stoppedSlots === undefined ? service : { ...service, stoppedSlots };
}
