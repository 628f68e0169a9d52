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
  // Rename the directory only after it is complete, because the next run uses it without validation.
  renameSync(partialDirectory, directory);
  return directory;
}

/** Whether prepareRedisFiles works offline. */
export function isRedisAvailable(cache: string): boolean {
  return existsSync(`${cache}/redis-${process.arch}`) || existsSync("/usr/bin/redis-server");
}

/**
 * Returns the libraries of a binary as [image path, host path] pairs. The dynamic loader keeps its path, because
 * binaries hard-code it.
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
    const missing = /^\s*(\S+) => not found/.exec(line);
    if (missing !== null)
      throw new Error(`redis requires the library ${missing[1]}, which is not installed on this host`);
    const libraryPath = /^\s*\S+ => (\/\S+) \(/.exec(line)?.[1];
    if (libraryPath !== undefined) return [[`/lib/${basename(libraryPath)}`, libraryPath]];
    const loader = /^\s*(\/\S+) \(/.exec(line)?.[1];
    return loader === undefined ? [] : [[loader, loader]];
  });
}

function copyWithParents(from: string, to: string): void {
  mkdirSync(dirname(to), { recursive: true });
  copyFileSync(from, to); // Follows symlinks, so that the image contains each library under the name that binaries load.
}
