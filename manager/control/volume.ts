import type { Instant } from "../../base/clock.ts";
import type { Command, CommandResult } from "../../model/cluster/command.ts";
import { newMeta } from "../../model/cluster/meta.ts";
import { type Volume, volumeId } from "../../model/cluster/volume.ts";
import { getHostname } from "../../model/node/description.ts";
import type { Node } from "../../model/node/node.ts";
import { getServingService } from "../../model/release/hold.ts";
import type { Service } from "../../model/service/service.ts";
import { precondition, SkeinError } from "../../model/shared/error.ts";
import { describeReservedCopy } from "../../model/shared/reserved-volume.ts";
import { isPreviewService } from "../../model/stack/preview.ts";
import { isAssigned, isDesiredAlive, isLive, markAbandoned, type Task } from "../../model/task/task.ts";
import {
  attractsTasks,
  getReservation,
  getSuccessorHost,
  isChosenEmpty,
  isDeletedCopy,
  isOutdatedCopy,
  mayHoldLocalData,
} from "../../model/volume/copy-state.ts";
import { getDecisionTime } from "../../model/volume/mark.ts";
import { getRestoredVolume } from "../../model/volume/move-protocol.ts";
import { getConstraints, satisfiesConstraints } from "../../scheduler/constraint.ts";
import {
  listSeparateReplicas,
  redirectSharingReplicas,
  redirectSwitchedReplicas,
  setVolumeNode,
} from "../operations/shared-copies.ts";
import type { Draft } from "../store/draft.ts";
import { createUserLookup, findMountingTasks, followsVolumes, inferCopies, isDetached } from "../volume/copies.ts";
import { describeFailedMoveCopy, listFailedMoveCopies } from "../volume/failed-move-copies.ts";
import { VolumeLocator } from "../volume/locator.ts";
import { describeNewerStandby, describeStandbyOf, findRecoveryHint, isFailingOver } from "../volume/recovery.ts";
import { findReplacements } from "../volume/replica-copies.ts";
import { applyCopyEvent } from "../volume/transitions.ts";
import { done, requireRow } from "./check.ts";
import type { Context } from "./context.ts";
import { hasMembers } from "./reset-member.ts";
import { storeInventory } from "./volume-report.ts";

export function reportVolumes(
  draft: Draft,
  { nodeId, inventory }: Command & { kind: "reportVolumes" },
  { now }: Context,
): CommandResult {
  const node = draft.node(nodeId);
  if (node !== undefined) storeInventory(draft, node, inventory, now);
  return done;
}

