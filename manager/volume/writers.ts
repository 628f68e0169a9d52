import type { Pausable } from "../../base/pausable.ts";
import type { View } from "../../model/cluster/view.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import { isStopped } from "../../model/labels/stopped.ts";
import { switchLabel } from "../../model/labels/takeover.ts";
import { getNodeVolumeSources, keepsVolumes, volumeAffinityLabel } from "../../model/labels/volume-affinity.ts";
import { isDataShareable, volumeSharingLabel } from "../../model/labels/volume-sharing.ts";
import { getRequestedService, getServingService } from "../../model/release/hold.ts";
import { isDataBindMount } from "../../model/service/mount-kind.ts";
import { isJob, type Service } from "../../model/service/service.ts";
import type { Mount, ServiceSpec } from "../../model/service/spec.ts";
import { isSame } from "../../model/service/spec-equality.ts";
import { precondition } from "../../model/shared/error.ts";
import { mayHoldLocalData } from "../../model/volume/copy-state.ts";
import { getImageName, getPostgresDirectory, isDatabaseDirectory } from "../../model/volume/database.ts";
import { formatVolumeName } from "../../model/volume/display-name.ts";
import { sampleVolumeUsers, type VolumeRole, volumeRoleKey } from "../../model/volume/roles.ts";
import { getConstraints, satisfiesConstraints } from "../../scheduler/constraint.ts";
import { getMountPath, WriterIndex } from "./writer-index.ts";

/*
 * Detects changes that give a volume a second writer. Sharing a volume is often intended, so only a rename is rejected:
 * volume affinity would start the renamed server next to the old server, on the same files.
 */

/** `leftovers` are the stack's services that are no longer in its compose file, and that the deploy does not remove. */
export function* rejectRenamedWriters(
  view: View,
  specs: readonly ServiceSpec[],
  leftovers: readonly Service[],
): Pausable<void> {
  const added = specs.filter((spec) => !view.serviceByName(spec.Name));
  yield* rejectServersOfOtherStacks(view, added);
  if (leftovers.length === 0) return;
  const index = new WriterIndex<ServiceSpec>();
  for (const spec of added) {
    index.add(spec, Object.values(getKinds(spec)), listWrittenMounts(spec));
    yield;
  }
  for (const old of leftovers) {
    const other = getServingService(old).spec;
    const [mounts, { image, command, both }] = [listWrittenMounts(other), getKinds(other)];
    const kinds = mounts.some((mount) => isDatabaseDirectory(other, mount)) ? [image, command] : [both];
    for (const spec of index.find(kinds, mounts)) {
      if (findRenamedMount(view, spec, old) !== undefined) rejectFirstSuccessor(view, added, old);
      yield;
    }
    yield;
  }
}

/** If several services would replace `old`, the error names the first service on its first volume. */
function rejectFirstSuccessor(view: View, added: readonly ServiceSpec[], old: Service): void {
  const mounts = added.flatMap((spec) => listWrittenMounts(spec).map(({ Source }) => ({ spec, Source })));
  const bySource = Map.groupBy(mounts, ({ Source }) => Source);
  const sources = new Set(listWrittenMounts(getServingService(old).spec).map(({ Source }) => Source));
  for (const spec of new Set([...sources].flatMap((source) => bySource.get(source) ?? []).map((each) => each.spec))) {
    const mount = findRenamedMount(view, spec, old);
    if (mount !== undefined) throw createRenameError(spec, old, mount);
  }
}

/** Like `rejectServerOfOtherStack` for each spec, but reads the writers of each volume only once. */
function* rejectServersOfOtherStacks(view: View, added: readonly ServiceSpec[]): Pausable<void> {
  const [index, indexedKeys] = [new WriterIndex<Service>(), new Set<string>()];
  const stacks = new Set(added.map(({ Labels }) => Labels[stackLabel]));
  for (const spec of added) {
    yield;
    const mounts = listWrittenMounts(spec);
    for (const mount of mounts.filter((each) => isExclusiveToStack(spec, each))) {
      const [role, source] = [getWriterRole(spec, mount), mount.Source ?? ""];
      if (indexedKeys.has(volumeRoleKey(role, source))) continue;
      indexedKeys.add(volumeRoleKey(role, source));
      for (const old of view.volumeUsers(role, source)) {
        if ([...stacks].every((stack) => stack === old.spec.Labels[stackLabel])) continue;
        const other = getServingService(old).spec;
        index.add(old, [getKinds(other).both], listWrittenMounts(other));
        yield;
      }
    }
    if ([...index.find([getKinds(spec).both], mounts)].some((old) => findRenamedMount(view, spec, old) !== undefined))
      rejectServerOfOtherStack(view, spec);
  }
}

