import type { View } from "../../../model/cluster/view.ts";
import { volumeId } from "../../../model/cluster/volume.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { getHostname } from "../../../model/node/description.ts";
import { getServingService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import { precondition, SkeinError } from "../../../model/shared/error.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { getStorageName } from "../../../model/shared/standby-storage.ts";
import {
  attractsTasks,
  getOldCopy,
  getStandbyState,
  isBehindCopy,
  mayBeMounted,
  mayHoldLocalData,
} from "../../../model/volume/copy-state.ts";
import {
  type CompleteStandby,
  isComplete,
  listCompleteStandbys,
  listStandbyCopies,
  listUnownedStandbys,
  type Standby,
} from "../../../model/volume/standby.ts";
import { isNodeLost, listTasks } from "../../operations/replica.ts";
import { selectRestoreSlot } from "../../operations/slots.ts";
import { isCopied } from "../../volume/copied-mounts.ts";
import { getAvailability, getTemplateNode, getVolumeNames } from "../../volume/copies.ts";
import { formatVolumeRollbackHint } from "../../volume/hints.ts";
import { findTargetProblem } from "../../volume/move-checks.ts";
import { findLastNode, getSlotVolumes, locateSlotData } from "../../volume/slot-data.ts";

/** The current location of a replica's data. */
export type Source = Pick<Standby, "slot" | "from" | "volumes">;

/** Returns the node with the replica's data, even if that node is lost. */
export function findSource(view: View, service: Service, slot: number): Source | undefined {
  const toSource = (from: NodeId): Source => ({ slot, from, volumes: getSlotVolumes(view, service, slot, from) });
  const located = locateSlotData(view, service, slot);
  if (located !== undefined) return toSource(located);
  const lastNodeId = findLastNode(view, { service, slot });
  // A service that was deployed again has no last node.
  const nodeIds = lastNodeId === undefined ? [...view.standbys()].map(({ from }) => from) : [lastNodeId];
  const [source, other] = [...new Set(nodeIds)].map(toSource).filter(({ from, volumes }) =>
    volumes.some((name) => {
      const copy = view.volume(volumeId(from, name));
      return copy !== undefined && mayHoldLocalData(copy) && (mayBeMounted(copy) || isBehindCopy(copy));
    }),
  );
  return other === undefined ? source : undefined;
}

/**
 * Returns the data that refreshes copy. After a change of the service's volumes, these are the previous volumes until a
 * task has started with the new ones, because the update may be stuck while the old task keeps writing.
 */
export function findRefreshSource(view: View, service: Service, slot: number): Source | undefined {
  const source = findSource(view, service, slot);
  if (source === undefined || isSourceLost(view, source)) return source;
  const { from } = source;
  const last = listTasks(view, { service: getServingService(service), slot })
    .filter(({ status }) => status.runningAt !== undefined)
    .sort((left, right) => left.meta.createdAt - right.meta.createdAt)
    .at(-1);
  if (last?.nodeId !== from) return source;
  const volumes = getVolumeNames(last, getTemplateNode(from, view.node(from)))
    .filter((name) => isCopied(view, from, name))
    .sort();
  const copies = volumes.map((name) => view.volume(volumeId(from, name)));
  const isIntact = copies.length > 0 && copies.every((copy) => copy !== undefined && attractsTasks(copy));
  return isIntact && !isSourceLost(view, { ...source, volumes }) ? { ...source, volumes } : source;
}

/** Whether the node is down or removed, or no longer has the volumes with their latest writes. */
export function isSourceLost(view: View, { from, volumes }: Source): boolean {
  const isMissing = (name: string): boolean => {
    const copy = view.volume(volumeId(from, name));
    return copy !== undefined && (getAvailability(view, copy) === "missing" || isBehindCopy(copy));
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

/** Returns the copy that a failover would use: the newest copy, if possible on a node that is ready. */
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
  return copy && describeChangedVolumes(view, service, copy);
}

function describeChangedVolumes(view: View, service: Service, copy: CompleteStandby): string {
  const state = `the copy on ${getNodeName(view, copy.to)} has the volumes ${copy.volumes.join(", ")}`;
  return `${state}: ${formatVolumeRollbackHint(service.spec.Name)}, and then fail over`;
}

/** Returns a message if a copy of the replica has been deleted on its node, or is needed and on a removed node. */
export function describeMissingCopy(view: View, { id }: Service, source: Source): string | undefined {
  const copies = [...view.standbys()]
    .filter(isComplete)
    .filter((row) => row.serviceId === id && row.slot === source.slot);
  const deleted = copies.find((copy) => getStandbyState(copy) === "missing");
  if (deleted !== undefined)
    return `volume ${getStorageName(deleted.id)} with the standby copy was deleted on ${getNodeName(view, deleted.to)}`;
  return isSourceLost(view, source) && copies.some(({ to }) => view.node(to) === undefined)
    ? "the node with the standby copy was removed from the swarm: rejoin that host"
    : undefined;
}

/** Returns the copies of the source's volumes that a user may select, newest copy first. */
export function listSelectableCopies(view: View, service: Service, source: Source): readonly CompleteStandby[] {
  return [
    ...listCompleteStandbys(view, service.id, source.slot).filter((standby) => hasSameVolumes(standby, source)),
    ...listUnownedStandbys(view, source.volumes, service.spec.Labels[stackLabel]),
  ].sort((left, right) => right.capturedAt - left.capturedAt);
}

/** Returns the reason why the replica could not switch to a copy on that node. Free capacity is not checked. */
export function findStandbyNodeProblem(view: View, service: Service, source: Source, to: NodeId): string | undefined {
  const problem = findTargetProblem(view, service, { ...source, to });
  if (problem !== undefined) return problem;
  const hostname = getNodeName(view, to);
  const kept = source.volumes.find((name) => getOldCopy(view.volume(volumeId(to, name)))?.keptFor !== undefined);
  return kept && `volume ${kept} on ${hostname} is kept after a failed move: remove it if its data is not needed`;
}

/** A removed node's hostname remains in the records of its volumes. */
export function getNodeName(view: View, id: NodeId): string {
  const node = view.node(id);
  return (node ? getHostname(node) : [...view.volumes()].find(({ nodeId }) => nodeId === id)?.hostname) || id;
}

export function createFailoverError({ spec }: Service, cause: string): SkeinError {
  return precondition(`failed to fail over service ${spec.Name}: ${cause}`);
}

export interface FailoverPlan {
  readonly source: Source;
  readonly standby: CompleteStandby;
  /** See `Failover`. */
  readonly replacesData?: true;
}

function requireSelectedCopy(view: View, service: Service, slot: number, id: string): FailoverPlan {
  const standby = listStandbyCopies(view).find((copy) => copy.id === id);
  if (standby === undefined) throw new SkeinError("NOT_FOUND", { kind: "standby copy", name: id });
  // A replica without data gets the copy in place.
  const source = findSource(view, service, slot) ?? {
    slot,
    from: standby.to,
    volumes: getSlotVolumes(view, service, slot, standby.to),
  };
  if (listSelectableCopies(view, service, source).some((copy) => copy.id === id))
    return { source, standby, replacesData: true };
  if (standby.serviceId === service.id && standby.slot === slot)
    throw createFailoverError(service, describeChangedVolumes(view, service, standby));
  throw createFailoverError(
    service,
    `copy ${id} belongs to another replica or has other volumes: see "skein volume ls"`,
  );
}

/** Returns the replica's data and the copy to switch to. Throws PRECONDITION if there is no copy. */
export function requireFailoverCopy(
  view: View,
  service: Service,
  requestedSlot: number | undefined,
  selectedId?: string,
): FailoverPlan {
  const slot = selectRestoreSlot(view, service, requestedSlot);
  if (selectedId !== undefined) return requireSelectedCopy(view, service, slot, selectedId);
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
