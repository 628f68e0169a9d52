import { nanosPerMs } from "../../base/clock.ts";
import { times } from "../shared/limit.ts";
import { getStopGraceMs } from "./data-priority.ts";
import { tolerateInvalidSpec } from "./invalid-spec.ts";
import { getMode } from "./service.ts";
import type { ContainerSpec, RestartPolicy, ServiceSpec, TaskSpec, UpdateConfig } from "./spec.ts";

/** Returns whether two specs are semantically equal. `before` is the stored spec, and `after` comes from a client. */
export function isSameSpec(before: ServiceSpec, after: ServiceSpec): boolean {
  return (
    producesSameTasks(before, after) &&
    tolerateInvalidSpec(
      () => toCanonicalJson(normalizeServiceFields(before)) === toCanonicalJson(normalizeServiceFields(after)),
      false,
    )
  );
}

/** Returns whether both specs produce identical tasks. Changes to other fields do not replace running tasks. */
export function producesSameTasks(before: ServiceSpec, after: ServiceSpec): boolean {
  // A corrupt spec equals no other spec, so that an update can replace it.
  return tolerateInvalidSpec(() => hasSameTaskFields(before, after), false);
}

function hasSameTaskFields(before: ServiceSpec, after: ServiceSpec): boolean {
  const [{ Image: pinned }, { Image }] = [before.TaskTemplate.ContainerSpec, after.TaskTemplate.ContainerSpec];
  // Most updates change the image, and normalizing a large spec is slow.
  if (normalizeImageName(Image) !== normalizeImageName(pinned) && !isUnpinnedFormOf(Image, pinned)) return false;
  return toCanonicalJson(normalizeTaskFields(before, before)) === toCanonicalJson(normalizeTaskFields(after, before));
}

/**
 * Returns `after` with the container settings of `before`, if the specs differ only in placement and ports. The planner
 * compares task specs literally, so another spelling of the same settings would restart the tasks.
 */
export function keepEquivalentContainerSettings(before: ServiceSpec, after: ServiceSpec): ServiceSpec {
  const { Placement: _, ...settings } = before.TaskTemplate;
  const { Placement, ContainerSpec } = after.TaskTemplate;
  const kept = { ...after, TaskTemplate: { ...settings, ...(Placement && { Placement }) } };
  const isUnpinned = isUnpinnedFormOf(ContainerSpec.Image, settings.ContainerSpec.Image);
  return !isUnpinned && producesSameTasks(kept, after) ? kept : after;
}

/** Returns the fields of the container, the task and the service, except `Mode` and the service's labels, as comparable text. */
export function toCanonicalFields(spec: ServiceSpec): ReadonlyMap<string, string> {
  const { ContainerSpec, endpoint, ...task } = normalizeTaskFields(spec, spec);
  const fields = {
    ...ContainerSpec,
    ...task,
    EndpointSpec: endpoint,
    UpdateConfig: normalizeUpdateConfig(spec.UpdateConfig),
    RollbackConfig: normalizeUpdateConfig(spec.RollbackConfig),
  };
  return new Map(Object.entries(sortKeys(fields) ?? {}).map(([name, value]) => [name, JSON.stringify(value)]));
}

/** Returns whether `image` is the same reference as `pinned`, but without the digest. */
export function isUnpinnedFormOf(image: string, pinned: string): boolean {
  const [tag, pinnedName] = [normalizeImageName(image), normalizeImageName(pinned)];
  return tag !== pinnedName && tag === pinnedName.split("@", 1)[0];
}

/** Normalizes and returns the spec fields that do not affect the service's tasks. */
function normalizeServiceFields({ Name, Labels, Mode, UpdateConfig, RollbackConfig }: ServiceSpec): unknown {
  return {
    Name,
    labels: sortKeys(Labels),
    mode: getMode(Mode),
    update: normalizeUpdateConfig(UpdateConfig),
    rollback: normalizeUpdateConfig({
      FailureAction: "pause",
      ...(UpdateConfig?.Order && { Order: UpdateConfig.Order }),
      ...RollbackConfig,
    }),
  };
}

interface TaskFields {
  readonly ContainerSpec: object;
  readonly [field: string]: unknown;
}

function normalizeTaskFields(spec: ServiceSpec, stored: ServiceSpec): TaskFields {
  const { Ports, Mode = "vip" } = spec.EndpointSpec ?? {};
  const networks = [...(spec.TaskTemplate.Networks ?? []), ...(spec.Networks ?? [])];
  return {
    ...normalizeTaskSpec(spec.TaskTemplate, stored.TaskTemplate),
    RestartPolicy: normalizeRestartPolicy(spec),
    Networks: sortList(networks.map((network) => ({ ...network, Aliases: sortList(network.Aliases) }))),
    endpoint: { Mode, Ports: sortList(Ports?.map((port) => ({ ...port, PublishedPort: port.PublishedPort ?? 0 }))) },
  };
}

