import { invalid } from "../../base/error.ts";

/** The state that a dependency must reach. A service that is running has also finished its release command. */
type Condition = "running" | "released";

/** The dependencies between the services of one deploy. Dependencies on other services are ignored. */
export class DependencyGraph {
  readonly #edges = new Map<string, Map<string, Condition>>();

  constructor(dependencies: ReadonlyMap<string, readonly string[]>) {
    for (const [name, others] of dependencies) {
      const present = others.filter((other) => dependencies.has(other));
      this.#edges.set(name, new Map(present.map((other) => [other, "running"])));
    }
  }

  has(name: string): boolean {
    return this.#edges.has(name);
  }

  /** Skips each dependent that would close a cycle. Returns false if there was such a dependent. */
  addDependents(dependency: string, dependents: readonly string[], condition: Condition): boolean {
    const earlier = new Set([dependency]);
    for (const name of earlier) for (const other of this.#edges.get(name)?.keys() ?? []) earlier.add(other);
    const allowed = dependents.filter((name) => !earlier.has(name));
    for (const edges of allowed.map((name) => this.#edges.get(name)))
      if (edges?.get(dependency) !== "running") edges?.set(dependency, condition);
    return allowed.length === dependents.length;
  }

  listDependents(name: string, condition: Condition): readonly string[] {
    return [...this.#edges].flatMap(([other, edges]) => (edges.get(name) === condition ? [other] : []));
  }

  listDependencies(names: readonly string[], condition: Condition): readonly string[] {
    const edges = names.flatMap((name) => [...(this.#edges.get(name) ?? [])]);
    return [...new Set(edges.flatMap(([other, required]) => (required === condition ? [other] : [])))];
  }

  /** Groups the services so that all dependencies of a service are in earlier groups. Throws if there is a cycle. */
  listGroups(): readonly (readonly string[])[] {
    const groups: (readonly string[])[] = [];
    const remaining = new Map([...this.#edges].map(([name, edges]) => [name, [...edges.keys()]]));
    while (remaining.size > 0) {
      const group: string[] = [];
      for (const [name, others] of remaining) if (!others.some((other) => remaining.has(other))) group.push(name);
      if (group.length === 0) throw invalid(`dependency cycle between services: ${[...remaining.keys()].join(", ")}`);
      for (const name of group) remaining.delete(name);
      groups.push(group);
    }
    return groups;
  }
}
