import { existsSync, readdirSync, readFileSync, rmdirSync, rmSync } from "node:fs";
import { findCgroupPaths } from "./cgroups.ts";
import { getLabPaths, runRoot, stateRoot } from "./plan.ts";
import { readProcesses } from "./processes.ts";

/**
 * Lists every resource on this machine that belongs to a lab, one per line. Empty if the lab was removed completely.
 */
export function findLeftovers(lab: string): readonly string[] {
  const paths = getLabPaths(lab);
  const processes = readProcesses().filter((row) => row.mark.startsWith(`${lab}/`) && row.state !== "Z");
  return [
    ...processes.map((row) => `process ${row.pid}: ${row.argv.join(" ")}`),
    ...listNetns(lab).map((netns) => `network namespace ${netns}`),
    ...findLabMounts(readFileSync("/proc/self/mounts", "utf8"), lab).map((line) => `mount ${line}`),
    ...[paths.runDirectory, paths.stateDirectory].filter(existsSync).map((path) => `directory ${path}`),
    ...findCgroupPaths(paths.cgroup).map((path) => `cgroup ${path}`),
  ];
}

/** Returns the lines of a mount table whose mount point belongs to the lab. */
export function findLabMounts(mountTable: string, lab: string): readonly string[] {
  const { runDirectory, stateDirectory, netnsPrefix } = getLabPaths(lab);
  // Match whole directory names, because the name of one lab can be a prefix of another, such as e2e and e2eb.
  const prefixes = [`${runDirectory}/`, `${stateDirectory}/`, `/run/netns/${netnsPrefix}`];
  return mountTable.split("\n").filter((line) => {
    const [, mountPoint] = line.split(" ");
    return prefixes.some((prefix) => `${mountPoint}/`.startsWith(prefix));
  });
}

/** The network namespaces of a lab. */
export function listNetns(lab: string): readonly string[] {
  const names = existsSync("/run/netns") ? readdirSync("/run/netns") : [];
  return names.filter((name) => name.startsWith(getLabPaths(lab).netnsPrefix));
}

/** Lists all labs on this machine, including stopped labs. */
export function listLabs(): readonly string[] {
  return [runRoot, stateRoot]
    .flatMap((path) => (existsSync(path) ? readdirSync(path) : []))
    .filter(isFirstOccurrence)
    .sort();
}

/** Removes the lab's directories. Also removes their parent directories, unless another lab uses them. */
export function removeDirectories(lab: string): void {
  const paths = getLabPaths(lab);
  for (const path of [paths.runDirectory, paths.stateDirectory]) rmSync(path, { recursive: true, force: true });
  for (const path of [runRoot, stateRoot, ...findCgroupPaths("skein-lab")]) removeIfEmpty(path);
}

function removeIfEmpty(path: string): void {
  try {
    rmdirSync(path);
  } catch {
    // Another lab uses the directory, or it does not exist.
  }
}

function isFirstOccurrence<Value>(value: Value, index: number, all: readonly Value[]): boolean {
  return all.indexOf(value) === index;
}
