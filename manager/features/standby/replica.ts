import { precondition, type SkeinError } from "../../../base/error.ts";
import type { NodeId } from "../../../base/id.ts";
import type { View } from "../../../model/cluster/view.ts";
import { volumeId } from "../../../model/cluster/volume.ts";
import { describeMissingCapability, hasCapability } from "../../../model/compat/capabilities.ts";
import { getHostname } from "../../../model/node/description.ts";
import { getServingService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import { getOldCopy, isSuperseded, mayHoldLocalData } from "../../../model/volume/copy-state.ts";
import { type CompleteStandby, isComplete, listCompleteStandbys, type Standby } from "../../../model/volume/standby.ts";
import { getStorageName } from "../../../model/volume/standby-protocol.ts";
import { findLastNode, isNodeLost } from "../../operations/replica.ts";
import { selectRestoreSlot } from "../../operations/slots.ts";
import { getAvailability } from "../../volume/copies.ts";
import { formatVolumeRollbackHint } from "../../volume/hints.ts";
import { findTargetProblem } from "../../volume/move-checks.ts";
import { getSlotVolumes, locateSlotData } from "../../volume/slot-data.ts";

/** The current location of a replica's data. */
export type Source = Pick<Standby, "slot" | "from" | "volumes">;

/** Returns the node with the replica's data, even if that node is lost. */
export function findSource(view: View, service: Service, slot: number): Source | undefined {
  const toSource = (from: NodeId): Source => ({ slot, from, volumes: getSlotVolumes(view, service, slot, from) });
  const located = locateSlotData(view, service, slot);
  if (located !== undefined) return toSource(located);
  const lastNodeId = findLastNode(view, { service: getServingService(service), slot });
  // A service that was deployed again has no last node.
  const nodeIds = lastNodeId === undefined ? [...view.standbys()].map(({ from }) => from) : [lastNodeId];
  const [source, other] = [...new Set(nodeIds)].map(toSource).filter(({ from, volumes }) =>
    volumes.some((name) => {
      const copy = view.volume(volumeId(from, name));
      return copy !== undefined && mayHoldLocalData(copy) && !isSuperseded(copy);
    }),
  );
  return other === undefined ? source : undefined;
}

/** Whether the node is down or removed, or no longer has the volumes. */
export function isSourceLost(view: View, { from, volumes }: Source): boolean {
  const isMissing = (name: string): boolean => {
    const copy = view.volume(volumeId(from, name));
    return copy !== undefined && getAvailability(view, copy) === "missing";
  };
  return isNodeLost(view, from) || volumes.some(isMissing);
}

export function hasSameVolumes(left: Pick<Source, "volumes">, right: Pick<Source, "volumes">): boolean {
  return left.volumes.join() === right.volumes.join();
}

/** Returns the standby that is being refreshed. */
export function findActiveStandby(view: View, { id }: Service, slot: number): Standby | undefined {
  return [...view.standbys()].find((row) => row.serviceId === id && row.slot === slot && row.retiredAt === undefined);
}

/** Returns the copy that a failover would use: the newest copy, and if possible a copy on a node that is ready. */
export function findFailoverCopy(view: View, service: Service, source: Source): CompleteStandby | undefined {
  const copies = listCompleteStandbys(view, service.id, source.slot).filter(
    (standby) => standby.to !== source.from && hasSameVolumes(standby, source),
  );
  return copies.find(({ to }) => !isNodeLost(view, to)) ?? copies[0];
}

/** Returns the reason why the copy of a lost source cannot be used, if an update has changed the service's volumes. */
export function findChangedVolumesProblem(view: View, service: Service, source: Source): string | undefined {
  if (!isSourceLost(view, source) || findFailoverCopy(view, service, source) !== undefined) return undefined;
  const copy = listCompleteStandbys(view, service.id, source.slot).find(({ from }) => from === source.from);
  if (copy === undefined) return undefined;
  const state = `the copy on ${getNodeName(view, copy.to)} has the volumes ${copy.volumes.join(", ")}`;
  return `${state}: ${formatVolumeRollbackHint(service.spec.Name)}, and then fail over`;
}

/** Returns a message if a copy of the replica has been deleted on its node. */
export function describeMissingCopy(view: View, { id }: Service, { slot }: Source): string | undefined {
  const standby = [...view.standbys()]
    .filter(isComplete)
    .find((row) => row.serviceId === id && row.slot === slot && row.isMissing === true);
  return (
    standby &&
    `volume ${getStorageName(standby.id)} with the standby copy was deleted on ${getNodeName(view, standby.to)}`
  );
}

/** Returns the reason why the replica could not switch to a copy on that node. Free capacity is not checked. */
export function findStandbyNodeProblem(view: View, service: Service, source: Source, to: NodeId): string | undefined {
  const problem = findTargetProblem(view, service, { ...source, to }) ?? findVersionProblem(view, to);
  if (problem !== undefined) return problem;
  const hostname = getNodeName(view, to);
  const kept = source.volumes.find((name) => getOldCopy(view.volume(volumeId(to, name)))?.keptFor !== undefined);
  return kept && `volume ${kept} on ${hostname} is kept after a failed move: remove it if its data is not needed`;
}

export function findVersionProblem(view: View, id: NodeId): string | undefined {
  const node = view.node(id);
  if (node === undefined || hasCapability(node, "standby")) return undefined;
  return `${getNodeName(view, id)}: ${describeMissingCapability("standby")}`;
}

/** A removed node's hostname remains in the records of its volumes. */
export function getNodeName(view: View, id: NodeId): string {
  const node = view.node(id);
  return (node ? getHostname(node) : [...view.volumes()].find(({ nodeId }) => nodeId === id)?.hostname) || id;
}

export function createFailoverError({ spec }: Service, cause: string): SkeinError {
  return precondition(`failed to fail over service ${spec.Name}: ${cause}`);
}

/** Returns the replica's data and the copy to switch to. Throws PRECONDITION if there is no copy. */
export function requireFailoverCopy(
  view: View,
  service: Service,
  requestedSlot: number | undefined,
): { readonly source: Source; readonly standby: CompleteStandby } {
  const slot = selectRestoreSlot(view, service, requestedSlot);
  const source = findSource(view, service, slot);
  const standby = source && findFailoverCopy(view, service, source);
  if (source !== undefined && standby !== undefined) return { source, standby };
  const active = findActiveStandby(view, service, slot);
  if (source === undefined)
    throw createFailoverError(service, `no single node has the data of slot ${slot}: see "skein volume ls"`);
  const problem = findChangedVolumesProblem(view, service, source) ?? describeMissingCopy(view, service, source);
  if (problem !== undefined) throw createFailoverError(service, problem);
  if (active === undefined) throw createFailoverError(service, "it has no standby copy (see the label skein.standby)");
  throw createFailoverError(
    service,
    `its first standby copy is not complete${active.error ? `: ${active.error}` : ""}`,
  );
}
