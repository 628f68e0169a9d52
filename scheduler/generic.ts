import { addToCount } from "../base/count.ts";
import type { GenericResource } from "../model/service/spec.ts";

/** How many of each kind: a named resource counts one. */
export function countGeneric(resources: readonly GenericResource[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const { NamedResourceSpec: named, DiscreteResourceSpec: discrete } of resources) {
    if (named !== undefined) addToCount(counts, named.Kind, 1);
    if (discrete !== undefined) addToCount(counts, discrete.Kind, discrete.Value);
  }
  return counts;
}

/** What a task asks of a node's resources of its own kinds: how many of each, some of them perhaps by name. */
export interface GenericDemand {
  readonly generic: ReadonlyMap<string, number>;
  /** "GPU=UUID1": each is one of those that are counted. */
  readonly names: readonly string[];
}

/**
 * What a task gets of what a node offers: of a kind that comes by name those that it asks for and then the first that nobody
 * has, of others so many.
 */
export function claimGeneric(
  { generic, names }: GenericDemand,
  offered: readonly GenericResource[],
  isTaken: (name: string) => boolean,
): readonly GenericResource[] {
  return [...generic].flatMap(([kind, count]): readonly GenericResource[] => {
    const named = offered.filter(({ NamedResourceSpec: one }) => one?.Kind === kind);
    if (named.length === 0) return [{ DiscreteResourceSpec: { Kind: kind, Value: count } }];
    const isAsked = (one: GenericResource): boolean => names.includes(nameOf(one) ?? "");
    const free = named.filter((one) => !isTaken(nameOf(one) ?? ""));
    return [...free.filter(isAsked), ...free.filter((one) => !isAsked(one))].slice(0, count);
  });
}

/** The names among some resources, as `nameOf` writes them. */
export function namesOf(resources: readonly GenericResource[] | undefined): readonly string[] {
  return resources === undefined ? noNames : resources.flatMap((resource) => nameOf(resource) ?? []);
}

const noNames: readonly string[] = [];

/** One resource that has a name, among all of a node; undefined for those that are only counted. */
export function nameOf({ NamedResourceSpec: named }: GenericResource): string | undefined {
  return named === undefined ? undefined : `${named.Kind}=${named.Value}`;
}
