import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { relative } from "node:path";
import { cacheDirectory } from "../../../deploy/images/cache.ts";
import { run } from "../../../deploy/tools/command.ts";
import { root } from "./cluster.ts";

/** A file that contains the path of the last built package. */
const packagePathFile = `${cacheDirectory}/e2e-package`;

let built: Promise<string> | undefined;

/**
 * Returns the path of this work tree's Debian package, relative to the root of the tree. The first call builds the
 * package, unless `npm test` has already built it and set SKEIN_E2E_PREPARED.
 */
export async function debianPackage(): Promise<string> {
  if (process.env["SKEIN_E2E_PREPARED"] === "1") return readFileSync(packagePathFile, "utf8");
  built ??= buildDebianPackage();
  return await built;
}

export async function buildDebianPackage(): Promise<string> {
  rmSync(packagePathFile, { force: true });
  const { stdout } = await run(["sh", "deploy/run", "package"], { directory: root });
  const path = relative(root, stdout.trim());
  mkdirSync(cacheDirectory, { recursive: true });
  writeFileSync(packagePathFile, path);
  return path;
}
