import type { Pausable } from "../../../../base/pausable.ts";
import { invalid } from "../../../../model/shared/error.ts";

/** The state that a dependency must reach. A service that is running has also finished its release command. */
type Condition = "running" | "released";

/** The dependencies between the services of one deploy. Dependencies on other services are ignored. */
export class DependencyGraph {
  readonly #edges = new Map<string, Map<string, Condition>>();
  /** The reverse of `#edges`. */
  readonly #dependents = new Map<string, string[]>();
  /**
   * Has the same paths as `#edges`, but omits many edges that a longer path implies. The release commands of one image
   * have an edge for every pair, and a search of all those edges for each command would take cubic time.
   */
  readonly #searchEdges = new Map<string, Set<string>>();

  constructor(dependencies: ReadonlyMap<string, readonly string[]>) {
    for (const [name, others] of dependencies) {
      const present = others.filter((other) => dependencies.has(other));
      this.#edges.set(name, new Map());
      this.#searchEdges.set(name, new Set(present));
      for (const other of present) this.#addEdge(name, other, "running");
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
    if (dependents.some((name) => this.#dependents.has(name)))
      for (const name of earlier) for (const other of this.#searchEdges.get(name) ?? []) earlier.add(other);
    const allowed = dependents.filter((name) => !earlier.has(name));
    for (const name of allowed) {
      this.#addEdge(name, dependency, condition);
      const edges = this.#searchEdges.get(name) ?? new Set<string>();
      for (const other of edges.size < earlier.size ? edges : earlier) if (earlier.has(other)) edges.delete(other);
      edges.add(dependency);
    }
    return allowed.length === dependents.length;
  }

  #addEdge(name: string, dependency: string, condition: Condition): void {
    const edges = this.#edges.get(name);
    const known = edges?.get(dependency);
    if (edges === undefined || known === "running") return;
    edges.set(dependency, condition);
    if (known === undefined && this.#dependents.get(dependency)?.push(name) === undefined)
      this.#dependents.set(dependency, [name]);
  }

  /** The order of the result is unspecified. */
  listDependents(name: string, condition: Condition): readonly string[] {
    return (this.#dependents.get(name) ?? []).filter((other) => this.#edges.get(other)?.get(name) === condition);
  }

  listDependencies(names: readonly string[], condition: Condition): readonly string[] {
    const found = new Set<string>();
    for (const name of names)
      for (const [other, required] of this.#edges.get(name) ?? []) if (required === condition) found.add(other);
    return [...found];
  }

  /** Groups the services so that all dependencies of a service are in earlier groups. Throws if there is a cycle. */
  *listGroups(): Pausable<readonly (readonly string[])[]> {
    const nodes = new Map(
      [...this.#edges].map(([name, { size }], position) => [name, { name, position, waits: size }]),
    );
    const groups: (readonly string[])[] = [];
    for (let group = [...nodes.values()].filter(({ waits }) => waits === 0); group.length > 0; ) {
      groups.push(group.map(({ name }) => name));
      const next: typeof group = [];
      for (const { name } of group) {
        nodes.delete(name);
        for (const each of this.#dependents.get(name) ?? []) {
          const user = nodes.get(each);
          if (user === undefined) continue;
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
