import { realpath } from "node:fs/promises";
import { precondition } from "../../../model/shared/error.ts";
import { isHostPath, isWithin } from "../../../model/volume/data-mount.ts";
import type { Engine } from "../../engine/engine.ts";
import { findUnmountedParent } from "../../engine/volumes/mount-point.ts";
import { hasFiles } from "./installer/files.ts";

/* A host path belongs to its host's administrator. Skein replaces its files only if they are a replica's data. */

const systemDirectory =
  /^\/(|boot|etc|home|mnt|opt|root|run|srv|tmp|var|var\/(lib|log|run|tmp)|(usr|s?bin|lib(32|64)?)(\/(s?bin|lib|local|share))?)$|^\/(home\/[^/]+|(var\/lib|run)\/(skein|docker|containerd))$/;

/** Throws if `name` is a host path that Skein must not fill, whatever a command says. */
export async function requireReplaceablePath(engine: Engine, name: string): Promise<void> {
  if (!isHostPath(name)) return;
  const path = await realpath(name).catch(() => name); // The installer creates a missing directory.
  const { directory, rootDirectory = directory } = await engine.info();
  if (systemDirectory.test(path) || isWithin(rootDirectory, path))
    throw precondition(
      `host path ${name} is a system directory, which Skein never replaces: mount a subdirectory, or list the mount's target in the label skein.volume-ignore`,
    );
  const unmounted = await findUnmountedParent(name);
  if (unmounted !== undefined)
    throw precondition(`the disk of host path ${name} is not mounted at ${unmounted}: mount it`);
  if ((await engine.volume(name)) === undefined && (await hasFiles(path))) throw createExistingPathError(name);
}

/** Throws if a running container mounts something inside the host path, which may be another service's data. */
export async function requireUnusedPath(engine: Engine, name: string): Promise<void> {
  if (!isHostPath(name)) return;
  const user = (await engine.listRunning()).find(({ mounts = [] }) =>
    mounts.some(({ source }) => isWithin(source, name)),
  );
  if (user !== undefined)
    throw precondition(`container ${user.name} uses files in host path ${name}: stop that container`);
}

export function createExistingPathError(name: string): Error {
  return precondition(
    `host path ${name} already has other files on the target node: move them away, or choose another node; if they are not data, list the mount's target in the label skein.volume-ignore`,
  );
}
