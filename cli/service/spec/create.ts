import {
  type ConfigReference,
  type ContainerSpec,
  type CredentialSpec,
  type Healthcheck,
  type NetworkAttachment,
  type NewServiceSpec,
  omitEmpty,
  omitEmptyLabels,
  type Placement,
  type Resources,
  type RestartPolicy,
  type SecretReference,
  type ServiceMode,
  type UpdateConfig,
  withCredentialSpecDefaults,
} from "../../../client/api/service-spec.ts";
import { CliError } from "../../../client/error.ts";
import { resolveCapabilities } from "../../../client/service/spec/capability.ts";
import { dedupeEnvironment } from "../../../client/service/spec/environment.ts";
import { withTag } from "../../../client/text/image.ts";
import { compareStrings, optionalField, parseKeyValues } from "../../../client/text/strings.ts";
import {
  getContainerFields,
  getHealthcheckFields,
  getLimitFields,
  getReservationFields,
  getRestartFields,
  getUpdateConfigFields,
} from "./flag-fields.ts";
import type { CommonValues, CreateValues } from "./flags.ts";
import { parseMount } from "./mount.ts";

/** Values that must be resolved before a spec can be built. */
export interface ResolvedInputs {
  readonly networks: readonly NetworkAttachment[];
  readonly secrets: readonly SecretReference[];
  readonly configs: readonly ConfigReference[];
  /**
   * The --env-file lines followed by the --env values. Names without a value have been filled in from the client's
   * environment.
   */
  readonly environment: readonly string[];
  readonly resolvePath: (path: string) => string;
}

/** Builds the spec for `service create`. It is identical to the spec that the docker CLI sends for the same flags. */
export function buildServiceSpec(
  values: CreateValues,
  [image = "", ...args]: readonly string[],
  resolved: ResolvedInputs,
): NewServiceSpec {
  const mode = buildMode(values);
  const update = buildUpdateConfig(values, "update", undefined);
  const rollback = buildUpdateConfig(values, "rollback", undefined);
  if ((mode.ReplicatedJob ?? mode.GlobalJob) !== undefined && (update ?? rollback) !== undefined) {
    throw new CliError("update and rollback configuration is not supported for jobs");
  }
  return {
    ...optionalField("Name", values.name),
    Labels: parseKeyValues(values.label),
    TaskTemplate: {
      ContainerSpec: buildContainerSpec(values, withTag(image), args, resolved),
      Resources: buildResources(values),
      ...optionalField("RestartPolicy", buildRestartPolicy(values, undefined)),
      Placement: omitEmpty<Placement>({
        Constraints: values.constraint,
        Preferences: values["placement-pref"],
        MaxReplicas: values["replicas-max-per-node"],
      }),
      ...optionalField(
        "Networks",
        omitEmptyList(resolved.networks.toSorted((left, right) => compareStrings(left.Target, right.Target))),
      ),
      ...optionalField("LogDriver", buildLogDriver(values)),
      ForceUpdate: 0,
    },
    Mode: mode,
    ...optionalField("UpdateConfig", update),
    ...optionalField("RollbackConfig", rollback),
    EndpointSpec: {
      Mode: (values["endpoint-mode"] ?? "vip").toLowerCase(),
      ...optionalField("Ports", omitEmptyList(values.publish.flat())),
    },
  };
}

/** Returns the log driver set by the flags, if any. */
export function buildLogDriver(
  values: CommonValues,
): { Name: string; Options?: Readonly<Record<string, string>> } | undefined {
  const name = values["log-driver"];
  if (name === undefined || name === "") {
    if (values["log-opt"].length > 0) throw new CliError("--log-opt requires --log-driver", 125);
    return undefined;
  }
  return { Name: name, ...optionalField("Options", omitEmptyLabels(parseKeyValues(values["log-opt"]))) };
}

/** Unlike the docker CLI, this leaves the order and the failure action to the managers, unless their flags are set. */
const updateDefaults: UpdateConfig = { Parallelism: 1, Monitor: 5e9, MaxFailureRatio: 0 };

/** Applies the flags to the update or rollback config. Returns `before` if no flag is set. */
export function buildUpdateConfig(
  values: CommonValues,
  which: "update" | "rollback",
  before: UpdateConfig | undefined,
): UpdateConfig | undefined {
  const input = getUpdateConfigFields(values, which);
  if (Object.keys(input).length === 0) return before;
  const { Delay, FailureAction, Monitor, ...rest } = { ...(before ?? updateDefaults), ...input };
  return {
    ...rest,
    ...omitEmpty<Pick<UpdateConfig, "Delay" | "FailureAction" | "Monitor">>({ Delay, FailureAction, Monitor }),
  };
}

