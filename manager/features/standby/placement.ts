import type { Instant } from "../../../base/clock.ts";
import { omit } from "../../../base/collections.ts";
import { getDeletionTime } from "../../../model/cluster/clock-jump.ts";
import type { View } from "../../../model/cluster/view.ts";
import { volumeId } from "../../../model/cluster/volume.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { getStandbyPolicy } from "../../../model/labels/features/standby.ts";
import { getHostname } from "../../../model/node/description.ts";
import type { Node } from "../../../model/node/node.ts";
import { getServingService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { attractsTasks, getOldCopy, getReservation, getStandbyState } from "../../../model/volume/copy-state.ts";
import {
  findService,
  isComplete,
  isKeptForUser,
  lastCopyRetentionMs,
  type Standby,
  unknownOrigin,
} from "../../../model/volume/standby.ts";
import { findMove } from "../../../model/volume/switch.ts";
import { getConstraints, satisfiesConstraints } from "../../../scheduler/constraint.ts";
import { isNodeLost } from "../../operations/replica.ts";
import { createPlacementCheck } from "../../plan/explain.ts";
import type { IndexedView } from "../../store/reads.ts";
import { getAvailability } from "../../volume/copies.ts";
import { listOldCopiesToKeep } from "../../volume/move-checks.ts";
import { listSlots } from "../../volume/slot-data.ts";
import { maxTargetFailures } from "../../volume/standby-transitions.ts";
import {
  findActiveStandby,
  findRefreshSource,
  findSource,
  findStandbyNodeProblem,
  hasSameVolumes,
  isSourceLost,
  type Source,
} from "./replica.ts";
import { findRejoinedSource } from "./reports.ts";

/* Decides which standbys must exist, on which nodes, and when a copy may be deleted. */

type StandbyChange =
  | { readonly kind: "create"; readonly standby: Omit<Standby, "id" | "meta"> }
  | { readonly kind: "record" | "retire" | "discard" | "drop"; readonly standby: Standby };

/** A reboot of the standby's node is not worth a full copy to another node. */
const downGraceMs = 5 * 60_000;

/** Returns the next changes. Each standby is changed at most once, so the changes may lead to further changes. */
export function listStandbyChanges(view: IndexedView, now: Instant): readonly StandbyChange[] {
  const rejoined = [...view.standbys()].flatMap((standby): StandbyChange[] => {
    const from = getStandbyState(standby) === "installing" ? undefined : findRejoinedSource(view, standby);
    return from === undefined ? [] : [{ kind: "record", standby: { ...standby, from } }];
  });
  if (rejoined.length > 0) return rejoined;
  const placements = view
    .find("service", "trait", "standby")
    .flatMap((service) => listSlots(view, service).flatMap((slot) => placeStandby(view, service, slot, now)));
  if (placements.length > 0) return placements;
  return [...view.standbys()].flatMap((standby) =>
    getStandbyState(standby) === "installing" ? [] : phaseOut(view, standby, now),
  );
}

function placeStandby(view: View, service: Service, slot: number, now: Instant): readonly StandbyChange[] {
  const active = findActiveStandby(view, service, slot);
  const source = findRefreshSource(view, service, slot);
  if (source === undefined || (active && getStandbyState(active) === "installing")) return [];
  if (findMove(view, service.id)?.slot === slot) return [];
  const stack = service.spec.Labels[stackLabel];
  const owner = { serviceId: service.id, slot, ...(stack !== undefined && { stack }) };
  const isCurrent = (standby: Standby): boolean => standby.from === source.from && hasSameVolumes(standby, source);
  if (isSourceLost(view, source)) {
    // A stack that was removed and deployed again during the outage can still use its copies.
    return [...view.standbys()]
      .filter((standby) => isComplete(standby) && isCurrent(standby) && findService(view, standby) === undefined)
      .map((standby) => ({ kind: "retire", standby: { ...omit(standby, ["stack"]), ...owner } }));
  }
  const current = active !== undefined && isCurrent(active) ? active : undefined;
  if (current?.to !== undefined && !shouldRelocate(view, service, { ...current, to: current.to }, now)) return [];
  const choice = chooseNode(view, service, source, current?.to);
  if (current !== undefined && "error" in choice && (current.to === undefined || view.node(current.to) !== undefined))
    return current.to !== undefined || isSame(current.error, choice.error)
      ? []
      : [{ kind: "record", standby: { ...current, ...choice } }];
  return [
    ...(active === undefined ? [] : [{ kind: "retire", standby: active } as const]),
    { kind: "create", standby: { ...owner, ...source, ...choice, wantedSince: current?.wantedSince ?? now } },
  ];
}

function shouldRelocate(view: View, service: Service, standby: Standby & { to: NodeId }, now: Instant): boolean {
  const status = view.node(standby.to)?.status;
  if (status !== undefined && status.state !== "ready") return now - (status.downSince ?? now) >= downGraceMs;
  if ((standby.targetFailures ?? 0) >= maxTargetFailures) return true;
  // The reservation of a failed move ends with its cleanup.
  const isReserved = standby.volumes.some(
    (name) => getReservation(view.volume(volumeId(standby.to, name))) !== undefined,
  );
  return !isReserved && findStandbyNodeProblem(view, service, standby, standby.to) !== undefined;
}

/**
 * Prefers the node that the replica has just left or that has its previous copy, and then the node with the fewest standbys. A node that was lost in
 * a failover comes last, because a switch to it would rename its old copy. A replacement for
 * `previous` is the next node by ID, so that repeated failures try every node.
 */
function chooseNode(
  view: View,
  service: Service,
  source: Source,
  previous: NodeId | undefined,
): { readonly to: NodeId } | { readonly error: string } {
  let check: ReturnType<typeof createPlacementCheck> | undefined;
  const findObstacle = (node: Node): string | undefined => {
    const problem = findStandbyNodeProblem(view, service, source, node.id);
    if (problem !== undefined) return problem;
    if (node.status.state !== "ready") return `node ${getHostname(node)} is not ready`;
    check ??= createPlacementCheck(view, service);
    return check(node).map((reason) => `${getHostname(node)}: ${reason}`)[0];
  };
  const nodes = [...view.nodes()]
    .filter(({ id }) => id !== source.from && id !== previous)
    .sort((left, right) => (left.id < right.id ? -1 : 1));
  const obstacles = nodes.map(findObstacle);
  const candidates = nodes.filter((_, index) => obstacles[index] === undefined).map(({ id }) => id);
  const active = findActiveStandby(view, service, source.slot);
  const rank = (id: NodeId): number => {
    if (previous !== undefined) return Number(id < previous);
    if (listOldCopiesToKeep(view, { ...source, to: id }).length > 0) return Number.MAX_SAFE_INTEGER;
    if (service.move?.slot === source.slot && service.move.from === id) return -1;
    if (active?.from === source.from && active.to === id) return -1;
    return [...view.standbys()].filter(({ to, retiredAt }) => to === id && retiredAt === undefined).length;
  };
  const [to] = candidates.sort((left, right) => rank(left) - rank(right));
  if (to !== undefined) return { to };
  // Constraints are deliberate, so they are named only if they exclude every other node.
  const constraints = getConstraints(getServingService(service).spec.TaskTemplate);
  const allowed = nodes.filter((node) => satisfiesConstraints(constraints, node));
  const relevant = allowed.length > 0 ? allowed.map(findObstacle) : obstacles;
  const reasons = nodes.length === 0 ? ["add a second node to the cluster"] : relevant.slice(0, 3);
  return { error: `no other node can store the standby copy: ${reasons.join("; ")}` };
}

function phaseOut(view: View, standby: Standby, now: Instant): readonly StandbyChange[] {
  const { from, to, retiredAt, cleanedNodes = [] } = standby;
  const service = findService(view, standby);
  const isWanted =
    service !== undefined &&
    getStandbyPolicy(service.spec) !== undefined &&
    listSlots(view, service).includes(standby.slot);
  if (retiredAt === undefined)
    return isWanted && !isSourceForgotten(view, service, standby) ? [] : [{ kind: "retire", standby }];
  const isExpired = now >= getDeletionTime(view.cluster(), retiredAt + lastCopyRetentionMs, retiredAt);
  const isOnRemovedNode = to !== undefined && view.node(to) === undefined;
  // A copy of unknown origin never expires, because no other copy is known to have its data. Its node reports it again.
  if (from === unknownOrigin.from && isComplete(standby))
    return isOnRemovedNode || getStandbyState(standby) === "missing" ? [{ kind: "drop", standby }] : [];
  if (isComplete(standby))
    return isCopyNeeded(view, standby, { isWanted, isExpired }) ? [] : [{ kind: "discard", standby }];
  // The row identifies the files if the host rejoins.
  if (isOnRemovedNode && !cleanedNodes.includes(to) && !isExpired) return [];
  const isClean = (id: NodeId | undefined): boolean =>
    id === undefined || cleanedNodes.includes(id) || view.node(id) === undefined;
  return to === undefined || (isClean(from) && isClean(to)) ? [{ kind: "drop", standby }] : [];
}

/** Whether a user has abandoned the source, and the replica has no other data yet. The copy then becomes a kept copy. */
function isSourceForgotten(view: View, service: Service, { slot, from, volumes }: Standby): boolean {
  const copies = volumes.flatMap((name) => view.volume(volumeId(from, name)) ?? []);
  return isNodeLost(view, from) && !copies.some(attractsTasks) && findSource(view, service, slot) === undefined;
}

function isCopyNeeded(
  view: View,
  standby: Standby,
  { isWanted, isExpired }: { readonly isWanted: boolean; readonly isExpired: boolean },
): boolean {
  const service = findService(view, standby);
  const source = service && findSource(view, service, standby.slot);
  if (service !== undefined && source !== undefined) {
    if (hasSameVolumes(standby, source) && (isSourceLost(view, source) || findMove(view, service.id))) return true;
    // This also applies after a change of the volumes, because only the successor's first refresh can detect a wipe.
    const successor = findActiveStandby(view, service, standby.slot);
    const hasSuccessor = successor !== undefined && isComplete(successor) && getStandbyState(successor) !== "missing";
    if (isWanted && !hasSuccessor && standby.to !== source.from) return true;
  }
  return !isExpired && mayBeLastCopy(view, standby);
}

/** The original may have been lost without a replacement, for example if a user has started over with empty volumes. */
export function mayBeLastCopy(view: View, standby: Standby): boolean {
  const isAccountedFor = (name: string): boolean => {
    const copy = view.volume(volumeId(standby.from, name));
    // Only a move gives an old copy an expiry time. A recovery replaces the data with a backup, which may be older.
    return (
      copy !== undefined && (getOldCopy(copy)?.expiry !== undefined || getAvailability(view, copy) === "available")
    );
  };
  return isKeptForUser(standby) || !standby.volumes.every(isAccountedFor);
}
