import { type Loss, toLossName } from "../../../model/cluster/loss.ts";
import type { Volume } from "../../../model/cluster/volume.ts";
import { getNodeName } from "../../../model/node/description.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { isPreviewService } from "../../../model/stack/preview.ts";
import { getOldCopy, isDeletedCopy, mayHoldLocalData, servesTasks } from "../../../model/volume/copy-state.ts";
import { listStandbyCopies } from "../../../model/volume/standby.ts";
import type { IndexedView } from "../../store/reads.ts";
import { createUserLookup, followsVolumes, getAvailability, isDetached } from "../../volume/copies.ts";
import { describeStandbyOf } from "../../volume/recovery.ts";

/* Lists the losses of the commands that give up stored data without changing a service. */

/** Lists the data that services need on the node, and the standby copies that the node stores. */
export function listNodeLosses(view: IndexedView, id: NodeId): readonly Loss[] {
  const [findUsers, hostname] = [createUserLookup(view), getNodeName(view, id)];
  const data = [...view.volumes()].flatMap((copy): readonly Loss[] => {
    if (copy.nodeId !== id || !hasData(copy)) return [];
    const users = findUsers(copy).filter((service) => followsVolumes(service) && !isPreviewService(view, service));
    const names = users.map(({ spec }) => spec.Name).join(", ");
    const Message = `the data of volume ${copy.name} on ${hostname} becomes unavailable, and service ${names} waits until the host rejoins: to keep the data, move or recover the service first`;
    return users.length === 0 ? [] : [{ Kind: "data", Name: toLossName("data", copy.name), Message }];
  });
  const standbys = listStandbyCopies(view)
    .filter(({ to }) => to === id)
    .flatMap(({ volumes }) => volumes)
    .map((name): Loss => {
      const Message = `the standby copy of volume ${name} on ${hostname} becomes unavailable: to keep a copy, drain the node, and wait until "skein volume ls" shows the copy on another node`;
      return { Kind: "standby", Name: toLossName("standby", name), Message };
    });
  return [...data, ...standbys];
}

export function listForgottenData(view: IndexedView, name: string, nodeId: NodeId): readonly Loss[] {
  const copies = [...view.volumesNamed(name)].filter(hasData);
  const copy = copies.find((each) => each.nodeId === nodeId);
  if (copy === undefined) return [];
  const standby = describeStandbyOf(view, name, ({ from }) => from === nodeId);
  const effect =
    copies.length === 1
      ? `the next task starts with an empty volume${describeKeptFiles(view, copy)}`
      : "tasks use the other copies";
  const Message = `the data of volume ${name} on ${copy.hostname} is abandoned, and ${effect}${standby === undefined ? "" : `, although ${standby} instead`}`;
  return [{ Kind: "data", Name: toLossName("data", name), Message }];
}

/** A task that is pinned to the node of an abandoned copy, or has no other node, still mounts the copy's files. */
export function describeKeptFiles(view: IndexedView, copy: Volume | undefined): string {
  return copy === undefined || isDetached(view, copy)
    ? ""
    : `, unless it runs on ${copy.hostname}, which keeps the files`;
}

/**
 * Lists the current data that `volume use` abandons for the copy that this data has replaced. If the current data is
 * unavailable, or a move has failed, the old copy is the emergency fix.
 */
export function listRewoundData(
  before: IndexedView,
  after: IndexedView,
  name: string,
  nodeId: NodeId,
): readonly Loss[] {
  const copies = [...before.volumesNamed(name)];
  const chosen = copies.find((copy) => copy.nodeId === nodeId);
  const why = getOldCopy(chosen)?.why;
  if (chosen === undefined || (why !== "moved" && why !== "replaced")) return [];
  return copies
    .filter((copy) => hasData(copy) && servesTasks(copy) && getAvailability(before, copy) === "available")
    .filter(({ id }) => after.volume(id)?.state.kind === "abandoned")
    .map(({ hostname }) => {
      const Message = `volume ${name} switches from its current data on ${hostname} to the old copy on ${chosen.hostname}, which lacks all later writes: to keep them, run "skein service move" instead`;
      return { Kind: "data", Name: toLossName("data", name), Message };
    });
}

/** `volumes` is empty for a dump that is loaded into a running database. */
export function listRestoreLosses(Service: string, volumes: readonly string[]): readonly Loss[] {
  if (volumes.length === 0) {
    const Message = `the restore replaces the live data of service ${Service}, and keeps no copy of it: to keep a copy, run "skein backup run ${Service}" first`;
    return [{ Kind: "data", Name: toLossName("data", Service), Service, Message }];
  }
  return volumes.map((name) => {
    const Message = `service ${Service} switches from the current data of volume ${name} to the backup, which lacks all later writes`;
    return { Kind: "data", Name: toLossName("data", name), Service, Message };
  });
}

function hasData(copy: Volume): boolean {
  return mayHoldLocalData(copy) && copy.content !== "empty" && !isDeletedCopy(copy);
}
