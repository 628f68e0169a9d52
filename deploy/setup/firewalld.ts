import { existsSync, renameSync, rmSync } from "node:fs";
import { cacheDirectory } from "../images/cache.ts";
import { unpackPackages } from "./packages.ts";

/**
 * Returns a directory with Debian's firewalld and its missing dependencies. firewalld is only unpacked, because
 * installing it would filter this host's traffic.
 */
export async function prepareFirewalld(): Promise<string> {
  const directory = `${cacheDirectory}/firewalld-${process.arch}`;
  if (existsSync(directory)) return directory;
  const partialDirectory = `${directory}.part`;
  rmSync(partialDirectory, { recursive: true, force: true });
  await unpackPackages(["firewalld", "dbus-daemon"], partialDirectory);
  renameSync(partialDirectory, directory);
  return directory;
}
