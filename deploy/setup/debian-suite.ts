import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { cacheDirectory } from "../images/cache.ts";
import { run } from "../tools/command.ts";
import { findDebianMirror, formatAptSettings } from "./newer-engine.ts";

/**
 * Returns a directory with the files of packages from another Debian suite. The first call downloads the packages with
 * private package lists, so the host's apt state is unchanged. With `withDependencies`, the directory also contains
 * every library that the packages need, including libc.
 */
export async function unpackFromSuite(
  suite: "bullseye" | "trixie" | "sid",
  packages: readonly [string, ...string[]],
  { withDependencies = false, cache = cacheDirectory } = {},
): Promise<string> {
  const directory = `${cache}/${packages[0]}-${suite}-${process.arch}`;
  if (existsSync(directory)) return directory;
  mkdirSync(cache, { recursive: true });
  const work = mkdtempSync(`${directory}.`);
  try {
    const targets = await run(["apt-get", "indextargets", "--format", "$(REPO_URI)", "Created-By: Packages"]);
    const mirror = findDebianMirror(targets.stdout.split("\n"));
    if (mirror === undefined) throw new Error("failed to find a Debian mirror in apt's sources: run apt-get update");
    const archives = `${work}/cache/archives`;
    for (const path of [`${work}/lists/partial`, `${archives}/partial`, `${work}/parts`])
      mkdirSync(path, { recursive: true });
    writeFileSync(`${work}/sources.list`, `deb ${mirror} ${suite} main\n`);
    // With an empty status file, apt treats every package as not installed.
    writeFileSync(`${work}/status`, "");
    writeFileSync(`${work}/apt.conf`, `${formatAptSettings(work)}Dir::State::status "${work}/status";\n`);
    const download = withDependencies
      ? ["install", "--yes", "--download-only", "--no-install-recommends"]
      : ["download"];
    for (const command of [
      ["update", "--error-on=any"],
      [...download, ...packages],
    ])
      await run(["apt-get", "--config-file", `${work}/apt.conf`, ...command], { directory: archives });
    const extract = 'for file in *.deb; do dpkg-deb --extract "$file" "$0"; done';
    await run(["sh", "-ec", extract, `${work}/unpacked`], { directory: archives });
    if (!existsSync(directory)) renameSync(`${work}/unpacked`, directory); // A concurrent test may have created the directory first.
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
  return directory;
}
