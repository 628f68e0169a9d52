import { isHttpLabel } from "../../../model/http/route.ts";
import { variablesLabel } from "../../../model/labels/stack.ts";
import { getMode } from "../../../model/service/service.ts";
import type {
  ContainerSpec,
  FileTarget,
  Healthcheck,
  Mount,
  Placement,
  PortConfig,
  Privileges,
  ResourceLimits,
  ResourceReservations,
  ServiceSpec,
  UpdateConfig,
} from "../../../model/service/spec.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import { formatDuration } from "../../text/duration.ts";
import { withTag } from "../../text/image.ts";
import { cut } from "../../text/strings.ts";
import { imageLabel, namespaceLabel } from "../convert/stack-plan.ts";
import { serializeSecurityOptions } from "../schema/security.ts";
import { serializeTmpfs } from "../schema/tmpfs.ts";
import { exportRoutes } from "./routes.ts";

/** Collects the top-level declarations that an exported service needs. */
export interface Declarations {
  /** Declares a top-level object and returns its key. Without `settings`, the object is declared as external. */
  declare(section: "volumes" | "secrets" | "configs", name: string, settings?: object): string;
  /** Declares a network by ID or name, and returns its key. */
  network(target: string): string;
  /** Records the fields that are set but have no equivalent compose key. The export lists these fields as omitted. */
  omit(fields: object): void;
}

/**
 * Converts a spec back to a compose service named `key` (the inverse of `toServiceSpec`). The result can still contain
 * empty values.
 */
export function exportService(spec: ServiceSpec, key: string, file: Declarations): object {
  const { Labels, TaskTemplate, EndpointSpec } = spec;
  const { ContainerSpec, Resources = {}, LogDriver, Placement = {}, Networks = spec.Networks ?? [] } = TaskTemplate;
  const { Image, ...container } = ContainerSpec;
  const requestedImage = Labels[imageLabel] ?? Image;
  const { SwapBytes: swap, Limits } = Resources;
  const networks = Networks.map(({ Target, Aliases = [], DriverOpts, ...rest }) => {
    file.omit(rest);
    // Omit the network alias that is identical to the service name (`key`), because every deploy adds that alias
    // automatically.
    const defaultAliasIndex = Aliases.lastIndexOf(key);
    return [
      file.network(Target),
      { aliases: Aliases.filter((_, at) => at !== defaultAliasIndex), driver_opts: DriverOpts },
    ] as const;
  });
  return {
    // The digest stays, because the tag may name another image by now, for example after a rollback.
    image: withTag(requestedImage) === Image ? requestedImage : Image,
    platform: exportPlatform(Placement, Image, file),
    ports: EndpointSpec?.Ports?.map((port) => exportPort(port, file)),
    networks: networks.every(([, settings]) => isSame(settings, {}))
      ? networks.map(([name]) => name)
      : Object.fromEntries(networks.map(([name, settings]) => [name, isSame(settings, {}) ? null : settings])),
    ...exportContainer(container, file),
    logging: { driver: LogDriver?.Name, options: LogDriver?.Options },
    memswap_limit: swap === undefined || swap < 0 ? swap : exportSize(swap + (Limits?.MemoryBytes ?? 0)),
    mem_swappiness: Resources.MemorySwappiness,
    deploy: exportDeploy(spec, file),
    "x-skein": { http: exportRoutes(Labels, ({ kind, name }) => file.declare(`${kind}s`, name)) },
  };
}

/**
 * Exports the platform only if the service has exactly one. If a pinned image has several platforms, the list came from
 * the registry. That list does not need to be exported, because every deploy fetches it again.
 */
function exportPlatform({ Platforms = [] }: Placement, image: string, file: Declarations): string | undefined {
  const [first] = Platforms;
  if (Platforms.length === 1) return [first?.OS, first?.Architecture].filter(Boolean).join("/");
  if (!image.includes("@")) file.omit({ Platforms });
  return undefined;
}

function exportContainer(container: Omit<ContainerSpec, "Image">, file: Declarations): object {
  const { Command, Args, Env, Mounts, Secrets, Configs, Healthcheck, Labels, Hostname, Dir, User, ...processSettings } =
    container;
  const variables = (Env ?? []).map((line) => cut(line, "="));
  return {
    entrypoint: Command,
    command: Args,
    environment: Object.fromEntries(variables.map(({ key, value }) => [key, value ?? null])),
    volumes: Mounts?.filter((mount) => !hasTmpfsOptions(mount)).map((mount) => exportVolume(mount, file)),
    tmpfs: Mounts?.filter(hasTmpfsOptions).flatMap(exportTmpfs),
    secrets: Secrets?.map(({ SecretName, File }) => exportFileReference(file.declare("secrets", SecretName), File)),
    configs: Configs?.map(({ ConfigName, File }) => exportFileReference(file.declare("configs", ConfigName), File)),
    healthcheck: exportHealthcheck(Healthcheck),
    labels: withoutStackLabels(Labels),
    hostname: Hostname,
    working_dir: Dir,
    user: User,
    ...exportProcessSettings(processSettings, file),
  };
}

