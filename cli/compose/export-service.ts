import { getMode } from "../../model/service/service.ts";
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
} from "../../model/service/spec.ts";
import { isSame } from "../../model/service/spec-equality.ts";
import { formatDuration } from "../text/duration.ts";
import { withTag } from "../text/image.ts";
import { cut } from "../text/words.ts";
import { imageLabel, namespaceLabel } from "./plan.ts";
import { writtenSecurity } from "./security.ts";

/** Collects the top-level declarations that an exported service needs. */
export interface Declarations {
  /** Declares a top-level object and returns its key. An object without settings is external. */
  declare(section: "volumes" | "secrets" | "configs", name: string, settings?: object): string;
  /** Declares a network by ID or name, and returns its key. */
  network(target: string): string;
  /** Records any set fields that have no compose key. */
  omit(fields: object): void;
}

/**
 * Converts a spec back to a compose service named `key` (the inverse of `buildServiceSpec`). Empty keys are not yet
 * removed.
 */
export function exportService(spec: ServiceSpec, key: string, file: Declarations): object {
  const { Labels, TaskTemplate, EndpointSpec } = spec;
  const { ContainerSpec, Resources = {}, LogDriver, Placement = {}, Networks = spec.Networks ?? [] } = TaskTemplate;
  const { Image, ...container } = ContainerSpec;
  const asked = Labels[imageLabel] ?? Image;
  const { SwapBytes: swap, Limits } = Resources;
  const networks = Networks.map(({ Target, Aliases = [], DriverOpts, ...rest }) => {
    file.omit(rest);
    const own = Aliases.lastIndexOf(key); // Every deploy adds this alias.
    return [file.network(Target), { aliases: Aliases.filter((_, at) => at !== own), driver_opts: DriverOpts }] as const;
  });
  return {
    image: withTag(asked) === cut(Image, "@").key ? asked : Image,
    platform: platformOf(Placement, Image, file),
    ports: EndpointSpec?.Ports?.map((port) => portOf(port, file)),
    networks: networks.every(([, settings]) => isSame(settings, {}))
      ? networks.map(([name]) => name)
      : Object.fromEntries(networks.map(([name, settings]) => [name, isSame(settings, {}) ? null : settings])),
    ...containerOf(container, file),
    logging: { driver: LogDriver?.Name, options: LogDriver?.Options },
    memswap_limit: swap === undefined || swap < 0 ? swap : sizeOf(swap + (Limits?.MemoryBytes ?? 0)),
    mem_swappiness: Resources.MemorySwappiness,
    deploy: deployOf(spec, file),
  };
}

/** Multiple platforms on a pinned image come from the registry, and every deploy resolves them again. */
function platformOf({ Platforms = [] }: Placement, image: string, file: Declarations): string | undefined {
  const [first] = Platforms;
  if (Platforms.length === 1) return [first?.OS, first?.Architecture].filter(Boolean).join("/");
  if (!image.includes("@")) file.omit({ Platforms });
  return undefined;
}

function containerOf(container: Omit<ContainerSpec, "Image">, file: Declarations): object {
  const { Command, Args, Env, Mounts, Secrets, Configs, Healthcheck, Labels, Hostname, Dir, User, ...rare } = container;
  const variables = (Env ?? []).map((line) => cut(line, "="));
  return {
    entrypoint: Command,
    command: Args,
    environment: Object.fromEntries(variables.map(({ key, value }) => [key, value ?? null])),
    volumes: Mounts?.map((mount) => volumeOf(mount, file)),
    secrets: Secrets?.map(({ SecretName, File }) => fileUseOf(file.declare("secrets", SecretName), File)),
    configs: Configs?.map(({ ConfigName, File }) => fileUseOf(file.declare("configs", ConfigName), File)),
    healthcheck: healthcheckOf(Healthcheck),
    labels: ownLabels(Labels),
    hostname: Hostname,
    working_dir: Dir,
    user: User,
    ...processOf(rare, file),
  };
}

function processOf(container: Partial<ContainerSpec>, file: Declarations): object {
  const { Groups, Init, StopSignal, StopGracePeriod, TTY, OpenStdin, ReadOnly, Hosts, DNSConfig, ...kernel } =
    container;
  const { Privileges, Sysctls, CapabilityAdd, CapabilityDrop, Ulimits = [], OomScoreAdj, Isolation, ...rest } = kernel;
  file.omit({ ...rest, Isolation: unless(Isolation, "default") });
  return {
    group_add: Groups,
    init: Init,
    stop_signal: StopSignal,
    stop_grace_period: durationOf(StopGracePeriod),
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
    security_opt: securityOf(Privileges ?? {}, file),
    sysctls: Sysctls,
    cap_add: CapabilityAdd,
    cap_drop: CapabilityDrop,
    ulimits: Object.fromEntries(Ulimits.map(({ Name, Soft, Hard }) => [Name, { soft: Soft, hard: Hard }])),
    oom_score_adj: unless(OomScoreAdj, 0),
  };
}

function securityOf(privileges: Privileges, file: Declarations): readonly string[] {
  return Object.entries(privileges).flatMap(([name, value]: [string, unknown]) => {
    if (value === false) return [];
    const options = writtenSecurity({ [name]: value });
    if (options.length === 0) file.omit({ [name]: value });
    return options;
  });
}

function healthcheckOf(check: Healthcheck = {}): object {
  return {
    test: check.Test,
    interval: durationOf(check.Interval),
    timeout: durationOf(check.Timeout),
    start_period: durationOf(check.StartPeriod),
    start_interval: durationOf(check.StartInterval),
    retries: check.Retries,
  };
}

