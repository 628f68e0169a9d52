import {
  type ConfigReference,
  type ContainerSpec,
  type Healthcheck,
  omitEmpty,
  type Placement,
  type PortConfig,
  type Resources,
  type RestartPolicy,
  type SecretReference,
  type ServiceMode,
  type ServiceSpec,
  someLabels,
  type UpdateConfig,
} from "../api/service-spec.ts";
import type { WantedFile } from "../service/attachment.ts";
import { effectiveCapabilities } from "../service/capability.ts";
import { parseDuration } from "../text/duration.ts";
import { parseCpus } from "../text/size.ts";
import { byText, cut, withKey } from "../text/words.ts";
import type { FileObject } from "./file-object.ts";
import { machineLabels } from "./machine.ts";
import { allVolumes } from "./memory-mount.ts";
import { mountsOf } from "./mounts.ts";
import { imageLabel, objectName, stackLabels } from "./plan.ts";
import { addressLabels, distinctPorts } from "./port.ts";
import type { Compose, Deploy, Service, UpdateSettings } from "./schema.ts";
import { skeinLabels } from "./skein-keys.ts";

export interface References {
  readonly secrets: readonly SecretReference[];
  readonly configs: readonly ConfigReference[];
}

/** Returns the secrets and configs that a service references, by their swarm names. */
export function wantedFiles(stack: string, service: Service, compose: Compose) {
  return {
    secrets: (service.secrets ?? []).map((use) => wanted(stack, use, compose.secrets)),
    configs: (service.configs ?? []).map((use) => wanted(stack, use, compose.configs)),
  };
}

/**
 * Builds the same service spec as docker stack deploy. `key` is the service's name in the file. The stack must already
 * have passed `checkStack`.
 */
export function serviceSpec(stack: string, key: string, compose: Compose, references: References): ServiceSpec {
  const service = compose.services?.[key] ?? {};
  const deploy = service.deploy ?? {};
  const { image = "" } = service;
  return {
    Name: `${stack}_${key}`,
    Labels: {
      ...pullLabels(service.pull_policy),
      ...addressLabels(service.ports),
      ...skeinLabels(service["x-skein"]),
      ...stackLabels(stack, deploy.labels),
      [imageLabel]: image,
    },
    TaskTemplate: {
      ContainerSpec: containerOf(stack, service, compose, references),
      Resources: resourcesOf(service, deploy),
      ...withKey("RestartPolicy", restartPolicyOf(service, deploy)),
      Placement: placementOf(deploy, service.platform),
      Networks: networksOf(stack, key, service, compose),
      ...withKey("LogDriver", loggingOf(service)),
      ForceUpdate: 0,
    },
    Mode: modeOf(deploy),
    ...withKey("UpdateConfig", updateConfigOf(deploy.update_config)),
    ...withKey("RollbackConfig", updateConfigOf(deploy.rollback_config)),
    EndpointSpec: omitEmpty({ Mode: deploy.endpoint_mode?.toLowerCase(), Ports: portsOf(service) }),
  };
}

function containerOf(stack: string, service: Service, compose: Compose, references: References): ContainerSpec {
  const capabilities = effectiveCapabilities(service.cap_add ?? [], service.cap_drop ?? []);
  const dns = omitEmpty({ Nameservers: service.dns, Search: service.dns_search, Options: service.dns_opt });
  return {
    ...omitEmpty<ContainerSpec>({
      Image: service.image ?? "",
      Labels: { ...machineLabels(service), ...stackLabels(stack, service.labels) },
      Command: service.entrypoint ?? undefined,
      Args: service.command ?? undefined,
      Hostname: service.hostname,
      Env: environmentOf(service),
      Dir: service.working_dir,
      User: service.user,
      Groups: service.group_add,
      Privileges: { NoNewPrivileges: false, ...service.security_opt },
      Init: undefined,
      StopSignal: service.stop_signal,
      TTY: service.tty,
      OpenStdin: service.stdin_open,
      ReadOnly: service.read_only,
      Mounts: mountsOf(stack, allVolumes(service), compose.volumes),
      StopGracePeriod: undefined,
      Healthcheck: healthcheckOf(service),
      Hosts: (service.extra_hosts ?? []).map((line) => cut(line, ":")).map(({ key, value }) => `${value ?? ""} ${key}`),
      DNSConfig: Object.keys(dns).length === 0 ? undefined : dns,
      Secrets: references.secrets.toSorted((left, right) => byText(left.SecretName, right.SecretName)),
      Configs: references.configs.toSorted((left, right) => byText(left.ConfigName, right.ConfigName)),
      Sysctls: someLabels(service.sysctls),
      CapabilityAdd: capabilities.add,
      CapabilityDrop: capabilities.drop,
      Ulimits: ulimitsOf(service),
      OomScoreAdj: service.oom_score_adj,
    }),
    ...withKey("Init", service.init),
    ...withKey("StopGracePeriod", nanos(service.stop_grace_period)),
  };
}

