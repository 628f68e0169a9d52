import type { Permissions } from "../../../model/cluster/access.ts";
import type { View } from "../../../model/cluster/view.ts";
import {
  ipcLabel,
  isDockerSocket,
  isPrivileged,
  parseDevices,
  parseGpuCount,
  pidLabel,
  usesEngineSocket,
  usesReadOnlySocket,
} from "../../../model/labels/container.ts";
import { takePortsLabel } from "../../../model/labels/service.ts";
import type { Network } from "../../../model/network/network.ts";
import type {
  ContainerSpec,
  Mount,
  NetworkAttachmentConfig,
  ServiceSpec,
  TaskSpec,
} from "../../../model/service/spec.ts";
import { asId } from "../../../model/shared/id.ts";

/**
 * Lists the settings of the service that could give its containers root access to the nodes. The list is empty if the
 * service is confined to its containers.
 */
export function listSpecPrivileges(permissions: Permissions, spec: ServiceSpec, all: View): readonly string[] {
  const networks = [...(spec.Networks ?? []), ...(spec.TaskTemplate.Networks ?? [])].map(
    ({ Target }) => all.network(asId(Target)) ?? all.networkByName(Target),
  );
  return [...listServicePrivileges(permissions, withNetworkNames(spec, all)), ...listNetworkPrivileges(networks)];
}

/** Replaces network IDs in the spec with names. */
function withNetworkNames(spec: ServiceSpec, all: View): ServiceSpec {
  const replaceIdsWithNames = (networks: ServiceSpec["Networks"] = []): NonNullable<ServiceSpec["Networks"]> =>
    networks.map((network) => ({ ...network, Target: all.network(asId(network.Target))?.spec.Name ?? network.Target }));
  const { TaskTemplate, Networks } = spec;
  return {
    ...spec,
    Networks: replaceIdsWithNames(Networks),
    TaskTemplate: { ...TaskTemplate, Networks: replaceIdsWithNames(TaskTemplate.Networks) },
  };
}

/** The spec must refer to networks by name. */
function listServicePrivileges(permissions: Permissions, spec: ServiceSpec): readonly string[] {
  const networks = [...(spec.Networks ?? []), ...(spec.TaskTemplate.Networks ?? [])];
  return [
    ...listTaskPrivileges(permissions, { spec: spec.TaskTemplate, networks: networks.map(({ Target }) => Target) }),
    ...listLogDriverPrivileges(spec.TaskTemplate.LogDriver),
    ...networks.flatMap((network) => listEndpointPrivileges(network)),
    ...(spec.Labels[takePortsLabel] === "true" ? [takePortsLabel] : []),
  ];
}

interface RunningTask {
  readonly spec: TaskSpec;
  /** The network names. */
  readonly networks: readonly string[];
}

/** Lists the privileges that a user gains by running commands in the task's container. */
export function listTaskPrivileges(permissions: Permissions, { spec, networks }: RunningTask): readonly string[] {
  const { ContainerSpec: container } = spec;
  return [
    ...(container.Mounts ?? []).flatMap((mount) => listMountPrivileges(permissions, mount, container)),
    ...listLabelPrivileges(container),
    ...listSecurityPrivileges(container),
    ...(networks.includes("host") ? ["the host network"] : []),
  ];
}

/**
 * Lists the networks that connect a task directly to a host's network. On such a network, the task could take over the
 * IP address of another host. Bridge networks are included, because the host's own interface may be part of the bridge.
 */
export function listNetworkPrivileges(networks: readonly (Network | undefined)[]): readonly string[] {
  return networks.flatMap((network) =>
    network?.kind === "local" ? [`the ${network.spec.Driver} network ${network.spec.Name}`] : [],
  );
}

const timeZonePaths: ReadonlySet<string> = new Set(["/etc/localtime", "/etc/timezone", "/usr/share/zoneinfo"]);

function listMountPrivileges(
  permissions: Permissions,
  { Type, Source = "", Target, ReadOnly, BindOptions, VolumeOptions }: Mount,
  container: ContainerSpec,
) {
  if (Type === "tmpfs" || Type === "image") return [];
  if (Type === "bind" && isDockerSocket(Source) && usesReadOnlySocket(container.Labels ?? {})) {
    return permissions.stacks === undefined ? [] : ["a Docker socket, which exposes all stacks"];
  }
  if (Type === "bind" && timeZonePaths.has(Source)) {
    if (ReadOnly !== true) return [`a writable bind mount of ${Source} from the host (a read-only mount is allowed)`];
    // Shared propagation would let a mount in the container appear on the host.
    if (!BindOptions?.Propagation?.endsWith("shared")) return [];
  }
  if (Type !== "volume") return [`a bind mount of ${Source} from the host`];
  const { Name = "", Options = {} } = VolumeOptions?.DriverConfig ?? {};
  if (!["", "local"].includes(Name)) return [`the volume driver ${Name}`];
  return Object.keys(Options).length === 0 || isRemoteOrTmpfs(Options)
    ? []
    : [`a volume with custom driver options at ${Target}`];
}

