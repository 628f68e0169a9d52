import { existsSync, renameSync, rmSync } from "node:fs";
import { cacheDirectory } from "../images/cache.ts";
import { unpackPackages } from "./packages.ts";

/**
 * Returns a directory that contains Debian's firewalld, plus the dependencies that this host lacks. firewalld is
 * unpacked instead of installed, because an installed firewalld would filter this host's traffic.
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
