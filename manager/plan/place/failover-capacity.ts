import type { View } from "../../../model/cluster/view.ts";
import { getVolumeStoreId } from "../../../model/cluster/volume.ts";
import { getServingService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { isAssigned, isLive } from "../../../model/task/task.ts";
import { findService, listCompleteStandbys, type Standby } from "../../../model/volume/standby.ts";
import { findSwitch } from "../../../model/volume/switch.ts";
import { getDemand } from "../../../scheduler/load.ts";
import type { CapacityReservation } from "../index/reserved-capacity.ts";

/**
 * Returns the resources and host ports that replicas need on the nodes with their standby copies. They are reserved from the
 * loss of the replica's node until its task is assigned, because that node's other tasks are rescheduled first.
 */
export function listFailoverReservations(view: View): readonly CapacityReservation[] {
  const reservations = new Map<string, CapacityReservation>();
  for (const standby of view.standbys()) {
    const service = findService(view, standby);
    const nodeId = service && findFailoverNode(view, service, standby);
    if (service === undefined || nodeId === undefined) continue;
    const { TaskTemplate, EndpointSpec } = getServingService(service).spec;
    const { serviceId, slot } = standby;
    reservations.set(`${serviceId}/${slot}`, {
      serviceId,
      slot,
      nodeId,
      demand: getDemand(TaskTemplate, EndpointSpec?.Ports ?? []),
    });
  }
  return [...reservations.values()];
}

function findFailoverNode(view: View, service: Service, standby: Standby): NodeId | undefined {
  const { failover } = service;
  const listLiveTasks = () =>
    [...view.tasksOfService(service.id)].filter((task) => task.slot === standby.slot && isLive(task));
  const running = findSwitch(view, standby.id);
  if (running?.phase === "switching") return running.to;
  if (failover?.standbyId === standby.id && failover.state === "completed")
    return listLiveTasks().some((task) => !isAssigned(task) && task.nodeId === failover.to) ? failover.to : undefined;
  const mayBeUp = (id: NodeId): boolean => (view.node(id)?.status.state ?? "down") !== "down";
  if (standby.retiredAt !== undefined || mayBeUp(standby.from) || listLiveTasks().length === 0) return undefined;
  // If the task did not fit even before the failure, a reservation would take capacity from the tasks that run on the node.
  return listCompleteStandbys(view, service.id, standby.slot)
    .filter(({ taskError }) => taskError === undefined)
    .map(({ to }) => findCurrentNodeId(view, to))
    .find(mayBeUp);
}

/** A host that has rejoined receives tasks before it has reported its standby copies. */
function findCurrentNodeId(view: View, id: NodeId): NodeId {
  const storeId = view.node(id)?.status.state === "ready" ? undefined : view.volumeReport(id)?.storeId;
  if (storeId === undefined) return id;
  return (
    [...view.nodes()].find((node) => node.status.state === "ready" && getVolumeStoreId(node) === storeId)?.id ?? id
  );
}
