import {
  type ConfigReference,
  type ContainerSpec,
  type CredentialSpec,
  type Healthcheck,
  type NetworkAttachment,
  type NewServiceSpec,
  omitEmpty,
  type Placement,
  type Resources,
  type RestartPolicy,
  type SecretReference,
  type ServiceMode,
  someLabels,
  type UpdateConfig,
  wholeCredentialSpec,
} from "../api/service-spec.ts";
import { CliFailure } from "../failure.ts";
import { withTag } from "../text/image.ts";
import { byText, pairs, withKey } from "../text/words.ts";
import { effectiveCapabilities } from "./capability.ts";
import { lastWins } from "./environment.ts";
import {
  containerFields,
  healthcheckFields,
  limitFields,
  reservationFields,
  restartFields,
  updateFields,
} from "./flag-fields.ts";
import type { CommonValues, CreateValues } from "./flags.ts";
import { parseMount } from "./mount.ts";

/** Values that must be resolved before a spec can be built. */
export interface Looked {
  readonly networks: readonly NetworkAttachment[];
  readonly secrets: readonly SecretReference[];
  readonly configs: readonly ConfigReference[];
  /** The --env-file lines followed by the --env values, with bare names expanded. */
  readonly environment: readonly string[];
  readonly resolvePath: (path: string) => string;
}

/** Builds the spec for `service create`. It is identical to the spec that the docker CLI sends for the same flags. */
export function specFrom(
  values: CreateValues,
  [image = "", ...args]: readonly string[],
  looked: Looked,
): NewServiceSpec {
  const mode = modeFrom(values);
  const update = updateConfigFrom(values, "update", undefined);
  const rollback = updateConfigFrom(values, "rollback", undefined);
  if ((mode.ReplicatedJob ?? mode.GlobalJob) !== undefined && (update ?? rollback) !== undefined) {
    throw new CliFailure("update and rollback configuration is not supported for jobs");
  }
  return {
    ...withKey("Name", values.name),
    Labels: pairs(values.label),
    TaskTemplate: {
      ContainerSpec: containerFrom(values, withTag(image), args, looked),
      Resources: resourcesFrom(values),
      ...withKey("RestartPolicy", restartPolicyFrom(values, undefined)),
      Placement: omitEmpty<Placement>({
        Constraints: values.constraint,
        Preferences: values["placement-pref"],
        MaxReplicas: values["replicas-max-per-node"],
      }),
      ...withKey("Networks", nonEmpty(looked.networks.toSorted((left, right) => byText(left.Target, right.Target)))),
      ...withKey("LogDriver", logDriverFrom(values)),
      ForceUpdate: 0,
    },
    Mode: mode,
    ...withKey("UpdateConfig", update),
    ...withKey("RollbackConfig", rollback),
    EndpointSpec: {
      Mode: (values["endpoint-mode"] ?? "vip").toLowerCase(),
      ...withKey("Ports", nonEmpty(values.publish.flat())),
    },
  };
}

/** Returns the log driver set by the flags, if any. */
export function logDriverFrom(
  values: CommonValues,
): { Name: string; Options?: Readonly<Record<string, string>> } | undefined {
  const name = values["log-driver"];
  if (name === undefined || name === "") {
    if (values["log-opt"].length > 0) throw new CliFailure("--log-opt requires --log-driver", 125);
    return undefined;
  }
  return { Name: name, ...withKey("Options", someLabels(pairs(values["log-opt"]))) };
}

const updateDefaults: UpdateConfig = {
  Parallelism: 1,
  Monitor: 5e9,
  FailureAction: "pause",
  MaxFailureRatio: 0,
  Order: "stop-first",
};

/** Applies the flags to the update or rollback config. Returns `before` if no flag is set. */
export function updateConfigFrom(
  values: CommonValues,
  which: "update" | "rollback",
  before: UpdateConfig | undefined,
): UpdateConfig | undefined {
  const given = updateFields(values, which);
  if (Object.keys(given).length === 0) return before;
  const { Delay, FailureAction, Monitor, ...others } = { ...(before ?? updateDefaults), ...given };
  return {
    ...others,
    ...omitEmpty<Pick<UpdateConfig, "Delay" | "FailureAction" | "Monitor">>({ Delay, FailureAction, Monitor }),
  };
}

