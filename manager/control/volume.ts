import type { Instant } from "../../base/clock.ts";
import { omit } from "../../base/collections.ts";
import { SkeinError } from "../../base/error.ts";
import type { Command, CommandResult } from "../../model/cluster/command.ts";
import { newMeta } from "../../model/cluster/meta.ts";
import {
  clearAbandonmentFields,
  isAnonymousVolumeName,
  maxVolumesPerNode,
  mayHoldLocalData,
  type ReportedVolume,
  type Volume,
  volumeId,
} from "../../model/cluster/volume.ts";
import { getHostname } from "../../model/node/description.ts";
import type { Node } from "../../model/node/node.ts";
import { getServingService } from "../../model/release/hold.ts";
import type { Service } from "../../model/service/service.ts";
import { isSame } from "../../model/service/spec-equality.ts";
import { isDesiredAlive, type Task } from "../../model/task/task.ts";
import { getConstraints, satisfiesConstraints } from "../../scheduler/constraint.ts";
import type { Draft } from "../store/draft.ts";
import { createUserLookup, findMountingTasks, followsVolumes, isDetached, listCopies } from "../volume/copies.ts";
import { VolumeLocator } from "../volume/locator.ts";
import { done, precondition, requireRow } from "./check.ts";
import type { Context } from "./context.ts";

/**
 * Stores the list of volumes that a node reported. Writes only the volumes that have changed, so that a repeated report
 * causes no Raft entry.
 */
export function reportVolumes(
  draft: Draft,
  command: Command & { kind: "reportVolumes" },
  { now }: Context,
): CommandResult {
  const node = draft.node(command.nodeId);
  if (node === undefined) return done;
  const { volumes, ...summary } = command.inventory;
  const { storeId, isPartial = false } = summary;
  const report = { id: node.id, meta: draft.volumeReport(node.id)?.meta ?? newMeta(now), ...summary };
  if (!isSame(report, draft.volumeReport(node.id))) draft.put("volumeReport", report);
  const reportedNames = new Set(volumes.map(({ name }) => name));
  for (const copy of draft.find("volume", "node", node.id)) {
    if (reportedNames.has(copy.name) || copy.isChosen === true || copy.reservedBy !== undefined) continue;
    // A volume that is missing from the report may still have its data. That is possible if the node now uses a
    // different volume store, or if the report is incomplete.
    const mayStillExist = belongsToOtherStore(copy, storeId) || isPartial || isAnonymousVolumeName(copy.name);
    if (!mayStillExist || (!mayHoldLocalData(copy) && copy.supersededAt === undefined)) draft.drop("volume", copy.id);
  }
  let capacity = 2 * maxVolumesPerNode - draft.find("volume", "node", node.id).length;
  for (const volume of volumes) {
    const before = draft.volume(volumeId(node.id, volume.name));
    if (before === undefined && --capacity < 0) continue;
    const after = mergeReportedVolume(before, volume, { node, storeId, now });
    if (!isSame(after, before)) draft.put("volume", after);
  }
  return done;
}

function belongsToOtherStore(copy: Volume, storeId: string): boolean {
  return copy.storeId !== undefined && copy.storeId !== storeId;
}

function mergeReportedVolume(
  before: Volume | undefined,
  volume: ReportedVolume,
  { node, storeId, now }: { readonly node: Node; readonly storeId: string; readonly now: Instant },
): Volume {
  const locationFields = { id: volumeId(node.id, volume.name), nodeId: node.id, hostname: getHostname(node), storeId };
  if (before === undefined) return { ...volume, ...locationFields, meta: newMeta(now) };
  if (!belongsToOtherStore(before, storeId)) return { ...omit(before, ["stack"]), ...volume, ...locationFields };
  // If the node reports an empty volume in a new volume store, keep the existing record, which refers to the data in
  // the previous store.
  const isEmpty = volume.content === "empty" || volume.content === "mounted";
  return isEmpty && mayHoldLocalData(before) ? before : { ...omit(before, ["stack"]), ...volume, ...locationFields };
}

