import { containerNameLabel, dependsOnLabel } from "../../../model/labels/stack.ts";
import { releaseLabels } from "../../../model/release/release-command.ts";
import {
  type ConfigReference,
  type ContainerSpec,
  type Healthcheck,
  omitEmpty,
  omitEmptyLabels,
  type Placement,
  type PortConfig,
  type Resources,
  type RestartPolicy,
  type SecretReference,
  type ServiceMode,
  type ServiceSpec,
  type UpdateConfig,
} from "../../api/service-spec.ts";
import type { RequestedFile } from "../../service/spec/attachment.ts";
import { resolveCapabilities } from "../../service/spec/capability.ts";
import { parseDuration } from "../../text/duration.ts";
import { parseCpus } from "../../text/size.ts";
import { compareStrings, cut, optionalField } from "../../text/strings.ts";
import type { Compose, Deploy, Service, UpdateSettings } from "../schema/compose-file.ts";
import { listRecordedDependencies } from "../schema/depends-on.ts";
import { getHostAccessLabels } from "../schema/host-access.ts";
import { deduplicatePorts, getAddressLabels } from "../schema/port.ts";
import type { FileObject } from "../schema/secret-config.ts";
import { toSkeinLabels } from "../schema/skein-keys.ts";
import { getAllVolumes } from "../schema/tmpfs.ts";
import { getImageName } from "./build-rules.ts";
import { toMounts } from "./mounts.ts";
import { renameAuthServices, renameRouteReferences } from "./route-references.ts";
import { getObjectName, imageLabel, withStackLabel } from "./stack-plan.ts";

export interface FileReferences {
  readonly secrets: readonly SecretReference[];
  readonly configs: readonly ConfigReference[];
}

/** Returns the secrets and configs that a service references. They are identified by their names in the swarm. */
export function getRequestedFiles(stack: string, service: Service, compose: Compose) {
  return {
    secrets: (service.secrets ?? []).map((use) => toRequestedFile(stack, use, compose.secrets)),
    configs: (service.configs ?? []).map((use) => toRequestedFile(stack, use, compose.configs)),
  };
}

/**
 * Builds the spec of a service. `key` is the service's name in the file. The stack must already
 * have passed `checkStack`.
 */
export function toServiceSpec(stack: string, key: string, compose: Compose, references: FileReferences): ServiceSpec {
  const service = compose.services?.[key] ?? {};
  const deploy = service.deploy ?? {};
  const image = getImageName(stack, key, service);
  const keysWithServiceNames = renameAuthServices(service["x-skein"] ?? {}, (name) =>
    Object.hasOwn(compose.services ?? {}, name) ? `${stack}_${name}` : name,
  );
  const skeinKeys = renameRouteReferences(keysWithServiceNames, ({ kind, name }) =>
    getObjectName(stack, name, compose[`${kind}s`]?.[name]),
  );
  return {
    Name: `${stack}_${key}`,
    Labels: {
      ...toPullPolicyLabels(service.pull_policy),
      ...optionalField(dependsOnLabel, listRecordedDependencies(key, compose.services ?? {}).join(",") || undefined),
      ...optionalField(containerNameLabel, service.container_name === key ? undefined : service.container_name),
      ...getAddressLabels(service.ports ?? [], image),
      ...toReleaseDependencies(service, { ...toSkeinLabels(skeinKeys), ...deploy.labels }),
      ...toSkeinLabels(skeinKeys),
      ...withStackLabel(stack, deploy.labels),
      [imageLabel]: image,
    },
    TaskTemplate: {
      ContainerSpec: toContainerSpec(stack, { ...service, image }, compose, references),
      Resources: toResources(service, deploy),
      ...optionalField("RestartPolicy", toRestartPolicy(service, deploy)),
      Placement: toPlacement(deploy, service.platform),
      Networks: toNetworkAttachments(stack, key, service, compose),
      ...optionalField("LogDriver", toLogDriver(service)),
      ForceUpdate: 0,
    },
    Mode: toServiceMode(deploy),
    ...optionalField("UpdateConfig", toUpdateConfig(deploy.update_config)),
    ...optionalField("RollbackConfig", toUpdateConfig(deploy.rollback_config)),
    EndpointSpec: omitEmpty({ Mode: deploy.endpoint_mode?.toLowerCase(), Ports: toPortConfigs(service) }),
  };
}

