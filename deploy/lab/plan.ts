import { fileURLToPath } from "node:url";

type HostRole = "manager" | "worker" | "client";

/** The fixed names, addresses and paths of a lab host. */
export interface HostPlan {
  readonly lab: string;
  readonly name: string;
  readonly role: HostRole;
  /** The address that other hosts connect to. Equals `address6` in an IPv6-only lab. */
  readonly address: string;
  readonly address6: string;
  readonly hardwareAddress: string;
  /** The name of the host's network namespace under /run/netns. */
  readonly netns: string;
  /** The directory for the host's sockets. The directory is on a tmpfs, so it is lost when the real machine reboots. */
  readonly runDirectory: string;
  /** The host's disk, which holds engine data, skeind state and logs. */
  readonly stateDirectory: string;
  readonly skeinSocket: string;
  readonly engineSocket: string;
  readonly skeinLog: string;
  /** Environment variables for skeind only, as NAME=VALUE. */
  readonly agentEnvironment?: readonly string[];
  /** Environment variables for the engine only, as NAME=VALUE. */
  readonly engineEnvironment?: readonly string[];
  readonly engineLog: string;
  /** The directory with the engine binaries. Undefined means the installed engine. */
  readonly engineDirectory?: string;
  /** The memory limit of the host's daemons and containers together. */
  readonly memoryMb?: number;
}

/** The size of a lab. It is stored in the lab's directory for later commands. */
export interface LabSize {
  readonly managers: number;
  readonly workers: number;
  /** If false, the lab runs only engines, without skeind. Contract tests use this mode. */
  readonly agents: boolean;
  /** The directory with the engine binaries. Undefined means the installed engine. */
  readonly engine?: string;
  /** The hosts have no IPv4 address. */
  readonly ipv6Only?: boolean;
  readonly memoryMb?: number;
}

const maxManagers = 50;
const maxWorkers = 100;
export const router = { address: "10.99.0.1", address6: "fd99::1", prefix: 24, prefix6: 64 } as const;
export const repositoryRoot = fileURLToPath(new URL("../../", import.meta.url)).replace(/\/$/, "");
/** The lab that commands use by default. Tests set SKEIN_LAB, so that they do not affect a user's lab. */
export const defaultLab = process.env["SKEIN_LAB"] ?? "lab";
export const runRoot = "/run/skein-lab";
export const stateRoot = "/var/lib/skein-lab";

/**
 * Returns the lab-wide names and paths. Throws if the lab name is invalid, because an invalid name could collide with
 * another lab's names.
 */
export function getLabPaths(lab: string) {
  // Dashes are not allowed, because the namespaces of labs "a" and "a-b" would be indistinguishable.
  if (!/^[a-z][a-z0-9]{0,15}$/.test(lab)) {
    throw new Error(
      `invalid lab name "${lab}": use a lowercase letter followed by up to 15 lowercase letters or digits`,
    );
  }
  return {
    underlay: `skein-${lab}-underlay`,
    netnsPrefix: `skein-${lab}-`,
    runDirectory: `${runRoot}/${lab}`,
    stateDirectory: `${stateRoot}/${lab}`,
    sizeFile: `${stateRoot}/${lab}/lab.json`,
    gatewaySocket: `${runRoot}/${lab}/gateway.sock`,
    gatewayLog: `${stateRoot}/${lab}/gateway.log`,
    cgroup: `skein-lab/${lab}`,
  } as const;
}

/** Returns the hosts of a lab, with the managers first and the client last. */
export function planHosts(lab: string, size: Omit<LabSize, "agents">): readonly HostPlan[] {
  if (!isValidCount(size.managers, maxManagers))
    throw new Error(`managers must be an integer from 0 to ${maxManagers}`);
  if (!isValidCount(size.workers, maxWorkers)) throw new Error(`workers must be an integer from 0 to ${maxWorkers}`);
  const hosts = [
    ...rangeFromOne(size.managers).map((number) => planHost(lab, `m${number}`, "manager", 10 + number)),
    ...rangeFromOne(size.workers).map((number) => planHost(lab, `w${number}`, "worker", 100 + number)),
    planHost(lab, "client", "client", 250),
  ].map((host) => (size.ipv6Only === true ? { ...host, address: host.address6 } : host));
  const { engine, memoryMb } = size;
  return hosts.map((host) => ({
    ...host,
    ...(engine !== undefined && { engineDirectory: engine }),
    ...(memoryMb !== undefined && { memoryMb }),
  }));
}

/**
 * Returns the /etc/hosts content for all hosts. Each name has a single address, so that tests control which IP family
 * they use.
 */
export function formatHostsFile(hosts: readonly HostPlan[]): string {
  const names = hosts.flatMap((host) => [`${host.address} ${host.name}`, `${host.address6} ${host.name}-ipv6`]);
  return ["127.0.0.1 localhost", "::1 localhost", ...names, ""].join("\n");
}

export function hasIpv4({ address, address6 }: HostPlan): boolean {
  return address !== address6;
}

/** Formats the host's address and a port for URLs and `swarm join`. */
export function formatHostPort(host: HostPlan, port: number): string {
  return hasIpv4(host) ? `${host.address}:${port}` : `[${host.address}]:${port}`;
}

function planHost(lab: string, name: string, role: HostRole, last: number): HostPlan {
  const paths = getLabPaths(lab);
  const runDirectory = `${paths.runDirectory}/${name}`;
  const stateDirectory = `${paths.stateDirectory}/${name}`;
  return {
    lab,
    name,
    role,
    address: `10.99.0.${last}`,
    address6: `fd99::${last}`,
    // Use a fixed MAC address, so that the other hosts' ARP caches stay valid when this host reboots.
    hardwareAddress: `02:99:00:00:00:${last.toString(16).padStart(2, "0")}`,
    netns: `${paths.netnsPrefix}${name}`,
    runDirectory,
    stateDirectory,
    skeinSocket: `${runDirectory}/skein.sock`,
    engineSocket: `${runDirectory}/docker.sock`,
    skeinLog: `${stateDirectory}/skeind.log`,
    engineLog: `${stateDirectory}/dockerd.log`,
  };
}

function isValidCount(value: number, max: number): boolean {
  return Number.isInteger(value) && value >= 0 && value <= max;
}

function rangeFromOne(count: number): readonly number[] {
  return Array.from({ length: count }, (_, index) => index + 1);
}
