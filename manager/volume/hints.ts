import type { View } from "../../model/cluster/view.ts";
import { type Volume, volumeId } from "../../model/cluster/volume.ts";
import type { Service } from "../../model/service/service.ts";
import type { NodeId } from "../../model/shared/id.ts";
import {
  attractsTasks,
  getDivergenceTime,
  getOldCopy,
  getRestoredTime,
  getRetirementTime,
  getSuccessorHost,
  isBehindCopy,
  isDeletedCopy,
  isOutdatedCopy,
  isPermanentOldCopy,
  mayHoldLocalData,
} from "../../model/volume/copy-state.ts";
import { getAvailability } from "./copies.ts";
import { findReplacements, findReplicaCopies, type ReplicaData, type SpareCopy } from "./replica-copies.ts";

/* The advice for a task that waits for its volume data. Fixes that keep data come first. */

/** Returns the flag with which a restore or recovery selects the slot. Only a service with several replicas needs it. */
export function formatSlotFlag(service: Service | undefined, slot: number): string {
  return slot > 1 || (service?.spec.Mode.Replicated?.Replicas ?? 1) > 1 ? ` --slot ${slot}` : "";
}

/** Whether no node has reported any files in the volumes, although the nodes with a copy do report their volumes. */
export function hasNoReportedFiles(view: View, names: readonly string[]): boolean {
  const copies = names.flatMap((name) => [...view.volumesNamed(name)]);
  return copies.length > 0 && copies.every(({ content, storeId }) => content !== "data" && storeId !== undefined);
}

/** Returns a clause that says what happened to the copy, followed by the fix that brings the copy back. */
export function describeDetachedCopy(view: View, copy: Volume): string {
  const hostname = copy.hostname || copy.nodeId;
  if (isDeletedCopy(copy))
    return `was deleted on ${hostname}; stop the service, create the volume there and restore its files`;
  if (getAvailability(view, copy) === "removed")
    return `is on ${hostname}, which was removed from the swarm; rejoin that host to the swarm`;
  if (copy.isUnmounted === true) return `is on a disk that is not mounted on ${hostname}; mount that disk`;
  return `was on ${hostname}, but that node now has a different host or Docker data directory; stop the service and restore the volume`;
}

/** Returns the quoted command that selects the copy. A volume that is empty there, such as one for sockets, needs --empty. */
export function formatUseSpareCopy(view: View, { names }: ReplicaData, { copies: [first] }: SpareCopy): string {
  if (getOldCopy(first)?.why === "failed-move") return formatUseMovedCopy(view, first);
  const hasEmpty = names.some((name) => view.volume(volumeId(first.nodeId, name))?.content === "empty");
  return `"skein volume use ${names.join(" ")} --node ${first.hostname}${hasEmpty ? " --empty" : ""}"`;
}

/** The command names all volumes of the failed move, because a task cannot start if they are on different nodes. */
function formatUseMovedCopy(view: View, moved: Volume): string {
  const { nodeId, hostname, stack } = moved;
  const names = [...view.volumes()]
    .filter((copy) => copy.nodeId === nodeId && getOldCopy(copy)?.completeAt === getOldCopy(moved)?.completeAt)
    .filter((copy) => getSuccessorHost(copy) === getSuccessorHost(moved) && copy.stack === stack)
    .map(({ name }) => name);
  return `"skein volume use ${names.sort().join(" ")} --node ${hostname}"`;
}

/** Includes the time, because the task may have run on the source again since the move failed. */
export function describeMovedCopy(copy: Volume): string {
  return `the complete copy from ${new Date(getRetirementTime(copy) ?? 0).toISOString()} that a failed move left on ${copy.hostname}`;
}

/** A failover needs the service to have the same volumes as its standby copy. */
export function formatVolumeRollbackHint(serviceName: string): string {
  return `undo the change of the service's volumes with "skein service rollback --yes ${serviceName}" (after further updates, with --mount-add or --mount-rm of "skein service update")`;
}

/**
 * Returns the advice for a task whose volumes are on this node, except for a shared volume that was replaced on another
 * node. Copying the remaining volumes to that node keeps the current data of every volume.
 */
export function formatSplitVolumesHint(view: View, names: readonly string[], nodeId: NodeId): string | undefined {
  const copies = names.flatMap((name) => view.volume(volumeId(nodeId, name)) ?? []);
  const remaining = copies.filter(mayHoldLocalData);
  const replacement = copies
    .filter((each) => !attractsTasks(each))
    .flatMap((copy) => findReplacements(view, copy).current)
    .find((copy) => getAvailability(view, copy) === "available");
  if (replacement === undefined || remaining[0] === undefined) return undefined;
  const { hostname } = replacement;
  // Copying newer files next to the selected older files would mix two points in time.
  const spares = findReplicaCopies(view, { names: remaining.map(({ name }) => name), hostname: remaining[0].hostname });
  if (spares.some((spare) => spare.copies[0].nodeId === replacement.nodeId && spare.copies.length === remaining.length))
    return `to select all volumes on one node, run "${formatUseCommand(remaining, hostname)}" or "${formatUseCommand(
      copies.filter((each) => !attractsTasks(each)),
      remaining[0].hostname,
    )}"`;
  // A volume with the same name on that node belongs to another replica, and must not be overwritten.
  if (remaining.some(({ name }) => view.volume(volumeId(replacement.nodeId, name))?.content === "data"))
    return undefined;
  const subject = `volume ${remaining.map(({ name }) => name).join(", ")}`;
  return `to keep all current data, copy ${subject} from ${remaining[0].hostname} to ${hostname}, then run "${formatUseCommand(remaining, hostname)}" (see "Copy a volume manually" in the volume guide)`;
}