/** Selects the copy of a volume on one node as the copy to use, and abandons the copies that compete with it. */
export function useVolume(draft: Draft, command: Command & { kind: "useVolume" }, { now }: Context): CommandResult {
  const { name, allowEmpty } = command;
  const node = requireRow(draft, "node", command.nodeId);
  const hostname = getHostname(node);
  const known = requireCopies(draft, name);
  const isUnknown = ({ id, nodeId }: Volume): boolean => nodeId !== node.id && !known.some((copy) => copy.id === id);
  const copies = [...known, ...listUpcomingCopies(draft, name, now).filter(isUnknown)];
  const nodeCopy = copies.find(({ nodeId }) => nodeId === node.id);
  const existingCopy = nodeCopy === undefined || isDetached(draft, nodeCopy) ? undefined : nodeCopy;
  if (getReservation(existingCopy) !== undefined) throw precondition(describeReservedCopy(name, hostname));
  // The failover would make its own copy current too.
  if (isFailingOver(draft, name))
    throw precondition(`a failover is switching volume ${name} to a standby copy: retry when it has ended`);
  if (
    existingCopy !== undefined &&
    getRestoredVolume(name) !== undefined &&
    createUserLookup(draft)(existingCopy).length === 0
  )
    throw precondition(
      `no service mounts volume ${name}: to return to its data, run "skein volume revert ${name} --node ${hostname}"`,
    );
  if (!allowEmpty && (existingCopy === undefined || existingCopy.content === "empty")) {
    const fix = "copy the data there first, or add --empty to start with an empty volume";
    const standby = describeStandbyOf(draft, name, ({ to }) => to === node.id);
    throw precondition(standby ?? `volume ${name} has no data on ${hostname}: ${fix}`);
  }
  // Do not abandon a copy if the service that mounts it has constraints that exclude the chosen node.
  const isExcludedFromNode = (task: Task): boolean => {
    const service = draft.service(task.serviceId);
    return (
      service !== undefined && !satisfiesConstraints(getConstraints(getServingService(service).spec.TaskTemplate), node)
    );
  };
  const { rivals, kept = [] } = selectRivals(draft, { name, node, copies });
  const otherCopies = rivals.filter((copy) => !findMountingTasks(draft, copy).some(isExcludedFromNode));
  const decidedAt = getDecisionTime(copies, now);
  const warnings = otherCopies.flatMap((copy) => abandonCopy(draft, copy, { decidedAt, successor: hostname }, now));
  for (const copy of otherCopies) {
    redirectSharingReplicas(draft, copy, node.id);
    redirectSwitchedReplicas(draft, copy, node.id);
  }
  const storeId = draft.volumeReport(node.id)?.storeId;
  const created = { id: volumeId(node.id, name), meta: newMeta(now), name, nodeId: node.id, hostname };
  const chosenCopy: Volume = existingCopy ?? {
    ...created,
    content: "empty",
    state: { kind: "current" },
    ...(storeId !== undefined && { storeId }),
  };
  const isRunning = findMountingTasks(draft, chosenCopy).some(({ status }) => status.state === "running");
  const replaced = otherCopies.filter(({ content }) => content === "data" || content === "mounted");
  applyCopyEvent(draft, chosenCopy, { kind: "choose", isRunning, replaced, decidedAt });
  const keptWarnings = kept.map((copy) => `volume ${name} on ${copy.hostname} stays in use by another replica`);
  const newer = describeNewerStandby(draft, chosenCopy, { isSelected: true });
  return {
    id: chosenCopy.id,
    warnings: [...warnAboutOldCopy(chosenCopy), ...(newer === undefined ? [] : [newer]), ...warnings, ...keptWarnings],
  };
}

/** Returns the empty copies that assigned tasks are about to create, for example right after `skein volume forget`. */
function listUpcomingCopies(draft: Draft, name: string, now: Instant): readonly Volume[] {
  return [...draft.services()]
    .filter(followsVolumes)
    .flatMap(({ id }) => draft.tasksOfService(id))
    .flatMap((task) => {
      const node = task.nodeId && isAssigned(task) && isLive(task) ? draft.node(task.nodeId) : undefined;
      return node === undefined ? [] : inferCopies(draft, task, { node, now }).filter((copy) => copy.name === name);
    });
}

/**
 * Returns the copies that compete with the copy on `node`, and the copies that other replicas keep. If the replicas have
 * separate copies, this function also assigns the chosen copy to its replica, so that no other replica claims it.
 */
function selectRivals(
  draft: Draft,
  { name, node, copies }: { readonly name: string; readonly node: Node; readonly copies: readonly Volume[] },
): { readonly rivals: readonly Volume[]; readonly kept?: readonly Volume[] } {
  const chosen = copies.find(({ nodeId }) => nodeId === node.id);
  const others = copies.filter((copy) => copy !== chosen);
  const replicas = listSeparateReplicas(draft, name);
  const listReplicasOn = ({ nodeId, formerNodeIds = [] }: Volume) =>
    replicas.filter(({ lastNodeId }) => lastNodeId === nodeId || formerNodeIds.includes(lastNodeId));
  const assign = (selected: typeof replicas): void => {
    for (const { service, slot } of selected) setVolumeNode(draft, service.id, slot, node.id);
  };
  const isOldCopy =
    chosen !== undefined &&
    getSuccessorHost(chosen) !== undefined &&
    [...draft.servicesMounting(name)].some(hasSeveralReplicas);
  const versions = isOldCopy
    ? findReplacements(draft, chosen, copies).successors
    : listOutdatedPairs(draft, others, chosen);
  if (isOldCopy || versions.length > 0) {
    assign(versions.flatMap(listReplicasOn));
    return { rivals: versions };
  }
  const kept = others.filter((copy) => attractsTasks(copy) && listReplicasOn(copy).length > 0);
  if (replicas.length > 0 && (chosen === undefined || listReplicasOn(chosen).length === 0)) {
    const withCopy = kept.flatMap(listReplicasOn);
    const withoutCopy = replicas.filter((replica) => !withCopy.includes(replica));
    if (new Set(withoutCopy.map(({ lastNodeId }) => lastNodeId)).size !== 1) {
      const cause = `replicas keep separate copies of volume ${name}, and it is unclear which copy the copy on ${getHostname(node)} replaces`;
      const fix =
        withoutCopy.length === 0
          ? `abandon only that copy with "skein volume forget ${name} --node NODE", then repeat this command`
          : `several copies are abandoned, so select all but one again with "skein volume use ${name} --node NODE"`;
      throw precondition(`${cause}: ${fix}`);
    }
    assign(withoutCopy);
  }
  // An abandoned copy of another replica must not be recorded as an older version of the chosen copy.
  return { rivals: others.filter((copy) => listReplicasOn(copy).length === 0), kept };
}

