import type { Labels } from "../../../model/cluster/meta.ts";
import {
  ipcLabel,
  isPrivileged,
  parseDevices,
  parseGpuCount,
  parseShmSize,
  pidLabel,
} from "../../../model/labels/container.ts";
import type { EngineAttachment } from "../../../model/network/container-networking.ts";
import { isRunSpec } from "../../../model/run/run.ts";
import type { Mount, Privileges, TaskSpec } from "../../../model/service/spec.ts";
import type { ContainerPlan } from "../plan.ts";
import { buildTmpfsOptions, toMountBody } from "./mount-body.ts";

/**
 * Builds the body of the Docker API's ContainerCreate request. For omitted fields, the defaults of the engine or the
 * image apply.
 */
export function createBody(plan: ContainerPlan): Readonly<Record<string, unknown>> {
  const spec = plan.spec.ContainerSpec;
  const [first] = plan.networking.attachments;
  return omitUndefinedFields({
    Image: spec.Image,
    // As in Docker Swarm, `Command` replaces the image's entrypoint, and `Args` replaces the image's command.
    Entrypoint: spec.Command,
    Cmd: spec.Args,
    Hostname: spec.Hostname,
    Env: spec.Env,
    WorkingDir: spec.Dir,
    User: spec.User,
    Labels: plan.labels,
    Tty: spec.TTY,
    OpenStdin: spec.OpenStdin,
    // Without this setting, the command of a one-off task would never see the end of its input.
    StdinOnce: isRunSpec(plan.spec) ? spec.OpenStdin : undefined,
    StopSignal: spec.StopSignal,
    // The engine uses this timeout when it stops containers during its own shutdown.
    StopTimeout: spec.StopGracePeriod === undefined ? undefined : Math.ceil(spec.StopGracePeriod / nanosPerSecond),
    Healthcheck: spec.Healthcheck,
    HostConfig: buildHostConfig(plan),
    NetworkingConfig: first && { EndpointsConfig: { [first.network.name]: buildEndpointSettings(first) } },
  });
}

/**
 * Builds the settings of one network endpoint, for /networks/…/connect and ContainerCreate. If no address is given, the
 * engine assigns an address.
 */
export function buildEndpointSettings({
  address,
  ipv6Address,
  driverOptions,
  aliases,
  links,
}: EngineAttachment): Readonly<Record<string, unknown>> {
  return omitUndefinedFields({
    IPAMConfig: address === "" ? undefined : omitUndefinedFields({ IPv4Address: address, IPv6Address: ipv6Address }),
    DriverOpts: driverOptions,
    Aliases: aliases,
    Links: links,
  });
}

const nanosPerSecond = 1_000_000_000;
/** The smallest memory limit or reservation that the Docker Engine accepts. */
const minMemoryBytes = 6 * 1024 * 1024;

function buildHostConfig({ spec: task, networking, files }: ContainerPlan): Readonly<Record<string, unknown>> {
  const spec = task.ContainerSpec;
  const mounts = spec.Mounts ?? [];
  return omitUndefinedFields({
    ...buildResourceFields(task),
    ...buildFieldsFromLabels(spec.Labels ?? {}),
    Init: spec.Init,
    GroupAdd: spec.Groups,
    ReadonlyRootfs: spec.ReadOnly,
    Mounts: undefinedIfEmpty([
      ...mounts.filter((mount) => !needsHostConfigTmpfs(mount)).map(toMountBody),
      ...files.map(({ source, target, isWritable = false }) => {
        return { Type: "bind", Source: source, Target: target, ReadOnly: !isWritable };
      }),
    ]),
    Tmpfs: buildTmpfsOptions(mounts.filter(needsHostConfigTmpfs)),
    Ulimits: spec.Ulimits,
    Sysctls: spec.Sysctls,
    CapAdd: spec.CapabilityAdd,
    CapDrop: spec.CapabilityDrop,
    OomScoreAdj: spec.OomScoreAdj,
    SecurityOpt: undefinedIfEmpty(buildSecurityOptions(spec.Privileges)),
    ExtraHosts: undefinedIfEmpty((spec.Hosts ?? []).flatMap(toExtraHosts)),
    // List Skein's DNS server first. It resolves task names. Other names are resolved by the service's own DNS servers,
    // if it has any.
    Dns: undefinedIfEmpty([...networking.dns, ...(spec.DNSConfig?.Nameservers ?? [])]),
    DnsSearch: spec.DNSConfig?.Search,
    DnsOptions: undefinedIfEmpty([...(networking.dnsOptions ?? []), ...(spec.DNSConfig?.Options ?? [])]),
    // Without a driver name, the options apply to the engine's default log driver.
    LogConfig: task.LogDriver && { Type: task.LogDriver.Name ?? "", Config: task.LogDriver.Options ?? {} },
    Isolation: spec.Isolation === "default" ? "default" : undefined,
    NetworkMode: networking.attachments[0]?.network.name ?? "none",
    // The engine must never restart a container, because the managers handle restarts by creating a new task.
    RestartPolicy: { Name: "no" },
  });
}

