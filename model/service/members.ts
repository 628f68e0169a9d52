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
 * Returns a warning if a change leaves a set without its majority. The remaining members still count the removed ones,
 * until they are also removed in the application. Scaling to 0 only stops the set.
 */
export function describeRemovedMembers(before: ServiceSpec | undefined, after: ServiceSpec): string | undefined {
  if (before === undefined || !mountsData(before.TaskTemplate) || !isMember(after.TaskTemplate)) return undefined;
  const [from, to = 0] = [before, after].map(({ Mode }) => Mode.Replicated?.Replicas);
  if (to === 0 || to >= getMajority(before)) return undefined;
  return `service ${after.Name} keeps only ${to} of its ${from} members, which is no majority, so it may stop accepting writes: keep ${from} replicas until you have removed the other members in the application`;
}
