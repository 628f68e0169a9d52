import type { Session } from "./session.ts";

/** A component that all tasks on a node depend on. */
type Dependency = "engine" | "network";

/**
 * Suspends the node's session while the engine or the network is unavailable, so that the node is not considered ready.
 */
export class NodeHealth {
  readonly #session: Pick<Session, "suspend" | "resume">;
  readonly #unavailableDependencies = new Set<Dependency>();

  constructor(session: Pick<Session, "suspend" | "resume">) {
    this.#session = session;
  }

  markUnavailable(dependency: Dependency, reason: string): void {
    this.#unavailableDependencies.add(dependency);
    this.#session.suspend(`the node cannot run tasks: ${reason}`);
  }

  markAvailable(dependency: Dependency): void {
    this.#unavailableDependencies.delete(dependency);
    if (this.#unavailableDependencies.size === 0) this.#session.resume();
  }
}