/** Returns the keys that are equal for services with the same PGDATA, and with the same image, command or both. */
function getKinds(spec: ServiceSpec): Readonly<Record<"image" | "command" | "both", string>> {
  const [directory, image, command] = [getPostgresDirectory(spec), getImageName(spec), getCommand(spec)];
  return {
    image: JSON.stringify({ directory, image }),
    command: JSON.stringify({ directory, command }),
    both: JSON.stringify({ directory, image, command }),
  };
}

/**
 * Checks a service that a client creates on its own, as `docker stack deploy` does. The managers do not see the compose
 * file then, so they reject only what never works: the same database server twice on one data directory.
 */
export function rejectSecondDatabaseServer(view: View, spec: ServiceSpec): void {
  rejectServerOfOtherStack(view, spec);
  const first = listSameServers(view, spec).find(({ mount }) => isDatabaseDirectory(spec, mount));
  if (first !== undefined) throw createRenameError(spec, first.old, first.mount);
}

/** Catches a renamed or copied stack with a host path or an external volume. The caller may not have access to the other stack. */
function rejectServerOfOtherStack(view: View, spec: ServiceSpec): void {
  const found = listSameServers(view, spec).find(({ old }) => old.spec.Labels[stackLabel] !== spec.Labels[stackLabel]);
  if (found === undefined) return;
  if (!isDatabaseDirectory(spec, found.mount))
    throw precondition(
      `service ${spec.Name} would start a second server on the files in ${found.mount.Source}, to which another stack's service with the same image and command writes: use another path, or first remove that service, which "skein volume ls" lists; if both may write to the files, set the label ${volumeSharingLabel}=on`,
    );
  throw precondition(
    `service ${spec.Name} would start a second server on the files in volume ${found.mount.Source}, which can destroy the data: use another volume, or first remove the service outside this stack that "skein volume ls" lists (the volume is kept)`,
  );
}

/** An external volume is shared on purpose. A host path is also shared when a user deploys one file under two names. */
function isExclusiveToStack(spec: ServiceSpec, mount: Mount): boolean {
  return isDatabaseDirectory(spec, mount) || (mount.Type === "bind" && !isDataShareable(spec));
}

function getWriterRole(spec: ServiceSpec, mount: Mount): VolumeRole {
  return isDatabaseDirectory(spec, mount) ? "database" : "writer";
}

/** Returns the services that run the same server on the same files as this new service of a stack. */
function listSameServers(view: View, spec: ServiceSpec): readonly { readonly old: Service; readonly mount: Mount }[] {
  if (!(stackLabel in spec.Labels) || switchLabel in spec.Labels || view.serviceByName(spec.Name)) return [];
  return listWrittenMounts(spec)
    .filter((mount) => isExclusiveToStack(spec, mount))
    .flatMap((mount) => view.volumeUsers(getWriterRole(spec, mount), mount.Source ?? "").map((old) => ({ old, mount })))
    .filter(({ old, mount }) => {
      const other = getServingService(old).spec;
      const isSameServer = hasSameImage(spec, other) && hasSameCommand(spec, other) && isExclusiveToStack(other, mount);
      return isSameServer && findRenamedMount(view, spec, old) !== undefined;
    });
}

function createRenameError({ Name }: ServiceSpec, { spec: old }: Service, { Source }: Mount): Error {
  const cause = `service ${Name} would start a second server on the files of service ${old.Name} in volume ${Source}, which can destroy the data`;
  const fix = `if you have renamed the service, deploy with --prune, or first run "skein service rm ${old.Name}" (the volume is kept)`;
  return precondition(
    `${cause}: ${fix}; to run both services, list both in the compose file, and use "skein stack deploy"`,
  );
}

function findRenamedMount(view: View, spec: ServiceSpec, old: Service): Mount | undefined {
  const other = getServingService(old).spec;
  if (old.removedAt !== undefined || isStopped(other) || view.serviceByName(spec.Name) !== undefined) return undefined;
  if (getPostgresDirectory(spec) !== getPostgresDirectory(other)) return undefined;
  const [sameImage, sameCommand] = [hasSameImage(spec, other), hasSameCommand(spec, other)];
  return listWrittenMounts(spec).find(
    (mount) =>
      listWrittenMountsOf(other, mount.Source).some(({ Target }) => Target === mount.Target) &&
      (isDatabaseDirectory(other, mount) ? sameImage || sameCommand : sameImage && sameCommand) &&
      isShared(view, spec, mount, other),
  );
}

function hasSameImage(left: ServiceSpec, right: ServiceSpec): boolean {
  return getImageName(left) === getImageName(right);
}

function hasSameCommand(left: ServiceSpec, right: ServiceSpec): boolean {
  return isSame(getCommand(left), getCommand(right));
}

function getCommand({ TaskTemplate: { ContainerSpec } }: ServiceSpec): readonly string[] {
  return [...(ContainerSpec.Command ?? []), ...(ContainerSpec.Args ?? [])];
}

/** Returns the volumes and host paths that the service's tasks keep open for writing. Jobs and disposable data are left out. */
function listWrittenMounts(spec: ServiceSpec): readonly Mount[] {
  const mounts = writtenMounts.get(spec) ?? findWrittenMounts(spec);
  writtenMounts.set(spec, mounts);
  return mounts;
}

