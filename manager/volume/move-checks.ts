import { never } from "../../base/clock.ts";
import type { View } from "../../model/cluster/view.ts";
import { type Volume, volumeId } from "../../model/cluster/volume.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import { getStandbyPolicy } from "../../model/labels/features/standby.ts";
import { minAvailableLabel } from "../../model/labels/min-available.ts";
import { getServiceSettings } from "../../model/labels/settings.ts";
import { hasNodeVolumes } from "../../model/labels/volume-affinity.ts";
import { getHostname, getNodeName } from "../../model/node/description.ts";
import { isImmediateDrain, type Node } from "../../model/node/node.ts";
import { findBlocker } from "../../model/operation/overlap.ts";
import { getRequestedService, getServingService } from "../../model/release/hold.ts";
import { type ConfiguredService, getMode, type Service } from "../../model/service/service.ts";
import { findSlotLock } from "../../model/service/slot-lock.ts";
import type { NodeId } from "../../model/shared/id.ts";
import { getStorageName } from "../../model/shared/standby-storage.ts";
import { isCommand } from "../../model/task/role.ts";
import { isAssigned, isAvailable, isLive, isTerminal, type Task } from "../../model/task/task.ts";
import {
  attractsTasks,
  getOldCopy,
  getReservation,
  isBehindCopy,
  isPermanentOldCopy,
  mayHoldLocalData,
} from "../../model/volume/copy-state.ts";
import type { VolumeMove } from "../../model/volume/move.ts";
import { movesVolumesOnDrain } from "../../model/volume/move-labels.ts";
import { type CompleteStandby, isKeptForUser, listCompleteStandbys } from "../../model/volume/standby.ts";
import { findSwitch, isMoveActive, type MoveSwitch } from "../../model/volume/switch.ts";
import { getConstraints, satisfiesConstraints } from "../../scheduler/constraint.ts";
import { listCopiedMounts } from "./copied-mounts.ts";
import { findMountingTasks, followsVolumes, getAvailability, isDetached } from "./copies.ts";
import { formatRemoveCopyHint, formatSlotFlag } from "./hints.ts";
import { listHoldingMounts } from "./replicas.ts";
import { findSharingProblem } from "./sharing-services.ts";
import { isSidecar, listSidecarTasks } from "./sidecars.ts";
import { getSlotTasks, getSlotVolumes, locateSlotData } from "./slot-data.ts";

/*
 * The preconditions of a volume move. The leader checks them when the move starts, and again after every Raft commit.
 */

export type MovePlan = Pick<MoveSwitch, "slot" | "volumes" | "from" | "to" | "returnOf">;

/**
 * Whether a task of this slot may start or keep running on its drained node. This is allowed if the slot's volumes are
 * going to be moved off that node.
 */
export function staysDuringDrain(view: View, service: Service, task: Task, node: Node): boolean {
  if (node.spec.Availability !== "drain" || isImmediateDrain(node)) return false;
  if (isMoveActive(view.replica(service.id, task.slot)?.switch)) return true;
  return (
    movesVolumesOnDrain(service.spec) &&
    (hasNodeVolumes(task.spec) || listHoldingMounts(view, service, task.slot, node.id).length > 0)
  );
}

/** Returns the reason why this kind of service cannot be moved, or undefined if it can be moved. */
export function findServiceProblem(service: Service): string | undefined {
  const { spec } = getServingService(service);
  if (getMode(spec.Mode).kind !== "replicated") return "only replicated services can be moved";
  const { requiresAllReplicas } = getServiceSettings(spec);
  if (!followsVolumes(service))
    return "volume affinity is disabled for the service: remove the label skein.volume-affinity";
  return requiresAllReplicas
    ? `label ${minAvailableLabel} does not allow any task to stop: use a lower value`
    : undefined;
}

/**
 * Checks whether the slot's volumes can be copied from their current node, regardless of the destination. Returns the
 * reason if they cannot. `mayShare` selects the other tasks that may keep using a volume.
 */
