import { nanosPerMs } from "../base/clock.ts";
import { times } from "../base/limit.ts";
import { modeOf } from "./service.ts";
import type { ContainerSpec, RestartPolicy, ServiceSpec, TaskSpec, UpdateConfig } from "./service-spec.ts";

/** Returns whether two specs are semantically equal. `before` is the stored spec, and `after` comes from a client. */
export function isSameSpec(before: ServiceSpec, after: ServiceSpec): boolean {
  return isSameWork(before, after) && textOf(frame(before)) === textOf(frame(after));
}

/** Returns whether both specs produce identical tasks. Changes to other fields do not replace running tasks. */
export function isSameWork(before: ServiceSpec, after: ServiceSpec): boolean {
  return textOf(work(before, before)) === textOf(work(after, before));
}

/** Whether `image` is `pinned` without its digest. */
export function isTagOf(image: string, pinned: string): boolean {
  const [tag, whole] = [wholeName(image), wholeName(pinned)];
  return tag !== whole && tag === whole.split("@", 1)[0];
}

/** The parts of a spec that do not affect its tasks. */
function frame({ Name, Labels, Mode, UpdateConfig, RollbackConfig }: ServiceSpec): unknown {
  return {
    Name,
    labels: sorted(Labels),
    mode: modeOf(Mode),
    update: update(UpdateConfig),
    rollback: update(RollbackConfig),
  };
}

function work(spec: ServiceSpec, stored: ServiceSpec): unknown {
  const { Ports, Mode = "vip" } = spec.EndpointSpec ?? {};
  const networks = [...(spec.TaskTemplate.Networks ?? []), ...(spec.Networks ?? [])];
  return {
    ...task(spec.TaskTemplate, stored.TaskTemplate),
    RestartPolicy: restart(spec),
    Networks: set(networks.map((network) => ({ ...network, Aliases: set(network.Aliases) }))),
    endpoint: { Mode, Ports: set(Ports?.map((port) => ({ ...port, PublishedPort: port.PublishedPort ?? 0 }))) },
  };
}

function task(spec: TaskSpec, stored: TaskSpec): object {
  const { Image } = stored.ContainerSpec;
  // A client that cannot reach the registry sends the image name without a digest. This must not unpin the image.
  const isUnpinned = isTagOf(spec.ContainerSpec.Image, Image);
  const Platforms = set(isUnpinned ? stored.Placement?.Platforms : spec.Placement?.Platforms);
  const { Reservations } = spec.Resources ?? {};
  return {
    ...spec,
    ContainerSpec: {
      ...container(spec.ContainerSpec),
      Image: wholeName(isUnpinned ? Image : spec.ContainerSpec.Image),
    },
    Placement: { ...spec.Placement, Constraints: set(spec.Placement?.Constraints), Platforms },
    Resources: {
      ...spec.Resources,
      Reservations: { ...Reservations, GenericResources: set(Reservations?.GenericResources) },
    },
  };
}

function restart({ TaskTemplate, Mode }: ServiceSpec): RestartPolicy {
  const { Condition = "any", ...policy } = TaskTemplate.RestartPolicy ?? {};
  // A job's task is never restarted after it succeeds, so `on-failure` and `any` are equivalent.
  const isAny = Condition === "on-failure" && (Mode.ReplicatedJob ?? Mode.GlobalJob) !== undefined;
  const defaults = { Delay: nanos(times.restartDelayMs), MaxAttempts: 0, Window: 0 };
  return { ...defaults, ...policy, Condition: isAny ? "any" : Condition };
}

/**
 * Sorts the lists whose order is irrelevant. Arguments, addresses and hosts are order-sensitive and are left unsorted.
 */
function container(spec: ContainerSpec): object {
  const { Env = [], Mounts, Secrets, Configs, CapabilityAdd, CapabilityDrop, Groups, Ulimits } = spec;
  return {
    StopGracePeriod: nanos(times.stopGraceMs),
    ...spec,
    // If an environment variable is set twice, the last value wins. A stable sort by name preserves that order.
    Env: Env.toSorted((left, right) => compare(nameOf(left), nameOf(right))),
    Mounts: set(Mounts),
    Secrets: set(Secrets),
    Configs: set(Configs?.map((config) => ({ ...config, Runtime: config.Runtime !== undefined }))),
    CapabilityAdd: set(CapabilityAdd),
    CapabilityDrop: set(CapabilityDrop),
    Groups: set(Groups),
    Ulimits: set(Ulimits),
  };
}

function update(config: UpdateConfig | undefined): object {
  return {
    Parallelism: 1,
    Delay: 0,
    FailureAction: "pause",
    Monitor: nanos(times.updateMonitorMs),
    MaxFailureRatio: 0,
    Order: "stop-first",
    ...config,
  };
}

/** Expands Docker's short image names, such as "nginx" to docker.io/library/nginx:latest. */
function wholeName(image: string): string {
  const [name = "", digest] = image.split("@");
  const path = name.replace(/^(index\.)?docker\.io\//, "").replace(/^library\/(?=[^/]+$)/, "");
  const colon = path.indexOf(":", path.lastIndexOf("/") + 1);
  const hasTag = colon >= 0 && colon < path.length - 1;
  const tagged = digest !== undefined || hasTag ? path : `${path}:latest`;
  return digest === undefined ? tagged : `${tagged}@${digest}`;
}

function nameOf(variable: string): string {
  return variable.split("=", 1)[0] ?? "";
}

function set(items: readonly unknown[] = []): readonly unknown[] {
  return items.toSorted((left, right) => compare(textOf(left), textOf(right)));
}

/**
 * Serializes to JSON with sorted keys. Empty fields are omitted, because clients send empty objects for unset fields.
 */
function textOf(value: unknown): string {
  return JSON.stringify(sorted(value)) ?? "";
}

function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted);
  if (typeof value !== "object" || value === null) return value;
  const members = Object.entries(value)
    .map(([key, member]: [string, unknown]) => [key, sorted(member)] as const)
    .filter(([, member]) => !isEmpty(member));
  return Object.fromEntries(members.sort(([left], [right]) => compare(left, right)));
}

function isEmpty(value: unknown): boolean {
  return value === undefined || (typeof value === "object" && value !== null && Object.keys(value).length === 0);
}

function compare(left: string, right: string): number {
  return left < right ? -1 : left > right ? 1 : 0;
}

function nanos(ms: number): number {
  return ms * nanosPerMs;
}
