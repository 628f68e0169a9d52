import { getRepositoryPath } from "../../../model/backup/target.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getStackName } from "../../../model/image/lookup.ts";
import { listConfigs } from "../../../model/release/hold.ts";
import { getFailureAction } from "../../../model/service/failure-action.ts";
import type { Service, TaskConfig } from "../../../model/service/service.ts";
import { findPreview } from "../../../model/stack/preview.ts";
import { listSpecMounts } from "../../../model/volume/data-mount.ts";
import { permissionError } from "./errors.ts";
import { isOwnVolume } from "./own-names.ts";
import { listSpecPrivileges } from "./privileges.ts";
import { listStacks } from "./stack-owner.ts";
import type { ClusterViews } from "./visible-view.ts";

/*
 * An admin may mount another stack's volume in a service. The deployers of that service must not move, back up, read or
 * overwrite that volume.
 */

/** Returns the volumes and host paths that the service's tasks mount now, or may mount later without another request. */
export function listReachableVolumes(all: View, service: Service): readonly string[] {
  const configs = [...listConfigs(all, service), ...listAutomaticRollbackTarget(service)];
  const mounts = configs.flatMap(({ TaskTemplate }) => listSpecMounts(TaskTemplate, service.spec.Labels));
  return [...new Set(mounts.map(({ name }) => name))];
}

/** A deployer can make an update fail at will, so the config that the failure restores can still run. */
function listAutomaticRollbackTarget({ spec, previousSpec, updateStatus }: Service): readonly TaskConfig[] {
  const isUnfinished = updateStatus?.state === "updating" || updateStatus?.state === "paused";
  return isUnfinished && getFailureAction(spec) === "rollback" && previousSpec ? [previousSpec] : [];
}

/** Throws unless the caller may back up and restore these volumes through the service. */
export function requireOwnData(
  caller: Caller,
  service: { readonly spec: Pick<Service["spec"], "Name" | "Labels"> },
  volumes: readonly string[],
  all: View,
): void {
  if (caller.stacks === undefined || caller.privileged === true) return;
  const stacks = listStacks(all);
  const preview = findPreview(all, service.spec.Labels);
  // Such a preview cannot mount its parent's volumes, but it receives their backups.
  const parents = preview?.parentData !== undefined && caller.stacks.includes(preview.parent) ? [preview.parent] : [];
  const owners = [getStackName(service.spec.Labels), ...parents];
  const otherStackVolume = volumes.find(
    (source) => !owners.some((stack) => isOwnVolume(stack, source, stacks, service.spec.Name)),
  );
  if (otherStackVolume !== undefined)
    throw permissionError(
      caller,
      `permission to back up or restore volume ${otherStackVolume}, which is not in the service's stack`,
    );
}

/**
 * Throws unless the caller may load another service's backup into this service. The caller may control the content of
 * that backup, and data can contain code.
 */
export function requireUnprivileged(caller: Caller, service: Service, all: View): void {
  if (caller.privileged === true) return;
  const [privilege] = listConfigs(all, service).flatMap((config) =>
    listSpecPrivileges(caller, { ...service.spec, ...config }, all),
  );
  if (privilege !== undefined)
    throw permissionError(caller, `permission to load another service's backup into a service with ${privilege}`);
}

/** Throws unless the repository holds the backups of one of the caller's stacks. */
export function requireOwnRepository(caller: Caller, repository: string | undefined): void {
  if (caller.stacks === undefined || repository === undefined) return;
  if (!caller.stacks.some((stack) => getRepositoryPath("", stack) === repository))
    throw permissionError(caller, "permission to read backups that are not in the granted stacks");
}

/** Throws unless the caller may move all of the service's volumes. */
export function requireMovableVolumes(caller: Caller, service: Service, { all, visible }: ClusterViews): void {
  if (caller.stacks === undefined) return;
  const stacks = listStacks(all);
  for (const source of listReachableVolumes(all, service)) {
    const copies = [...all.volumesNamed(source)];
    const isInGrantedStack =
      copies.length > 0
        ? copies.every(({ id }) => visible.volume(id) !== undefined)
        : isOwnVolume(getStackName(service.spec.Labels), source, stacks, service.spec.Name);
    if (!isInGrantedStack)
      throw permissionError(caller, `permission to move volume ${source}, which is not in the granted stacks`);
  }
}