function warnAboutOldCopy(copy: Volume): readonly string[] {
  const { name, hostname, content } = copy;
  const successor = getSuccessorHost(copy);
  if (successor === undefined || content === "empty") return [];
  return [`volume ${name} on ${hostname} is an old copy, and lacks any later writes to the copy on ${successor}`];
}

/** Returns the outdated copies that `chosen` has replaced, and the replacements of `chosen` if it is outdated. */
function listOutdatedPairs(draft: Draft, others: readonly Volume[], chosen: Volume | undefined): readonly Volume[] {
  if (chosen === undefined) return [];
  const isReplacedBy = (old: Volume, current: Volume): boolean =>
    isOutdatedCopy(old) &&
    findReplacements(draft, old).replaced.some((copy) => getSuccessorHost(copy) === current.hostname);
  return others.filter((copy) => isReplacedBy(copy, chosen) || isReplacedBy(chosen, copy));
}

function hasSeveralReplicas({ spec, stoppedSlots = [] }: Service): boolean {
  return (spec.Mode.Replicated?.Replicas ?? 0) > 1 || stoppedSlots.length > 1;
}

/** Abandons the copy of a volume on one node, so that no task waits for it. */
export function forgetVolume(
  draft: Draft,
  command: Command & { kind: "forgetVolume" },
  { now }: Context,
): CommandResult {
  const { name, nodeId } = command;
  const copy = requireCopies(draft, name).find((copy) => copy.nodeId === nodeId);
  if (copy === undefined) throw new SkeinError("NOT_FOUND", { kind: "volume", name });
  const warnings = abandonCopy(draft, copy, { decidedAt: getDecisionTime([copy], now) }, now);
  const standby = describeStandbyOf(draft, name, ({ from }) => from === nodeId && attractsTasks(copy), {
    isSelected: true,
  });
  return { id: copy.id, warnings: warnings.concat(standby ?? []) };
}

function requireCopies(draft: Draft, name: string): readonly Volume[] {
  const copies = [...draft.volumesNamed(name)];
  if (copies.length === 0) throw new SkeinError("NOT_FOUND", { kind: "volume", name });
  return copies;
}