function portOf({ Name, Protocol, TargetPort, PublishedPort, PublishMode }: PortConfig, file: Declarations): unknown {
  file.omit({ "Ports.Name": Name });
  const published = unless(PublishedPort, 0);
  const protocol = unless(Protocol, "tcp");
  if (PublishMode === "host") return { target: TargetPort, published, protocol, mode: "host" };
  return `${published === undefined ? "" : `${published}:`}${TargetPort}${protocol === undefined ? "" : `/${protocol}`}`;
}

function volumeOf(mount: Mount, file: Declarations): unknown {
  const { Type, Source, Target, ReadOnly, BindOptions = {}, VolumeOptions = {}, TmpfsOptions = {} } = mount;
  const { Labels, DriverConfig } = VolumeOptions;
  const isExternal = Labels === undefined && DriverConfig === undefined;
  const settings = { driver: DriverConfig?.Name, driver_opts: DriverConfig?.Options, labels: ownLabels(Labels) };
  const isNamed = Type === "volume" && Source !== undefined;
  const source = isNamed ? file.declare("volumes", Source, isExternal ? undefined : settings) : Source;
  file.omit({ "TmpfsOptions.Options": TmpfsOptions.Options, VolumeOptions: isNamed ? undefined : VolumeOptions });
  const options = {
    consistency: mount.Consistency,
    bind: bindOf(BindOptions),
    volume: { nocopy: VolumeOptions.NoCopy, subpath: VolumeOptions.Subpath },
    tmpfs: { size: sizeOf(TmpfsOptions.SizeBytes), mode: TmpfsOptions.Mode?.toString(8) },
  };
  const isShort = source !== undefined && isSame(options, {}) && !/[:{]/.test(source + Target);
  if (isShort) return `${source}:${Target}${ReadOnly === true ? ":ro" : ""}`;
  return { type: Type, source, target: Target, read_only: ReadOnly, ...options };
}

function bindOf(bind: NonNullable<Mount["BindOptions"]>): object {
  const ways = {
    disabled: bind.NonRecursive,
    writable: bind.ReadOnlyNonRecursive,
    readonly: bind.ReadOnlyForceRecursive,
  };
  const [recursive] = Object.entries(ways).find(([, isChosen]) => isChosen === true) ?? [];
  return { propagation: bind.Propagation, create_host_path: bind.CreateMountpoint, recursive };
}

function fileUseOf(source: string, target: FileTarget | undefined): unknown {
  const settings = {
    target: unless(target?.Name, source),
    uid: unless(target?.UID, "0"),
    gid: unless(target?.GID, "0"),
    mode: unless(target?.Mode, 0o444)?.toString(8),
  };
  return isSame(settings, {}) ? source : { source, ...settings };
}

function deployOf(spec: ServiceSpec, file: Declarations): object {
  const { Resources = {}, RestartPolicy = {}, Placement = {} } = spec.TaskTemplate;
  const mode = getMode(spec.Mode);
  if (mode.kind === "replicated-job") file.omit({ MaxConcurrent: unless(mode.concurrent, mode.completions) });
  return {
    mode: unless(mode.kind, "replicated"),
    replicas: mode.kind === "replicated-job" ? unless(mode.completions, 1) : spec.Mode.Replicated?.Replicas,
    endpoint_mode: unless(spec.EndpointSpec?.Mode, "vip"),
    labels: ownLabels(spec.Labels),
    placement: {
      constraints: Placement.Constraints,
      preferences: Placement.Preferences?.map(({ Spread }) => ({ spread: Spread?.SpreadDescriptor })),
      max_replicas_per_node: Placement.MaxReplicas,
    },
    resources: { limits: amountsOf(file, Resources.Limits), reservations: amountsOf(file, Resources.Reservations) },
    restart_policy: {
      condition: RestartPolicy.Condition,
      delay: durationOf(RestartPolicy.Delay),
      max_attempts: unless(RestartPolicy.MaxAttempts, 0),
      window: durationOf(RestartPolicy.Window),
    },
    update_config: updateOf(spec.UpdateConfig),
    rollback_config: updateOf(spec.RollbackConfig),
  };
}

function amountsOf(file: Declarations, amounts: ResourceLimits & ResourceReservations = {}): object {
  return {
    cpus: amounts.NanoCPUs === undefined ? undefined : String(amounts.NanoCPUs / 1e9),
    memory: sizeOf(amounts.MemoryBytes),
    pids: amounts.Pids,
    generic_resources: amounts.GenericResources?.flatMap(({ DiscreteResourceSpec: counted, ...rest }) => {
      file.omit(rest);
      return counted === undefined ? [] : [{ discrete_resource_spec: { kind: counted.Kind, value: counted.Value } }];
    }),
  };
}

function updateOf(config: UpdateConfig = {}): object {
  return {
    parallelism: config.Parallelism,
    delay: durationOf(config.Delay),
    order: unless(config.Order, "stop-first"),
    failure_action: unless(config.FailureAction, "pause"),
    monitor: durationOf(config.Monitor),
    max_failure_ratio: unless(config.MaxFailureRatio, 0),
  };
}

/** Removes the labels that every deploy adds. */
export function ownLabels(labels: Readonly<Record<string, string>> = {}): object {
  const { [namespaceLabel]: _, [imageLabel]: __, ...own } = labels;
  return own;
}

function unless<Value>(value: Value, usual: Value): Value | undefined {
  return value === usual ? undefined : value;
}

function durationOf(nanos: number | undefined): string | undefined {
  return nanos === undefined ? undefined : formatDuration(nanos);
}

function sizeOf(bytes: number | undefined): string | number | undefined {
  return bytes !== undefined && bytes % 2 ** 20 === 0 ? `${bytes / 2 ** 20}M` : bytes;
}
