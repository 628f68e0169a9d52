import { isGlobal } from "../../model/cluster/replica.ts";
import { volumeAffinityLabel } from "../../model/labels/volume-affinity.ts";
import { listActiveSpecs } from "../../model/release/hold.ts";
import type { NodeId } from "../../model/shared/id.ts";
import { isPreviewService } from "../../model/stack/preview.ts";
import { isDeletedCopy, mayHoldLocalData } from "../../model/volume/copy-state.ts";
import { listSpecMounts } from "../../model/volume/data-mount.ts";
import type { UsedVolume } from "../../model/volume/used-volume.ts";
import type { IndexedView } from "../store/reads.ts";
import type { RowChange } from "./feature-assignments.ts";

/** Keeps the assignment small if very many services share a volume. */
const maxNamedServices = 20;

/** Lists the node's data that a service names or a replica owns, even if the service has no tasks. */
export function buildUsedVolumes(view: IndexedView, nodeId: NodeId): { readonly usedVolumes?: readonly UsedVolume[] } {
  const owned = Map.groupBy(
    view
      .find("replica", "node", nodeId)
      .flatMap(({ serviceId, mounts, released }) => [...mounts, ...released].map((mount) => ({ ...mount, serviceId }))),
    ({ name }) => name,
  );
  const usedVolumes = view.find("volume", "node", nodeId).flatMap((copy): readonly UsedVolume[] => {
    const mounts = owned.get(copy.name) ?? [];
    const owners = mounts.flatMap(({ serviceId }) => view.service(serviceId) ?? []);
    const users = [...view.servicesMounting(copy.name), ...owners].filter(({ removedAt }) => removedAt === undefined);
    const services = [...new Set(users.map(({ spec }) => spec.Name))].sort().slice(0, maxNamedServices);
    if (services.length === 0 || isDeletedCopy(copy)) return [];
    const isSpare = mounts.some(
      (mount) => mount.kind === "anonymous" && (copy.content !== "data" || "releasedAt" in mount),
    );
    const isFollowed = users.some(
      ({ spec }) => !isGlobal(spec) && spec.Labels[volumeAffinityLabel] !== "off" && !isPreviewService(view, { spec }),
    );
    return [{ name: copy.name, services, isNeeded: mayHoldLocalData(copy) && isFollowed && !isSpare }];
  });
  return usedVolumes.length === 0 ? {} : { usedVolumes: usedVolumes.sort((a, b) => (a.name < b.name ? -1 : 1)) };
}

/** Returns the nodes for which the change may alter the result of `buildUsedVolumes`. */
export function findUsedVolumeReaders(view: IndexedView, change: RowChange): readonly NodeId[] {
  if (change.table === "volume" || change.table === "replica")
    return [change.row, change.before].flatMap((row) => row?.nodeId ?? []);
  if (change.table !== "service") return [];
  const { row, before } = change;
  if (row?.spec === before?.spec && row?.removedAt === before?.removedAt && row?.updateStatus === before?.updateStatus)
    return [];
  const specs = [row, before].flatMap((service) => (service === undefined ? [] : listActiveSpecs(service)));
  const copies = specs
    .flatMap(({ TaskTemplate }) => listSpecMounts(TaskTemplate))
    .flatMap(({ name }) => [...view.volumesNamed(name)]);
  return [...copies, ...view.find("replica", "service", change.id)].flatMap(({ nodeId }) => nodeId ?? []);
}