function environmentOf(service: Service): readonly string[] {
  const lines = Object.entries(service.environment ?? {}).map(([key, value]) =>
    value === null ? key : `${key}=${value}`,
  );
  return lines.toSorted(byText);
}

function healthcheckOf({ healthcheck: check }: Service): Healthcheck | undefined {
  if (check === undefined) return undefined;
  if (check.disable === true) return { Test: ["NONE"] };
  return omitEmpty<Healthcheck>({
    Test: check.test,
    Interval: nanos(check.interval),
    Timeout: nanos(check.timeout),
    StartPeriod: nanos(check.start_period),
    StartInterval: nanos(check.start_interval),
    Retries: check.retries,
  });
}

function ulimitsOf(service: Service): ContainerSpec["Ulimits"] {
  return Object.entries(service.ulimits ?? {})
    .map(([Name, { hard, soft }]) => ({ Name, Hard: hard, Soft: soft }))
    .toSorted((left, right) => byText(left.Name, right.Name));
}

function resourcesOf({ memswap_limit: total, mem_swappiness: swappiness }: Service, { resources }: Deploy): Resources {
  const limits = resources?.limits;
  const reservations = resources?.reservations;
  const generic = (reservations?.generic_resources ?? []).map(({ discrete_resource_spec: spec }) =>
    spec === undefined ? {} : { DiscreteResourceSpec: { Kind: spec.kind ?? "", Value: spec.value ?? 0 } },
  );
  return {
    ...(limits === undefined
      ? {}
      : { Limits: omitEmpty({ NanoCPUs: cpus(limits.cpus), MemoryBytes: limits.memory, Pids: limits.pids }) }),
    ...(reservations === undefined
      ? {}
      : {
          Reservations: omitEmpty({
            NanoCPUs: cpus(reservations.cpus),
            MemoryBytes: reservations.memory,
            GenericResources: generic,
          }),
        }),
    ...withKey("SwapBytes", swapOf(total, limits?.memory)),
    ...withKey("MemorySwappiness", swappiness),
  };
}

/** Converts compose's combined memory and swap limit to the swap-only limit that the API uses. */
function swapOf(total: number | undefined, memory = 0): number | undefined {
  if (total === undefined || total === 0) return undefined;
  return total < 0 ? total : total - memory;
}

/** Uses deploy.restart_policy, or falls back to the older `restart` key. */
function restartPolicyOf(service: Service, deploy: Deploy): RestartPolicy | undefined {
  const policy = deploy.restart_policy;
  if (policy !== undefined) {
    return {
      ...(policy.condition === undefined ? {} : { Condition: policy.condition }),
      ...withKey("Delay", nanos(policy.delay)),
      ...withKey("MaxAttempts", policy.max_attempts),
      ...withKey("Window", nanos(policy.window)),
    };
  }
  const { key: name, value: attempts } = cut(service.restart ?? "", ":");
  const max = attempts === undefined || attempts === "0" ? {} : { MaxAttempts: Number(attempts) };
  if (name === "" || name === "no") return undefined;
  return { Condition: name === "on-failure" ? name : "any", ...max };
}

