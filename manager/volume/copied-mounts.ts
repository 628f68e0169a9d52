import type { View } from "../../model/cluster/view.ts";
import { volumeId } from "../../model/cluster/volume.ts";
import { hasOlderVersion } from "../../model/node/version.ts";
import { isScratchPath } from "../../model/service/mount-paths.ts";
import type { OutsideData } from "../../model/service/outside-data.ts";
import type { ConfiguredService } from "../../model/service/service.ts";
import type { NodeId } from "../../model/shared/id.ts";
import { type DataMount, isHostPath, normalizePath } from "../../model/volume/data-mount.ts";
import { listDataMounts } from "./replicas.ts";

/* Decides which of a replica's mounts a backup, a standby copy or a move contains. */

/** Returns all data mounts, with the names that they have on that node, except single files and shared storage. */
export function listCopiedMounts(
  view: View,
  service: ConfiguredService,
  slot: number,
  nodeId: NodeId,
): readonly DataMount[] {
  // Only the node with the data has reported what a host path is.
  const source = view.replica(service.id, slot)?.nodeId ?? nodeId;
  return listDataMounts(view, service, slot, nodeId).filter(({ name }) => isCopied(view, source, name));
}

export function isCopied(view: View, source: NodeId, name: string): boolean {
  if (!isHostPath(name)) return true;
  // An older node reports a host path only as data outside the volumes.
  if (hasOlderVersion(view.node(source)?.description)) return false;
  const copy = view.volume(volumeId(source, name));
  return copy?.isFile !== true && copy?.content !== "remote";
}

/** A node reports all files outside the named volumes. This function removes those that are copied, and caches. */
export function omitCopiedData(data: readonly OutsideData[], mounts: readonly DataMount[]): readonly OutsideData[] {
  return data.filter(({ kind, path }) => {
    if (kind === "anonymous-volume" && isScratchPath(path)) return false;
    const isMount = kind === "anonymous-volume" || kind === "bind-mount";
    return !isMount || mounts.every(({ target }) => target !== normalizePath(path));
  });
}