function toContainerSpec(stack: string, service: Service, compose: Compose, references: FileReferences): ContainerSpec {
  const capabilities = resolveCapabilities(service.cap_add ?? [], service.cap_drop ?? []);
  const dns = omitEmpty({ Nameservers: service.dns, Search: service.dns_search, Options: service.dns_opt });
  return {
    ...omitEmpty<ContainerSpec>({
      Image: service.image ?? "",
      Labels: { ...getHostAccessLabels(service), ...withStackLabel(stack, service.labels) },
      Command: toEntrypoint(service),
      Args: service.command ?? undefined,
      Hostname: service.hostname,
      Env: toEnvironment(service),
      Dir: service.working_dir,
      User: service.user,
      Groups: service.group_add,
      Privileges: { NoNewPrivileges: false, ...service.security_opt },
      Init: undefined,
      StopSignal: service.stop_signal,
      TTY: service.tty,
      OpenStdin: service.stdin_open,
      ReadOnly: service.read_only,
      Mounts: toMounts(stack, getAllVolumes(service), compose.volumes),
      StopGracePeriod: undefined,
      Healthcheck: toHealthcheck(service),
      Hosts: (service.extra_hosts ?? []).map((line) => cut(line, ":")).map(({ key, value }) => `${value ?? ""} ${key}`),
      DNSConfig: Object.keys(dns).length === 0 ? undefined : dns,
      Secrets: references.secrets.toSorted((left, right) => compareStrings(left.SecretName, right.SecretName)),
      Configs: references.configs.toSorted((left, right) => compareStrings(left.ConfigName, right.ConfigName)),
      Sysctls: omitEmptyLabels(service.sysctls),
      CapabilityAdd: capabilities.add,
      CapabilityDrop: capabilities.drop,
      Ulimits: toUlimits(service),
      OomScoreAdj: service.oom_score_adj,
    }),
    ...optionalField("Init", service.init),
    ...optionalField("StopGracePeriod", toNanos(service.stop_grace_period)),
  };
}

/** The engine clears the image's entrypoint for [""], and then requires a command. */
function toEntrypoint({ entrypoint, command }: Service): readonly string[] | undefined {
  return entrypoint?.length === 0 && (command ?? []).length > 0 ? [""] : (entrypoint ?? undefined);
}

function toEnvironment(service: Service): readonly string[] {
  const lines = Object.entries(service.environment ?? {}).map(([key, value]) =>
    value === null ? key : `${key}=${value}`,
  );
  return lines.toSorted(compareStrings);
}

function toHealthcheck({ healthcheck: check }: Service): Healthcheck | undefined {
  if (check === undefined) return undefined;
  if (check.disable === true) return { Test: ["NONE"] };
  return omitEmpty<Healthcheck>({
    Test: check.test,
    Interval: toNanos(check.interval),
    Timeout: toNanos(check.timeout),
    StartPeriod: toNanos(check.start_period),
    StartInterval: toNanos(check.start_interval),
    Retries: check.retries,
  });
}

function toUlimits(service: Service): ContainerSpec["Ulimits"] {
  return Object.entries(service.ulimits ?? {})
    .map(([Name, { hard, soft }]) => ({ Name, Hard: hard, Soft: soft }))
    .toSorted((left, right) => compareStrings(left.Name, right.Name));
}

function toResources({ memswap_limit: total, mem_swappiness: swappiness }: Service, { resources }: Deploy): Resources {
  const limits = resources?.limits;
  const reservations = resources?.reservations;
  const genericResources = (reservations?.generic_resources ?? []).map(({ discrete_resource_spec: spec }) =>
    spec === undefined ? {} : { DiscreteResourceSpec: { Kind: spec.kind ?? "", Value: spec.value ?? 0 } },
  );
  return {
    ...(limits === undefined
      ? {}
      : { Limits: omitEmpty({ NanoCPUs: toNanoCpus(limits.cpus), MemoryBytes: limits.memory, Pids: limits.pids }) }),
    ...(reservations === undefined
      ? {}
      : {
          Reservations: omitEmpty({
            NanoCPUs: toNanoCpus(reservations.cpus),
            MemoryBytes: reservations.memory,
            GenericResources: genericResources,
          }),
        }),
    ...optionalField("SwapBytes", toSwapBytes(total, limits?.memory)),
    ...optionalField("MemorySwappiness", swappiness),
  };
}

/** Converts compose's combined memory and swap limit to the swap-only limit that the API uses. */
function toSwapBytes(total: number | undefined, memory = 0): number | undefined {
  // Without a memory limit, swap is unlimited already.
  if (total === undefined || total === 0 || (total < 0 && memory === 0)) return undefined;
  return total < 0 ? total : total - memory;
}

/** Uses deploy.restart_policy, or falls back to the older `restart` key. */
function toRestartPolicy(service: Service, deploy: Deploy): RestartPolicy | undefined {
  const policy = deploy.restart_policy;
  if (policy !== undefined) {
    return {
      ...(policy.condition === undefined ? {} : { Condition: policy.condition }),
      ...optionalField("Delay", toNanos(policy.delay)),
      ...optionalField("MaxAttempts", policy.max_attempts),
      ...optionalField("Window", toNanos(policy.window)),
    };
  }
  const { key: name, value: attempts } = cut(service.restart ?? "", ":");
  const max = attempts === undefined || attempts === "0" ? {} : { MaxAttempts: Number(attempts) };
  if (name === "") return undefined;
  if (name === "no") return { Condition: "none" };
  return { Condition: name === "on-failure" ? name : "any", ...max };
}