function placementOf({ placement }: Deploy, platform: string | undefined): Placement {
  return omitEmpty<Placement>({
    Constraints: placement?.constraints,
    Preferences: (placement?.preferences ?? []).map(({ spread }) => ({ Spread: { SpreadDescriptor: spread ?? "" } })),
    MaxReplicas: placement?.max_replicas_per_node,
    Platforms: platform === undefined ? [] : [platformOf(platform)],
  });
}

function pullLabels(policy: string | undefined): Readonly<Record<string, string>> {
  if (policy === "always") return { "skein.pull": "always" };
  return policy === "missing" || policy === "if_not_present" ? { "skein.pull": "missing" } : {};
}

/**
 * Parses a platform such as "linux/arm64/v8". Nodes report 32-bit ARM under many names, so only the OS is kept for it,
 * as when pinning an image.
 */
function platformOf(platform: string): NonNullable<Placement["Platforms"]>[number] {
  const [OS = "", Architecture] = platform.split("/");
  return { OS, ...(Architecture === undefined || Architecture === "arm" ? {} : { Architecture }) };
}

function networksOf(stack: string, key: string, service: Service, compose: Compose) {
  const used = Object.entries(service.networks ?? {});
  const { network_mode: mode } = service;
  if (mode !== undefined) return [{ Target: mode }];
  const attachments = (used.length === 0 ? [["default", null] as const] : used).map(([name, settings]) => {
    const declared = compose.networks?.[name];
    const target = objectName(stack, name, declared);
    // The engine's predefined networks have no service discovery and reject aliases.
    const own = ["bridge", "host", "none", "default"].includes(target) || target.startsWith("container:") ? [] : [key];
    const aliases = [...(settings?.aliases ?? []), ...own];
    return {
      Target: target,
      ...(aliases.length === 0 ? {} : { Aliases: aliases }),
      ...withKey("DriverOpts", someLabels(settings?.driver_opts)),
    };
  });
  return attachments.toSorted((left, right) => byText(left.Target, right.Target));
}

function loggingOf({ logging }: Service) {
  if (logging === undefined) return undefined;
  return { ...withKey("Name", logging.driver), ...withKey("Options", someLabels(logging.options)) };
}

function modeOf({ mode = "replicated", replicas }: Deploy): ServiceMode {
  if (mode === "global") return { Global: {} };
  if (mode === "global-job") return { GlobalJob: {} };
  if (mode === "replicated") return { Replicated: withKey("Replicas", replicas) };
  return { ReplicatedJob: { ...withKey("MaxConcurrent", replicas), ...withKey("TotalCompletions", replicas) } };
}

function updateConfigOf(settings: UpdateSettings | undefined): UpdateConfig | undefined {
  if (settings === undefined) return undefined;
  return {
    Parallelism: settings.parallelism ?? 1,
    ...omitEmpty<Pick<UpdateConfig, "Delay" | "FailureAction" | "Monitor">>({
      Delay: nanos(settings.delay),
      FailureAction: settings.failure_action,
      Monitor: nanos(settings.monitor),
    }),
    MaxFailureRatio: settings.max_failure_ratio ?? 0,
    Order: settings.order ?? "",
  };
}

function portsOf(service: Service): readonly PortConfig[] {
  return distinctPorts(service.ports ?? [])
    .map((port) =>
      omitEmpty<PortConfig>({
        Protocol: port.protocol,
        TargetPort: port.target,
        PublishedPort: port.published,
        PublishMode: port.mode,
      }),
    )
    .toSorted((left, right) => (left.PublishedPort ?? 0) - (right.PublishedPort ?? 0));
}

function wanted(
  stack: string,
  use: NonNullable<Service["secrets"]>[number],
  declared: Readonly<Record<string, FileObject>> | undefined,
): WantedFile {
  const key = use.source ?? "";
  const File = { Name: use.target ?? key, UID: use.uid ?? "0", GID: use.gid ?? "0", Mode: use.mode ?? 0o444 };
  return { source: objectName(stack, key, declared?.[key]), reference: { File } };
}

function nanos(text: string | undefined): number | undefined {
  return text === undefined ? undefined : parseDuration(text);
}

function cpus(text: string | undefined): number | undefined {
  return text === undefined ? undefined : parseCpus(text);
}
