import { type Loss, toLossName } from "../../../model/cluster/loss.ts";
import type { View } from "../../../model/cluster/view.ts";
import { volumeId } from "../../../model/cluster/volume.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { classifyMount, isDataMount } from "../../../model/service/mount-kind.ts";
import { isScratchPath } from "../../../model/service/mount-paths.ts";
import { omitIgnoredData } from "../../../model/service/outside-data.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { mayHoldLocalData } from "../../../model/volume/copy-state.ts";
import { type DataMount, isHostPath, isWithin, normalizePath } from "../../../model/volume/data-mount.ts";
import { formatVolumeName } from "../../../model/volume/display-name.ts";
import { listHoldingMounts } from "../../volume/replicas.ts";
import type { Transition } from "./transition.ts";

/** Lists the anonymous volumes with files that a removed service leaves behind, or that a new mount hides. */
export function listLostAnonymousVolumes({ before: view, changed }: Transition): readonly Loss[] {
  return changed.flatMap(({ name, before, after }) => {
    if (before === undefined) return [];
    const lost = listAnonymousData(view, before).filter((mount) => after === undefined || isHidden(mount, after.spec));
    return [...Map.groupBy(lost, ({ target }) => target)].map(([target, volumes]): Loss => {
      const names = volumes
        .slice(0, 3)
        .map((volume) => volume.name)
        .join(", ");
      const cause =
        after === undefined ? "is removed, and its data" : "gets another mount, and starts without its data";
      const fix = after === undefined ? "keep the service" : "mount that volume by its name, or copy the files first";
      const exception = volumes.every((volume) => isAdopted(view, before.spec, volume.name))
        ? ", unless Compose's stopped container still exists"
        : "";
      return {
        Kind: "data",
        Name: toLossName("data", `${name}:${target}`),
        Service: name,
        Message: `service ${name} ${cause} at ${target}${after === undefined ? " is" : ", which is"} in the anonymous volume ${names}. Skein deletes that volume after seven days${exception}: to keep using the data, ${fix}`,
      };
    });
  });
}

function isAdopted(view: Transition["before"], { Labels }: ServiceSpec, volume: string): boolean {
  const containers = view.stack(Labels[stackLabel] ?? "")?.takeover?.project.containers ?? [];
  return containers.some(({ mounts }) => mounts.some(({ source }) => source === volume));
}

/** Lists the new, empty data mounts inside a data mount of any kind. Such a mount hides the files at its path. */
export function listHiddenDirectories({ before: view, changed }: Transition): readonly Loss[] {
  return changed.flatMap(({ name, before, after }) => {
    const row = before && view.service(before.id);
    if (before === undefined || after === undefined || row === undefined) return [];
    const known = new Set(before.spec.TaskTemplate.ContainerSpec.Mounts?.map(({ Target }) => normalizePath(Target)));
    const added = (after.spec.TaskTemplate.ContainerSpec.Mounts ?? [])
      .filter((mount) => isDataMount(mount) && !hasFiles(view, mount.Source ?? ""))
      .map(({ Target }) => ({ path: normalizePath(Target) }))
      .filter(({ path }) => !known.has(path) && !isScratchPath(path));
    return omitIgnoredData(added, after.spec).flatMap(({ path }): readonly Loss[] => {
      const [outer] = [...view.replicasOf(row.id)].flatMap(({ slot, nodeId }) =>
        listHoldingMounts(view, row, slot, nodeId)
          .filter(({ target }) => target !== path && isWithin(path, target))
          .filter((mount) => view.volume(volumeId(nodeId, mount.name))?.content === "data"),
      );
      if (outer === undefined) return [];
      const Message = `service ${name} gets a new mount at ${path}, which hides any files that ${formatVolumeName(outer.name, before.spec)} has there: to keep using such files, copy them to the new mount first`;
      return [{ Kind: "data", Name: toLossName("data", `${name}:${path}`), Service: name, Message }];
    });
  });
}

function hasFiles(view: View, source: string): boolean {
  const copies = [...view.volumesNamed(isHostPath(source) ? normalizePath(source) : source)];
  return copies.some((copy) => copy.content === "data" && mayHoldLocalData(copy));
}

/** Returns the anonymous volumes with files of all replicas. */
export function listAnonymousData(view: View, service: ConfiguredService): readonly DataMount[] {
  const row = view.service(service.id);
  if (row === undefined) return [];
  return [...view.replicasOf(service.id)]
    .filter(({ mounts }) => mounts.some(({ kind }) => kind === "anonymous"))
    .flatMap(({ slot, nodeId }) => listHoldingMounts(view, row, slot, nodeId))
    .filter(({ kind }) => kind === "anonymous");
}

function isHidden({ name, target }: DataMount, spec: ServiceSpec): boolean {
  const mount = spec.TaskTemplate.ContainerSpec.Mounts?.find(({ Target }) => normalizePath(Target) === target);
  if (mount === undefined || mount.Source === name || classifyMount(mount) === "anonymous") return false;
  return omitIgnoredData([{ path: target }], spec).length > 0;
}
