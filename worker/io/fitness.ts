import type { Session } from "./session.ts";

/** A dependency of all tasks on a node. */
type Need = "engine" | "network";

/**
 * Suspends the node's session while the engine or the network is unavailable, so that the node is not considered ready.
 */
export class Fitness {
  readonly #session: Pick<Session, "suspend" | "resume">;
  readonly #lacking = new Set<Need>();

  constructor(session: Pick<Session, "suspend" | "resume">) {
    this.#session = session;
  }

  lost(need: Need, reason: string): void {
    this.#lacking.add(need);
    this.#session.suspend(`the node cannot run tasks: ${reason}`);
  }

  found(need: Need): void {
    this.#lacking.delete(need);
    if (this.#lacking.size === 0) this.#session.resume();
  }
}
