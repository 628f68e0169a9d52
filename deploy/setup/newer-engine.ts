import {
  copyFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { cacheDirectory } from "../images/cache.ts";
import { attempt, CommandError, run } from "../tools/command.ts";

/** Debian 13 has Docker Engine 26, and Debian unstable has 28 or newer. */
type DebianSuite = "trixie" | "sid";

/** The directory that `downloadContainerdEngine` fills. */
export const containerdEngineDirectory = getEngineDirectory(cacheDirectory, "sid");

/**
 * Returns a directory that contains the Docker Engine binaries of a Debian suite, for use in labs. The binaries are
 * downloaded once, using separate package lists, and are not installed. The host's apt state therefore does not change.
 * Other binaries, such as runc, come from the host.
 */
export async function downloadNewerEngine(cache = cacheDirectory, suite: DebianSuite = "trixie"): Promise<string> {
  const directory = getEngineDirectory(cache, suite);
  if (!existsSync(directory)) await downloadBinaries(directory, suite, ["docker.io", "containerd"]);
  return directory;
}

/** Creates a directory with the binaries of Debian packages, without installing the packages. */
export async function downloadBinaries(
  directory: string,
  suite: DebianSuite,
  packages: readonly string[],
): Promise<void> {
  const workDirectory = `${directory}.part`;
  rmSync(workDirectory, { recursive: true, force: true });
  try {
    await download(workDirectory, suite, packages);
    const programs = `${workDirectory}/programs`;
    mkdirSync(programs);
    for (const file of readdirSync(workDirectory).filter((name) => name.endsWith(".deb"))) {
      await run(["dpkg-deb", "--extract", `${workDirectory}/${file}`, `${workDirectory}/unpacked`]);
    }
    for (const directory of [`${workDirectory}/unpacked/usr/bin`, `${workDirectory}/unpacked/usr/sbin`].filter(
      existsSync,
    ))
      copyBinaries(directory, programs);
    // Rename the directory to its final name only when it is complete. The next run uses the directory without
    // validating it.
    renameSync(programs, directory);
  } finally {
    rmSync(workDirectory, { recursive: true, force: true });
  }
}

/** Like `downloadNewerEngine`, but with Debian unstable's engine and a daemon.json that selects the containerd image store. */
export async function downloadContainerdEngine(): Promise<string> {
  const directory = await downloadNewerEngine(cacheDirectory, "sid");
  const settings = `${directory}/daemon.json`;
  if (!existsSync(settings)) writeFileSync(settings, JSON.stringify({ features: { "containerd-snapshotter": true } }));
  return directory;
}

function getEngineDirectory(cache: string, suite: DebianSuite): string {
  return `${cache}/engine-${suite}-${process.arch}`;
}

async function download(workDirectory: string, suite: DebianSuite, packages: readonly string[]): Promise<void> {
  for (const directory of ["lists/partial", "cache/archives/partial", "parts"]) {
    mkdirSync(`${workDirectory}/${directory}`, { recursive: true });
  }
  writeFileSync(`${workDirectory}/sources.list`, `deb ${await findDebianMirror()} ${suite} main\n`);
  writeFileSync(`${workDirectory}/apt.conf`, formatAptSettings(workDirectory));
  for (const args of [
    ["update", "--error-on=any"],
    ["download", ...packages],
  ]) {
    const command = ["apt-get", "--config-file", `${workDirectory}/apt.conf`, ...args];
    const output = await attempt(command, { directory: workDirectory, env: { LC_ALL: "C" } });
    if (output.code !== 0) throw new CommandError(["apt-get", ...args, `(Debian ${suite})`], output);
  }
}

/**
 * Returns the main Debian mirror in apt's sources. The Release file identifies it, because the URL does not: Docker's
 * repository also ends in /debian, and a mirror's URL can end in anything.
 */
export async function findDebianMirror(): Promise<string> {
  const filters = ["Created-By: Packages", "Origin: Debian", "Label: Debian"];
  const { stdout } = await run(["apt-get", "indextargets", "--format", "$(REPO_URI)", ...filters]);
  const [mirror = ""] = stdout.split("\n");
  if (mirror === "") throw new Error("apt has no Debian mirror: use a Debian host, and run 'apt-get update'");
  return mirror;
}

/** Returns apt settings that override the host's settings. The host's other settings, such as proxies, still apply. */
export function formatAptSettings(workDirectory: string): string {
  return [
    // Disable the host's apt hooks, which would otherwise clean the host's package cache.
    "#clear APT::Update::Post-Invoke;",
    "#clear APT::Update::Post-Invoke-Success;",
    `Dir::Etc::sourcelist "${workDirectory}/sources.list";`,
    `Dir::Etc::sourceparts "${workDirectory}/parts";`,
    `Dir::Etc::preferences "${workDirectory}/parts/none";`,
    `Dir::Etc::preferencesparts "${workDirectory}/parts";`,
    `Dir::State::lists "${workDirectory}/lists";`,
    `Dir::Cache "${workDirectory}/cache";`,
    // Download as root, because the _apt user may not have access to the directory.
    'APT::Sandbox::User "root";',
    'Acquire::Languages "none";',
    'Acquire::Retries "3";',
    "",
  ].join("\n");
}

/**
 * Copies the regular files in a directory. Symlinks are skipped, because they point to binaries from other packages,
 * which the host's engine already provides.
 */
function copyBinaries(from: string, to: string): void {
  for (const name of readdirSync(from)) {
    if (lstatSync(`${from}/${name}`).isFile()) copyFileSync(`${from}/${name}`, `${to}/${name}`);
  }
}