function toPlacement({ placement }: Deploy, platform: string | undefined): Placement {
  return omitEmpty<Placement>({
    Constraints: placement?.constraints,
    Preferences: (placement?.preferences ?? []).map(({ spread }) => ({ Spread: { SpreadDescriptor: spread ?? "" } })),
    MaxReplicas: placement?.max_replicas_per_node,
    Platforms: platform === undefined ? [] : [toPlatform(platform)],
  });
}

function toPullPolicyLabels(policy: string | undefined): Readonly<Record<string, string>> {
  if (policy === "always") return { "skein.pull": "always" };
  return policy === "missing" || policy === "if_not_present" ? { "skein.pull": "missing" } : {};
}

/**
 * Parses a platform such as "linux/arm64/v8". Drops the architecture if it is 32-bit ARM, because nodes report that
 * architecture under many different names. The code that pins images does the same.
 */
function toPlatform(platform: string): NonNullable<Placement["Platforms"]>[number] {
  const [OS = "", Architecture] = platform.split("/");
  return { OS, ...(Architecture === undefined || Architecture === "arm" ? {} : { Architecture }) };
}

function toNetworkAttachments(stack: string, key: string, service: Service, compose: Compose) {
  const usedNetworks = Object.entries(service.networks ?? {});
  const { network_mode: mode } = service;
  if (mode !== undefined) return [{ Target: mode }];
  const attachments = (usedNetworks.length === 0 ? [["default", null] as const] : usedNetworks).map(
    ([name, settings]) => {
      const declaredNetwork = compose.networks?.[name];
      const target = getObjectName(stack, name, declaredNetwork);
      // The engine's predefined networks have no service discovery and reject aliases.
      const defaultAliases =
        ["bridge", "host", "none", "default"].includes(target) || target.startsWith("container:") ? [] : [key];
      const aliases = [...(settings?.aliases ?? []), ...defaultAliases];
      return {
        Target: target,
        ...(aliases.length === 0 ? {} : { Aliases: aliases }),
        ...optionalField("DriverOpts", omitEmptyLabels(settings?.driver_opts)),
      };
    },
  );
  return attachments.toSorted((left, right) => compareStrings(left.Target, right.Target));
}

function toLogDriver({ logging }: Service) {
  if (logging === undefined) return undefined;
  return { ...optionalField("Name", logging.driver), ...optionalField("Options", omitEmptyLabels(logging.options)) };
}

function toServiceMode({ mode = "replicated", replicas }: Deploy): ServiceMode {
  if (mode === "global") return { Global: {} };
  if (mode === "global-job") return { GlobalJob: {} };
  if (mode === "replicated") return { Replicated: optionalField("Replicas", replicas) };
  return {
    ReplicatedJob: { ...optionalField("MaxConcurrent", replicas), ...optionalField("TotalCompletions", replicas) },
  };
}

function toUpdateConfig(settings: UpdateSettings | undefined): UpdateConfig | undefined {
  if (settings === undefined) return undefined;
  return {
    Parallelism: settings.parallelism ?? 1,
    ...omitEmpty<Pick<UpdateConfig, "Delay" | "FailureAction" | "Monitor">>({
      Delay: toNanos(settings.delay),
      FailureAction: settings.failure_action,
      Monitor: toNanos(settings.monitor),
    }),
    MaxFailureRatio: settings.max_failure_ratio ?? 0,
    Order: settings.order ?? "",
  };
}

function toPortConfigs(service: Service): readonly PortConfig[] {
  return deduplicatePorts(service.ports ?? [])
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

function toRequestedFile(
  stack: string,
  use: NonNullable<Service["secrets"]>[number],
  declaredFiles: Readonly<Record<string, FileObject>> | undefined,
): RequestedFile {
  const key = use.source ?? "";
  const File = { Name: use.target ?? key, UID: use.uid ?? "0", GID: use.gid ?? "0", Mode: use.mode ?? 0o444 };
  return { source: getObjectName(stack, key, declaredFiles?.[key]), reference: { File } };
}

function toNanos(text: string | undefined): number | undefined {
  return text === undefined ? undefined : parseDuration(text);
}

function toNanoCpus(text: string | undefined): number | undefined {
  return text === undefined ? undefined : parseCpus(text);
}

/**
 * Returns a label that lists the services in `depends_on`. The managers delay the release command until those services
 * are ready. The CLI cannot do this itself, because with --detach it does not wait for dependencies.
 */
function toReleaseDependencies({ depends_on = {} }: Service, labels: Record<string, string>): Record<string, string> {
  const names = Object.keys(depends_on);
  return labels[releaseLabels.command] === undefined || names.length === 0
    ? {}
    : { [releaseLabels.waitFor]: names.join(",") };
}
