import type { View } from "../../model/cluster/view.ts";
import { getServingService } from "../../model/release/hold.ts";
import type { Service } from "../../model/service/service.ts";
import { listSpecMounts } from "../../model/volume/data-mount.ts";
import { followsVolumes } from "./copies.ts";

/*
 * A node reports a host path only after a task has mounted it. The files of a new service may be older than that, so the
 * leader searches the nodes for them before it places the first task.
 */

/** Returns the host paths for whose search the service's first task must wait. */
export function listUnsearchedPaths(view: View, service: Service): readonly string[] {
  const { TaskTemplate, Labels } = getServingService(service).spec;
  const paths = listSpecMounts(TaskTemplate, Labels)
    .filter(({ kind, name }) => kind === "host-path" && !name.includes("{{") && !service.searchedPaths?.includes(name))
    .map(({ name }) => name);
  if (paths.length === 0 || service.removedAt !== undefined || !followsVolumes(service)) return [];
  if ([...view.replicasOf(service.id)].length > 0) return [];
  return [...view.nodes()].filter(({ id }) => view.volumeReport(id)?.hasHostPaths === true).length > 1 ? paths : [];
}
