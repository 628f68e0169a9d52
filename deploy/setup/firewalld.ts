import { existsSync, renameSync, rmSync } from "node:fs";
import { cacheDirectory } from "../images/cache.ts";
import { unpackPackages } from "./packages.ts";

/** A folder with Debian's firewalld and what this machine lacks of its dependencies. It is not installed: it would filter this machine's packets. */
export async function firewalldFiles(): Promise<string> {
  const directory = `${cacheDirectory}/firewalld-${process.arch}`;
  if (existsSync(directory)) return directory;
  const half = `${directory}.part`;
  rmSync(half, { recursive: true, force: true });
  await unpackPackages(["firewalld", "dbus-daemon"], half);
  renameSync(half, directory);
  return directory;
}
