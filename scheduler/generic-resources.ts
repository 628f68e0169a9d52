import { addToCount } from "../base/collections.ts";
import type { GenericResource } from "../model/service/spec.ts";

/** Counts the resources of each kind. A named resource counts as one. */
export function countGenericResources(resources: readonly GenericResource[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const { NamedResourceSpec: named, DiscreteResourceSpec: discrete } of resources) {
    if (named !== undefined) addToCount(counts, named.Kind, 1);
    if (discrete !== undefined) addToCount(counts, discrete.Kind, discrete.Value);
  }
  return counts;
}

/** The generic resources that a task requests: a count per kind, and optionally specific names. */
export interface GenericDemand {
  readonly generic: ReadonlyMap<string, number>;
  /** Names such as "GPU=UUID1". They are included in the counts. */
  readonly names: readonly string[];
}

/**
 * Assigns a node's generic resources to a task. For named resources, the task gets the names that it requested, and
 * then the first free names. For discrete resources, the task gets the requested count.
 */
export function claimGenericResources(
  { generic, names }: GenericDemand,
  offered: readonly GenericResource[],
  isTaken: (name: string) => boolean,
): readonly GenericResource[] {
  return [...generic].flatMap(([kind, count]): readonly GenericResource[] => {
    const named = offered.filter(({ NamedResourceSpec: resource }) => resource?.Kind === kind);
    if (named.length === 0) return [{ DiscreteResourceSpec: { Kind: kind, Value: count } }];
    const isRequested = (resource: GenericResource): boolean => names.includes(getName(resource) ?? "");
    const free = named.filter((resource) => !isTaken(getName(resource) ?? ""));
    return [...free.filter(isRequested), ...free.filter((resource) => !isRequested(resource))].slice(0, count);
  });
}

/** Returns the names of the named resources, in the format "KIND=NAME". */
export function getResourceNames(resources: readonly GenericResource[] | undefined): readonly string[] {
  return resources === undefined ? noNames : resources.flatMap((resource) => getName(resource) ?? []);
}

const noNames: readonly string[] = [];

/** Formats a named resource as "KIND=NAME". Returns undefined for a discrete resource. */
export function getName({ NamedResourceSpec: named }: GenericResource): string | undefined {
  return named === undefined ? undefined : `${named.Kind}=${named.Value}`;
}
