import type { Instant } from "../../../base/clock.ts";
import { releasedVolumeRetentionMs } from "../../../model/cluster/replica.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { FormerMount, Volume } from "../../../model/cluster/volume.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { getRequestedService, getServingService } from "../../../model/release/hold.ts";
import { isDataMount } from "../../../model/service/mount-kind.ts";
import { omitIgnoredData } from "../../../model/service/outside-data.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import type { Mount } from "../../../model/service/spec.ts";
import { attractsTasks, isDeletedCopy } from "../../../model/volume/copy-state.ts";
import { normalizePath } from "../../../model/volume/data-mount.ts";
import { getImageName, isDatabaseDirectory } from "../../../model/volume/database.ts";
import { formatVolumeName } from "../../../model/volume/display-name.ts";
import type { Draft } from "../../store/draft.ts";
import type { IndexedView } from "../../store/reads.ts";
import { expandMounts, getNextTask, getTemplateNode } from "../../volume/copies.ts";
import { applyCopyEvent } from "../../volume/transitions.ts";

/*
 * `docker stack deploy --prune` removes a renamed service before it creates the successor. The removed service's row may
 * be gone by then, so its volumes record how they were mounted.
 */

export interface LeftData {
  readonly former: FormerMount;
  readonly copy: Volume;
  /** The mount of the new service that takes the place of the data. */
  readonly mount: Mount;
}

/** Marks one copy for each data mount of a removed service of a stack. */
export function recordLeftData(draft: Draft, id: string, now: Instant): void {
  const removed = draft.get("service", id);
  if (removed === undefined) return;
  const service = getServingService(removed);
  const { spec } = service;
  const stack = spec.Labels[stackLabel];
  if (stack === undefined) return;
  const mounts = listDataMounts(service).map((mount) => ({ mount, path: mount.Target }));
  for (const { mount, path } of omitIgnoredData(mounts, spec)) {
    const copy = findData(draft, service, mount);
    const source = formatVolumeName(mount.Source ?? "", spec);
    const former = { stack, service: spec.Name, image: getImageName(spec), source, target: normalizePath(path) };
    if (copy !== undefined) applyCopyEvent(draft, copy, { kind: "unmount", former: { ...former, removedAt: now } });
  }
}

/** Deletes the marks that a new service has made obsolete, because it has taken over the data or replaced it. */
export function settleLeftData(draft: Draft, id: string | undefined): void {
  const created = id === undefined ? undefined : draft.get("service", id);
  if (created === undefined) return;
  const service = getRequestedService(created);
  const reused = listDataMounts(service).flatMap((mount) => findData(draft, service, mount) ?? []);
  for (const copy of [...reused, ...listReplacedLeftData(draft, service).map((data) => data.copy)])
    if (copy.formerMount !== undefined) applyCopyEvent(draft, copy, { kind: "settle" });
}

/** Lists the data of recently removed services in whose place a new service of another name would start empty. */
export function listReplacedLeftData(view: IndexedView, service: ConfiguredService): readonly LeftData[] {
  const { spec, meta } = service;
  const stack = spec.Labels[stackLabel];
  const copies = stack === undefined ? [] : view.find("volume", "formerStack", stack).filter(hasData);
  if (copies.length === 0) return [];
  const empty = listDataMounts(service).filter((mount) => findData(view, service, mount) === undefined);
  return copies.flatMap((copy): readonly LeftData[] => {
    const { formerMount: former } = copy;
    if (former === undefined || former.service === spec.Name) return [];
    const mount = empty.find(({ Target }) => normalizePath(Target) === former.target);
    if (mount === undefined || (former.image !== getImageName(spec) && !isDatabaseDirectory(spec, mount))) return [];
    const isRecent = meta.createdAt - former.removedAt < releasedVolumeRetentionMs;
    return isRecent ? [{ former, copy, mount }] : [];
  });
}

function listDataMounts({ spec }: ConfiguredService): readonly Mount[] {
  return (spec.TaskTemplate.ContainerSpec.Mounts ?? []).filter(isDataMount);
}

/** Returns a copy with data that the mount has on any node. A name template is expanded for the first slot. */
function findData(view: View, service: ConfiguredService, mount: Mount): Volume | undefined {
  const task = getNextTask(service, 1);
  const single = { ...task, spec: { ...task.spec, ContainerSpec: { ...task.spec.ContainerSpec, Mounts: [mount] } } };
  const nodes = [...view.nodes()].slice(0, mount.Source?.includes(".Node") === true ? undefined : 1);
  return nodes
    .flatMap((node) => expandMounts(single, getTemplateNode(node.id, node)))
    .flatMap(({ name }) => [...view.volumesNamed(name)])
    .find(hasData);
}

function hasData(copy: Volume): boolean {
  return attractsTasks(copy) && copy.content !== "empty" && !isDeletedCopy(copy);
}
