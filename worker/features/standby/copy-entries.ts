import { dirname } from "node:path";
import { Readable } from "node:stream";
import { assertPresent } from "../../../base/assert.ts";
import type { ListedEntry } from "../../io/volumes/file-list.ts";
import { enterVolume, type VolumeDirectory } from "../../io/volumes/local-directory.ts";
import { PathList } from "../../io/volumes/path-list.ts";
import { spawnInVolume } from "../../io/volumes/process.ts";
import { invalidateFiles } from "../../io/volumes/transfer/invalidate.ts";
import { mirrorEntries } from "../../io/volumes/transfer/rsync.ts";
import type { CopyMethod } from "./copy-method.ts";
import { patchFiles, type SnapshotPaths } from "./patch-files.ts";

/** Rewriting a smaller file costs about as much as comparing it. */
const minPatchBytes = 64 * 1024;
/** A comparison reads the holes of a sparse file, whereas cp skips them. */
const minPatchDensity = 0.25;

/** Changed entries of a volume, sorted by the way in which they are copied. */
export class ChangedEntries {
  /** The entries other than regular files, in the form that `mirrorEntries` needs. */
  readonly structure = new PathList();
  readonly smallFiles = new PathList();
  readonly largeFiles = new PathList();
  /** The directories of the files. Replacing a file changes the modification time of its directory. */
  readonly parents = new PathList();
  /** The total size of `largeFiles`. */
  largeBytes = 0;
  #lastParent = "";

  get hasFiles(): boolean {
    return !this.parents.isEmpty;
  }

  add({ type, path, bytes, diskBytes }: ListedEntry): void {
    // The prefix "./" is needed because rsync ignores a listed path that starts with "#" or ";".
    if (type !== "f") {
      this.structure.add(type === "d" && path !== "" ? `./${path}/` : `./${path}`);
      return;
    }
    const isLarge = bytes >= minPatchBytes && diskBytes >= bytes * minPatchDensity;
    (isLarge ? this.largeFiles : this.smallFiles).add(path);
    if (isLarge) this.largeBytes += bytes;
    const parent = path.includes("/") ? `./${dirname(path)}` : "./";
    if (parent !== this.#lastParent) this.parents.add(parent);
    this.#lastParent = parent;
  }

  static join(...parts: readonly ChangedEntries[]): ChangedEntries {
    const all = new ChangedEntries();
    for (const part of parts)
      for (const list of ["structure", "smallFiles", "largeFiles", "parents"] as const) all[list].addAll(part[list]);
    all.largeBytes = parts.reduce((sum, { largeBytes }) => sum + largeBytes, 0);
    return all;
  }
}

/** Copies the changed entries without comparing the whole volume. Returns false if any entry failed. */
export async function copyEntries(
  paths: SnapshotPaths,
  { structure, smallFiles, largeFiles, parents }: ChangedEntries,
  { method, signal }: { readonly method: CopyMethod; readonly signal: AbortSignal },
): Promise<boolean> {
  const mirror = async (list: PathList, scope: Parameters<typeof mirrorEntries>[3]["scope"]): Promise<boolean> =>
    list.isEmpty || (await mirrorEntries(paths.volume, paths.snapshot, list.encode(), { scope, signal }));
  const hasStructure = await mirror(structure, "structure");
  const { patched, skipped } =
    method === "clone" ? { patched: new PathList(), skipped: largeFiles } : await patchFiles(paths, largeFiles, signal);
  const [wholeFiles, attributes] = [new PathList(), new PathList()];
  for (const list of method === "clone" ? [smallFiles, skipped] : [smallFiles]) wholeFiles.addAll(list);
  const hasWholeFiles = await copyFiles(paths, wholeFiles, "auto", signal);
  // A copy that will be patched must not share blocks with its file, which would keep fragmenting that file.
  const hasFirstCopies = method === "clone" || (await copyFiles(paths, skipped, "never", signal));
  const hasFiles = hasWholeFiles && hasFirstCopies;
  for (const path of patched) attributes.add(`./${path}`);
  const hasAttributes = await mirror(attributes, "fileAttributes");
  return (await mirror(parents, "directoryAttributes")) && hasStructure && hasFiles && hasAttributes;
}

/**
 * Copies files with cp, because rsync cannot clone. Returns false if any file failed, for example because it was
 * removed or has replaced a directory. The next rsync run then copies all of these files.
 */
async function copyFiles(
  { volume, snapshot }: SnapshotPaths,
  files: PathList,
  reflink: "auto" | "never",
  signal: AbortSignal,
): Promise<boolean> {
  if (files.isEmpty) return true;
  const copy = ["cp", "--archive", "--parents", `--reflink=${reflink}`, "--remove-destination", "-t", snapshot, "--"];
  const isCopied = await runOnFiles(snapshot, enterVolume(volume, "ro", ["xargs", "--null", ...copy]), files, signal);
  if (!isCopied) await invalidateFiles(snapshot, Readable.from(files));
  return isCopied;
}

/** Passes the paths to the command's standard input. Returns false if the command fails. */
export async function runOnFiles(
  snapshot: VolumeDirectory,
  command: readonly string[],
  files: PathList,
  signal: AbortSignal,
): Promise<boolean> {
  const { child, exit } = spawnInVolume(snapshot, command, { access: "rw", signal, stdio: ["pipe", "ignore", "pipe"] });
  Readable.from(files.encode()).pipe(assertPresent(child.stdin, "the input of xargs"));
  const { code } = await exit;
  signal.throwIfAborted();
  return code === 0;
}
