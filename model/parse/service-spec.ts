import type {
  EndpointSpec,
  GenericResource,
  NetworkAttachmentConfig,
  Placement,
  PortConfig,
  ResourceLimits,
  ResourceReservations,
  Resources,
  RestartPolicy,
  ServiceMode,
  ServiceSpec,
  TaskSpec,
  UpdateConfig,
} from "../service/spec.ts";
import { limits } from "../shared/limit.ts";
import { containerSpec } from "./container-spec.ts";
import {
  boundedString,
  choice,
  count,
  decimal,
  type Field,
  integer,
  keepZero,
  labels,
  list,
  marker,
  objectSchema,
  readDocument,
  text,
} from "./schema.ts";

/**
 * Parses a service spec and checks only its types; `validateServiceSpec` checks the values. A missing mode gets
 * Docker's default.
 */
export function parseServiceSpec(json: unknown): ServiceSpec {
  const spec = readDocument(serviceSpec, json);
  return { ...spec, Mode: withModeDefaults(spec.Mode) };
}

/**
 * Fills in the default mode (replicated) and Docker's default job counts, so that equivalent specs compare equal. A
 * missing replica count is left unset, because the default depends on how many replicas the service currently has.
 */
export function withModeDefaults(mode: ServiceMode): ServiceMode {
  const { ReplicatedJob } = mode;
  if (Object.keys(mode).length === 0) return { Replicated: {} };
  const maxConcurrent = ReplicatedJob?.MaxConcurrent ?? 1;
  return {
    ...mode,
    ...(ReplicatedJob && {
      ReplicatedJob: {
        MaxConcurrent: maxConcurrent,
        TotalCompletions: ReplicatedJob.TotalCompletions ?? maxConcurrent,
      },
    }),
  };
}

const networkAttachment: Field<NetworkAttachmentConfig> = objectSchema<
  Omit<NetworkAttachmentConfig, "Address" | "IPv6Address">
>({ Target: text, Aliases: list(text), DriverOpts: labels }, { defaults: { Target: "" } });

export const genericResource: Field<GenericResource> = objectSchema<GenericResource>(
  {
    NamedResourceSpec: objectSchema({ Kind: text, Value: text }, { defaults: { Kind: "", Value: "" } }),
    DiscreteResourceSpec: objectSchema({ Kind: text, Value: integer }, { defaults: { Kind: "", Value: 0 } }),
  },
  { defaults: {} },
);

const resources: Field<Resources> = objectSchema<Resources>(
  {
    Limits: objectSchema<ResourceLimits>({ NanoCPUs: integer, MemoryBytes: integer, Pids: integer }, { defaults: {} }),
    Reservations: objectSchema<ResourceReservations>(
      { NanoCPUs: integer, MemoryBytes: integer, GenericResources: list(genericResource, limits.placementRulesMax) },
      { defaults: {} },
    ),
    SwapBytes: keepZero(integer),
    MemorySwappiness: keepZero(integer),
  },
  { defaults: {} },
);

/** Docker always returns a `Condition` when a restart policy is set, so this parser fills in the default condition. */
const restartPolicy: Field<RestartPolicy> = withDefaults(
  objectSchema<RestartPolicy>(
    {
      Condition: choice("none", "on-failure", "any"),
      Delay: keepZero(integer),
      MaxAttempts: keepZero(count),
      Window: keepZero(integer),
    },
    { defaults: {} },
  ),
  { Condition: "any" },
);

const placement: Field<Placement> = objectSchema<Placement>(
  {
    Constraints: list(boundedString(limits.constraintLengthMax), limits.placementRulesMax),
    Preferences: list(
      objectSchema(
        {
          Spread: objectSchema({ SpreadDescriptor: text }, { defaults: { SpreadDescriptor: "" } }),
        },
        { defaults: {} },
      ),
      limits.preferencesMax,
    ),
    MaxReplicas: count,
    Platforms: list(objectSchema({ Architecture: text, OS: text }, { defaults: {} }), limits.placementRulesMax),
  },
  { defaults: {} },
);

const unsupportedRuntimePrefix = "only container services are supported: ";

