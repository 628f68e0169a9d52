import { copyFileSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { basename, dirname } from "node:path";
import { unpackPackages } from "../setup/packages.ts";
import { run } from "../tools/command.ts";

const programs = ["redis-server", "redis-cli"];

/**
 * Returns a directory that contains Redis and its libraries, laid out as in the image. The directory is created only
 * once. The files come from the host's Redis if it is installed, and otherwise from downloaded Debian packages.
 */
export async function prepareRedisFiles(cache: string): Promise<string> {
  const directory = `${cache}/redis-${process.arch}`;
  if (existsSync(directory)) return directory;
  const partialDirectory = `${directory}.part`;
  const unpackedDirectory = `${directory}.packages`;
  for (const path of [partialDirectory, unpackedDirectory]) rmSync(path, { recursive: true, force: true });
  mkdirSync(partialDirectory, { recursive: true });
  const source = existsSync("/usr/bin/redis-server") ? "" : unpackedDirectory;
  if (source !== "") await unpackPackages(["redis-server", "redis-tools"], unpackedDirectory);
  for (const program of programs) {
    const file = `${source}/usr/bin/${program}`;
    copyWithParents(file, `${partialDirectory}/usr/bin/${program}`);
    for (const [name, library] of await listLibraries(file, source))
      copyWithParents(library, `${partialDirectory}${name}`);
  }
  rmSync(unpackedDirectory, { recursive: true, force: true });
  // Rename the directory to its final name only when it is complete. The next run uses the directory without validating
  // it.
  renameSync(partialDirectory, directory);
  return directory;
}

/** Whether prepareRedisFiles works offline. */
export function isRedisAvailable(cache: string): boolean {
  return existsSync(`${cache}/redis-${process.arch}`) || existsSync("/usr/bin/redis-server");
}

/**
 * Returns a binary's libraries as pairs of [path in the image, path on the host]. The dynamic loader has the same path
 * in both places, because binaries hard-code that path.
 */
async function listLibraries(file: string, source: string): Promise<readonly (readonly [string, string])[]> {
  const usr = `${source}/usr/lib`;
  const directories = existsSync(usr) ? readdirSync(usr).map((name) => `${usr}/${name}`) : [];
  const { stdout } = await run(["ldd", file], { env: { LD_LIBRARY_PATH: [...directories, usr].join(":") } });
  return parseLibraries(stdout);
}

/** Parses the output of ldd. Throws if a library was not found. */
export function parseLibraries(lddOutput: string): readonly (readonly [string, string])[] {
  return lddOutput.split("\n").flatMap((line): (readonly [string, string])[] => {
    const missingLibraryMatch = /^\s*(\S+) => not found/.exec(line);
    if (missingLibraryMatch !== null)
      throw new Error(`redis requires the library ${missingLibraryMatch[1]}, which is not installed on this host`);
    const libraryPath = /^\s*\S+ => (\/\S+) \(/.exec(line)?.[1];
    if (libraryPath !== undefined) return [[`/lib/${basename(libraryPath)}`, libraryPath]];
    const loader = /^\s*(\/\S+) \(/.exec(line)?.[1];
    return loader === undefined ? [] : [[loader, loader]];
  });
}

function copyWithParents(from: string, to: string): void {
  mkdirSync(dirname(to), { recursive: true });
  copyFileSync(from, to); // The copy follows symlinks, so each library is stored in the image under the name that binaries use to load it.
}
