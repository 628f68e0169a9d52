import { type Loss, toLossName } from "../../../model/cluster/loss.ts";
import type { View } from "../../../model/cluster/view.ts";
import { classifyMount } from "../../../model/service/mount-kind.ts";
import { omitIgnoredData } from "../../../model/service/outside-data.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { type DataMount, normalizePath } from "../../../model/volume/data-mount.ts";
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
      return {
        Kind: "data",
        Name: toLossName("data", `${name}:${target}`),
        Service: name,
        Message: `service ${name} ${cause} at ${target}${after === undefined ? " is" : ", which is"} in the anonymous volume ${names}. Skein deletes that volume after seven days: to keep using the data, ${fix}`,
      };
    });
  });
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
