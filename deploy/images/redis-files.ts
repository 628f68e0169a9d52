import { copyFileSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { basename, dirname } from "node:path";
import { unpackPackages } from "../setup/packages.ts";
import { run } from "../tools/command.ts";

const programs = ["redis-server", "redis-cli"];

/**
 * A folder with redis and its libraries, laid out as in an image. It is created once: from the machine's own redis if there is one,
 * otherwise from Debian's packages, which are downloaded and unpacked, but not installed.
 */
export async function redisFiles(cache: string): Promise<string> {
  const directory = `${cache}/redis-${process.arch}`;
  if (existsSync(directory)) return directory;
  const half = `${directory}.part`;
  const unpacked = `${directory}.packages`;
  for (const path of [half, unpacked]) rmSync(path, { recursive: true, force: true });
  mkdirSync(half, { recursive: true });
  const source = existsSync("/usr/bin/redis-server") ? "" : unpacked;
  if (source !== "") await unpackPackages(["redis-server", "redis-tools"], unpacked);
  for (const program of programs) {
    const file = `${source}/usr/bin/${program}`;
    place(file, `${half}/usr/bin/${program}`);
    for (const [name, library] of await librariesOf(file, source)) place(library, `${half}${name}`);
  }
  rmSync(unpacked, { recursive: true, force: true });
  renameSync(half, directory); // Renamed when complete, because the next run uses the folder without a check.
  return directory;
}

/** Whether redisFiles works without a network. */
export function isRedisAvailable(cache: string): boolean {
  return existsSync(`${cache}/redis-${process.arch}`) || existsSync("/usr/bin/redis-server");
}

/**
 * The libraries of a program as pairs of (path in the image, path on this machine). The dynamic loader keeps its path, because programs
 * contain it.
 */
async function librariesOf(file: string, source: string): Promise<readonly (readonly [string, string])[]> {
  const usr = `${source}/usr/lib`;
  const folders = existsSync(usr) ? readdirSync(usr).map((name) => `${usr}/${name}`) : [];
  const { stdout } = await run(["ldd", file], { env: { LD_LIBRARY_PATH: [...folders, usr].join(":") } });
  return parseLibraries(stdout);
}

/** Parses the output of ldd. Throws if a library was not found. */
export function parseLibraries(printed: string): readonly (readonly [string, string])[] {
  return printed.split("\n").flatMap((line): (readonly [string, string])[] => {
    const missing = /^\s*(\S+) => not found/.exec(line);
    if (missing !== null) throw new Error(`redis needs the library ${missing[1]}, which is not on this machine`);
    const found = /^\s*\S+ => (\/\S+) \(/.exec(line)?.[1];
    if (found !== undefined) return [[`/lib/${basename(found)}`, found]];
    const loader = /^\s*(\/\S+) \(/.exec(line)?.[1];
    return loader === undefined ? [] : [[loader, loader]];
  });
}

function place(from: string, to: string): void {
  mkdirSync(dirname(to), { recursive: true });
  copyFileSync(from, to); // Follows links, so the image contains the library under the name that programs load it by.
}