function exportProcessSettings(container: Partial<ContainerSpec>, file: Declarations): object {
  const { Groups, Init, StopSignal, StopGracePeriod, TTY, OpenStdin, ReadOnly, Hosts, DNSConfig, ...kernel } =
    container;
  const { Privileges, Sysctls, CapabilityAdd, CapabilityDrop, Ulimits = [], OomScoreAdj, Isolation, ...rest } = kernel;
  file.omit({ ...rest, Isolation: omitDefault(Isolation, "default") });
  return {
    group_add: Groups,
    init: Init,
    stop_signal: StopSignal,
    stop_grace_period: exportDuration(StopGracePeriod),
    tty: TTY,
    stdin_open: OpenStdin,
    read_only: ReadOnly,
    extra_hosts: Hosts?.flatMap((line) => {
      const [address, ...names] = line.split(/\s+/);
      return names.map((name) => `${name}=${address}`);
    }),
    dns: DNSConfig?.Nameservers,
    dns_search: DNSConfig?.Search,
    dns_opt: DNSConfig?.Options,
    security_opt: exportSecurityOptions(Privileges ?? {}, file),
    sysctls: Sysctls,
    cap_add: CapabilityAdd,
    cap_drop: CapabilityDrop,
    ulimits: Object.fromEntries(Ulimits.map(({ Name, Soft, Hard }) => [Name, { soft: Soft, hard: Hard }])),
    oom_score_adj: omitDefault(OomScoreAdj, 0),
  };
}

function exportSecurityOptions(privileges: Privileges, file: Declarations): readonly string[] {
  return Object.entries(privileges).flatMap(([name, value]: [string, unknown]) => {
    if (value === false) return [];
    const options = serializeSecurityOptions({ [name]: value });
    if (options.length === 0) file.omit({ [name]: value });
    return options;
  });
}

function exportHealthcheck(check: Healthcheck = {}): object {
  return {
    test: check.Test,
    interval: exportDuration(check.Interval),
    timeout: exportDuration(check.Timeout),
    start_period: exportDuration(check.StartPeriod),
    start_interval: exportDuration(check.StartInterval),
    retries: check.Retries,
  };
}

function exportPort(
  { Name, Protocol, TargetPort, PublishedPort, PublishMode }: PortConfig,
  file: Declarations,
): unknown {
  file.omit({ "Ports.Name": Name });
  const published = omitDefault(PublishedPort, 0);
  const protocol = omitDefault(Protocol, "tcp");
  if (PublishMode === "host") return { target: TargetPort, published, protocol, mode: "host" };
  return `${published === undefined ? "" : `${published}:`}${TargetPort}${protocol === undefined ? "" : `/${protocol}`}`;
}

/** Only the `tmpfs` key accepts mount options. Its syntax has no room for a colon in the target. */
function hasTmpfsOptions({ Target, TmpfsOptions }: Mount): boolean {
  return (TmpfsOptions?.Options ?? []).length > 0 && /^\/[^:]*$/.test(Target);
}

function exportTmpfs({ Target: target, ReadOnly, TmpfsOptions = {} }: Mount): readonly string[] {
  const { SizeBytes: size, Mode: mode, Options = [] } = TmpfsOptions;
  const tmpfs = { ...(size !== undefined && { size }), ...(mode !== undefined && { mode }) };
  return serializeTmpfs([{ target, tmpfs, tmpfsOptions: ReadOnly === true ? [["ro"], ...Options] : Options }]);
}

