import { mkdir } from "node:fs/promises";
import { dirname } from "node:path";
import { Readable } from "node:stream";
import { assertPresent } from "../../../base/assert.ts";
import type { VolumeListing } from "../../io/volumes/file-list.ts";
import { enterVolume, type VolumeDirectory } from "../../io/volumes/local-directory.ts";
import { spawnInVolume } from "../../io/volumes/process.ts";
import { invalidateFiles } from "../../io/volumes/transfer/invalidate.ts";
import { encodePaths, findChanges, settleVolume } from "../../io/volumes/transfer/pass.ts";
import { mirrorEntries, mirrorLocally } from "../../io/volumes/transfer/rsync.ts";

export interface SnapshotPaths {
  readonly volume: VolumeDirectory;
  readonly snapshot: VolumeDirectory;
}

type Scan = Awaited<ReturnType<typeof findChanges>>;

/**
 * Maintains the local copy of one volume. Files are cloned if the file system supports reflinks, and copied otherwise.
 * Files that have stopped changing are copied while the task runs, so that the pause covers only the busy files.
 */
export class VolumeSnapshot {
  /** The versions of the volume's entries that the snapshot is known to have. */
  #copiedVersions: ReadonlySet<string> = new Set();
  /** Set after a failure that may have left any part of the snapshot outdated. */
  #needsFullComparison = false;
  /** The files that the last capture has copied. The next refresh copies them again, even if they do not change. */
  #busyFiles: readonly string[] = [];

  async scan(volume: VolumeDirectory, signal: AbortSignal): Promise<Scan> {
    const settledBefore = await settleVolume(volume, signal);
    return await findChanges(volume, this.#copiedVersions, { isLive: true, settledBefore, signal });
  }

  /** Copies the settled entries of a scan while the task runs. */
  async stage(paths: SnapshotPaths, { changes }: Scan, signal: AbortSignal): Promise<void> {
    await mkdir(paths.snapshot, { recursive: true });
    this.#forgetAllExcept(changes.unchangedVersions);
    const others = changes.others.filter(({ isSettled }) => isSettled);
    if (!(await copyEntries(paths, { paths: changes.settledPaths, others }, signal))) {
      await mirrorLocally(paths.volume, paths.snapshot, { isFinal: false, hasHoles: changes.hasHoles, signal });
      this.#needsFullComparison = true;
    }
    this.#copiedVersions = changes.versions;
  }

  /**
   * Makes the snapshot an exact copy. Nothing may write to the volume meanwhile. `isSettled` is true if any later write
   * changes the volume's fingerprint.
   */
  async capture(paths: SnapshotPaths, signal: AbortSignal): Promise<VolumeListing & { readonly isSettled: boolean }> {
    // No entry counts as settled, because collecting the versions would lengthen the pause.
    const options = { isLive: false, settledBefore: Number.NEGATIVE_INFINITY, signal };
    const { changes, listing } = await findChanges(paths.volume, this.#copiedVersions, options);
    // The changed files do not count as copied. They may have dirty pages, to which a task can write unnoticed.
    this.#forgetAllExcept(changes.unchangedVersions);
    // Only rsync's comparison of the whole volume recreates all hard links.
    const wasIncomplete = this.#needsFullComparison || changes.hasHardLinks;
    this.#needsFullComparison = true;
    if (!(await copyEntries(paths, changes, signal)) || wasIncomplete)
      await mirrorLocally(paths.volume, paths.snapshot, { isFinal: true, hasHoles: changes.hasHoles, signal });
    this.#needsFullComparison = false;
    this.#busyFiles = changes.hasHardLinks ? [] : changes.paths;
    return { ...listing, isSettled: changes.paths.length === 0 };
  }

  /**
   * Deletes the copies of the busy files, so that the next pause does not have to. While a clone exists, XFS also moves
   * each block that the task overwrites. That fragments the file, and makes every later clone slower.
   */
  async releaseBusyFiles(snapshot: VolumeDirectory, signal: AbortSignal): Promise<void> {
    const files = this.#busyFiles;
    this.#busyFiles = [];
    // A file that cannot be deleted is harmless, because the next refresh replaces it.
    if (files.length > 0) await runOnFiles(snapshot, ["xargs", "--null", "rm", "--force", "--"], files, signal);
  }

  #forgetAllExcept(unchangedVersions: readonly string[]): void {
    if (unchangedVersions.length < this.#copiedVersions.size) this.#copiedVersions = new Set(unchangedVersions);
  }
}

/** Copies the changed entries without comparing the whole volume. Returns false if any entry failed. */
async function copyEntries(
  paths: SnapshotPaths,
  { paths: files, others }: Pick<Scan["changes"], "paths" | "others">,
  signal: AbortSignal,
): Promise<boolean> {
  const mirror = async (list: readonly string[], onlyDirectories: boolean): Promise<boolean> =>
    list.length === 0 ||
    (await mirrorEntries(paths.volume, paths.snapshot, encodePaths(list), { onlyDirectories, signal }));
  // The prefix "./" is needed because rsync ignores a listed path that starts with "#" or ";".
  const structure = others.map(({ path, isDirectory }) => (isDirectory && path !== "" ? `./${path}/` : `./${path}`));
  const hasStructure = await mirror(structure, false);
  const hasFiles = await copyFiles(paths, files, signal);
  // Replacing a file changes the modification time of its directory.
  const parents = new Set(files.map((path) => (path.includes("/") ? `./${dirname(path)}` : "./")));
  return hasStructure && hasFiles && (await mirror([...parents], true));
}

/**
 * Copies files with cp, because rsync cannot clone. Returns false if any file failed, for example because it was
 * removed or has replaced a directory. The next rsync run then copies all of these files.
 */
async function copyFiles(
  { volume, snapshot }: SnapshotPaths,
  files: readonly string[],
  signal: AbortSignal,
): Promise<boolean> {
  if (files.length === 0) return true;
  const copy = ["cp", "--archive", "--parents", "--reflink=auto", "--remove-destination", "-t", snapshot, "--"];
  const command = enterVolume(volume, "ro", ["xargs", "--null", ...copy]);
  const isCopied = await runOnFiles(snapshot, command, files, signal);
  if (!isCopied) await invalidateFiles(snapshot, Readable.from(files));
  return isCopied;
}

/** Passes the paths to the command's standard input. Returns false if the command fails. */
async function runOnFiles(
  snapshot: VolumeDirectory,
  command: readonly string[],
  files: readonly string[],
  signal: AbortSignal,
): Promise<boolean> {
  const { child, exit } = spawnInVolume(snapshot, command, { access: "rw", signal, stdio: ["pipe", "ignore", "pipe"] });
  Readable.from(encodePaths(files)).pipe(assertPresent(child.stdin, "the input of xargs"));
  const { code } = await exit;
  signal.throwIfAborted();
  return code === 0;
}
