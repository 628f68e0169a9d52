import type { GenericResource } from "../../model/service/spec.ts";
import type { LimitName } from "../../model/service/unsupported-limits.ts";
import type { ContainerNetwork, ContainerState, ContainerStatus, Health } from "../container.ts";
import type { ContainerEvent, ContainerListing, EngineInfo } from "./engine.ts";

/*
 * Docker API (1.41) response types with the fields that Skein reads, and their conversion to Skein's types. Go encodes
 * absent lists and maps as null.
 */

export interface InspectAnswer {
  readonly Id: string;
  readonly Name: string;
  readonly Config: {
    readonly Labels: Readonly<Record<string, string>> | null;
    readonly Hostname?: string;
    readonly StopSignal?: string;
    readonly Tty?: boolean;
    /** Keyed by port and protocol, such as "80/tcp". */
    readonly ExposedPorts?: Readonly<Record<string, unknown>> | null;
  };
  readonly State: {
    readonly Status: string;
    readonly Running: boolean;
    readonly Pid: number;
    readonly ExitCode: number;
    readonly Error: string;
    readonly OOMKilled: boolean;
    readonly Health?: { readonly Status: string } | null;
  };
  /** The SELinux label for the container's files; "" without SELinux. */
  readonly MountLabel?: string;
  readonly HostConfig?: {
    readonly NetworkMode: string;
    readonly Privileged: boolean;
    readonly CapAdd: readonly string[] | null;
    readonly Runtime?: string;
  };
  readonly NetworkSettings?: {
    readonly SandboxKey: string;
    readonly Networks: Readonly<Record<string, { readonly IPAddress?: string }>> | null;
  };
}

export interface CreateAnswer {
  readonly Id: string;
  /** Includes any requested limits that the engine did not apply. */
  readonly Warnings?: readonly string[] | null;
}

export interface ListAnswer {
  readonly Id: string;
  readonly Names: readonly string[] | null;
  readonly State: string;
  /** Such as "Up 2 minutes (healthy)". This is the only field of a listing that shows the health. */
  readonly Status: string;
  readonly Labels: Readonly<Record<string, string>> | null;
}

export interface VolumeAnswer {
  readonly Driver: string;
  readonly Mountpoint: string;
  readonly Options: Readonly<Record<string, string>> | null;
}

export interface EventAnswer {
  readonly Type: string;
  readonly Action: string;
  readonly Actor: { readonly ID: string; readonly Attributes: Readonly<Record<string, string>> | null };
}

export interface NetworkAnswer {
  readonly Id: string;
  readonly Name: string;
  readonly Driver: string;
  readonly Internal: boolean;
  readonly Attachable?: boolean;
  readonly ConfigOnly?: boolean;
  readonly EnableIPv6?: boolean;
  readonly Labels: Readonly<Record<string, string>> | null;
  readonly Options: Readonly<Record<string, string>> | null;
  readonly IPAM: { readonly Config: readonly { readonly Subnet?: string }[] | null };
}

export interface InfoAnswer {
  readonly Name: string;
  readonly ServerVersion: string;
  readonly Architecture: string;
  readonly OSType: string;
  readonly NCPU: number;
  readonly MemTotal: number;
  readonly DockerRootDir: string;
  /** The engine's setting `node-generic-resources`; older engines do not report it. */
  readonly GenericResources?: readonly GenericResource[] | null;
  readonly Labels: readonly string[] | null;
  readonly Plugins: Readonly<Record<string, readonly string[] | null>>;
  /** Such as "name=selinux" and "name=seccomp,profile=default". */
  readonly SecurityOptions?: readonly string[] | null;
  readonly CgroupVersion?: string;
  readonly MemoryLimit?: boolean;
  readonly PidsLimit?: boolean;
}