function normalizeTaskSpec(spec: TaskSpec, stored: TaskSpec): TaskFields {
  const { Image } = stored.ContainerSpec;
  // A client that cannot reach the registry sends the image name without a digest. Treat that name as unchanged, so
  // that the image stays pinned to its digest.
  const isUnpinned = isUnpinnedFormOf(spec.ContainerSpec.Image, Image);
  const Platforms = sortList(isUnpinned ? stored.Placement?.Platforms : spec.Placement?.Platforms);
  const { Reservations } = spec.Resources ?? {};
  return {
    ...spec,
    ContainerSpec: {
      ...normalizeContainerSpec(spec.ContainerSpec),
      Image: normalizeImageName(isUnpinned ? Image : spec.ContainerSpec.Image),
    },
    Placement: { ...spec.Placement, Constraints: sortList(spec.Placement?.Constraints), Platforms },
    Resources: {
      ...spec.Resources,
      Reservations: { ...Reservations, GenericResources: sortList(Reservations?.GenericResources) },
    },
  };
}

function normalizeRestartPolicy({ TaskTemplate, Mode }: ServiceSpec): RestartPolicy {
  const { Condition = "any", ...policy } = TaskTemplate.RestartPolicy ?? {};
  // A job's task is never restarted after it succeeds, so `on-failure` and `any` are equivalent.
  const isJobWithOnFailurePolicy = Condition === "on-failure" && (Mode.ReplicatedJob ?? Mode.GlobalJob) !== undefined;
  const defaults = { Delay: toNanos(times.restartDelayMs), MaxAttempts: 0, Window: 0 };
  return { ...defaults, ...policy, Condition: isJobWithOnFailurePolicy ? "any" : Condition };
}

/**
 * Sorts the lists whose order is irrelevant. Command arguments, DNS servers and hosts entries are left unsorted because
 * their order matters.
 */
function normalizeContainerSpec(spec: ContainerSpec): object {
  const { Env = [], Mounts, Secrets, Configs, CapabilityAdd, CapabilityDrop, Groups, Ulimits } = spec;
  return {
    StopGracePeriod: toNanos(getStopGraceMs(spec)),
    Isolation: "default",
    ...spec,
    // If an environment variable is set twice, the last value wins. The sort is stable, so duplicate names keep their
    // order.
    Env: sortBy(Env, getEnvName),
    // `Consistency` has no effect on Linux, and Docker Swarm does not store it.
    Mounts: sortList(Mounts?.map((mount) => ({ ...mount, Consistency: undefined }))),
    Secrets: sortList(Secrets),
    Configs: sortList(Configs?.map((config) => ({ ...config, Runtime: config.Runtime !== undefined }))),
    CapabilityAdd: sortList(CapabilityAdd),
    CapabilityDrop: sortList(CapabilityDrop),
    Groups: sortList(Groups),
    Ulimits: sortList(Ulimits),
  };
}

/** An order or a failure action that the user has set differs from the default, which depends on the service. */
function normalizeUpdateConfig(config: UpdateConfig | undefined): object {
  return {
    Parallelism: 1,
    Delay: 0,
    Monitor: toNanos(times.updateMonitorMs),
    MaxFailureRatio: 0,
    ...config,
  };
}

/** Expands Docker's short image names, such as "nginx" to docker.io/library/nginx:latest. */
function normalizeImageName(image: string): string {
  const [name = "", digest] = image.split("@");
  const path = name.replace(/^(index\.)?docker\.io\//, "").replace(/^library\/(?=[^/]+$)/, "");
  const colon = path.indexOf(":", path.lastIndexOf("/") + 1);
  const hasTag = colon >= 0 && colon < path.length - 1;
  const nameWithTag = digest !== undefined || hasTag ? path : `${path}:latest`;
  return digest === undefined ? nameWithTag : `${nameWithTag}@${digest}`;
}

function getEnvName(variable: string): string {
  return variable.split("=", 1)[0] ?? "";
}

function sortList(items: readonly unknown[] = []): readonly unknown[] {
  return sortBy(items, toCanonicalJson);
}

/** Computes each key only once. */
function sortBy<Item>(items: readonly Item[], getKey: (item: Item) => string): readonly Item[] {
  if (items.length < 2) return [...items];
  const keyed = items.map((item) => ({ item, key: getKey(item) }));
  return keyed.sort((left, right) => compare(left.key, right.key)).map(({ item }) => item);
}

/**
 * Serializes to JSON with sorted keys. Empty fields are omitted, because clients send empty objects for unset fields.
 */
function toCanonicalJson(value: unknown): string {
  return JSON.stringify(sortKeys(value)) ?? "";
}

function sortKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sortKeys);
  if (typeof value !== "object" || value === null) return value;
  const fields = Object.entries(value)
    .map(([key, field]: [string, unknown]) => [key, sortKeys(field)] as const)
    .filter(([, field]) => !isEmpty(field));
  return Object.fromEntries(fields.sort(([left], [right]) => compare(left, right)));
}

function isEmpty(value: unknown): boolean {
  return value === undefined || (typeof value === "object" && value !== null && Object.keys(value).length === 0);
}

function compare(left: string, right: string): number {
  return left < right ? -1 : left > right ? 1 : 0;
}

function toNanos(ms: number): number {
  return ms * nanosPerMs;
}
