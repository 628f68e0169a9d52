import type { Network, Service, Task } from "../../model/api/responses.ts";
import { switchLabel, takeoverLabel } from "../../model/labels/takeover.ts";
import { hasNodeVolumes } from "../../model/labels/volume-affinity.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import { getSlot, listFailingTasks, listFinishedTasks } from "./history.ts";

/* Pure functions that convert specs between Docker Swarm and Skein. */

/** A service as recorded in the takeover state. All IDs in it are Docker Swarm IDs. */
export interface ServiceRecord {
  readonly spec: ServiceSpec;
  /** The node on which each replica last ran, by slot number. A global service uses node IDs as keys. */
  readonly slots: Readonly<Record<string, string>>;
  /**
   * The number of tasks that were running. The move to the other orchestrator is complete when the same number of tasks
   * is running there.
   */
  readonly running: number;
  /** The number of running tasks whose nodes have left the Swarm since. `slots` does not include these tasks. */
  readonly lost?: number;
  /** The number of slots whose tasks kept exiting in Swarm. `slots` includes these slots, but `running` does not. */
  readonly failing?: number;
  /** The IDs of the one-off tasks that have finished. `spec` no longer has slots for these tasks. */
  readonly finished?: readonly string[];
}

/** `now` is the manager's time. Without that time, a running task never counts as part of a crash loop. */
export function toServiceRecord(
  { ID, Spec, Endpoint }: Service,
  tasks: readonly Task[],
  now = Infinity,
): ServiceRecord {
  const own = tasks.filter(({ ServiceID }) => ServiceID === ID);
  const exiting = isJob(Spec) ? [] : listFailingTasks(Spec, own, now);
  const running = own.filter((task) => isRunning(task) && !exiting.includes(task));
  // The history may include slots that the service no longer has.
  const freeSlots = Math.max(0, (Spec.Mode.Replicated?.Replicas ?? Infinity) - running.length);
  const others = [...listFinishedTasks(Spec, own), ...exiting].slice(0, freeSlots);
  const failing = others.filter((task) => exiting.includes(task)).length;
  const slots = [...others, ...running].flatMap((task) =>
    task.NodeID ? [[`${getSlot(task)}`, task.NodeID] as const] : [],
  );
  // Add the automatically assigned ports to the spec. They must stay the same, because clients already use them.
  const Ports = Endpoint.Ports ?? Spec.EndpointSpec?.Ports;
  return {
    spec: {
      ...Spec,
      Labels: Spec.Labels ?? {},
      TaskTemplate: { ...Spec.TaskTemplate, Placement: Spec.TaskTemplate.Placement ?? {} },
      ...(Ports !== undefined && { EndpointSpec: { ...Spec.EndpointSpec, Ports } }),
    },
    slots: isJob(Spec) ? {} : Object.fromEntries(slots),
    running: Math.min(running.length, Spec.Mode.Replicated?.Replicas ?? running.length),
    ...(failing > 0 && { failing }),
  };
}

export function isRunning({ DesiredState, Status }: Task): boolean {
  return DesiredState === "running" && Status.State === "running";
}

/** Whether the task's container is running or may be about to start. */
export function isActive({ Status }: Task): boolean {
  return ["assigned", "accepted", "preparing", "ready", "starting", "running"].includes(Status.State);
}

export function isJob({ Mode }: ServiceSpec): boolean {
  return Mode.ReplicatedJob !== undefined || Mode.GlobalJob !== undefined;
}

/** Whether the orchestrator may leave a slot empty after its task has exited. */
export function hasRestartLimit({ TaskTemplate }: ServiceSpec): boolean {
  const { Condition = "any", MaxAttempts = 0 } = TaskTemplate.RestartPolicy ?? {};
  return Condition !== "any" || MaxAttempts > 0;
}

export function isEngineSocket(path = ""): boolean {
  return /^(\/var)?\/run\/docker\.sock$/.test(path);
}

/** Whether the service's tasks depend on data that is stored on their nodes. */
export function usesNodeLocalData({ TaskTemplate }: Pick<ServiceSpec, "TaskTemplate">): boolean {
  const mounts = TaskTemplate.ContainerSpec.Mounts ?? [];
  return hasNodeVolumes(TaskTemplate) || mounts.some(({ Type, Source }) => Type === "bind" && !isEngineSocket(Source));
}

