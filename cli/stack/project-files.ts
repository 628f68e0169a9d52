import { createHash, scryptSync } from "node:crypto";
import { readdirSync, realpathSync, type Stats, statSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { type ProjectFile, type ProjectFiles, UploadError } from "../../client/compose/convert/uploads.ts";
import { CliError } from "../../client/error.ts";
import { readFileLimited } from "../read-limited.ts";

/** Git and file managers change these entries, which would restart the service. */
const ignoredNames: ReadonlySet<string> = new Set([".git", ".DS_Store", "Thumbs.db"]);
/** Bounds the search of a tree that has many directories and few files. */
const maxDirectories = 1_000;

/** Gives access to the bind mount sources of the project in `directory`. */
export function openProjectFiles(directory: string): ProjectFiles {
  return { directory, open: (source) => new MountSource(directory, source).open(), digest: digestFiles };
}

/** A file may hold only a password, so the digest is slow to guess. */
function digestFiles(files: readonly ProjectFile[]): string {
  const hash = createHash("sha256");
  for (const { size, read } of files) hash.update(`${size}:`).update(read());
  return scryptSync(hash.digest(), files.map(({ path }) => path).join("\0"), 8).toString("hex");
}

class MountSource {
  readonly #project: string;
  readonly #source: string;
  #directoryCount = 0;

  constructor(project: string, source: string) {
    this.#project = project;
    this.#source = source;
  }

  open(): ReturnType<ProjectFiles["open"]> {
    const stats = this.#stat(this.#source);
    return stats.isDirectory() ? { files: this.#listFiles(this.#source) } : this.#toFile(this.#source, stats);
  }

  *#listFiles(directory: string): Generator<ProjectFile> {
    this.#directoryCount += 1;
    if (this.#directoryCount > maxDirectories)
      throw new CliError(`is too large to upload (more than ${maxDirectories} directories)`);
    const names = this.#access(directory, () => readdirSync(directory)).filter((name) => !ignoredNames.has(name));
    for (const path of names.toSorted().map((name) => join(directory, name))) {
      const stats = this.#stat(path);
      if (stats.isDirectory()) yield* this.#listFiles(path);
      else yield this.#toFile(path, stats);
    }
  }

  #toFile(path: string, stats: Stats): ProjectFile {
    if (!stats.isFile()) throw this.#createError(path, "is not a regular file");
    const read = (): Uint8Array => this.#access(path, () => readFileLimited(path, path));
    return { path, size: stats.size, isExecutable: (stats.mode & 0o100) !== 0, read };
  }

  /** Follows symbolic links only within the project, so that a cloned repository cannot upload the user's other files. */
  #stat(path: string): Stats {
    const realPath = this.#access(path, () => realpathSync(path));
    const roots = [realpathSync(this.#project)];
    // A source such as ../shared is outside the project, but the compose file names it openly.
    if (!contains(this.#project, this.#source))
      roots.push(join(realpathSync(dirname(this.#source)), basename(this.#source)));
    if (!roots.some((root) => contains(root, realPath)))
      throw this.#createError(path, `is a symbolic link to ${realPath} outside the project`);
    return this.#access(path, () => statSync(realPath));
  }

  #access<Result>(path: string, operation: () => Result): Result {
    try {
      return operation();
    } catch (error) {
      if (!(error instanceof Error && "code" in error)) throw error;
      if (error.code === "ENOENT" && path === this.#source) throw new UploadError("missing", "does not exist");
      throw this.#createError(path, error.code === "ENOENT" ? "does not exist" : `cannot be read (${error.code})`);
    }
  }

  #createError(path: string, problem: string): CliError {
    return new CliError(path === this.#source ? problem : `contains ${relative(this.#source, path)}, which ${problem}`);
  }
}

function contains(directory: string, path: string): boolean {
  return !`${relative(directory, path)}/`.startsWith("../");
}