/** Abandons a volume copy, without deleting anything on the node. Returns a warning if the copy has data. */
function abandonCopy(
  draft: Draft,
  copy: Volume,
  decision: { readonly decidedAt: Instant; readonly successor?: string },
  now: Instant,
): readonly string[] {
  const { name, hostname } = copy;
  for (const task of findMountingTasks(draft, copy).filter(isDesiredAlive)) {
    const service = draft.service(task.serviceId);
    if (service === undefined || !followsVolumes(service)) continue;
    if (draft.node(copy.nodeId)?.status.state !== "down" && !isDetached(draft, copy)) {
      const fix = hasMembers(service)
        ? `to restart only this member with an empty volume, run "skein volume reset ${name} --node ${hostname}"`
        : `stop the service first with "skein service stop ${service.spec.Name}"`;
      throw precondition(`volume ${name} on ${hostname} is in use by service ${service.spec.Name}: ${fix}`);
    }
    // Stop the task now. Otherwise, if the task's node came back, the planner would keep this task and stop its
    // replacement.
    const neverStarted = task.desiredState === "ready" && { neverStarted: true };
    draft.put("task", { ...markAbandoned(task), ...neverStarted, desiredState: "shutdown", stoppingSince: now });
  }
  const shouldDeleteRecord = isDetached(draft, copy) || isChosenEmpty(copy);
  applyCopyEvent(draft, copy, shouldDeleteRecord ? { kind: "drop" } : { kind: "abandon", ...decision });
  if (!mayHoldLocalData(copy) || copy.content === "empty" || isDeletedCopy(copy)) return [];
  return [
    `the data of volume ${name} on ${hostname} has been abandoned and no longer affects task placement; no files were deleted`,
  ];
}

/**
 * Rejects the removal of a node without --force if services need the volume data on that node. A warning would not be
 * enough, because the docker CLI does not print warnings for `node rm`.
 */
export function rejectRemovalWithData(draft: Draft, { id, force }: Command & { kind: "removeNode" }): void {
  const node = draft.node(id);
  if (force || node?.status.state !== "down" || node.spec.Role === "manager") return;
  const findUsers = createUserLookup(draft);
  const needsData = (service: Service): boolean => followsVolumes(service) && !isPreviewService(draft, service);
  const neededCopies = [...draft.volumes()].filter(
    (copy) => copy.nodeId === id && mayHoldLocalData(copy) && !isDeletedCopy(copy) && findUsers(copy).some(needsData),
  );
  if (neededCopies.length === 0) return;
  const names = neededCopies.slice(0, 10).map(({ name }) => name);
  const cause = `it stores the data of volume ${names.join(", ")}${neededCopies.length > names.length ? " and more" : ""}`;
  const fix = `with --force, tasks that need the data stay pending until the host rejoins or you restore the data`;
  const hints = new Set(
    neededCopies.slice(0, 10).flatMap((copy) => findRecoveryHint(draft, copy, findUsers(copy)) ?? []),
  );
  throw precondition(
    `node ${getHostname(node) || id} can't be removed without --force: ${[cause, fix, ...hints].join("; ")}`,
  );
}

/**
 * Returns warnings for a new service if its first task will have to wait for its volume data, or will not use the
 * existing data.
 */
export function getVolumeWarnings(draft: Draft, service: Service): readonly string[] {
  if (!followsVolumes(service)) return [];
  const locator = new VolumeLocator(draft, service, getServingService(service).spec.TaskTemplate);
  const failedMoveWarnings = listFailedMoveCopies(draft, service).map(
    (copy) => `service ${service.spec.Name} will not use ${describeFailedMoveCopy(service, copy)}`,
  );
  return [...getLocationWarnings(draft, service, locator), ...new Set(failedMoveWarnings)];
}

function getLocationWarnings(draft: Draft, service: Service, locator: VolumeLocator): readonly string[] {
  const location = locator.locate(1, undefined);
  const subject = `service ${service.spec.Name}`;
  if (location.kind === "wait") return location.isBrief === true ? [] : [`${subject} is waiting: ${location.reason}`];
  if (location.kind === "anywhere") {
    const [copy] = locator.foreignCopies(1);
    if (copy === undefined) return [];
    return [
      `${subject} will start with an empty volume ${copy.name}: its constraints exclude ${copy.hostname}, where the existing data is stored`,
    ];
  }
  const node = requireRow(draft, "node", location.nodeId);
  const obstacle = describeObstacle(node, service);
  return obstacle === undefined
    ? []
    : [`${subject} is waiting: its volume data is on ${getHostname(node)}, which ${obstacle}`];
}

function describeObstacle(node: Node, service: Service): string | undefined {
  const { spec } = getServingService(service);
  if (node.status.state === "down") return "is down";
  if (node.spec.Availability !== "active") return node.spec.Availability === "drain" ? "is drained" : "is paused";
  return satisfiesConstraints(getConstraints(spec.TaskTemplate), node) ? undefined : "its constraints exclude";
}