/** Selects the copy of a volume on one node as the copy to use, and abandons the copies on all other nodes. */
export function useVolume(draft: Draft, command: Command & { kind: "useVolume" }, { now }: Context): CommandResult {
  const { name, allowEmpty } = command;
  const node = requireRow(draft, "node", command.nodeId);
  const hostname = getHostname(node);
  const copies = requireCopies(draft, name, now);
  const nodeCopy = copies.find(({ nodeId }) => nodeId === node.id);
  const existingCopy = nodeCopy === undefined || isDetached(draft, nodeCopy) ? undefined : nodeCopy;
  if (!allowEmpty && (existingCopy === undefined || existingCopy.content === "empty")) {
    const fix = "copy the data there first, or add --empty to start with an empty volume";
    throw precondition(`volume ${name} has no data on ${hostname}: ${fix}`);
  }
  // Do not abandon a copy if the service that mounts it has constraints that exclude the chosen node.
  const isExcludedFromNode = (task: Task): boolean => {
    const service = draft.service(task.serviceId);
    return (
      service !== undefined && !satisfiesConstraints(getConstraints(getServingService(service).spec.TaskTemplate), node)
    );
  };
  const otherCopies = copies.filter(
    (copy) => copy !== nodeCopy && !findMountingTasks(draft, copy).some(isExcludedFromNode),
  );
  const warnings = otherCopies.flatMap((copy) => abandonCopy(draft, copy, now));
  const storeId = draft.volumeReport(node.id)?.storeId;
  const created = { id: volumeId(node.id, name), meta: newMeta(now), name, nodeId: node.id, hostname };
  const chosenCopy: Volume = existingCopy ?? {
    ...created,
    content: "empty",
    ...(storeId !== undefined && { storeId }),
  };
  const hasNoRunningTask = findMountingTasks(draft, chosenCopy).every(({ status }) => status.state !== "running");
  draft.put("volume", { ...clearAbandonmentFields(chosenCopy), ...(hasNoRunningTask && { isChosen: true }) });
  return { id: chosenCopy.id, warnings };
}

/** Abandons the copy of a volume on one node, so that no task waits for it. */
export function forgetVolume(
  draft: Draft,
  command: Command & { kind: "forgetVolume" },
  { now }: Context,
): CommandResult {
  const { name, nodeId } = command;
  const copy = requireCopies(draft, name, now).find((copy) => copy.nodeId === nodeId);
  if (copy === undefined) throw new SkeinError("NOT_FOUND", { kind: "volume", name });
  return { id: copy.id, warnings: abandonCopy(draft, copy, now) };
}

function requireCopies(draft: Draft, name: string, now: Instant): readonly Volume[] {
  const copies = listCopies(draft, now).filter((copy) => copy.name === name);
  if (copies.length === 0) throw new SkeinError("NOT_FOUND", { kind: "volume", name });
  return copies;
}

/** Abandons a volume copy, without deleting anything on the node. Returns a warning if the copy has data. */
function abandonCopy(draft: Draft, copy: Volume, now: Instant): readonly string[] {
  const { name, hostname } = copy;
  for (const task of findMountingTasks(draft, copy).filter(isDesiredAlive)) {
    const service = draft.service(task.serviceId);
    if (service === undefined || !followsVolumes(service)) continue;
    if (draft.node(copy.nodeId)?.status.state !== "down" && !isDetached(draft, copy)) {
      const fix = `stop the service first with "skein service stop ${service.spec.Name}"`;
      throw precondition(`volume ${name} on ${hostname} is in use by service ${service.spec.Name}: ${fix}`);
    }
    // Stop the task now. Otherwise, if the task's node came back, the planner would keep this task and stop its
    // replacement.
    const neverStarted = task.desiredState === "ready" && { neverStarted: true };
    draft.put("task", { ...task, ...neverStarted, desiredState: "shutdown", stoppingSince: now });
  }
  const shouldDeleteRecord = isDetached(draft, copy) || (copy.isChosen === true && copy.content === "empty");
  if (shouldDeleteRecord) draft.drop("volume", copy.id);
  else draft.put("volume", { ...omit(copy, ["isChosen"]), isStale: true });
  if (!mayHoldLocalData(copy) || copy.content === "empty") return [];
  return [
    `the data of volume ${name} on ${hostname} has been abandoned and no longer affects task placement; no files were deleted`,
  ];
}

/**
 * Rejects the removal of a node without --force if services need the volume data on that node. A warning would not be
 * enough, because the docker CLI does not print warnings for `node rm`.
 */
export function rejectRemovalWithData(
  draft: Draft,
  { id, force }: Command & { kind: "removeNode" },
  { now }: Context,
): void {
  const node = draft.node(id);
  if (force || node?.status.state !== "down" || node.spec.Role === "manager") return;
  const findUsers = createUserLookup(draft);
  const neededCopies = listCopies(draft, now).filter(
    (copy) => copy.nodeId === id && mayHoldLocalData(copy) && findUsers(copy).some(followsVolumes),
  );
  if (neededCopies.length === 0) return;
  const names = neededCopies.slice(0, 10).map(({ name }) => name);
  const cause = `it stores the data of volume ${names.join(", ")}${neededCopies.length > names.length ? " and more" : ""}`;
  const fix = `with --force, tasks that need the data stay pending until the host rejoins or you run "skein volume forget"`;
  throw precondition(`node ${getHostname(node) || id} can't be removed without --force: ${cause}; ${fix}`);
}

/**
 * Returns warnings for a new service if its first task will have to wait for its volume data, or will not use the
 * existing data.
 */
export function getVolumeWarnings(draft: Draft, service: Service): readonly string[] {
  if (!followsVolumes(service)) return [];
  const locator = new VolumeLocator(draft, service, getServingService(service).spec.TaskTemplate);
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
