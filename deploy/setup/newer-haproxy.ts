import { cpSync, globSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { unpackFromSuite } from "./debian-suite.ts";

/**
 * Copies HAProxy from Debian 13 or unstable into `directory`. Returns the path of a script that runs this HAProxy with
 * the libraries of the same Debian release. The files are copied because the user account that HAProxy runs as may be
 * unable to read the cache.
 */
export async function copyNewerHaproxy(suite: "trixie" | "sid", directory: string): Promise<string> {
  const root = await unpackFromSuite(suite, ["haproxy"], { withDependencies: true });
  const [loader] = globSync("usr/lib/*/ld-linux*", { cwd: root });
  if (loader === undefined) throw new Error(`failed to find the dynamic loader in ${root}: delete that directory`);
  for (const path of [dirname(loader), "usr/sbin/haproxy"])
    cpSync(`${root}/${path}`, `${directory}/${path}`, { recursive: true, verbatimSymlinks: true });
  const script = `${directory}/haproxy`;
  // Set argv[0] to this script, because HAProxy reloads by executing its argv[0].
  const flags = `--argv0 "$0" --library-path ${directory}/${dirname(loader)}`;
  writeFileSync(script, `#!/bin/sh\nexec ${directory}/${loader} ${flags} ${directory}/usr/sbin/haproxy "$@"\n`, {
    mode: 0o755,
  });
  return script;
}
