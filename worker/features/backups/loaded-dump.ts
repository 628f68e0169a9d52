import { execFile } from "node:child_process";
import { posix } from "node:path";
import { promisify } from "node:util";
import type { RestoreJob } from "../../../model/backup/job.ts";
import { backupLabel } from "../../../model/labels/features/backups.ts";
import type { Engine } from "../../engine/engine.ts";
import { getMountPoint } from "./context.ts";

/**
 * Checks that the restore command puts the dump into the volumes that it replaces. The service would otherwise start
 * without its data. Files that the application creates at startup prove nothing, so only later changes count.
 */
export class DumpDestinations {
  readonly #volumes: readonly {
    readonly name: string;
    readonly directory: string;
    readonly path: string | undefined;
  }[];
  readonly #filesBefore = new Map<string, ReadonlySet<string>>();
  /** A database deletes its temporary files at shutdown, but the running service has them. */
  readonly #entriesWhileRunning = new Map<string, readonly Entry[]>();

  constructor({ volumes, dump }: RestoreJob, directories: readonly string[]) {
    this.#volumes = volumes.flatMap(({ name }, index) => {
      const directory = directories[index];
      const position = dump?.volumes?.indexOf(name) ?? -1;
      return directory !== undefined && position >= 0 ? { name, directory, path: dump?.paths?.[position] } : [];
    });
  }

  /** Call this just before the command receives the first byte of the dump. */
  async recordFiles(): Promise<void> {
    for (const { name, directory } of this.#volumes)
      this.#filesBefore.set(name, new Set((await listFiles(directory, maxFiles)).map(({ version }) => version)));
  }

  /** Calls `stop`, during which an in-memory database may save the loaded data, or overwrite the restored files. */
  async checkAcrossShutdown(dumpBytes: number, stop: () => Promise<void>): Promise<void> {
    const loaded = await this.#listChangedFiles();
    for (const { name, directory } of this.#volumes)
      this.#entriesWhileRunning.set(name, (await listTopLevels(directory)).entries);
    await stop();
    for (const [name, files] of await this.#listChangedFiles()) {
      if (files.length === 0)
        throw new Error(
          `the restore command wrote no files to volume ${name}: mount the volume where the application stores its data, or set ${backupLabel.volumes} to only the volumes that the dump fills`,
        );
      const path = findOverwrittenFile(loaded.get(name) ?? [], files, dumpBytes);
      if (path !== undefined)
        throw new Error(
          `the application overwrote the restored file ${path} in volume ${name} when it shut down: ${backupLabel.restoreCommand} must load the dump into the running application; if the application reads its files only at startup, as Redis does, back it up in pause mode instead, and see "Restore with restic alone" in the backup guide for this dump`,
        );
    }
  }

  async #listChangedFiles(): Promise<ReadonlyMap<string, readonly FileState[]>> {
    const changed = new Map<string, readonly FileState[]>();
    for (const { name, directory } of this.#volumes) {
      const before = this.#filesBefore.get(name) ?? new Set();
      const files = await listFiles(directory, before.size + maxChangedFiles);
      changed.set(
        name,
        files.filter(({ version }) => !before.has(version)),
      );
    }
    return changed;
  }

  /** Returns the container paths of the service's files that the loaded dump has not recreated, such as uploads. */
  async findOtherFiles(engine: Engine): Promise<readonly string[]> {
    const paths: string[] = [];
    for (const { name, directory, path } of this.#volumes) {
      if (path === undefined || (await engine.volume(name)) === undefined) continue;
      const whileRunning = this.#entriesWhileRunning.get(name) ?? [];
      const missing = await findMissingEntries(await getMountPoint(engine, name), directory, whileRunning);
      paths.push(...(missing.length > maxNamedFiles ? [path] : missing.map((entry) => posix.join(path, entry))));
    }
    return paths;
  }
}

const maxFiles = 200_000;
const maxChangedFiles = 1_000;
const maxNamedFiles = 10;
const maxDepth = 4;
/** Database shells create these in the home directory, which is often the volume. */
const clientDirectories = [".cache", ".mongodb"];

interface Entry {
  /** Relative to the volume. */
  readonly path: string;
  readonly isDirectory: boolean;
  readonly isEmpty: boolean;
}