export function findSourceProblem(
  view: View,
  service: Service,
  plan: Omit<MovePlan, "to">,
  {
    mayShare = (task, name) => isSidecar(view, service, task, name),
    mayChangeVolumes = false,
  }: { readonly mayShare?: (task: Task, name: string) => boolean; readonly mayChangeVolumes?: boolean } = {},
): string | undefined {
  const node = view.node(plan.from);
  if (node === undefined) return "the source node was removed from the swarm";
  const hostname = getHostname(node);
  if (node.status.state === "down" || node.status.state === "disconnected") return `node ${hostname} is down`;
  if (locateSlotData(view, service, plan.slot) !== node.id)
    return `the copy on ${hostname} is no longer the task's current copy (see "skein volume ls")`;
  if (plan.volumes.length === 0) return "the replica has no volume or host directory to copy";
  const change = mayChangeVolumes ? undefined : findVolumeChange(view, service, plan);
  if (change !== undefined) return change;
  for (const name of plan.volumes) {
    const copy = view.volume(volumeId(node.id, name));
    if (copy === undefined || !attractsTasks(copy) || getAvailability(view, copy) === "missing")
      return `volume ${name} does not exist on ${hostname}, or has been abandoned`;
    const users = findMountingTasks(view, copy).filter((task) => !mayShare(task, name));
    if (users.some(({ serviceId, role }) => serviceId === service.id && role.kind === "canary"))
      return `volume ${name} on ${hostname} is also used by a canary task: promote the update or roll it back first`;
    const other = users.find((task) => !belongsToSlot(task, service, plan.slot));
    if (other === undefined) continue;
    if (other.serviceId === service.id && !isCommand(other))
      return `volume ${name} on ${hostname} is also used by another replica: run one replica, or use one volume per slot, such as data-{{.Task.Slot}}`;
    // Name the other service only if it is in the same stack, because the caller may not have access to other stacks.
    const isVisible = other.serviceLabels[stackLabel] === service.spec.Labels[stackLabel];
    const user = isVisible ? `${other.serviceName}.${other.slot || hostname}` : "a service of another stack";
    return `volume ${name} on ${hostname} is also used by ${user}: stop that service first`;
  }
  return findSharingSlot(view, service, plan);
}

function findVolumeChange(
  view: View,
  service: Service,
  { slot, from, volumes }: Omit<MovePlan, "to">,
): string | undefined {
  if (getSlotVolumes(view, service, slot, from).join() !== volumes.join()) return "the service's volumes have changed";
  // A held update can be promoted later, and its tasks would then need volumes that the move has left behind.
  const pendingVolumes = listCopiedMounts(view, getRequestedService(service), slot, from).map(({ name }) => name);
  return [...new Set(pendingVolumes)].sort().join() === volumes.join()
    ? undefined
    : "an unfinished update changes the service's volumes: complete the update or roll it back first";
}

/**
 * Returns an error message if another replica last used the same volume copy. The move would take the data away from
 * that replica, even if the replica is currently stopped.
 */
function findSharingSlot(view: View, service: Service, plan: Omit<MovePlan, "to">): string | undefined {
  const tasks = [...view.tasksOfService(service.id)].filter(({ desiredState }) => desiredState !== "remove");
  for (const slot of new Set(tasks.map((task) => task.slot))) {
    if (slot === plan.slot || view.replica(service.id, slot)?.nodeId !== plan.from) continue;
    const shared = getSlotVolumes(view, service, slot, plan.from).find((name) => plan.volumes.includes(name));
    if (shared !== undefined) return `slots ${plan.slot} and ${slot} share volume ${shared}, so neither can be moved`;
  }
  return undefined;
}

/**
 * Checks whether the destination node can receive the volumes, and returns the reason if it cannot. `moveId` is set
 * once the move has reserved the volume names on that node.
 */