/** Applies the flags to the restart policy. Returns `before` if no flag is set. */
export function restartPolicyFrom(values: CommonValues, before: RestartPolicy | undefined): RestartPolicy | undefined {
  const given = restartFields(values);
  if (Object.keys(given).length === 0) return before;
  return { ...(before ?? { Condition: "any", Delay: 5e9, MaxAttempts: 0 }), ...given };
}

/** Returns the health check set by the flags, if any. */
export function healthcheckFrom(values: CommonValues): Healthcheck | undefined {
  const check = omitEmpty<Healthcheck>({
    Test: values["health-cmd"] === undefined || values["health-cmd"] === "" ? [] : ["CMD-SHELL", values["health-cmd"]],
    ...healthcheckFields(values),
  });
  const isGiven = Object.keys(check).length > 0;
  if (values["no-healthcheck"] !== true) return isGiven ? check : undefined;
  if (isGiven) throw new CliFailure("--no-healthcheck conflicts with --health-* options");
  return { Test: ["NONE"] };
}

/** Returns undefined for an empty list. */
function nonEmpty<Item>(items: readonly Item[]): readonly Item[] | undefined {
  return items.length === 0 ? undefined : items;
}

function containerFrom(values: CreateValues, image: string, args: readonly string[], looked: Looked): ContainerSpec {
  const capabilities = effectiveCapabilities(values["cap-add"], values["cap-drop"]);
  const credential = values["credential-spec"];
  const privileges = credential === undefined || Object.keys(credential).length === 0 ? undefined : credential;
  const { Init = false, StopGracePeriod, ...fields } = containerFields(values);
  return {
    ...omitEmpty<ContainerSpec>({
      ...fields,
      Image: image,
      Labels: someLabels(pairs(values["container-label"])),
      Args: args,
      Env: lastWins(looked.environment),
      Groups: values.group,
      Privileges:
        privileges === undefined
          ? undefined
          : { CredentialSpec: withConfigId(privileges, looked.configs), NoNewPrivileges: false },
      Mounts: values.mount.map((text) => parseMount(text, looked.resolvePath)),
      Healthcheck: healthcheckFrom(values),
      Hosts: values.host,
      DNSConfig: omitEmpty({ Nameservers: values.dns, Search: values["dns-search"], Options: values["dns-option"] }),
      Secrets: looked.secrets,
      Configs: looked.configs,
      Sysctls: someLabels(pairs(values.sysctl)),
      CapabilityAdd: capabilities.add,
      CapabilityDrop: capabilities.drop,
      Ulimits: values.ulimit.toSorted((left, right) => byText(left.Name, right.Name)),
    }),
    ...withKey("StopGracePeriod", StopGracePeriod),
    Init,
  };
}

/** Replaces the credential spec's config name with the ID that the API requires. */
function withConfigId(credential: CredentialSpec, configs: readonly ConfigReference[]): CredentialSpec {
  const found = configs.find((config) => config.ConfigName === credential.Config && config.Runtime !== undefined);
  return wholeCredentialSpec({ ...credential, ...withKey("Config", found?.ConfigID) });
}

function resourcesFrom(values: CreateValues): Resources {
  return {
    Limits: omitEmpty(limitFields(values)),
    Reservations: omitEmpty({ ...reservationFields(values), GenericResources: values["generic-resource"] }),
  };
}

function modeFrom(values: CreateValues): ServiceMode {
  const mode = values.mode ?? "replicated";
  const { replicas } = values;
  const concurrent = values["max-concurrent"];
  const isGlobal = mode === "global" || mode === "global-job";
  if (isGlobal && replicas !== undefined) {
    throw new CliFailure("replicas can only be used with replicated or replicated-job mode");
  }
  if (isGlobal && (values["replicas-max-per-node"] ?? 0) > 0) {
    throw new CliFailure("replicas-max-per-node can only be used with replicated or replicated-job mode");
  }
  if (mode !== "replicated-job" && concurrent !== undefined) {
    throw new CliFailure("max-concurrent can only be used with replicated-job mode");
  }
  if (mode === "global") return { Global: {} };
  if (mode === "global-job") return { GlobalJob: {} };
  if (mode === "replicated") return { Replicated: withKey("Replicas", replicas) };
  if (mode !== "replicated-job") {
    throw new CliFailure(`unknown mode: ${mode}; must be replicated, global, replicated-job or global-job`);
  }
  return {
    ReplicatedJob: { ...withKey("MaxConcurrent", concurrent ?? replicas), ...withKey("TotalCompletions", replicas) },
  };
}
