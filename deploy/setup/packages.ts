import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { attempt, CommandError, run } from "../tools/command.ts";

const nonInteractiveOptions = { env: { DEBIAN_FRONTEND: "noninteractive", LC_ALL: "C" } };
const lockTimeoutArgs = ["-o", "DPkg::Lock::Timeout=120"];
const policy = "/usr/sbin/policy-rc.d";
const savedPolicy = `${policy}.before-skein`;
const policyText = "#!/bin/sh\n# Put here by skein while it installs packages; removed right after.\nexit 101\n";
const units = [
  "docker.service",
  "docker.socket",
  "containerd.service",
  "prometheus.service",
  "haproxy.service",
  "knot.service",
  "unbound.service",
  "unbound-resolvconf.service",
  "keepalived.service",
  "ssh.service",
  "rsync.service",
  "docker-registry.service",
  "postgresql.service",
];

/**
 * Installs Debian packages without starting or enabling their services. Fails if apt would have to remove an installed
 * package other than busybox.
 */
export async function installPackages(names: readonly string[]): Promise<void> {
  const before = units.filter(unitExists);
  blockServiceStarts();
  try {
    if (names.includes("busybox-static")) await replaceDynamicBusybox();
    await apt(["install", "--yes", "--no-install-recommends", "--no-remove", ...names], names);
  } finally {
    unblockServiceStarts();
  }
  const added = units.filter((unit) => unitExists(unit) && !before.includes(unit));
  // Ignore a failure. systemctl fails on a host without systemd, but such a host has no units to disable.
  if (added.length > 0) await attempt(["systemctl", "disable", "--quiet", ...added]);
}

/** Puts the files of packages and their missing dependencies into `directory`, without installing them. */
export async function unpackPackages(names: readonly string[], directory: string): Promise<void> {
  const archives = `${directory}/archives`;
  await fetchPackages(names, archives);
  for (const file of readdirSync(archives).filter((name) => name.endsWith(".deb"))) {
    await run(["dpkg-deb", "--extract", `${archives}/${file}`, directory]);
  }
}

/** Downloads packages and their missing dependencies into `directory`, without installing them. */
async function fetchPackages(names: readonly string[], directory: string): Promise<void> {
  mkdirSync(`${directory}/partial`, { recursive: true });
  const flags = ["--yes", "--reinstall", "--download-only", "--no-install-recommends"];
  await apt(["install", ...flags, "-o", `Dir::Cache::archives=${directory}`, ...names], names);
}

/** Runs apt-get. If the packages are unknown or the download fails, updates the package lists and retries. */
async function apt(args: readonly string[], names: readonly string[]): Promise<void> {
  const command = ["apt-get", ...lockTimeoutArgs, ...args];
  if ((await listCandidates(names)).length === names.length) {
    const first = await attempt(command, nonInteractiveOptions);
    if (first.code === 0) return;
  }
  await run(["apt-get", ...lockTimeoutArgs, "update"], nonInteractiveOptions);
  const secondAttempt = await attempt(command, nonInteractiveOptions);
  if (secondAttempt.code !== 0) throw new CommandError(["apt-get", ...args], secondAttempt);
}

/** Returns the packages that apt's sources have. Updates the package lists first if a package is unknown. */
export async function findAvailablePackages(names: readonly string[]): Promise<readonly string[]> {
  if ((await listCandidates(names)).length === names.length) return names;
  await run(["apt-get", ...lockTimeoutArgs, "update"], nonInteractiveOptions);
  return await listCandidates(names);
}

async function listCandidates(names: readonly string[]): Promise<readonly string[]> {
  const { stdout } = await attempt(["apt-cache", "policy", ...names], nonInteractiveOptions);
  const found: readonly string[] = stdout.match(/^\S+(?=:\n.*\n {2}Candidate: (?!\(none\)))/gm) ?? [];
  return names.filter((name) => found.includes(name));
}

/**
 * Debian's installer installs busybox, which conflicts with busybox-static. The static build provides the same package
 * and commands, so it replaces busybox, unless apt would remove anything else.
 */
async function replaceDynamicBusybox(): Promise<void> {
  const args = ["install", "--yes", "--no-install-recommends", "busybox-static"];
  const { stdout } = await attempt(["apt-get", "--simulate", ...args], nonInteractiveOptions);
  if (stdout.match(/(?<=^(?:Remv|Purg) )\S+/gm)?.join() !== "busybox") return;
  console.log("Replacing the package busybox with busybox-static.");
  await apt(args, ["busybox-static"]);
}

function blockServiceStarts(): void {
  unblockServiceStarts(); // Restore the original policy file first, in case an earlier run was killed before doing so.
  if (existsSync(policy)) renameSync(policy, savedPolicy);
  writeFileSync(policy, policyText);
  chmodSync(policy, 0o755);
}

function unblockServiceStarts(): void {
  if (existsSync(policy) && readFileSync(policy, "utf8") === policyText) rmSync(policy);
  if (existsSync(savedPolicy)) renameSync(savedPolicy, policy);
}

function unitExists(unit: string): boolean {
  return [`/lib/systemd/system/${unit}`, `/etc/systemd/system/${unit}`].some((path) => existsSync(path));
}
