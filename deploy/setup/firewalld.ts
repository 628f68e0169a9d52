import { existsSync, renameSync, rmSync } from "node:fs";
import { cacheDirectory } from "../images/cache.ts";
import { unpackPackages } from "./packages.ts";

/**
 * Returns a directory with Debian's firewalld and its missing dependencies. firewalld is only unpacked, because
 * installing it would filter this host's traffic.
 */
export async function firewalldFiles(): Promise<string> {
  const directory = `${cacheDirectory}/firewalld-${process.arch}`;
  if (existsSync(directory)) return directory;
  const half = `${directory}.part`;
  rmSync(half, { recursive: true, force: true });
  await unpackPackages(["firewalld", "dbus-daemon"], half);
  renameSync(half, directory);
  return directory;
}
