import { mountsData } from "./mount-kind.ts";
import { getMode } from "./service.ts";
import type { ServiceSpec, TaskSpec } from "./spec.ts";

/*
 * A set of members is a service whose replicas replicate among themselves, such as etcd or PostgreSQL under Patroni.
 * The members address each other by hostnames that contain their slot numbers.
 */

export function isMember({ ContainerSpec }: TaskSpec): boolean {
  return ContainerSpec.Hostname?.includes(".Task.Slot") === true;
}

/** Returns the size of a majority if the service is a set of members, and otherwise 0. */
export function getMajority({ Mode, TaskTemplate }: Pick<ServiceSpec, "Mode" | "TaskTemplate">): number {
  const mode = getMode(Mode);
  return mode.kind === "replicated" && isMember(TaskTemplate) ? Math.floor(mode.replicas / 2) + 1 : 0;
}

/** Whether the service keeps a majority by default. Fewer than three members have none to spare. */
export function keepsMajority(spec: Pick<ServiceSpec, "Mode" | "TaskTemplate">): boolean {
  return getMajority(spec) > 0 && (spec.Mode.Replicated?.Replicas ?? 1) >= 3 && mountsData(spec.TaskTemplate);
}

/**
 * Returns a warning if `replicas` is no majority of the set. The remaining members still count the removed ones, until
 * they are also removed in the application. Scaling to 0 only stops the set.
 */
export function describeLostMajority(before: ServiceSpec, replicas: number): string | undefined {
  if (!keepsMajority(before) || replicas === 0 || replicas >= getMajority(before)) return undefined;
  const from = before.Mode.Replicated?.Replicas;
  return `service ${before.Name} keeps only ${replicas} of its ${from} members, which is no majority, so it may stop accepting writes: keep ${from} replicas until you have removed the other members in the application`;
}

/** Like `describeLostMajority`, for any change of the spec. */
export function describeRemovedMembers(before: ServiceSpec | undefined, after: ServiceSpec): string | undefined {
  return before && isMember(after.TaskTemplate)
    ? describeLostMajority(before, after.Mode.Replicated?.Replicas ?? 0)
    : undefined;
}
