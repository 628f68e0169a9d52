import type { Instant } from "../../base/clock.ts";
import { omit } from "../../base/collections.ts";
import { createReplica, isGlobal, type StoredReplica } from "../../model/cluster/replica.ts";
import { getServingService, isReplica } from "../../model/release/hold.ts";
import type { Service } from "../../model/service/service.ts";
import { isSame } from "../../model/service/spec-equality.ts";
import { isDesiredAlive, type Task } from "../../model/task/task.ts";
import { type DataMount, isKeptTarget, keepsAnonymousVolumes } from "../../model/volume/data-mount.ts";
import { isFailoverInPlace } from "../../model/volume/switch.ts";
import type { Draft } from "../store/draft.ts";
import { expandMounts, getTemplateNode } from "../volume/copies.ts";
import { listSlots } from "../volume/slot-data.ts";

/* Keeps the `replica` table in step with the tasks. Only a switch of the data changes a replica's node otherwise. */

/** Records the node and the data mounts of a task that has started to use them. */
export function recordReplica(draft: Draft, task: Task, now: Instant): void {
  const { serviceId, slot, nodeId } = task;
  const service = draft.service(serviceId);
  if (service === undefined || nodeId === undefined || isGlobal(service.spec) || task.role.kind === "canary") return;
  const row = draft.replica(serviceId, slot);
  // A command may mount other volumes than the replica, and a late report must not undo a newer task or a switch.
  const isLate = row?.earlierTaskIds.includes(task.id) === true || (!isDesiredAlive(task) && row?.nodeId !== nodeId);
  if (row?.nodeId !== undefined && (!isReplica(task) || isLate)) return;
  const used = expandMounts(task, getTemplateNode(nodeId, draft.node(nodeId)));
  const current = row ?? createReplica({ serviceId, slot, nodeId }, now);
  const isUnused = ({ name }: DataMount): boolean => !used.some((mount) => mount.name === name);
  const mounts = [...used, ...current.mounts.filter((mount) => mount.kind === "anonymous" && isUnused(mount))];
  const next = { ...current, nodeId, mounts, released: current.released.filter(isUnused) };
  store(draft, withReleasedVolumes(next, service, service.removedAt === undefined, now));
}

/** Releases the anonymous volumes of slots and mounts that are gone, and takes them back if those return. */
export function releaseReplicas(draft: Draft, service: Service, now: Instant): void {
  const rows = [...draft.replicasOf(service.id)].filter(
    ({ mounts, released }) => released.length > 0 || mounts.some(({ kind }) => kind === "anonymous"),
  );
  if (rows.length === 0) return;
  const slots = service.spec.Mode.Replicated?.Replicas === 0 ? undefined : new Set(listSlots(draft, service));
  // Scaling to zero keeps the slots that the service had until then.
  const exists = ({ slot, mounts }: StoredReplica): boolean =>
    service.removedAt === undefined && (slots?.has(slot) ?? mounts.some(({ kind }) => kind === "anonymous"));
  for (const row of rows) store(draft, withReleasedVolumes(row, service, exists(row), now));
}

/** Deletes the rows of a deleted service. A row stays while it has released volumes, or a switch to undo. */
export function dropReplicas(draft: Draft, { id }: Service): void {
  for (const row of [...draft.replicasOf(id)])
    if (isFailoverInPlace(row.switch)) continue;
    else if (row.released.some(({ name }) => draft.has("volume", "name", name))) store(draft, omit(row, ["switch"]));
    else draft.drop("replica", row.id);
}

/** Forgets a released volume when its last copy is gone. */
export function forgetReleasedVolume(draft: Draft, name: string): void {
  if (draft.has("volume", "name", name)) return;
  for (const row of [...draft.releasedReplicas()]) {
    const released = row.released.filter((volume) => volume.name !== name);
    if (released.length === 0 && (draft.service(row.serviceId) ?? row.switch) === undefined)
      draft.drop("replica", row.id);
    else store(draft, { ...row, released });
  }
}

function withReleasedVolumes(row: StoredReplica, service: Service, exists: boolean, now: Instant): StoredReplica {
  const { spec } = getServingService(service);
  const mounts: DataMount[] = [];
  const released: StoredReplica["released"][number][] = [];
  for (const mount of [...row.mounts, ...row.released]) {
    const { kind, target } = mount;
    const isNeeded =
      exists &&
      keepsAnonymousVolumes(spec) &&
      isKeptTarget(target, spec.TaskTemplate, spec.Labels) &&
      !mounts.some((other) => other.kind === "anonymous" && other.target === target);
    if (kind !== "anonymous" || isNeeded) mounts.push(omit({ releasedAt: 0, ...mount }, ["releasedAt"]));
    else released.push({ releasedAt: now, ...mount });
  }
  return { ...row, mounts, released };
}

function store(draft: Draft, row: StoredReplica): void {
  if (!isSame(row, draft.replica(row.serviceId, row.slot))) draft.put("replica", row);
}