/** Applies the flags to the restart policy. Returns `before` if no flag is set. */
export function buildRestartPolicy(values: CommonValues, before: RestartPolicy | undefined): RestartPolicy | undefined {
  const input = getRestartFields(values);
  if (Object.keys(input).length === 0) return before;
  return { ...(before ?? { Condition: "any", Delay: 5e9, MaxAttempts: 0 }), ...input };
}

/** Returns the health check set by the flags, if any. */
export function buildHealthcheck(values: CommonValues): Healthcheck | undefined {
  const check = omitEmpty<Healthcheck>({
    Test: values["health-cmd"] === undefined || values["health-cmd"] === "" ? [] : ["CMD-SHELL", values["health-cmd"]],
    ...getHealthcheckFields(values),
  });
  const hasHealthcheckFlags = Object.keys(check).length > 0;
  if (values["no-healthcheck"] !== true) return hasHealthcheckFlags ? check : undefined;
  if (hasHealthcheckFlags) throw new CliError("--no-healthcheck conflicts with --health-* options");
  return { Test: ["NONE"] };
}

/** Returns undefined for an empty list. */
function omitEmptyList<Item>(items: readonly Item[]): readonly Item[] | undefined {
  return items.length === 0 ? undefined : items;
}

function buildContainerSpec(
  values: CreateValues,
  image: string,
  args: readonly string[],
  resolved: ResolvedInputs,
): ContainerSpec {
  const capabilities = resolveCapabilities(values["cap-add"], values["cap-drop"]);
  const credential = values["credential-spec"];
  const privileges = credential === undefined || Object.keys(credential).length === 0 ? undefined : credential;
  const { Init = false, StopGracePeriod, ...fields } = getContainerFields(values);
  return {
    ...omitEmpty<ContainerSpec>({
      ...fields,
      Image: image,
      Labels: omitEmptyLabels(parseKeyValues(values["container-label"])),
      Args: args,
      Env: dedupeEnvironment(resolved.environment),
      Groups: values.group,
      Privileges:
        privileges === undefined
          ? undefined
          : { CredentialSpec: withConfigId(privileges, resolved.configs), NoNewPrivileges: false },
      Mounts: values.mount.map((text) => parseMount(text, resolved.resolvePath)),
      Healthcheck: buildHealthcheck(values),
      Hosts: values.host,
      DNSConfig: omitEmpty({ Nameservers: values.dns, Search: values["dns-search"], Options: values["dns-option"] }),
      Secrets: resolved.secrets,
      Configs: resolved.configs,
      Sysctls: omitEmptyLabels(parseKeyValues(values.sysctl)),
      CapabilityAdd: capabilities.add,
      CapabilityDrop: capabilities.drop,
      Ulimits: values.ulimit.toSorted((left, right) => compareStrings(left.Name, right.Name)),
    }),
    ...optionalField("StopGracePeriod", StopGracePeriod),
    Init,
  };
}

/** Replaces the credential spec's config name with the ID that the API requires. */
function withConfigId(credential: CredentialSpec, configs: readonly ConfigReference[]): CredentialSpec {
  const found = configs.find((config) => config.ConfigName === credential.Config && config.Runtime !== undefined);
  return withCredentialSpecDefaults({ ...credential, ...optionalField("Config", found?.ConfigID) });
}

function buildResources(values: CreateValues): Resources {
  return {
    Limits: omitEmpty(getLimitFields(values)),
    Reservations: omitEmpty({ ...getReservationFields(values), GenericResources: values["generic-resource"] }),
  };
}

function buildMode(values: CreateValues): ServiceMode {
  const mode = values.mode ?? "replicated";
  const { replicas } = values;
  const maxConcurrent = values["max-concurrent"];
  const isGlobal = mode === "global" || mode === "global-job";
  if (isGlobal && replicas !== undefined) {
    throw new CliError("replicas can only be used with replicated or replicated-job mode");
  }
  if (isGlobal && (values["replicas-max-per-node"] ?? 0) > 0) {
    throw new CliError("replicas-max-per-node can only be used with replicated or replicated-job mode");
  }
  if (mode !== "replicated-job" && maxConcurrent !== undefined) {
    throw new CliError("max-concurrent can only be used with replicated-job mode");
  }
  if (mode === "global") return { Global: {} };
  if (mode === "global-job") return { GlobalJob: {} };
  if (mode === "replicated") return { Replicated: optionalField("Replicas", replicas) };
  if (mode !== "replicated-job") {
    throw new CliError(`unknown mode: ${mode}; must be replicated, global, replicated-job or global-job`);
  }
  return {
    ReplicatedJob: {
      ...optionalField("MaxConcurrent", maxConcurrent ?? replicas),
      ...optionalField("TotalCompletions", replicas),
    },
  };
}