/**
 * Returns the container settings that come from service labels. Labels are used for these settings because Docker's
 * service API has no fields for them.
 */
function buildFieldsFromLabels(labels: Labels): Readonly<Record<string, unknown>> {
  const devices = parseDevices(labels).map(({ pathOnHost, pathInContainer, permissions }) => {
    return { PathOnHost: pathOnHost, PathInContainer: pathInContainer, CgroupPermissions: permissions };
  });
  const gpus = parseGpuCount(labels);
  return {
    Privileged: isPrivileged(labels) || undefined,
    Devices: undefinedIfEmpty(devices),
    // Without a driver name, the engine chooses the driver by the requested capabilities.
    DeviceRequests: gpus === undefined ? undefined : [{ Driver: "", Count: gpus, Capabilities: [["gpu"]] }],
    PidMode: labels[pidLabel],
    IpcMode: labels[ipcLabel],
    ShmSize: parseShmSize(labels),
  };
}

function buildResourceFields({ Resources }: TaskSpec): Readonly<Record<string, unknown>> {
  const limit = Resources?.Limits?.MemoryBytes || undefined;
  const reservedMemory = Resources?.Reservations?.MemoryBytes ?? 0;
  const pids = Resources?.Limits?.Pids ?? 0;
  return {
    ...buildCpuQuota(Resources?.Limits?.NanoCPUs ?? 0),
    Memory: limit,
    MemoryReservation:
      reservedMemory >= minMemoryBytes && reservedMemory <= (limit ?? reservedMemory) ? reservedMemory : undefined,
    PidsLimit: pids > 0 ? Math.min(pids, maxPids) : undefined,
    MemorySwap: getMemorySwap(limit, Resources?.SwapBytes),
    // -1 means the host's default.
    MemorySwappiness: Resources?.MemorySwappiness === -1 ? undefined : Resources?.MemorySwappiness,
  };
}

/** The largest PID limit that the kernel accepts. It equals the kernel's maximum number of processes. */
const maxPids = 4_194_304;
const cpuPeriodMicros = 100_000;
/** The quota for one million CPUs. */
const maxCpuQuotaMicros = cpuPeriodMicros * 1_000_000;

/**
 * Converts the CPU limit to a CFS quota. The `NanoCpus` field is not used, because the engine rejects it if it exceeds
 * the host's CPU count.
 */
function buildCpuQuota(nanoCpus: number): Readonly<Record<string, unknown>> {
  if (nanoCpus === 0) return {};
  const quota = Math.trunc((nanoCpus * cpuPeriodMicros) / 1e9);
  return { CpuPeriod: cpuPeriodMicros, CpuQuota: Math.min(quota, maxCpuQuotaMicros) };
}

/** Returns the API's MemorySwap, which is memory plus swap. -1 means unlimited. */
function getMemorySwap(memory: number | undefined, swap: number | undefined): number | undefined {
  if (memory === undefined || swap === undefined) return undefined;
  return swap < 0 || memory + swap >= 2 ** 63 ? -1 : memory + swap;
}

/** Converts an /etc/hosts line, "IP name alias…", to one "name:IP" entry per name. */
function toExtraHosts(line: string): readonly string[] {
  const [address = "", ...names] = line.trim().split(/\s+/);
  return names.map((name) => `${name}:${address}`);
}

function buildSecurityOptions(privileges: Privileges | undefined): readonly string[] {
  const { SELinuxContext: selinux, Seccomp, AppArmor, NoNewPrivileges } = privileges ?? {};
  const labels = selinux?.Disable
    ? ["label=disable"]
    : (["User", "Role", "Type", "Level"] as const).flatMap((key) => {
        const value = selinux?.[key];
        return value ? [`label=${key.toLowerCase()}:${value}`] : [];
      });
  return [
    ...(NoNewPrivileges ? ["no-new-privileges=true"] : []),
    ...(Seccomp?.Mode === "unconfined" ? ["seccomp=unconfined"] : []),
    ...(Seccomp?.Mode === "custom" ? [`seccomp=${decodeBase64(Seccomp.Profile ?? "")}`] : []),
    ...(AppArmor?.Mode === "disabled" ? ["apparmor=unconfined"] : []),
    ...labels,
  ];
}

/** The API carries the seccomp profile as Base64. */
function decodeBase64(base64: string): string {
  return new TextDecoder().decode(Uint8Array.from(atob(base64), (character) => character.charCodeAt(0)));
}

/**
 * Returns true if a tmpfs mount must be passed in HostConfig.Tmpfs instead of HostConfig.Mounts. That is the case if
 * the mount has options other than size and mode, which are the only options that HostConfig.Mounts supports.
 */
function needsHostConfigTmpfs(mount: Mount): boolean {
  return mount.Type === "tmpfs" && (mount.TmpfsOptions?.Options ?? []).length > 0;
}

function undefinedIfEmpty<Item>(items: readonly Item[]): readonly Item[] | undefined {
  return items.length === 0 ? undefined : items;
}

function omitUndefinedFields(body: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  return Object.fromEntries(Object.entries(body).filter(([, value]) => value !== undefined && value !== ""));
}