const writtenMounts = new WeakMap<ServiceSpec, readonly Mount[]>();

function findWrittenMounts(spec: ServiceSpec): readonly Mount[] {
  if (spec.Labels[volumeAffinityLabel] === "off" || isJob(spec) || spec.Mode.Replicated?.Replicas === 0) return [];
  const sources = new Set(getNodeVolumeSources(spec.TaskTemplate));
  return (spec.TaskTemplate.ContainerSpec.Mounts ?? [])
    .filter((mount) => sources.has(mount.Source ?? "") || isDataBindMount(mount))
    .filter(({ Source = "", ReadOnly }) => ReadOnly !== true && !/\.Task\.(ID|Name)/.test(Source));
}

const mountsBySource = new WeakMap<ServiceSpec, ReadonlyMap<string | undefined, readonly Mount[]>>();

function listWrittenMountsOf(spec: ServiceSpec, source: string | undefined): readonly Mount[] {
  const groups = mountsBySource.get(spec) ?? Map.groupBy(listWrittenMounts(spec), ({ Source }) => Source);
  mountsBySource.set(spec, groups);
  return groups.get(source) ?? [];
}

/** Whether `other` can also write to the files of this mount of `spec`. */
function isShared(view: View, spec: ServiceSpec, mount: Mount, other: ServiceSpec): boolean {
  const own = getMountPath(mount);
  const overlaps = (path: string): boolean =>
    (path.startsWith(own) || own.startsWith(path)) && !/\{\{.*\.Service/s.test(path);
  if (!listWrittenMountsOf(other, mount.Source).some((each) => overlaps(getMountPath(each)))) return false;
  return mayShareNode(view, spec, other);
}

/** Whether any node satisfies the placement constraints of both services. */
export function mayShareNode(view: View, spec: ServiceSpec, other: ServiceSpec): boolean {
  const constraints = [spec, other].flatMap(({ TaskTemplate }) => getConstraints(TaskTemplate));
  return [...view.nodes()].some((node) => satisfiesConstraints(constraints, node));
}

/** Returns warnings about the writers and empty copies that a new spec adds. An unchanged setup is not reported again. */
export function getWriterWarnings(view: View, spec: ServiceSpec, service: Service | undefined): readonly string[] {
  if (!keepsVolumes(spec) || switchLabel in spec.Labels) return [];
  const before = service && getRequestedService(service).spec;
  const known = new Set(before && describeOtherWriters(view, before));
  return [...new Set(describeOtherWriters(view, spec))]
    .filter((warning) => !known.has(warning))
    .map((warning) => formatVolumeName(warning, spec));
}

/** Returns the warnings for the start of a stopped service, whose database another service may have taken over. */
export function getStartWarnings(view: View, spec: ServiceSpec): readonly string[] {
  return listWrittenMounts(spec).some((mount) => isDatabaseDirectory(spec, mount))
    ? describeOtherWriters(view, spec)
    : [];
}

/**
 * Returns at most one warning per volume. Services often share uploads, so a volume that does not look like a database's
 * is reported only if it already has data, and exactly one service has been writing to it.
 */
function describeOtherWriters(view: View, spec: ServiceSpec): readonly string[] {
  // Services share other host paths all the time.
  const written = listWrittenMounts(spec).filter((mount) => mount.Type !== "bind" || isDatabaseDirectory(spec, mount));
  const groups = Map.groupBy(written, ({ Source = "" }) => Source);
  return [...groups].flatMap(([Source, mounts]) => {
    const sample = (role: VolumeRole): readonly ServiceSpec[] =>
      sampleVolumeUsers(view, role, Source)
        .filter((other) => other.spec.Name !== spec.Name)
        .map((other) => getServingService(other).spec);
    const users = sample("writer");
    const isWriter = (other: ServiceSpec): boolean => mounts.some((mount) => isShared(view, spec, mount, other));
    const isDatabase = (each: ServiceSpec): boolean =>
      listWrittenMountsOf(each, Source).some((own) => isDatabaseDirectory(each, own));
    const first = users.find(isWriter);
    if (first === undefined) return [];
    const endsExclusiveUse =
      [...view.volumesNamed(Source)].some(mayHoldLocalData) && !users.some((each) => each !== first && isWriter(each));
    const other =
      endsExclusiveUse || isDatabase(spec)
        ? first
        : sample("database").find((each) => isDatabase(each) && isWriter(each));
    if (other === undefined) return [];
    // The caller may not have access to other stacks.
    const isVisible = other.Labels[stackLabel] === spec.Labels[stackLabel];
    const name = isVisible ? `service ${other.Name}` : "a service of another stack";
    return `service ${spec.Name} and ${name} can both write to volume ${Source}: if it holds a database, remove one service or make its mount read-only`;
  });
}
