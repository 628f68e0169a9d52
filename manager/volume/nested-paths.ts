import type { View } from "../../model/cluster/view.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import { getServingService } from "../../model/release/hold.ts";
import type { Service } from "../../model/service/service.ts";
import { isWithin, listSpecMounts } from "../../model/volume/data-mount.ts";
import { isDatabaseDirectory } from "../../model/volume/database.ts";
import { followsVolumes } from "./copies.ts";

/*
 * Two services of a stack share files if one host path is inside the other. That does not apply across stacks: a file
 * manager may mount all of /srv, which does not make that directory its data.
 */

export interface PathWriter {
  readonly service: Service;
  readonly path: string;
}

/** Returns the host paths that keep the service on their node. */
export function listWrittenPaths(service: Service): readonly PathWriter[] {
  return listHostMounts(service).map(({ name }) => ({ service, path: name }));
}

/** Returns the data of the stack's other services that is inside, around or at one of the paths. */
export function listOverlappingWriters(view: View, own: Service, paths: readonly string[]): readonly PathWriter[] {
  const stack = own.spec.Labels[stackLabel];
  if (stack === undefined || paths.length === 0) return [];
  return [...view.servicesOfStack(stack)]
    .filter(({ id }) => id !== own.id)
    .flatMap(listWrittenPaths)
    .filter(({ path }) => paths.some((other) => isWithin(path, other) || isWithin(other, path)));
}

/**
 * Returns the services that write to the same files through another path. An application does not use the files of a
 * database whose directory is inside its own.
 */
export function listNestedWriters(view: View, own: Service): readonly PathWriter[] {
  const paths = listSharedPaths(own);
  return listOverlappingWriters(view, own, paths).filter(
    ({ service, path }) => !paths.includes(path) && listSharedPaths(service).includes(path),
  );
}

function listSharedPaths(service: Service): readonly string[] {
  const { spec } = getServingService(service);
  return listHostMounts(service).flatMap(({ name, target }) =>
    isDatabaseDirectory(spec, { Target: target }) ? [] : name,
  );
}

function listHostMounts(service: Service): ReturnType<typeof listSpecMounts> {
  const { TaskTemplate, Labels } = getServingService(service).spec;
  const mounts = listSpecMounts(TaskTemplate, Labels).filter(({ kind }) => kind === "host-path");
  return mounts.length > 0 && service.removedAt === undefined && followsVolumes(service) ? mounts : [];
}
