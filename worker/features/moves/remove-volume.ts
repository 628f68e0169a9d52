import type { RemovalRequest } from "../../../model/parse/volume-removal.ts";
import { isHostPath } from "../../../model/volume/data-mount.ts";
import { stagingLabel } from "../../../model/volume/move-protocol.ts";
import { hasExpectedIds } from "../../../model/volume/volume-ids.ts";
import type { Engine, VolumeUser } from "../../engine/engine.ts";
import { inspectHostPath, listFilledPaths } from "../../engine/volumes/host-path.ts";
import { isMounted } from "../../engine/volumes/mount-point.ts";
import { isTaskOfPreviousNode } from "../../io/volumes/manager.ts";
import { isStoppedTask, removeWithContainers } from "../../io/volumes/transfer/install.ts";

/** Serves `skein volume rm`. The leader takes no lock, so the volume must still be the one that the leader has checked. */
export async function removeVolume(engine: Engine, request: RemovalRequest): Promise<readonly string[]> {
  const { name, decidedAt } = request;
  const volume = await engine.volume(name);
  if (volume === undefined) return [];
  const found = await engine.volumeStore.find(name);
  if (!hasExpectedIds(request, found) || (found?.mark?.at ?? 0) > decidedAt)
    return ['the copy has just been replaced or selected: check "skein volume ls", and retry'];
  if (volume.driver !== "local")
    return [`the plugin ${volume.driver} stores its data, possibly for all nodes: use the plugin's tools`];
  // Without its record, the files of an old copy would look like current data.
  if (isHostPath(name) && (await isFilled(name)))
    return [
      "Skein never deletes the files of a host path: delete them on that node, and then retry to remove the record",
    ];
  const users = volume.users.filter((user) => !isStoppedTask(user));
  const isOrphan = (user: VolumeUser): boolean =>
    isTaskOfPreviousNode(user, request.nodeId) || (stagingLabel in user.labels && stagingLabel in volume.labels);
  const running = users.find((user) => user.state === "running" && !isOrphan(user));
  if (running !== undefined) return [`container ${running.name} uses it: stop that container first`];
  if (users.length > 0 && !request.force)
    return [
      `container ${users.map((user) => user.name).join(", ")} mounts it: add --force to remove that container too`,
    ];
  if (await isMounted(volume.directory)) return [`${volume.directory} is a mount point: unmount it first`];
  if (!request.isDryRun) await removeWithContainers(engine, name, volume);
  return [];
}

async function isFilled(path: string): Promise<boolean> {
  return (await inspectHostPath(path)) === "file" || (await listFilledPaths([path])).length > 0;
}
