import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { cacheDirectory } from "../images/cache.ts";
import { run } from "../tools/command.ts";
import { findDebianMirror, formatAptSettings } from "./newer-engine.ts";

/**
 * Returns the environment variables that make a process use Debian 11's nftables 0.9.8, the oldest supported version.
 * That version cannot use kernel features newer than Linux 5.10, such as the egress hook or `flags owner`. The first
 * call downloads the packages, but does not install them.
 */
export async function prepareOlderNftables(cache = cacheDirectory): Promise<Readonly<Record<string, string>>> {
  const directory = `${cache}/nftables-bullseye-${process.arch}`;
  if (!existsSync(directory)) await download(directory);
  const [architecture] = readdirSync(`${directory}/usr/lib`).filter((name) => name.includes("linux"));
  return {
    PATH: `${directory}/usr/sbin:${process.env["PATH"]}`,
    LD_LIBRARY_PATH: `${directory}/usr/lib/${architecture}`,
  };
}

async function download(directory: string): Promise<void> {
  mkdirSync(dirname(directory), { recursive: true });
  const work = mkdtempSync(`${directory}.`);
  try {
    const packages = ["nftables", "libnftables1", "libnftnl11"].map((name) => `${name}/bullseye`);
    const targets = await run(["apt-get", "indextargets", "--format", "$(REPO_URI)", "Created-By: Packages"]);
    const mirror = findDebianMirror(targets.stdout.split("\n"));
    if (mirror === undefined) throw new Error("failed to find a Debian mirror in apt's sources: run apt-get update");
    for (const name of ["lists/partial", "cache/archives/partial", "parts"])
      mkdirSync(`${work}/${name}`, { recursive: true });
    writeFileSync(`${work}/sources.list`, `deb ${mirror} bullseye main\n`);
    writeFileSync(`${work}/apt.conf`, formatAptSettings(work));
    for (const command of [
      ["update", "--error-on=any"],
      ["download", ...packages],
    ])
      await run(["apt-get", "--config-file", `${work}/apt.conf`, ...command], { directory: work });
    await run(["sh", "-ec", 'for file in *.deb; do dpkg-deb --extract "$file" unpacked; done'], { directory: work });
    if (!existsSync(directory)) renameSync(`${work}/unpacked`, directory); // A concurrent test may have created the directory first.
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}