/**
 * Whether the volume options describe a remote or in-memory file system. The local volume driver can mount anything,
 * but only these file system types are safe. The mount options are checked too: an option such as `bind` overrides the
 * type, and a template could expand to `bind`.
 */
function isRemoteOrTmpfs({ type = "", o = "" }: Readonly<Record<string, string>>): boolean {
  return /^(?:nfs4?|cifs|tmpfs)$/.test(type) && !/\b(?:r?bind|remount|move)\b|\{\{/.test(o);
}

function listLabelPrivileges({ Labels = {} }: ContainerSpec): readonly string[] {
  return [
    ...(isPrivileged(Labels) ? ["skein.privileged"] : []),
    ...(parseDevices(Labels).length > 0 ? ["skein.devices"] : []),
    ...(parseGpuCount(Labels) === undefined ? [] : ["skein.gpus"]),
    ...(Labels[pidLabel] === "host" ? [pidLabel] : []),
    ...(Labels[ipcLabel] === "host" ? [ipcLabel] : []),
    ...(usesEngineSocket(Labels) ? ["skein.docker-socket"] : []),
  ];
}

/** Capabilities that containers have by default or that have no effect outside the container. */
const safeCapabilities: ReadonlySet<string> = new Set([
  "AUDIT_WRITE",
  "CHOWN",
  "DAC_OVERRIDE",
  "FOWNER",
  "FSETID",
  "IPC_LOCK",
  "KILL",
  "MKNOD",
  "NET_BIND_SERVICE",
  "NET_RAW",
  "SETFCAP",
  "SETGID",
  "SETPCAP",
  "SETUID",
  "SYS_CHROOT",
]);

function listSecurityPrivileges({
  CapabilityAdd = [],
  Privileges = {},
  OomScoreAdj = 0,
}: ContainerSpec): readonly string[] {
  const addedCapabilities = CapabilityAdd.map((name) => name.toUpperCase().replace(/^CAP_/, "")).filter(
    (name) => !safeCapabilities.has(name),
  );
  const { Seccomp, AppArmor, SELinuxContext } = Privileges;
  return [
    ...addedCapabilities.map((name) => `the capability ${name}`),
    ...(Seccomp?.Mode === "unconfined" || Seccomp?.Mode === "custom" ? ["a custom or unconfined seccomp profile"] : []),
    ...(AppArmor?.Mode === "disabled" ? ["a disabled AppArmor profile"] : []),
    ...(SELinuxContext === undefined ? [] : ["a custom SELinux context"]),
    // With a negative score, the OOM killer would kill the node's own processes first.
    ...(OomScoreAdj < 0 ? [`the OOM score ${OomScoreAdj}`] : []),
  ];
}

/** Log drivers that write their own files or send logs to a server named in their options. */
const logDrivers: readonly string[] = [
  ...["", "none", "json-file", "local", "journald", "syslog", "gelf", "fluentd", "splunk"],
];

/**
 * Lists the privileges that the log settings require. These settings are sensitive because Docker Engine writes logs as
 * root, with access to the node's files, sockets and credentials.
 */
function listLogDriverPrivileges({
  Name = "",
  Options = {},
}: NonNullable<TaskSpec["LogDriver"]> = {}): readonly string[] {
  if (!logDrivers.includes(Name)) return [`the log driver ${Name}`];
  const hostFileOption = Object.entries(Options).find(([name, value]) => refersToHostFile(name, value.trim()));
  return hostFileOption === undefined
    ? []
    : [`the log option ${hostFileOption[0]}, which refers to a file on the host`];
}

/**
 * Whether a log option refers to a file or socket on the host. The match is broad, because Docker Engine ignores the
 * case of URL schemes and also opens relative paths.
 */
function refersToHostFile(option: string, value: string): boolean {
  return /^(?:unix|\/)/i.test(value) || (value !== "" && /-(?:cert|key|capath)$/.test(option));
}

/**
 * Lists the `skein.*` driver options. These options are privileged, because Skein's network driver reads the
 * container's mesh address from them.
 */
function listEndpointPrivileges({ DriverOpts = {} }: NetworkAttachmentConfig): readonly string[] {
  return Object.keys(DriverOpts).filter((option) => option.startsWith("skein."));
}
