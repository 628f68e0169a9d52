import type { Permissions } from "../../model/cluster/access.ts";
import {
  ipcLabel,
  isDockerSocket,
  isPrivileged,
  keepsEngineSocket,
  parseDevices,
  parseGpuCount,
  pidLabel,
  usesReadOnlySocket,
} from "../../model/labels/container.ts";
import { takePortsLabel } from "../../model/labels/service.ts";
import type { Network } from "../../model/network/network.ts";
import type { ContainerSpec, Mount, NetworkAttachmentConfig, ServiceSpec, TaskSpec } from "../../model/service/spec.ts";

/**
 * What a service asks for that gives root on its nodes, or leads there, each in a few words. Empty if it stays in its
 * containers. Networks must be given by name.
 */
export function privilegesOf(rights: Permissions, spec: ServiceSpec): readonly string[] {
  const networks = [...(spec.Networks ?? []), ...(spec.TaskTemplate.Networks ?? [])];
  return [
    ...privilegesOfTask(rights, { spec: spec.TaskTemplate, networks: networks.map(({ Target }) => Target) }),
    ...ofLogDriver(spec.TaskTemplate.LogDriver),
    ...networks.flatMap((network) => ofEndpoint(network)),
    ...(spec.Labels[takePortsLabel] === "true" ? [takePortsLabel] : []),
  ];
}

interface RunningTask {
  readonly spec: TaskSpec;
  /** By name. */
  readonly networks: readonly string[];
}

/** The same for a task: what somebody has who can run programs in its container. */
export function privilegesOfTask(rights: Permissions, { spec, networks }: RunningTask): readonly string[] {
  const { ContainerSpec: container } = spec;
  return [
    ...(container.Mounts ?? []).flatMap((mount) => ofMount(rights, mount, container)),
    ...ofLabels(container),
    ...ofSecurity(container),
    ...(networks.includes("host") ? ["the network host"] : []),
  ];
}

/**
 * The networks among these that put a task on a network of the machines, where it can take any neighbour's address. A
 * bridge counts, because it can be one that the host's own interface is part of.
 */
export function privilegesOfNetworks(networks: readonly (Network | undefined)[]): readonly string[] {
  return networks.flatMap((one) => (one?.kind === "local" ? [`the ${one.spec.Driver} network ${one.spec.Name}`] : []));
}

function ofMount(rights: Permissions, { Type, Source = "", Target, VolumeOptions }: Mount, container: ContainerSpec) {
  if (Type === "tmpfs" || Type === "image") return [];
  if (Type === "bind" && isDockerSocket(Source) && usesReadOnlySocket(container.Labels ?? {})) {
    return rights.stacks === undefined ? [] : ["a Docker socket, which shows all stacks"];
  }
  if (Type !== "volume") return [`a mount of ${Source} of the host`];
  const { Name = "", Options = {} } = VolumeOptions?.DriverConfig ?? {};
  if (!["", "local"].includes(Name)) return [`the volume driver ${Name}`];
  return Object.keys(Options).length === 0 || isElsewhere(Options)
    ? []
    : [`a volume with options of its own at ${Target}`];
}

/**
 * The local driver mounts whatever it is told to: only what lies on other machines or in memory is harmless. With some
 * flags the type does not count, and a template may become one of them.
 */
function isElsewhere({ type = "", o = "" }: Readonly<Record<string, string>>): boolean {
  return /^(?:nfs4?|cifs|tmpfs)$/.test(type) && !/\b(?:r?bind|remount|move)\b|\{\{/.test(o);
}

function ofLabels({ Labels = {} }: ContainerSpec): readonly string[] {
  return [
    ...(isPrivileged(Labels) ? ["skein.privileged"] : []),
    ...(parseDevices(Labels).length > 0 ? ["skein.devices"] : []),
    ...(parseGpuCount(Labels) === undefined ? [] : ["skein.gpus"]),
    ...(Labels[pidLabel] === "host" ? [pidLabel] : []),
    ...(Labels[ipcLabel] === "host" ? [ipcLabel] : []),
    ...(keepsEngineSocket(Labels) ? ["skein.docker-socket"] : []),
  ];
}

/** Capabilities that every container has by default, and those that reach nothing outside of it. */
const harmless: ReadonlySet<string> = new Set([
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

function ofSecurity({ CapabilityAdd = [], Privileges = {}, OomScoreAdj = 0 }: ContainerSpec): readonly string[] {
  const added = CapabilityAdd.map((name) => name.toUpperCase().replace(/^CAP_/, "")).filter(
    (name) => !harmless.has(name),
  );
  const { Seccomp, AppArmor, SELinuxContext } = Privileges;
  return [
    ...added.map((name) => `the capability ${name}`),
    ...(Seccomp?.Mode === "unconfined" || Seccomp?.Mode === "custom" ? ["a seccomp profile of its own"] : []),
    ...(AppArmor?.Mode === "disabled" ? ["no AppArmor profile"] : []),
    ...(SELinuxContext === undefined ? [] : ["an SELinux context of its own"]),
    // When memory is short, the kernel would end the node's own processes first.
    ...(OomScoreAdj < 0 ? [`the OOM score ${OomScoreAdj}`] : []),
  ];
}

/** Drivers that write files of their own, or send lines to a server which the options name. */
const logDrivers: readonly string[] = [
  ...["", "none", "json-file", "local", "journald", "syslog", "gelf", "fluentd", "splunk"],
];

/** The engine writes logs as root, with the node's own files, sockets and credentials. */
function ofLogDriver({ Name = "", Options = {} }: NonNullable<TaskSpec["LogDriver"]> = {}): readonly string[] {
  if (!logDrivers.includes(Name)) return [`the log driver ${Name}`];
  const onHost = Object.entries(Options).find(([name, value]) => namesHostFile(name, value.trim()));
  return onHost === undefined ? [] : [`the log option ${onHost[0]}, which names a file of the host`];
}

/** The engine reads the scheme of an address in any case, and opens relative paths, too. */
function namesHostFile(option: string, value: string): boolean {
  return /^(?:unix|\/)/i.test(value) || (value !== "" && /-(?:cert|key|capath)$/.test(option));
}

/** By such options Skein's own network driver is told what a container's address on the mesh is. */
function ofEndpoint({ DriverOpts = {} }: NetworkAttachmentConfig): readonly string[] {
  return Object.keys(DriverOpts).filter((option) => option.startsWith("skein."));
}