function exportVolume(mount: Mount, file: Declarations): unknown {
  const { Type, Source, Target, ReadOnly, BindOptions = {}, VolumeOptions = {}, TmpfsOptions = {} } = mount;
  const { Labels, DriverConfig } = VolumeOptions;
  const isExternal = Labels === undefined && DriverConfig === undefined;
  const settings = {
    driver: DriverConfig?.Name,
    driver_opts: DriverConfig?.Options,
    labels: withoutStackLabels(Labels),
  };
  const isNamedVolume = Type === "volume" && Source !== undefined;
  const source = isNamedVolume ? file.declare("volumes", Source, isExternal ? undefined : settings) : Source;
  file.omit({ "TmpfsOptions.Options": TmpfsOptions.Options, VolumeOptions: isNamedVolume ? undefined : VolumeOptions });
  const options = {
    consistency: mount.Consistency,
    bind: exportBindOptions(BindOptions),
    volume: { nocopy: VolumeOptions.NoCopy, subpath: VolumeOptions.Subpath },
    tmpfs: { size: exportSize(TmpfsOptions.SizeBytes), mode: TmpfsOptions.Mode?.toString(8) },
  };
  const canUseShortSyntax = source !== undefined && isSame(options, {}) && !/[:{]/.test(source + Target);
  if (canUseShortSyntax) return `${source}:${Target}${ReadOnly === true ? ":ro" : ""}`;
  return { type: Type, source, target: Target, read_only: ReadOnly, ...options };
}

function exportBindOptions(bind: NonNullable<Mount["BindOptions"]>): object {
  const recursiveModes = {
    disabled: bind.NonRecursive,
    writable: bind.ReadOnlyNonRecursive,
    readonly: bind.ReadOnlyForceRecursive,
  };
  const [recursive] = Object.entries(recursiveModes).find(([, isChosen]) => isChosen === true) ?? [];
  return { propagation: bind.Propagation, create_host_path: bind.CreateMountpoint, recursive };
}

function exportFileReference(source: string, target: FileTarget | undefined): unknown {
  const settings = {
    target: omitDefault(target?.Name, source),
    uid: omitDefault(target?.UID, "0"),
    gid: omitDefault(target?.GID, "0"),
    mode: omitDefault(target?.Mode, 0o444)?.toString(8),
  };
  return isSame(settings, {}) ? source : { source, ...settings };
}

function exportDeploy(spec: ServiceSpec, file: Declarations): object {
  const { Resources = {}, RestartPolicy = {}, Placement = {} } = spec.TaskTemplate;
  const mode = getMode(spec.Mode);
  if (mode.kind === "replicated-job") file.omit({ MaxConcurrent: omitDefault(mode.concurrent, mode.completions) });
  return {
    mode: omitDefault(mode.kind, "replicated"),
    replicas: mode.kind === "replicated-job" ? omitDefault(mode.completions, 1) : spec.Mode.Replicated?.Replicas,
    endpoint_mode: omitDefault(spec.EndpointSpec?.Mode, "vip"),
    labels: withoutStackLabels(
      Object.fromEntries(Object.entries(spec.Labels).filter(([label]) => !isHttpLabel(label))),
    ),
    placement: {
      constraints: Placement.Constraints,
      preferences: Placement.Preferences?.map(({ Spread }) => ({ spread: Spread?.SpreadDescriptor })),
      max_replicas_per_node: Placement.MaxReplicas,
    },
    resources: {
      limits: exportResources(file, Resources.Limits),
      reservations: exportResources(file, Resources.Reservations),
    },
    restart_policy: {
      condition: RestartPolicy.Condition,
      delay: exportDuration(RestartPolicy.Delay),
      max_attempts: omitDefault(RestartPolicy.MaxAttempts, 0),
      window: exportDuration(RestartPolicy.Window),
    },
    update_config: exportUpdateConfig(spec.UpdateConfig),
    rollback_config: exportUpdateConfig(spec.RollbackConfig),
  };
}

function exportResources(file: Declarations, amounts: ResourceLimits & ResourceReservations = {}): object {
  return {
    cpus: amounts.NanoCPUs === undefined ? undefined : String(amounts.NanoCPUs / 1e9),
    memory: exportSize(amounts.MemoryBytes),
    pids: amounts.Pids,
    generic_resources: amounts.GenericResources?.flatMap(({ DiscreteResourceSpec: discrete, ...rest }) => {
      file.omit(rest);
      return discrete === undefined ? [] : [{ discrete_resource_spec: { kind: discrete.Kind, value: discrete.Value } }];
    }),
  };
}

function exportUpdateConfig(config: UpdateConfig = {}): object {
  return {
    parallelism: config.Parallelism,
    delay: exportDuration(config.Delay),
    order: config.Order,
    failure_action: config.FailureAction,
    monitor: exportDuration(config.Monitor),
    max_failure_ratio: omitDefault(config.MaxFailureRatio, 0),
  };
}

/** Removes the labels that every deploy adds. */
export function withoutStackLabels(labels: Readonly<Record<string, string>> = {}): object {
  const { [namespaceLabel]: _, [imageLabel]: __, [variablesLabel]: ___, ...userLabels } = labels;
  return userLabels;
}

function omitDefault<Value>(value: Value, defaultValue: Value): Value | undefined {
  return value === defaultValue ? undefined : value;
}

function exportDuration(nanos: number | undefined): string | undefined {
  return nanos === undefined ? undefined : formatDuration(nanos);
}

function exportSize(bytes: number | undefined): string | number | undefined {
  return bytes !== undefined && bytes % 2 ** 20 === 0 ? `${bytes / 2 ** 20}M` : bytes;
}
