import { limits } from "../../base/limit.ts";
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
} from "../service-spec.ts";
import { containerSpec } from "./container-spec.ts";
import {
  choice,
  count,
  decimal,
  type Field,
  kept,
  labels,
  list,
  marker,
  readDocument,
  shape,
  text,
  textUpTo,
  whole,
} from "./schema.ts";

/**
 * Parses a service spec and checks only its types; `validateServiceSpec` checks the values. A missing mode gets
 * Docker's default.
 */
export function parseServiceSpec(json: unknown): ServiceSpec {
  const spec = readDocument(serviceSpec, json);
  return { ...spec, Mode: filledMode(spec.Mode) };
}

/**
 * Fills in the default mode (replicated) and Docker's default job counts, so that equivalent specs compare equal. A
 * missing replica count is left unset, because its default depends on the service's current count.
 */
export function filledMode(mode: ServiceMode): ServiceMode {
  const { ReplicatedJob } = mode;
  if (Object.keys(mode).length === 0) return { Replicated: {} };
  const concurrent = ReplicatedJob?.MaxConcurrent ?? 1;
  return {
    ...mode,
    ...(ReplicatedJob && {
      ReplicatedJob: { MaxConcurrent: concurrent, TotalCompletions: ReplicatedJob.TotalCompletions ?? concurrent },
    }),
  };
}

const networkAttachment: Field<NetworkAttachmentConfig> = shape<
  Omit<NetworkAttachmentConfig, "Address" | "IPv6Address">
>({ Target: text, Aliases: list(text), DriverOpts: labels }, { defaults: { Target: "" } });

export const genericResource: Field<GenericResource> = shape<GenericResource>(
  {
    NamedResourceSpec: shape<{ readonly Kind: string; readonly Value: string }>(
      { Kind: text, Value: text },
      { defaults: { Kind: "", Value: "" } },
    ),
    DiscreteResourceSpec: shape<{ readonly Kind: string; readonly Value: number }>(
      { Kind: text, Value: whole },
      { defaults: { Kind: "", Value: 0 } },
    ),
  },
  { defaults: {} },
);

const resources: Field<Resources> = shape<Resources>(
  {
    Limits: shape<ResourceLimits>({ NanoCPUs: whole, MemoryBytes: whole, Pids: whole }, { defaults: {} }),
    Reservations: shape<ResourceReservations>(
      { NanoCPUs: whole, MemoryBytes: whole, GenericResources: list(genericResource, limits.placementRulesMax) },
      { defaults: {} },
    ),
    SwapBytes: kept(whole),
    MemorySwappiness: kept(whole),
  },
  { defaults: {} },
);

/** Docker always returns a condition when a restart policy is set, so the default is filled in. */
const restartPolicy: Field<RestartPolicy> = withDefaults(
  shape<RestartPolicy>(
    {
      Condition: choice("none", "on-failure", "any"),
      Delay: kept(whole),
      MaxAttempts: kept(count),
      Window: kept(whole),
    },
    { defaults: {} },
  ),
  { Condition: "any" },
);

const placement: Field<Placement> = shape<Placement>(
  {
    Constraints: list(textUpTo(limits.constraintLengthMax), limits.placementRulesMax),
    Preferences: list(
      shape<{ readonly Spread?: { readonly SpreadDescriptor: string } }>(
        {
          Spread: shape<{ readonly SpreadDescriptor: string }>(
            { SpreadDescriptor: text },
            { defaults: { SpreadDescriptor: "" } },
          ),
        },
        { defaults: {} },
      ),
      limits.preferencesMax,
    ),
    MaxReplicas: count,
    Platforms: list(
      shape<{ readonly Architecture?: string; readonly OS?: string }>(
        { Architecture: text, OS: text },
        { defaults: {} },
      ),
      limits.placementRulesMax,
    ),
  },
  { defaults: {} },
);

const unsupportedRuntime = "only container services are supported: ";

/**
 * Only changes to this counter matter, not its value. Some clients send a nanosecond timestamp, which is too large to
 * increment in JavaScript, so the value is stored modulo the maximum safe integer.
 */
const counter: Field<number> = {
  ...count,
  read: (value, path) => (count.read(value, path) ?? 0) % Number.MAX_SAFE_INTEGER,
};

const taskSpec: Field<TaskSpec> = shape<TaskSpec>(
  {
    ContainerSpec: containerSpec,
    Resources: resources,
    RestartPolicy: restartPolicy,
    Placement: placement,
    Networks: list(networkAttachment, limits.networksMax),
    LogDriver: shape<NonNullable<TaskSpec["LogDriver"]>>({ Name: text, Options: labels }, { defaults: {} }),
    ForceUpdate: counter,
    Runtime: choice("container"),
  },
  {
    defaults: { ContainerSpec: { Image: "" }, ForceUpdate: 0, Runtime: "container" },
    refused: {
      PluginSpec: `${unsupportedRuntime}TaskTemplate.PluginSpec cannot be used`,
      NetworkAttachmentSpec: `${unsupportedRuntime}TaskTemplate.NetworkAttachmentSpec cannot be used`,
    },
  },
);

/** As in Docker, a missing parallelism in an update config means 0 (all at once), and the enum fields get defaults. */
const updateConfig: Field<UpdateConfig> = withDefaults(
  shape<UpdateConfig>(
    {
      Parallelism: kept(count),
      Delay: whole,
      FailureAction: choice("pause", "continue", "rollback"),
      Monitor: whole,
      MaxFailureRatio: decimal,
      Order: choice("stop-first", "start-first"),
    },
    { defaults: {} },
  ),
  { Parallelism: 0, FailureAction: "pause", MaxFailureRatio: 0, Order: "stop-first" },
);

export const port: Field<PortConfig> = shape<Omit<PortConfig, "HostIps">>(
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
  shape<EndpointSpec>({ Mode: choice("vip", "dnsrr"), Ports: list(port, limits.portsMax) }, { defaults: {} }),
  { Mode: "vip" },
);

const mode: Field<ServiceMode> = shape<ServiceMode>(
  {
    Replicated: shape<NonNullable<ServiceMode["Replicated"]>>({ Replicas: kept(count) }, { defaults: {} }),
    Global: marker,
    ReplicatedJob: shape<NonNullable<ServiceMode["ReplicatedJob"]>>(
      { MaxConcurrent: kept(whole), TotalCompletions: kept(whole) },
      { defaults: {} },
    ),
    GlobalJob: marker,
  },
  { defaults: {} },
);

const serviceSpec: Field<ServiceSpec> = withDefaults(
  shape<ServiceSpec>(
    {
      Name: text,
      Labels: kept(labels),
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
