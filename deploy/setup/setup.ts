import { existsSync } from "node:fs";
import { cacheDirectory } from "../images/cache.ts";
import { isRedisAvailable } from "../images/redis-files.ts";
import { attempt } from "../tools/command.ts";
import type { Steps } from "../tools/steps.ts";
import { canCreateNamespace } from "./namespaces.ts";
import { findAvailablePackages, installPackages } from "./packages.ts";
import {
  getPackageNames,
  type HostInfo,
  type PackageManager,
  planSetup,
  type Requirement,
  requirements,
} from "./requirements.ts";

/** The host lacks a requirement that cannot be installed automatically. The message explains what the user must do. */
export class SetupError extends Error {
  override readonly name = "SetupError";
}

/**
 * Installs the lab's requirements if this process runs as root on Debian or Ubuntu. Otherwise changes nothing, and
 * throws SetupError if a requirement is missing.
 */
export async function setUp(steps: Steps, more: readonly Requirement[] = []): Promise<void> {
  const host = await inspectHost(more);
  const plan = planSetup(host);
  if (plan.kind === "refuse") throw new SetupError(plan.reason);
  if (plan.kind === "ready") return;
  const missing = await installAvailable(steps, more);
  if (missing.length === 0) return;
  const names = missing.map(({ name }) => name).join(", ");
  throw new SetupError(`apt's sources do not provide: ${names}. On Ubuntu, enable the universe component.`);
}

/** Throws SetupError if the lab cannot run on this machine. Installs nothing. */
export async function requireLabPrerequisites(): Promise<void> {
  const host = await inspectHost();
  const plan = planSetup(host);
  if (plan.kind === "refuse") throw new SetupError(plan.reason);
  if (plan.kind !== "install") return;
  const packages = getPackageNames(host.missing, "apt").join(" ");
  throw new SetupError(
    `Required packages are missing. Run \`npm start\` to install them, or run: apt-get install ${packages}`,
  );
}

/** As root, installs the missing packages that apt's sources have. Returns the requirements that are still missing. */
export async function installAvailable(steps: Steps, more: readonly Requirement[]): Promise<readonly Requirement[]> {
  const { root, manager, missing } = await inspectHost(more);
  if (!root || manager !== "apt" || missing.length === 0) return missing;
  // Only Debian 13 and later have docker-cli: elsewhere, docker.io contains the CLI. Ubuntu has no chromium package.
  const packages = await findAvailablePackages(getPackageNames(missing, manager));
  if (packages.length === 0) return missing;
  console.log(`Installing Debian packages: ${packages.join(", ")}. Their services will not be started or enabled.`);
  await steps.step("Debian packages", () => installPackages(packages));
  return (await inspectHost(more)).missing;
}

/** Checks the requirements of the lab, and the additional requirements. */
export async function inspectHost(more: readonly Requirement[] = []): Promise<HostInfo> {
  const manager = detectPackageManager();
  const { dockerd, ip, nft, iptables, nsenter, haproxy, redis } = requirements;
  const programs = [dockerd, ip, nft, iptables, nsenter, haproxy, ...more].map(checkRequirement);
  const found = await Promise.all([...programs, checkBusybox()]);
  // On hosts with apt, Redis does not have to be installed, because the Redis image is built from downloaded packages.
  if (manager !== "apt" && !isRedisAvailable(cacheDirectory)) found.push(redis);
  const missing = found.filter((requirement) => requirement !== undefined);
  return {
    linux: process.platform === "linux",
    root: process.getuid?.() === 0,
    namespaces: canCreateNamespace("net"),
    manager,
    missing,
  };
}

export async function findMissing(wanted: readonly Requirement[]): Promise<readonly Requirement[]> {
  return (await Promise.all(wanted.map(checkRequirement))).filter((requirement) => requirement !== undefined);
}

async function checkRequirement(requirement: Requirement): Promise<Requirement | undefined> {
  const { name, probe } = requirement;
  // `env` turns a missing program into an exit code.
  const isInstalled =
    probe === undefined ? (await findOnPath(name)) !== "" : (await attempt(["env", ...probe])).code === 0;
  return isInstalled ? undefined : requirement;
}

async function checkBusybox(): Promise<Requirement | undefined> {
  const path = await findOnPath("busybox");
  // busybox must be statically linked, or else every image would need its libraries. ldd succeeds only for a
  // dynamically linked program.
  const isDynamicallyLinked = path !== "" && (await attempt(["ldd", path])).code === 0;
  return path === "" || isDynamicallyLinked ? requirements.busybox : undefined;
}

export async function findOnPath(name: string): Promise<string> {
  return (await attempt(["sh", "-c", 'command -v "$0"', name])).stdout.trim();
}

function detectPackageManager(): PackageManager | undefined {
  const binaryPaths = {
    apt: "/usr/bin/apt-get",
    dnf: "/usr/bin/dnf",
    pacman: "/usr/bin/pacman",
    apk: "/sbin/apk",
  } as const;
  return (["apt", "dnf", "pacman", "apk"] as const).find((manager) => existsSync(binaryPaths[manager]));
}