/**
 * A counter whose exact value does not matter, because it is only checked for changes. Some clients send a nanosecond
 * timestamp, which is too large to increment in JavaScript. The value is therefore stored modulo the maximum safe
 * integer.
 */
const counter: Field<number> = {
  ...count,
  read: (value, path) => (count.read(value, path) ?? 0) % Number.MAX_SAFE_INTEGER,
};

const taskSpec: Field<TaskSpec> = objectSchema<TaskSpec>(
  {
    ContainerSpec: containerSpec,
    Resources: resources,
    RestartPolicy: restartPolicy,
    Placement: placement,
    Networks: list(networkAttachment, limits.networksMax),
    LogDriver: objectSchema<NonNullable<TaskSpec["LogDriver"]>>({ Name: text, Options: labels }, { defaults: {} }),
    ForceUpdate: counter,
    Runtime: choice("container"),
  },
  {
    defaults: { ContainerSpec: { Image: "" }, ForceUpdate: 0, Runtime: "container" },
    unsupported: {
      PluginSpec: `${unsupportedRuntimePrefix}TaskTemplate.PluginSpec cannot be used`,
      NetworkAttachmentSpec: `${unsupportedRuntimePrefix}TaskTemplate.NetworkAttachmentSpec cannot be used`,
    },
  },
);

/**
 * As in Docker, a missing parallelism means 0 (all at once). The order and the failure action stay unset, because their
 * defaults depend on the service.
 */
const updateConfig: Field<UpdateConfig> = withDefaults(
  objectSchema<UpdateConfig>(
    {
      Parallelism: keepZero(count),
      Delay: integer,
      FailureAction: choice("pause", "continue", "rollback"),
      Monitor: integer,
      MaxFailureRatio: decimal,
      Order: choice("stop-first", "start-first"),
    },
    { defaults: {} },
  ),
  { Parallelism: 0, MaxFailureRatio: 0 },
);

export const port: Field<PortConfig> = objectSchema<Omit<PortConfig, "HostIps">>(
  {
    Name: text,
    Protocol: choice("tcp", "udp", "sctp"),
    TargetPort: count,
    PublishedPort: count,
    PublishMode: choice("ingress", "host"),
  },
  { defaults: { Protocol: "tcp", TargetPort: 0, PublishMode: "ingress" } },
);

const endpoint: Field<EndpointSpec> = withDefaults(
  objectSchema<EndpointSpec>({ Mode: choice("vip", "dnsrr"), Ports: list(port, limits.portsMax) }, { defaults: {} }),
  { Mode: "vip" },
);

const mode: Field<ServiceMode> = objectSchema<ServiceMode>(
  {
    Replicated: objectSchema<NonNullable<ServiceMode["Replicated"]>>({ Replicas: keepZero(count) }, { defaults: {} }),
    Global: marker,
    ReplicatedJob: objectSchema<NonNullable<ServiceMode["ReplicatedJob"]>>(
      { MaxConcurrent: keepZero(integer), TotalCompletions: keepZero(integer) },
      { defaults: {} },
    ),
    GlobalJob: marker,
  },
  { defaults: {} },
);

const serviceSpec: Field<ServiceSpec> = withDefaults(
  objectSchema<ServiceSpec>(
    {
      Name: text,
      Labels: keepZero(labels),
      TaskTemplate: taskSpec,
      Mode: mode,
      UpdateConfig: updateConfig,
      RollbackConfig: updateConfig,
      Networks: list(networkAttachment, limits.networksMax),
      EndpointSpec: endpoint,
    },
    {
      defaults: {
        Name: "",
        Labels: {},
        TaskTemplate: { ContainerSpec: { Image: "" }, ForceUpdate: 0, Runtime: "container" },
        Mode: {},
      },
    },
  ),
  { EndpointSpec: { Mode: "vip" } },
);

/** Wraps a parser to add defaults for optional fields that Docker always includes in responses. */
function withDefaults<Value extends object>(field: Field<Value>, defaults: Partial<Value>): Field<Value> {
  return {
    ...field,
    read(value, path) {
      const result = field.read(value, path);
      return result === undefined ? undefined : { ...defaults, ...result };
    },
  };
}
