import type { NodeId } from "../../base/id.ts";
import { getNodeVolumeSources } from "../../model/labels/volume-affinity.ts";
import { listActiveSpecs } from "../../model/release/hold.ts";
import type { Service } from "../../model/service/service.ts";
import { isDeletedCopy, mayHoldLocalData } from "../../model/volume/copy-state.ts";
import type { UsedVolume } from "../../model/volume/used-volume.ts";
import type { IndexedView } from "../store/reads.ts";
import { followsVolumes } from "../volume/copies.ts";
import type { RowChange } from "./feature-assignments.ts";

/** Lists the node's volumes that a service names, including those of a service without tasks. */
export function buildUsedVolumes(view: IndexedView, nodeId: NodeId): { readonly usedVolumes?: readonly UsedVolume[] } {
  const usedVolumes = view.find("volume", "node", nodeId).flatMap((copy): readonly UsedVolume[] => {
    const users = [...view.servicesMounting(copy.name)].filter(({ removedAt }) => removedAt === undefined);
    const [service] = users.map(({ spec }) => spec.Name).sort();
    if (service === undefined || isDeletedCopy(copy)) return [];
    return [{ name: copy.name, service, isNeeded: mayHoldLocalData(copy) && users.some(followsVolumes) }];
  });
  return usedVolumes.length === 0 ? {} : { usedVolumes: usedVolumes.sort((a, b) => (a.name < b.name ? -1 : 1)) };
}

/** Returns the nodes for which the change may alter the result of `buildUsedVolumes`. */
export function findUsedVolumeReaders(view: IndexedView, change: RowChange): readonly NodeId[] {
  if (change.table === "volume") return [change.row ?? change.before].flatMap((copy) => copy?.nodeId ?? []);
  if (change.table !== "service") return [];
  const { row, before } = change;
  if (row?.spec === before?.spec && row?.removedAt === before?.removedAt && row?.updateStatus === before?.updateStatus)
    return [];
  return [row, before].flatMap(listSources).flatMap((name) => [...view.volumesNamed(name)].map(({ nodeId }) => nodeId));
}

function listSources(service: Service | undefined): readonly string[] {
  return service === undefined
    ? []
    : listActiveSpecs(service).flatMap((spec) => getNodeVolumeSources(spec.TaskTemplate));
}
