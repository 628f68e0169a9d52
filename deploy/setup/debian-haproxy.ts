import { cpSync, globSync, writeFileSync } from "node:fs";
import { unpackFromSuite } from "./debian-suite.ts";

/**
 * Copies HAProxy from a Debian suite into `directory`. Returns the path of a script that runs this HAProxy with
 * the libraries of the same Debian release. The files are copied because the user account that HAProxy runs as may be
 * unable to read the cache.
 */
export async function copyHaproxy(suite: "bookworm" | "trixie" | "sid", directory: string): Promise<string> {
  const root = await unpackFromSuite(suite, ["haproxy"], { withDependencies: true });
  // Debian 12 has libraries in both /lib and /usr/lib.
  const libraries = globSync("{usr/,}lib/*-linux-gnu*", { cwd: root });
  const [loader] = globSync("{usr/,}lib/*/ld-linux*", { cwd: root });
  if (loader === undefined) throw new Error(`failed to find the dynamic loader in ${root}: delete that directory`);
  for (const path of [...libraries, "usr/sbin/haproxy"])
    cpSync(`${root}/${path}`, `${directory}/${path}`, { recursive: true, verbatimSymlinks: true });
  const script = `${directory}/haproxy`;
  // Set argv[0] to this script, because HAProxy reloads by executing its argv[0].
  const flags = `--argv0 "$0" --library-path ${libraries.map((path) => `${directory}/${path}`).join(":")}`;
  writeFileSync(script, `#!/bin/sh\nexec ${directory}/${loader} ${flags} ${directory}/usr/sbin/haproxy "$@"\n`, {
    mode: 0o755,
  });
  return script;
}