export function findTargetProblem(view: View, service: Service, plan: MovePlan, moveId?: string): string | undefined {
  const node = view.node(plan.to);
  if (node === undefined) return "the target node was removed from the swarm";
  const hostname = getHostname(node);
  if (node.status.state === "down" || node.status.state === "disconnected") return `node ${hostname} is down`;
  // Data returns to its original node even if that node is drained, because the task may be able to run only there.
  if (node.spec.Availability !== "active" && plan.returnOf === undefined)
    return `node ${hostname} has the availability ${node.spec.Availability}`;
  const isExcludedBy = ({ spec }: ConfiguredService) => !satisfiesConstraints(getConstraints(spec.TaskTemplate), node);
  if (isExcludedBy(getRequestedService(service)))
    return `the service's placement constraints exclude ${hostname}: remove the constraint first`;
  if (isExcludedBy(getServingService(service)))
    return `the placement constraints of the version that is still running exclude ${hostname}: complete the unfinished update first, or roll it back and remove the constraint`;
  if (getSlotVolumes(view, service, plan.slot, node.id).join() !== plan.volumes.join())
    return "the names of the service's volumes depend on the node";
  for (const name of plan.volumes) {
    const copy = view.volume(volumeId(node.id, name));
    const subject = `volume ${name} on ${hostname}`;
    if (moveId !== undefined) {
      if (copy !== undefined && getReservation(copy)?.by === moveId && getAvailability(view, copy) !== "missing")
        continue;
      return `${subject} is no longer reserved for this move`;
    }
    if (copy === undefined) continue;
    if (copy.isUnmounted === true) return `the disk of ${subject} is not mounted`;
    if (getReservation(copy) !== undefined)
      return `${subject} is reserved by another move, or is being cleaned up: retry later`;
    if (findMountingTasks(view, copy).length > 0) return `${subject} is in use by a task`;
    const isDisposable =
      getOldCopy(copy)?.expiry !== undefined || (copy.content === "empty" && !mayHoldLocalData(copy));
    const isRenamed =
      isPermanentOldCopy(copy) &&
      (getOldCopy(copy)?.completeAt !== undefined || renamesOldCopies(view, service, plan.slot, node));
    if (!isDisposable && !isRenamed) return `${subject} already exists: ${formatRemoveCopyHint(copy)}`;
  }
  return undefined;
}

/**
 * Whether a switch to this node keeps the node's old copies under new names. Otherwise a cluster with two nodes would
 * have no node for a standby copy after a failover.
 */
function renamesOldCopies(view: View, service: Service, slot: number, node: Node): boolean {
  const hasCopy = listCompleteStandbys(view, service.id, slot).some(({ to }) => to === node.id);
  return hasCopy || getStandbyPolicy(service.spec) !== undefined;
}

/**
 * Returns the volumes whose data on the destination node must be kept. See `getKeptVolumeName`. `capturedAt` is the time
 * of the standby copy that a failover installs. An old copy that a move left behind after that time has newer data.
 */
export function listOldCopiesToKeep(
  view: View,
  { to, volumes, capturedAt = never }: Pick<MovePlan, "to" | "volumes"> & { readonly capturedAt?: number | undefined },
): readonly string[] {
  return volumes.filter((name) => {
    const copy = view.volume(volumeId(to, name));
    const old = getOldCopy(copy);
    const isNewer = old?.expiry !== undefined && old.since > capturedAt;
    return copy !== undefined && (isPermanentOldCopy(copy) || isNewer);
  });
}

/** Returns the move that has reserved the copy, unless its service has started another move since then. */
export function findReservingMove(view: View, copy: Volume): Pick<VolumeMove, "from" | "stoppedAt"> | undefined {
  const id = getReservation(copy)?.by;
  if (id === undefined) return undefined;
  const running = findSwitch(view, id);
  return running?.source === "live" ? running : [...view.services()].find(({ move }) => move?.id === id)?.move;
}

/** Returns the source node of the move that has reserved the copy. */
export function findMoveSource(view: View, reserved: Volume): NodeId | undefined {
  return getReservation(reserved)?.from ?? findReservingMove(view, reserved)?.from;
}

/** Returns all copies of the same reservation. They are kept or deleted together, because a task needs all of them. */
export function listReservedTogether(view: View, copy: Volume): readonly Volume[] {
  if (getReservation(copy)?.from === undefined) return [copy];
  return [...view.volumes()].filter((other) => getReservation(other)?.by === getReservation(copy)?.by);
}

/**
 * Returns the hostname of a current copy that was deleted or has gone back in time, or whose node is down or removed. The copy that a failed move
 * has installed must then stay. The source of that move counts even after a user has abandoned it.
 */
export function findLostSource(view: View, installed: Volume): string | undefined {
  return listReservedTogether(view, installed)
    .map((copy) => findLostSourceOfCopy(view, copy))
    .find((hostname) => hostname !== undefined);
}