/** Whether the tasks write to their nodes. A replica that only reads bind mounts loses nothing on another node. */
export function writesNodeLocalData({ TaskTemplate }: ServiceSpec): boolean {
  const Mounts = (TaskTemplate.ContainerSpec.Mounts ?? []).filter(({ Type, ReadOnly }) => Type !== "bind" || !ReadOnly);
  return usesNodeLocalData({ TaskTemplate: { ...TaskTemplate, ContainerSpec: { Image: "", Mounts } } });
}

export function hasPerSlotVolume({ TaskTemplate }: ServiceSpec): boolean {
  return (TaskTemplate.ContainerSpec.Mounts ?? []).some(({ Source }) => Source?.includes(".Task.Slot"));
}

/**
 * Returns a spec that makes Swarm stop the service's tasks and release its ports. A global service cannot be scaled to
 * zero, so it gets a constraint that no node satisfies.
 */
export function toStoppedSwarmSpec(spec: ServiceSpec): ServiceSpec {
  const Placement = { ...spec.TaskTemplate.Placement, Constraints: ["node.id==skein-takeover"] };
  return {
    ...spec,
    Labels: { ...spec.Labels, [switchLabel]: "stopped" },
    EndpointSpec: { ...spec.EndpointSpec, Ports: [] },
    ...(spec.Mode.Replicated === undefined
      ? { TaskTemplate: { ...spec.TaskTemplate, Placement } }
      : { Mode: { Replicated: { Replicas: 0 } } }),
  };
}

/**
 * Returns a spec that makes Skein stop the service's tasks. Also removes the published ports that Swarm needs, because
 * Skein keeps ports reserved even while a service is stopped.
 */
export function toStoppedSkeinSpec(spec: ServiceSpec, swarmPorts: readonly number[]): ServiceSpec {
  const Ports = (spec.EndpointSpec?.Ports ?? []).filter(({ PublishedPort = 0 }) => !swarmPorts.includes(PublishedPort));
  return {
    ...spec,
    Labels: { ...spec.Labels, [switchLabel]: "stopped", "skein.stopped": "true" },
    EndpointSpec: { ...spec.EndpointSpec, Ports },
  };
}

export function getPublishedPorts(services: readonly ServiceRecord[]): readonly number[] {
  return services.flatMap(({ spec }) => spec.EndpointSpec?.Ports ?? []).map(({ PublishedPort = 0 }) => PublishedPort);
}

/** Replaces Swarm's node, network, secret and config IDs with the corresponding IDs in Skein. */
export function translateSpec({ Networks, ...spec }: ServiceSpec, ids: Readonly<Record<string, string>>): ServiceSpec {
  const translate = (id: string): string => (Object.hasOwn(ids, id) ? (ids[id] ?? id) : id);
  const { ContainerSpec, Placement } = spec.TaskTemplate;
  const Constraints = (Placement?.Constraints ?? []).map((constraint) =>
    constraint.replace(/^(\s*node\.id\s*[=!]=\s*)(\w+)/i, (_, start, id) => start + translate(id.toLowerCase())),
  );
  return {
    ...spec,
    TaskTemplate: {
      ...spec.TaskTemplate,
      Placement: { ...Placement, Constraints },
      Networks: (spec.TaskTemplate.Networks ?? Networks ?? []).map((item) => ({
        ...item,
        Target: translate(item.Target),
      })),
      ContainerSpec: {
        ...ContainerSpec,
        Secrets: (ContainerSpec.Secrets ?? []).map((item) => ({ ...item, SecretID: translate(item.SecretID) })),
        Configs: (ContainerSpec.Configs ?? []).map((item) => ({ ...item, ConfigID: translate(item.ConfigID) })),
      },
    },
  };
}

/**
 * Returns the request that creates the network in Skein. The network keeps its subnets. That is safe, because Swarm and
 * Skein never use the subnets at the same time.
 */
export function toNetworkRequest({ Id, Name, Driver, EnableIPv6, Internal, Attachable, IPAM, ...network }: Network) {
  const { "com.docker.network.driver.overlay.vxlanid_list": _, ...Options } = network.Options ?? {};
  const Labels = { ...network.Labels, [takeoverLabel]: Id };
  return { Name, Driver, EnableIPv6, Internal, Attachable, IPAM, Options, Labels };
}

export function getConstraints({ TaskTemplate }: ServiceSpec): readonly string[] {
  return TaskTemplate.Placement?.Constraints ?? [];
}