/** Returns the advice for a copy that is in the way. */
export function formatRemoveCopyHint(copy: Volume): string {
  const target = `${copy.name} --node ${copy.hostname}`;
  // For example, the copy is on a host that has rejoined after a state restore.
  if (mayHoldLocalData(copy))
    return `it may have writes that no other copy has, so check it with "skein volume export ${target}"; if its data is not needed, run "skein volume forget ${target}" and "skein volume rm ${target}"`;
  const hint = `if its data is not needed, run "skein volume rm ${target}"`;
  return isPermanentOldCopy(copy)
    ? `${hint} (this copy may be the only record of the last writes before the switch to ${getSuccessorHost(copy)})`
    : hint;
}

/** Returns the command that selects another node's copy of the volumes, if exactly one other node has data. */
export function formatOtherCopyHint(view: View, lost: readonly Volume[]): string | undefined {
  const [other, more] = [...view.volumesNamed(lost[0]?.name ?? "")].filter(
    (copy) => copy.content === "data" && mayHoldLocalData(copy) && getAvailability(view, copy) === "available",
  );
  if (other === undefined || more !== undefined) return undefined;
  if (isOutdatedCopy(other))
    return explainOutdatedCopies(view, [other, ...lost.slice(1).map(({ name }) => ({ ...other, name }))]);
  return `to use the data on ${other.hostname}, run "${formatUseCommand(lost, other.hostname)}"`;
}

/** Explains the wait for copies on one node that have gone back in time. `alternative` offers the newest other copy. */
export function explainBehindCopies(copies: readonly [Volume, ...Volume[]], alternative?: string): string {
  const [{ hostname }] = copies;
  const dataAt = Math.min(...copies.map((copy) => getRestoredTime(copy) ?? 0));
  const writtenAt = getDivergenceTime(copies);
  const origin =
    dataAt === 0
      ? "it was recreated, or restored from a snapshot of unknown age"
      : `it was restored to an earlier state, ${writtenAt === undefined ? "and its last known writes are " : ""}from ${new Date(dataAt).toISOString()}`;
  const state =
    writtenAt === undefined
      ? origin
      : `${origin}, but was modified again until ${new Date(writtenAt).toISOString()}, so each copy has writes that the other copy lacks`;
  const flag = copies.some(({ content }) => content === "empty") ? " --empty" : "";
  const keep = `to continue with the data on ${hostname}, run "${formatUseCommand(copies, hostname)}${flag}"`;
  const subject = `volume ${copies.map(({ name }) => name).join(", ")} on ${hostname}`;
  return [`${subject} is outdated: ${state}`, alternative ?? [], keep].flat().join("; ");
}

/** Explains the wait for outdated copies on one node. Their replacement may be missing from a recovered cluster state. */
export function explainOutdatedCopies(view: View, copies: readonly [Volume, ...Volume[]]): string {
  const [first] = copies;
  if (isBehindCopy(first)) return explainBehindCopies(copies);
  const { replaced, isConfirmed } = findReplacements(view, first);
  const newest = replaced.at(-1) ?? first;
  const successor = getSuccessorHost(newest);
  const subject = `volume ${copies.map((copy) => copy.name).join(", ")} on ${first.hostname}`;
  const cause = successor === undefined ? "was abandoned" : `was replaced by the copy on ${successor}`;
  const fix =
    successor === undefined || isConfirmed
      ? `to use the current data, run "${formatUseCommand(copies, successor ?? "NODE")}"`
      : `connect ${successor} to the swarm, or, if its data is permanently lost, run "${formatUseCommand(copies, newest.hostname)}"`;
  return `${subject} is outdated: it ${cause} before the cluster was recovered from an older state; ${fix}`;
}

export function explainUnconfirmedCopies(copies: readonly Volume[], hostname: string): string {
  const subject = `volume ${copies.map(({ name }) => name).join(", ")} was deleted on ${hostname} and has files again`;
  return `${subject}; when its files are complete, run "${formatUseCommand(copies, hostname)}"`;
}

export function formatUseCommand(copies: readonly Volume[], hostname: string): string {
  return `skein volume use ${[...new Set(copies.map(({ name }) => name))].join(" ")} --node ${hostname}`;
}
