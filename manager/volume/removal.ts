import type { View } from "../../model/cluster/view.ts";
import { type Volume, volumeId } from "../../model/cluster/volume.ts";
import { isLeftover, parseStagingName } from "../../model/operation/staging.ts";
import { precondition, SkeinError } from "../../model/shared/error.ts";
import { attractsTasks, getReservation, isChosenCopy, mayHoldLocalData } from "../../model/volume/copy-state.ts";
import { getRestoredVolume } from "../../model/volume/move-protocol.ts";
import { listMoves } from "../../model/volume/switch.ts";
import { createUserLookup, findMountingTasks, getAvailability, isDetached } from "./copies.ts";

/** Throws unless `skein volume rm` may delete the copy. `force` accepts the loss of a last usable copy. */
export function requireRemovableCopy(
  view: View,
  { name, nodeId, force }: Pick<Volume, "name" | "nodeId"> & { readonly force: boolean },
): Volume {
  const copy = view.volume(volumeId(nodeId, name));
  if (copy === undefined) throw new SkeinError("NOT_FOUND", { kind: "volume", name });
  const problem = findRemovalProblem(view, copy, force);
  if (problem !== undefined) throw createRemovalError(copy, problem);
  return copy;
}

export function createRemovalError({ name, hostname }: Volume, cause: string): SkeinError {
  return precondition(`failed to remove volume ${name} on ${hostname}: ${cause}`);
}

function findRemovalProblem(view: View, copy: Volume, force: boolean): string | undefined {
  const { name, hostname, nodeId } = copy;
  // A new host may have the hostname of a removed node, as after a rebuild of the cluster.
  const forget = `"skein volume forget ${name} --node ${view.node(nodeId) === undefined ? nodeId : hostname}"`;
  const staging = copy.isStaging === true ? parseStagingName(name) : undefined;
  if (getReservation(copy) !== undefined || (staging !== undefined && !isLeftover(view, copy)))
    return "it is reserved for a move or a failover: retry when that has ended";
  if (copy.content === "remote") return "a volume plugin or a file server stores its data";
  if (isDetached(view, copy)) return `no node of the swarm has this copy: to drop its record, run ${forget}`;
  const original = getRestoredVolume(name) ?? staging?.original;
  const isSpare = (original ?? staging) !== undefined || (copy.content === "empty" && !isChosenCopy(copy));
  if (attractsTasks(copy) && createUserLookup(view)(copy).length > 0)
    return `it is a current copy: if its data is no longer needed, first abandon it with ${forget}`;
  if (attractsTasks(copy) && !isSpare)
    return `it is a current copy, which no service mounts, but a later deploy would use: to delete its data, run ${forget}, and then "skein volume rm ${name} --node ${hostname}"`;
  if (getAvailability(view, copy) !== "available") return "the node is not ready: retry when it is back";
  if (findMountingTasks(view, copy).length > 0) return "a task still uses it: retry when that task has stopped";
  if (listMoves(view).some(({ from, volumes }) => from === nodeId && volumes.includes(name)))
    return "a move in progress may return to it: retry when the move has ended";
  if (force || copy.content === "empty") return undefined;
  const isUsable = (other: Volume): boolean =>
    getAvailability(view, other) === "available" &&
    other.content !== "empty" &&
    (other.state.kind === "current" || isChosenCopy(other));
  // The leftover of a move may be a copy of any volume.
  const relatives =
    staging !== undefined && original === undefined ? view.volumes() : view.volumesNamed(original ?? name);
  const lost = [...relatives].find((other) => mayHoldLocalData(other) && !isUsable(other));
  return (
    lost &&
    `it may be the last usable copy, because the current copy on ${lost.hostname} is ${getAvailability(view, lost) === "available" && lost.content === "empty" ? "empty" : "unavailable"}: recover the data first, or add --force`
  );
}
