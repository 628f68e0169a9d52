import { type RegistryInfo, toRegistrySettings } from "../../../model/registry/settings.ts";
import type { GenericResource } from "../../../model/service/spec.ts";
import type { LimitName } from "../../../model/service/unsupported-limits.ts";
import { normalizePath } from "../../../model/volume/data-mount.ts";
import type { ContainerMount, ContainerNetwork, ContainerState, ContainerStatus, Health } from "../../container.ts";
import type { ContainerEvent, ContainerListing, EngineInfo } from "../engine.ts";

/*
 * Types for the responses of Docker API 1.41, and functions that convert them to Skein's types. The types include only
 * the fields that Skein reads. Go encodes absent lists and maps as null.
 */

export interface InspectResponse {
  readonly Id: string;
  readonly Name: string;
  readonly Config: {
    readonly Labels: Readonly<Record<string, string>> | null;
    readonly Hostname?: string;
    readonly StopSignal?: string;
    readonly Tty?: boolean;
    readonly Healthcheck?: {
      readonly Test?: readonly string[] | null;
      readonly Timeout?: number;
      readonly Retries?: number;
    } | null;
    readonly Shell?: readonly string[] | null;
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
    readonly Health?: {
      readonly Status: string;
      readonly FailingStreak?: number;
      /** The last five checks, oldest first. */
      readonly Log?: readonly { readonly ExitCode: number; readonly Output: string }[] | null;
    } | null;
  };
  readonly Mounts?: readonly MountResponse[] | null;
  /** The SELinux label for the container's files; "" without SELinux. */
  readonly MountLabel?: string;
  readonly HostConfig?: {
    readonly NetworkMode: string;
    readonly Privileged: boolean;
    readonly CapAdd: readonly string[] | null;
    readonly Runtime?: string;
    readonly LogConfig?: { readonly Config?: Readonly<Record<string, string>> | null };
  };
  readonly NetworkSettings?: {
    readonly SandboxKey: string;
    readonly Networks: Readonly<Record<string, { readonly IPAddress?: string }>> | null;
  };
}

interface MountResponse {
  readonly Type: string;
  readonly Name?: string;
  readonly Source: string;
  readonly Destination: string;
  readonly RW: boolean;
}

export interface CreateResponse {
  readonly Id: string;
  /** The engine's warnings. They mention any requested limits that the engine did not apply. */
  readonly Warnings?: readonly string[] | null;
}

export interface ListResponse {
  readonly Id: string;
  readonly Names: readonly string[] | null;
  readonly State: string;
  /**
   * A status text, such as "Up 2 minutes (healthy)". In a container list, this is the only field that shows the health
   * status.
   */
  readonly Status: string;
  readonly Labels: Readonly<Record<string, string>> | null;
  readonly Mounts?: readonly MountResponse[] | null;
}

export interface VolumeResponse {
  readonly Driver: string;
  readonly Mountpoint: string;
  readonly Labels: Readonly<Record<string, string>> | null;
  readonly Options: Readonly<Record<string, string>> | null;
}

export interface EventResponse {
  readonly Type: string;
  readonly Action: string;
  readonly Actor: { readonly ID: string; readonly Attributes: Readonly<Record<string, string>> | null };
}

