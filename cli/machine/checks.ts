import { CliError } from "../../client/error.ts";
import { findEngineDefect } from "../../model/shared/engine-defects.ts";
import type { Machine } from "./facts.ts";
import type { PackageCatalog } from "./package.ts";

/* The checks that run before a command changes anything. Each problem names the host, the cause and the fix. */

/** The disk space needed for the new package, the previous package and the installed files. */
const requiredDiskSpaceMb = 500;
const requiredDiskSpaceIncludingDockerMb = 1_000;
const maxClockSkewMs = 120_000;

/** Returns the reasons why the package cannot be installed. A host that already has Skein needs no package. */
export function checkInstallation({ host, facts }: Machine, catalog: PackageCatalog): readonly string[] {
  const { architecture, engineVersion, freeMb } = facts;
  if (facts.system !== "Linux") return [`${host.name}: the host runs ${facts.system}, but nodes need Linux`];
  const isSupported = isSupportedArchitecture(architecture);
  const neededDiskSpaceMb = engineVersion === "" ? requiredDiskSpaceIncludingDockerMb : requiredDiskSpaceMb;
  const engineDefect = findEngineDefect(engineVersion);
  return prefixProblemsWithHostName(host.name, [
    architecture === "" &&
      "apt was not found: `skein machine` supports only Debian and its derivatives. Install the RPM or the npm package manually",
    architecture !== "" && !isSupported && `the CPU architecture is ${architecture}, but nodes need amd64 or arm64`,
    isSupported && facts.build === "" && !catalog.has(architecture) && describeMissingPackage(architecture),
    !facts.hasSystemd && "systemd is not running. Install Skein manually, and start skeind with the host's init system",
    isVersionOlderThan(facts.kernel, 5, 10) && `the kernel is ${facts.kernel}. Upgrade to Linux 5.10 or later`,
    engineVersion !== "" &&
      isVersionOlderThan(engineVersion, 20, 10) &&
      `Docker Engine is version ${engineVersion}. Upgrade it to 20.10 or later`,
    engineDefect !== undefined && `${engineDefect.cause}: ${engineDefect.fix}`,
    facts.hasForeignEngine &&
      "Docker Engine was not installed from the package docker.io or docker-ce. Replace it with one of these packages",
    facts.hasForeignSkein &&
      "Skein was not installed from the Debian package. Uninstall it, or manage this host manually",
    freeMb < neededDiskSpaceMb &&
      `only ${freeMb} MB are free in /usr or /var/lib. Free at least ${neededDiskSpaceMb} MB`,
  ]);
}

export function isSupportedArchitecture(architecture: string): boolean {
  return architecture === "amd64" || architecture === "arm64";
}

export function describeMissingPackage(architecture: string): string {
  return `found no Skein package for ${architecture}. Download it from a release or build it with \`npm run package -- --arch ${architecture}\`, and pass it with --package`;
}

/** Returns the reasons why a host cannot become a node. Each entry of `ports` has the form "2377/tcp". */
export function checkNewNode({ host, facts }: Machine, ports: readonly string[]): readonly string[] {
  const skewSeconds = Math.round(Math.abs(facts.clockAheadMs) / 1_000);
  // Skip the port check on a Docker Swarm node. Swarm uses the same ports, and another check already reports that the
  // node is in a Swarm.
  const usedPorts = facts.isInDockerSwarm ? [] : ports.filter((port) => facts.usedPorts.includes(port));
  return prefixProblemsWithHostName(host.name, [
    facts.isInDockerSwarm &&
      "Docker Engine is a member of a Docker Swarm. To move that Swarm to Skein, run `skein takeover plan`. To discard it, run `docker swarm leave` on the host",
    ...usedPorts.map(
      (port) => `port ${port} is in use. Run \`ss -tulpn\` on the host to find the process, and stop it`,
    ),
    Math.abs(facts.clockAheadMs) > maxClockSkewMs &&
      `the clock is ${skewSeconds} seconds ${facts.clockAheadMs > 0 ? "ahead of" : "behind"} this computer's clock. Synchronize whichever clock is wrong, for example with \`timedatectl set-ntp true\``,
  ]);
}

/** Checks that the hostnames are unique. `usedHostnames` lists the hostnames of the cluster's existing nodes. */
export function checkHostnames(machines: readonly Machine[], usedHostnames: readonly string[]): readonly string[] {
  return machines.flatMap(({ host, facts }, index) => {
    const earlierMachines = machines.slice(0, index);
    const duplicateHost = earlierMachines.find(
      (other) => other.facts.bootId === facts.bootId && other.facts.hostname === facts.hostname,
    );
    if (duplicateHost !== undefined)
      return `${host.name}: this is the same host as ${duplicateHost.host.name}. Specify each host once`;
    const fix = "Change it with `hostnamectl set-hostname NAME`";
    const hostWithSameName = earlierMachines.find((other) => other.facts.hostname === facts.hostname);
    if (hostWithSameName !== undefined)
      return `${host.name}: ${hostWithSameName.host.name} also has the hostname ${facts.hostname}. ${fix}`;
    if (!usedHostnames.includes(facts.hostname)) return [];
    return `${host.name}: a node of the cluster already has the hostname ${facts.hostname}. ${fix}, or remove that node with \`skein machine rm\``;
  });
}

/**
 * Whether nodes with these two versions can be in the same cluster. The versions must be at most one minor version
 * apart.
 */
export function areVersionsCompatible(left: string, right: string): boolean {
  const [older, newer] = [parseVersion(left), parseVersion(right)].sort(
    (a, b) => a.major - b.major || a.minor - b.minor,
  );
  if (older === undefined || newer === undefined) return true;
  return older.major === newer.major
    ? newer.minor - older.minor <= 1
    : newer.major - older.major === 1 && newer.minor === 0;
}

export function throwIfProblems(problems: readonly string[]): void {
  if (problems.length > 0) throw createProblemsError(problems);
}

export function createProblemsError(problems: readonly string[]): CliError {
  const uniqueProblems = [...new Set(problems)];
  const list = uniqueProblems.map((problem) => `  - ${problem}\n`).join("");
  return new CliError(
    `Found ${uniqueProblems.length} problem${uniqueProblems.length === 1 ? "" : "s"}:\n${list}Nothing was changed.`,
  );
}

/** Prefixes each problem with the host's name, and drops the entries of checks that passed. */
export function prefixProblemsWithHostName(
  name: string,
  problems: readonly (string | false | undefined)[],
): readonly string[] {
  return problems.filter((problem) => typeof problem === "string").map((problem) => `${name}: ${problem}`);
}

function isVersionOlderThan(version: string, major: number, minor: number): boolean {
  const parsedVersion = parseVersion(version);
  return parsedVersion.major < major || (parsedVersion.major === major && parsedVersion.minor < minor);
}

function parseVersion(text: string): { readonly major: number; readonly minor: number } {
  const [major = 0, minor = 0] = text.split(".").map((part) => Number.parseInt(part, 10));
  return { major, minor };
}
