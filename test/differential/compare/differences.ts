import type { ComparableFields } from "./fields.ts";

export interface Difference {
  readonly path: string;
  /** Undefined if that cluster has no value at this path. */
  readonly skein: string | undefined;
  readonly swarm: string | undefined;
}

/**
 * Compares the two clusters. If an object exists in only one cluster, it is reported as a single difference instead of
 * one difference per field.
 */
export function findDifferences(skein: ComparableFields, swarm: ComparableFields): readonly Difference[] {
  const paths = [...new Set([...skein.keys(), ...swarm.keys()])].sort();
  return [...Map.groupBy(paths, (path) => path.slice(0, path.indexOf(": ")))].flatMap(([object, fields]) => {
    const [inSkein, inSwarm] = [skein, swarm].map((facts) => (fields.some((path) => facts.has(path)) ? "yes" : "no"));
    if (inSkein !== inSwarm && !/^(dns|port|logs) /.test(object)) {
      return [{ path: `${object}: exists`, skein: inSkein, swarm: inSwarm }];
    }
    return fields
      .map((path): Difference => ({ path, skein: skein.get(path), swarm: swarm.get(path) }))
      .filter((difference) => difference.skein !== difference.swarm);
  });
}