export interface NetworkResponse {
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

export interface InfoResponse extends RegistryInfo {
  readonly Name: string;
  readonly ServerVersion: string;
  readonly Architecture: string;
  readonly OSType: string;
  readonly NCPU: number;
  readonly MemTotal: number;
  readonly DockerRootDir: string;
  readonly LiveRestoreEnabled?: boolean;
  /** The engine's setting `node-generic-resources`; older engines do not report it. */
  readonly GenericResources?: readonly GenericResource[] | null;
  readonly Labels: readonly string[] | null;
  readonly Plugins: Readonly<Record<string, readonly string[] | null>>;
  /** Such as "name=selinux" and "name=seccomp,profile=default". */
  readonly SecurityOptions?: readonly string[] | null;
  readonly CgroupVersion?: string;
  readonly LoggingDriver?: string;
  readonly MemoryLimit?: boolean;
  readonly PidsLimit?: boolean;
}

export function toContainerStatus(response: InspectResponse): ContainerStatus {
  const { Id, Name, Config, State } = response;
  const network = State.Running ? toContainerNetwork(response) : undefined;
  const failedCheck = State.Health?.Log?.findLast(({ ExitCode }) => ExitCode !== 0);
  return {
    id: Id,
    name: Name.replace(/^\//, ""),
    ...(Config.Hostname !== undefined && { hostname: Config.Hostname }),
    labels: Config.Labels ?? {},
    state: toContainerState(State),
    pid: State.Pid,
    exitCode: State.ExitCode,
    error: State.Error,
    outOfMemory: State.OOMKilled,
    health: parseHealth(State.Health?.Status),
    ...(isUnhealthyFromPause(response) && { health: "starting", isUncheckedSincePause: true }),
    ...(failedCheck !== undefined && {
      failedHealthCheck: failedCheck.Output.trim() || `exit code ${failedCheck.ExitCode}, and no output`,
    }),
    stopSignal: Config.StopSignal || "SIGTERM",
    tty: Config.Tty ?? false,
    exposedPorts: Object.keys(Config.ExposedPorts ?? {}).flatMap(parseTcpPort),
    ...(network !== undefined && { network }),
    mounts: (response.Mounts ?? []).map(toContainerMount),
  };
}

export function toContainerMount({ Type, Name, Source, Destination, RW }: MountResponse): ContainerMount {
  return { type: Type, ...(Name && { volume: Name }), source: Source, target: Destination, isWritable: RW };
}

/**
 * Returns true if the container is marked as unhealthy only because it was paused. The engine sets that status when it
 * pauses a container, and keeps it until the next successful health check. The container is really unhealthy only if
 * enough consecutive checks have failed.
 */
function isUnhealthyFromPause({ Config, State: { Running, Health } }: InspectResponse): boolean {
  const retries = Config.Healthcheck?.Retries || defaultHealthRetries;
  return Running && Health?.Status === "unhealthy" && (Health.FailingStreak ?? retries) < retries;
}

const defaultHealthRetries = 3;

/** Returns the container's mounts of a volume or a host path. */
export function listMountsOf({ Mounts }: ListResponse, name: string): readonly MountResponse[] {
  return (Mounts ?? []).filter(({ Name, Source }) => (Name || normalizePath(Source)) === name);
}

function toContainerNetwork({ HostConfig, NetworkSettings }: InspectResponse): ContainerNetwork | undefined {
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

export function toContainerListing({ Id, State, Status, Labels }: ListResponse): ContainerListing {
  const isRunning = ["running", "paused", "restarting"].includes(State);
  const [, health] = /\((?:health: )?(\w+)\)$/.exec(Status) ?? [];
  const state = toContainerState({ Running: isRunning, Status: State });
  return { id: Id, labels: Labels ?? {}, state, health: parseHealth(health) };
}

export function toEngineInfo(response: InfoResponse): EngineInfo {
  const plugins = Object.entries(response.Plugins).flatMap(([type, names]) =>
    (names ?? []).map((name) => ({ type, name })),
  );
  return {
    version: response.ServerVersion,
    name: response.Name,
    architecture: response.Architecture,
    os: response.OSType,
    cpus: response.NCPU,
    memoryBytes: response.MemTotal,
    directory: response.DockerRootDir,
    rootDirectory: response.DockerRootDir,
    ...(response.LiveRestoreEnabled === true && { hasLiveRestore: true }),
    genericResources: response.GenericResources ?? [],
    labels: Object.fromEntries((response.Labels ?? []).map(splitLabel)),
    plugins,
    unsupportedLimits: listUnsupportedLimits(response),
    ...(response.LoggingDriver !== undefined && { logDriver: response.LoggingDriver }),
    registries: toRegistrySettings(response),
    ...(hasSecurityOption(response, "selinux") && { hasSelinux: true }),
    ...(hasSecurityOption(response, "userns") && getRemappedRootField(response)),
  };
}

function listUnsupportedLimits({ MemoryLimit, PidsLimit, CgroupVersion }: InfoResponse): readonly LimitName[] {
  return [
    ...(MemoryLimit === false ? (["memory"] as const) : []),
    ...(PidsLimit === false ? (["pids"] as const) : []),
    ...(MemoryLimit === false || CgroupVersion === "2" ? (["swappiness"] as const) : []),
  ];
}

function hasSecurityOption({ SecurityOptions }: InfoResponse, name: string): boolean {
  return (SecurityOptions ?? []).some((option) => option.split(",").includes(`name=${name}`));
}

/**
 * If userns-remap is enabled, returns the host UID and GID of the containers' root user. The API does not report these
 * IDs, so they are parsed from the name of the engine's data directory. That name has the form "UID.GID".
 */
function getRemappedRootField({ DockerRootDir }: InfoResponse): Pick<EngineInfo, "remappedRoot"> {
  const [, uid, gid] = /\/(\d+)\.(\d+)$/.exec(DockerRootDir) ?? [];
  return uid === undefined ? {} : { remappedRoot: { uid: Number(uid), gid: Number(gid) } };
}

/** Returns undefined for an event that is irrelevant to a task's container. */
export function toContainerEvent(response: EventResponse): ContainerEvent | undefined {
  const action = parseEventAction(response.Action);
  if (response.Type !== "container" || action === undefined) return undefined;
  return { containerId: response.Actor.ID, action, labels: response.Actor.Attributes ?? {} };
}

function parseEventAction(action: string): ContainerEvent["action"] | undefined {
  if (action.startsWith("health_status")) return "health";
  return action === "start" || action === "die" || action === "destroy" || action === "rename" ? action : undefined;
}

function toContainerState(state: Pick<InspectResponse["State"], "Running" | "Status">): ContainerState {
  if (state.Running) return "running";
  return state.Status === "created" ? "created" : "exited";
}

function parseHealth(status: string | undefined): Health {
  return status === "starting" || status === "healthy" || status === "unhealthy" ? status : "none";
}

/** Parses a value such as "80/tcp", and returns a list with the port number. The list is empty for other protocols. */
function parseTcpPort(exposed: string): readonly number[] {
  const [port, protocol] = exposed.split("/");
  return protocol === "tcp" ? [Number(port)] : [];
}

function splitLabel(text: string): [string, string] {
  const at = text.indexOf("=");
  return at < 0 ? [text, ""] : [text.slice(0, at), text.slice(at + 1)];
}
