import { lstat, realpath, stat } from "node:fs/promises";
import { basename, dirname, isAbsolute, join } from "node:path";
import { ignoreMissingFile } from "../../../base/io/missing-file.ts";
import { getUnshareCommand } from "../../../base/io/unshare.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { isHostPath } from "../../../model/volume/data-mount.ts";
import { toVolumeName } from "../../../model/volume/path-name.ts";
import type { Engine, EngineVolume } from "../../engine/engine.ts";
import { requireDisk } from "../../engine/volumes/own-disk.ts";
import { raiseOomScoreScript } from "../host/oom-score.ts";
import { finishMovingFiles } from "./migration.ts";

/*
 * Validates volume directories, and restricts commands to them. External programs such as rsync and restic must access
 * a volume's files only through this module.
 */

declare const validatedBrand: unique symbol;
/** The canonical path of a volume's mount point, as checked by `requireLocalVolume`. */
export type VolumeDirectory = string & { readonly [validatedBrand]: true };

const volumeNamePattern = /^[a-zA-Z0-9][a-zA-Z0-9_.-]*$/;

export interface LocalVolume extends EngineVolume {
  readonly directory: VolumeDirectory;
  /** The directory for Skein's own files about the volume, which containers cannot see. */
  readonly metadataDirectory: string;
}

/**
 * Returns the volume, or throws PRECONDITION unless it is a host directory or a plain `local` volume, whose
 * directory is the mount point that the engine reports, and must have the form `…/NAME/_data`. Set `needsData` to copy its files.
 */
export async function requireLocalVolume(
  engine: Pick<Engine, "volume">,
  name: string,
  { needsData = false } = {},
): Promise<LocalVolume> {
  const createVolumeError = (cause: string): SkeinError =>
    new SkeinError("PRECONDITION", { reason: `volume ${name} ${cause}` });
  if (!volumeNamePattern.test(name) && !isHostPath(name)) throw createVolumeError("has an invalid name");
  const volume = await engine.volume(name);
  if (volume === undefined) throw createVolumeError("does not exist on the node");
  const metadataDirectory = dirname(volume.directory);
  if (isHostPath(name)) {
    await requireDisk(name, volume, { needsData });
    if ((await ignoreMissingFile(stat(name)))?.isDirectory() !== true) throw createVolumeError("is not a directory");
    return { ...volume, metadataDirectory, directory: (await realpath(name)) as VolumeDirectory };
  }
  if (volume.driver !== "local" || Object.keys(volume.options).length > 0)
    throw createVolumeError("has a volume driver or driver options: only plain local volumes are supported");
  const { directory } = volume;
  const hasDockerVolumeLayout =
    isAbsolute(directory) && basename(directory) === "_data" && basename(dirname(directory)) === name;
  const problem = `has the mount point "${directory}", which is not a volume directory`;
  if (!hasDockerVolumeLayout) throw createVolumeError(problem);
  await finishMovingFiles(directory);
  const stats = await lstat(directory).catch(() => undefined);
  if (stats === undefined)
    throw createVolumeError(
      `${problem}: restore that directory, or, if its data is not needed, remove the copy with "skein volume forget" and "skein volume rm ${name} --node NODE"`,
    );
  if (!stats.isDirectory()) throw createVolumeError(problem);
  await requireDisk(name, volume, { needsData });
  // Resolve symbolic links, because the path to Docker's data directory may contain one. This is safe, because
  // containers cannot change that part of the path.
  return { ...volume, metadataDirectory, directory: (await realpath(directory)) as VolumeDirectory };
}

/** Returns a directory that an admin has named as the source of an import. */
export async function requireHostDirectory(path: string): Promise<VolumeDirectory> {
  if ((await stat(path).catch(() => undefined))?.isDirectory() !== true)
    throw new SkeinError("PRECONDITION", { reason: `${path} is not a directory on the node` });
  return (await realpath(path)) as VolumeDirectory;
}

const confinementScript = `${raiseOomScoreScript}
set -e
directory=$1 options=$2
shift 2
mount --no-mtab --bind "$directory" "$directory"
mount --no-mtab -o "remount,bind,nosymfollow,nodev,$options" "$directory"
cd "$directory"
case $(findmnt --noheadings --output VFS-OPTIONS --mountpoint "$directory") in
  *nosymfollow*) exec "$@" ;;
esac
echo "the nosymfollow mount option is not supported: Linux 5.10 and util-linux 2.37 or later are required" >&2
exit 125`;

/**
 * Returns a command line that runs `command` in the volume's directory, in private mount and PID namespaces. Symbolic
 * links and device files are disabled in that directory, so a running container cannot redirect the command to the
 * host's files. File systems that are mounted below the directory are hidden. When the returned command exits, or when
 * skeind exits, all processes that the command started are killed. Requires root.
 */
export function confineToVolume(
  directory: VolumeDirectory,
  access: "ro" | "rw",
  command: readonly string[],
): readonly [string, ...string[]] {
  const namespaces = getUnshareCommand("--mount", "--pid", "--fork", "--kill-child");
  return ["setpriv", "--pdeathsig", "KILL", ...namespaces, ...enterVolume(directory, access, command)];
}

/** Applies the same restrictions to a second directory. Pass the result to `confineToVolume` as its command. */
export function enterVolume(
  directory: VolumeDirectory,
  access: "ro" | "rw",
  command: readonly string[],
): readonly string[] {
  return ["sh", "-c", confinementScript, "sh", directory, access, ...command];
}

/** Returns a directory inside a volume that no container mounts. Each part is a plain file name or a host path. */
export function getSubdirectory(directory: VolumeDirectory, ...names: readonly string[]): VolumeDirectory {
  const parts = names.map(toVolumeName);
  if (!parts.every((part) => volumeNamePattern.test(part))) throw new Error(`invalid directory ${parts.join("/")}`);
  return join(directory, ...parts) as VolumeDirectory;
}
