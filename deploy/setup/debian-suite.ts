import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { cacheDirectory } from "../images/cache.ts";
import { run } from "../tools/command.ts";
import { findDebianMirror, formatAptSettings } from "./newer-engine.ts";

/**
 * Returns a directory that contains the unpacked files of packages from another Debian suite. The first call downloads
 * the packages. It uses separate package lists, so the host's apt state does not change. With `withDependencies`, the
 * directory also contains every library that the packages need, including libc.
 */
export async function unpackFromSuite(
  suite: "bullseye" | "bookworm" | "trixie" | "sid",
  packages: readonly [string, ...string[]],
  { withDependencies = false, cache = cacheDirectory } = {},
): Promise<string> {
  const directory = `${cache}/${packages[0]}-${suite}-${process.arch}`;
  if (existsSync(directory)) return directory;
  mkdirSync(cache, { recursive: true });
  const workDirectory = mkdtempSync(`${directory}.`);
  try {
    const mirror = await findDebianMirror();
    const archives = `${workDirectory}/cache/archives`;
    for (const path of [`${workDirectory}/lists/partial`, `${archives}/partial`, `${workDirectory}/parts`])
      mkdirSync(path, { recursive: true });
    writeFileSync(`${workDirectory}/sources.list`, `deb ${mirror} ${suite} main\n`);
    // With an empty status file, apt treats every package as not installed.
    writeFileSync(`${workDirectory}/status`, "");
    writeFileSync(
      `${workDirectory}/apt.conf`,
      `${formatAptSettings(workDirectory)}Dir::State::status "${workDirectory}/status";\n`,
    );
    const download = withDependencies
      ? ["install", "--yes", "--download-only", "--no-install-recommends"]
      : ["download"];
    for (const command of [
      ["update", "--error-on=any"],
      [...download, ...packages],
    ])
      await run(["apt-get", "--config-file", `${workDirectory}/apt.conf`, ...command], { directory: archives });
    const extractScript = 'for file in *.deb; do dpkg-deb --extract "$file" "$0"; done';
    await run(["sh", "-ec", extractScript, `${workDirectory}/unpacked`], { directory: archives });
    if (!existsSync(directory)) renameSync(`${workDirectory}/unpacked`, directory); // A concurrent test may have created the directory first.
  } finally {
    rmSync(workDirectory, { recursive: true, force: true });
  }
  return directory;
}