export function containerStatus(answer: InspectAnswer): ContainerStatus {
  const { Id, Name, Config, State } = answer;
  const network = State.Running ? containerNetwork(answer) : undefined;
  return {
    id: Id,
    name: Name.replace(/^\//, ""),
    ...(Config.Hostname !== undefined && { hostname: Config.Hostname }),
    labels: Config.Labels ?? {},
    state: containerState(State),
    pid: State.Pid,
    exitCode: State.ExitCode,
    error: State.Error,
    outOfMemory: State.OOMKilled,
    health: healthOf(State.Health?.Status),
    stopSignal: Config.StopSignal || "SIGTERM",
    tty: Config.Tty ?? false,
    exposedPorts: Object.keys(Config.ExposedPorts ?? {}).flatMap(tcpPort),
    ...(network !== undefined && { network }),
  };
}

function containerNetwork({ HostConfig, NetworkSettings }: InspectAnswer): ContainerNetwork | undefined {
  if (HostConfig === undefined || NetworkSettings === undefined) return undefined;
  const { NetworkMode, Privileged, CapAdd, Runtime = "runc" } = HostConfig;
  const hasNetAdmin = Privileged || (CapAdd ?? []).some((name) => /^(CAP_)?(NET_ADMIN|ALL)$/i.test(name));
  return {
    mode: NetworkMode === "default" ? "bridge" : NetworkMode,
    namespace: NetworkSettings.SandboxKey,
    endpoints: Object.entries(NetworkSettings.Networks ?? {}).map(([network, { IPAddress = "" }]) => ({
      network,
      address: IPAddress,
    })),
    isSelfManaged: hasNetAdmin || !/^(runc|crun|nvidia|io\.containerd\.runc\.v\d)$/.test(Runtime),
  };
}

export function containerListing({ Id, State, Status, Labels }: ListAnswer): ContainerListing {
  const runs = ["running", "paused", "restarting"].includes(State);
  const [, health] = /\((?:health: )?(\w+)\)$/.exec(Status) ?? [];
  const state = containerState({ Running: runs, Status: State });
  return { id: Id, labels: Labels ?? {}, state, health: healthOf(health) };
}

export function engineInfo(answer: InfoAnswer): EngineInfo {
  const plugins = Object.entries(answer.Plugins).flatMap(([type, names]) =>
    (names ?? []).map((name) => ({ type, name })),
  );
  return {
    version: answer.ServerVersion,
    name: answer.Name,
    architecture: answer.Architecture,
    os: answer.OSType,
    cpus: answer.NCPU,
    memoryBytes: answer.MemTotal,
    directory: answer.DockerRootDir,
    genericResources: answer.GenericResources ?? [],
    labels: Object.fromEntries((answer.Labels ?? []).map(splitLabel)),
    plugins,
    unsupportedLimits: unsupportedLimits(answer),
    ...(hasSecurityOption(answer, "selinux") && { hasSelinux: true }),
    ...(hasSecurityOption(answer, "userns") && remappedRoot(answer)),
  };
}

function unsupportedLimits({ MemoryLimit, PidsLimit, CgroupVersion }: InfoAnswer): readonly LimitName[] {
  return [
    ...(MemoryLimit === false ? (["memory"] as const) : []),
    ...(PidsLimit === false ? (["pids"] as const) : []),
    ...(MemoryLimit === false || CgroupVersion === "2" ? (["swappiness"] as const) : []),
  ];
}

function hasSecurityOption({ SecurityOptions }: InfoAnswer, name: string): boolean {
  return (SecurityOptions ?? []).some((option) => option.split(",").includes(`name=${name}`));
}

/** The API has no field for the mapping, but with userns-remap the engine's data is in a subdirectory named "UID.GID". */
function remappedRoot({ DockerRootDir }: InfoAnswer): Pick<EngineInfo, "remappedRoot"> {
  const [, uid, gid] = /\/(\d+)\.(\d+)$/.exec(DockerRootDir) ?? [];
  return uid === undefined ? {} : { remappedRoot: { uid: Number(uid), gid: Number(gid) } };
}

/** Returns undefined for an event that is irrelevant to a task's container. */
export function containerEvent(answer: EventAnswer): ContainerEvent | undefined {
  const action = actionOf(answer.Action);
  if (answer.Type !== "container" || action === undefined) return undefined;
  return { containerId: answer.Actor.ID, action, labels: answer.Actor.Attributes ?? {} };
}

function actionOf(action: string): ContainerEvent["action"] | undefined {
  if (action.startsWith("health_status")) return "health";
  return action === "start" || action === "die" || action === "destroy" || action === "rename" ? action : undefined;
}

function containerState(state: Pick<InspectAnswer["State"], "Running" | "Status">): ContainerState {
  if (state.Running) return "running";
  return state.Status === "created" ? "created" : "exited";
}

function healthOf(status: string | undefined): Health {
  return status === "starting" || status === "healthy" || status === "unhealthy" ? status : "none";
}

/** Returns the port number of a value such as "80/tcp", or nothing for other protocols. */
function tcpPort(exposed: string): readonly number[] {
  const [port, protocol] = exposed.split("/");
  return protocol === "tcp" ? [Number(port)] : [];
}

function splitLabel(text: string): [string, string] {
  const at = text.indexOf("=");
  return at < 0 ? [text, ""] : [text.slice(0, at), text.slice(at + 1)];
}
