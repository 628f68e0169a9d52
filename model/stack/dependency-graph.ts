import { invalid } from "../../base/error.ts";
import type { Pausable } from "../../base/pausable.ts";

/** The state that a dependency must reach. A service that is running has also finished its release command. */
type Condition = "running" | "released";

/** The dependencies between the services of one deploy. Dependencies on other services are ignored. */
export class DependencyGraph {
  readonly #edges = new Map<string, Map<string, Condition>>();
  /** The services on which another service depends. */
  readonly #dependencies = new Set<string>();

  constructor(dependencies: ReadonlyMap<string, readonly string[]>) {
    for (const [name, others] of dependencies) {
      const present = others.filter((other) => dependencies.has(other));
      this.#edges.set(name, new Map(present.map((other) => [other, "running"])));
      for (const other of present) this.#dependencies.add(other);
    }
  }

  has(name: string): boolean {
    return this.#edges.has(name);
  }

  /** Skips each dependent that would close a cycle. Returns false if there was such a dependent. */
  addDependents(dependency: string, dependents: readonly string[], condition: Condition): boolean {
    if (dependents.length === 0) return true;
    const earlier = new Set([dependency]);
    // A cycle needs a path to a dependent, so the search is unnecessary if nothing depends on any of them.
    if (dependents.some((name) => this.#dependencies.has(name)))
      for (const name of earlier) for (const other of this.#edges.get(name)?.keys() ?? []) earlier.add(other);
    const allowed = dependents.filter((name) => !earlier.has(name));
    for (const edges of allowed.map((name) => this.#edges.get(name)))
      if (edges?.get(dependency) !== "running") edges?.set(dependency, condition);
    if (allowed.length > 0) this.#dependencies.add(dependency);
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
  *listGroups(): Pausable<readonly (readonly string[])[]> {
    const nodes = new Map(
      [...this.#edges].map(([name, { size }], position) => [
        name,
        { name, position, waits: size, users: [] as string[] },
      ]),
    );
    for (const [name, edges] of this.#edges) {
      for (const other of edges.keys()) nodes.get(other)?.users.push(name);
      yield;
    }
    const groups: (readonly string[])[] = [];
    for (let group = [...nodes.values()].filter(({ waits }) => waits === 0); group.length > 0; ) {
      groups.push(group.map(({ name }) => name));
      const next: typeof group = [];
      for (const { name, users } of group) {
        nodes.delete(name);
        for (const user of users.flatMap((each) => nodes.get(each) ?? [])) {
          user.waits -= 1;
          if (user.waits === 0) next.push(user);
        }
        yield;
      }
      group = next.sort((left, right) => left.position - right.position);
    }
    if (nodes.size > 0) throw invalid(`dependency cycle between services: ${[...nodes.keys()].join(", ")}`);
    return groups;
  }
}