/**
 * Lists the entries of a volume down to the database's directory, which is the first directory that contains more
 * than a single subdirectory. A database names the files below that level differently after each load.
 */
async function listTopLevels(restored: string): Promise<{ parents: readonly string[]; entries: readonly Entry[] }> {
  const parents = ["."];
  let entries = await listEntries(restored, 1);
  for (; parents.length < maxDepth; entries = await listEntries(restored, parents.length)) {
    const [only, more] = entries.filter(({ path }) => posix.dirname(path) === parents.at(-1));
    if (only?.isDirectory !== true || more !== undefined) break;
    parents.push(only.path);
  }
  return { parents, entries };
}

async function findMissingEntries(
  current: string,
  restored: string,
  whileRunning: readonly Entry[],
): Promise<readonly string[]> {
  const { parents, entries } = await listTopLevels(restored);
  const known = new Set([...entries, ...whileRunning].map(getFamily));
  return (await listEntries(current, parents.length))
    .filter((entry) => parents.includes(posix.dirname(entry.path)) && !entry.isEmpty && !known.has(getFamily(entry)))
    .map(({ path }) => path)
    .filter((path) => !clientDirectories.includes(posix.basename(path)))
    .sort();
}

/** A running database has files such as `app.db-wal` or `binlog.000042`, which start like a file that it always has. */
function getFamily({ path, isDirectory }: Entry): string {
  return isDirectory ? `${path}/` : posix.join(posix.dirname(path), posix.basename(path).replace(/[-._\d].*/s, "*"));
}

/** Omits hidden files, such as a shell's history. `find` never follows a link, even if a task swaps one in. */
async function listEntries(directory: string, depth: number): Promise<readonly Entry[]> {
  const tests = `-xdev -mindepth 1 -maxdepth "$2" \\( -type d -o -type f ! -name '.*' \\)`;
  const print = `\\( -empty -printf 'e%y%P\\0' -o -printf '+%y%P\\0' \\)`;
  const script = `find "$1" ${tests} ${print} 2>/dev/null | head -z -n ${maxFiles}`;
  const args = ["-c", script, "sh", directory, String(depth)];
  const { stdout } = await promisify(execFile)("sh", args, { maxBuffer: 1_100 * maxFiles });
  const lines = stdout.split("\0").slice(0, -1);
  return lines.map((line) => ({ path: line.slice(2), isDirectory: line[1] === "d", isEmpty: line[0] === "e" }));
}

interface FileState {
  readonly path: string;
  readonly bytes: number;
  readonly version: string;
}

/**
 * Returns a file whose restored content the shutdown has discarded. A database may also truncate its log at shutdown, but
 * then moves that data into other files. A file that has the dump's size is a plain copy, and must not shrink at all.
 */
function findOverwrittenFile(
  loaded: readonly FileState[],
  saved: readonly FileState[],
  dumpBytes: number,
): string | undefined {
  const sizes = new Map(saved.map(({ path, bytes }) => [path, bytes]));
  const shrunk = loaded.filter(
    ({ path, bytes }) => (sizes.get(path) ?? bytes) < (bytes === dumpBytes ? bytes : bytes / 2),
  );
  const isLog = ({ path }: FileState): boolean => path.endsWith(".log");
  const hasOtherData = saved.some(
    (file) => file.bytes > 0 && !isLog(file) && !shrunk.some(({ path }) => path === file.path),
  );
  return shrunk.find(({ bytes }) => bytes === dumpBytes || !hasOtherData)?.path;
}

async function listFiles(directory: string, limit: number): Promise<readonly FileState[]> {
  const script = `find "$1" -type f -printf '%i %C@ %s %P\\0' 2>/dev/null | head -z -n "$2"`;
  const args = ["-c", script, "sh", directory, String(limit)];
  const { stdout } = await promisify(execFile)("sh", args, { maxBuffer: 1_100 * limit });
  return [...stdout.matchAll(/(\d+ \S+ (\d+)) ([^\0]*)\0/g)].map(([, version = "", bytes, path = ""]) => ({
    path,
    bytes: Number(bytes),
    version,
  }));
}