function findLostSourceOfCopy(view: View, installed: Volume): string | undefined {
  const isLost = (copy: Volume): boolean =>
    isDetached(view, copy) || isBehindCopy(copy) || view.node(copy.nodeId)?.status.state === "down";
  const lostHost = getReservation(installed)?.lostHost;
  if (lostHost !== undefined) return lostHost;
  const from = findMoveSource(view, installed);
  const source = from === undefined ? undefined : view.volume(volumeId(from, installed.name));
  const copies = [...view.volumesNamed(installed.name)];
  const mayHaveMovedAgain = findReservingMove(view, installed) === undefined && copies.some(mayHoldLocalData);
  if (from !== undefined && source === undefined && !mayHaveMovedAgain) return getNodeName(view, from);
  const lost = copies.filter((copy) => mayHoldLocalData(copy) || copy.nodeId === from).find(isLost);
  // The lost copy may belong to another replica, which must not be offered this data.
  return lost && (source ?? lost).hostname;
}

/** Checks whether an active move can continue, and returns the reason if it cannot. */
export function findMoveProblem(view: View, service: Service, move: MoveSwitch): string | undefined {
  if (service.removedAt !== undefined) return "the service was removed";
  // A sidecar that has started since the replica was stopped would keep reading the old copy.
  const isLocked = ({ serviceId, slot }: Task): boolean =>
    view.service(serviceId)?.holds?.some((lock) => lock.slot === slot && lock.owner === move.id) === true;
  const mayShare = (task: Task, name: string): boolean =>
    isSidecar(view, service, task, name) && (move.phase !== "switching" || isLocked(task));
  return (
    findServiceProblem(service) ??
    findSourceProblem(view, service, move, { mayShare }) ??
    findSharingProblem(view, service, move) ??
    findTargetProblem(view, service, move, move.id)
  );
}

/** Whether the slot may be stopped now, without interfering with another operation or violating `skein.min-available`. */
export function mayStopSlot(view: View, service: Service, { id, slot }: MoveSwitch): boolean {
  return findBlocker(view, service, { kind: "move", slot, id }) === undefined && keepsMinAvailable(view, service, slot);
}

/** Whether stopping the slot leaves as many tasks running as `skein.min-available` requires. */
export function keepsMinAvailable(view: View, service: Service, slot: number): boolean {
  // The task of a slot that was locked in this Raft entry has not been stopped yet.
  const isKept = (task: Task): boolean => isAvailable(task) && findSlotLock(service, task.slot) === undefined;
  const available = [...view.tasksOfService(service.id)].filter(isKept);
  const others = available.filter((task) => task.slot !== slot);
  return others.length === available.length || others.length >= getServiceSettings(service.spec).minAvailable;
}

/**
 * Whether the slot has stopped using the volumes on both nodes of the move. A task on another node does not count: if
 * the replica was recovered from a lost node, its task there never reports that it has stopped.
 */
export function hasSlotStopped(view: View, service: Service, { slot, from, to, volumes }: MoveSwitch): boolean {
  if (listSidecarTasks(view, service, from, volumes).length > 0) return false;
  return getSlotTasks(view, service, slot)
    .filter(({ nodeId }) => nodeId === undefined || nodeId === from || nodeId === to)
    .every((task) => isTerminal(task) || (!isAssigned(task) && !isLive(task)));
}

function belongsToSlot(task: Task, service: Service, slot: number): boolean {
  return task.serviceId === service.id && task.slot === slot;
}

/** Returns the error of a refresh or a move that would lose the files in `copy`, because its source `from` has none. */
export function describeEmptiedVolume(
  view: View,
  service: Service,
  { name, from, copy }: { readonly name: string; readonly from: NodeId; readonly copy: CompleteStandby },
): string {
  const restore = `skein service failover ${service.spec.Name}${formatSlotFlag(service, copy.slot)} --copy ${copy.id}`;
  const discard = isKeptForUser(copy)
    ? `run "skein volume rm ${getStorageName(copy.id)} --node ${getNodeName(view, copy.to)}"`
    : "remove all skein.standby labels, and then add them again";
  return `volume ${name} is now empty on ${getNodeName(view, from)}, but its standby copy has files: to get them back, run "${restore}"; to discard them, ${discard}`;
}
