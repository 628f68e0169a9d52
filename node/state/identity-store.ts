import { type Identity, writeIdentity } from "./identity.ts";

/**
 * Holds this node's identity, and serializes all changes to it. Certificate renewal, role changes and autolock can all
 * update the identity at the same time.
 */
export class IdentityStore {
  readonly #stateDir: string;
  #current: Identity;
  /** Resolves when the last queued update has finished. Never rejects. */
  #queue: Promise<void> = Promise.resolve();

  /**
   * If the node has just joined the swarm, the `initial` identity is not on disk yet. It is written with the first
   * update.
   */
  constructor(stateDir: string, initial: Identity) {
    this.#stateDir = stateDir;
    this.#current = initial;
  }

  /** The last saved identity. An update becomes visible only after it is on disk. */
  get current(): Identity {
    return this.#current;
  }

  /** Applies `change` after all earlier updates, and saves the result. If the write fails, the identity is unchanged. */
  update(change: (identity: Identity) => Identity): Promise<void> {
    const done = this.#queue.then(async () => {
      const next = change(this.#current);
      await writeIdentity(this.#stateDir, next);
      this.#current = next;
    });
    this.#queue = done.catch(() => undefined);
    return done;
  }

  /** Resolves when no update is queued or in progress. */
  async idle(): Promise<void> {
    for (let last: Promise<void> | undefined; last !== this.#queue; ) {
      last = this.#queue;
      await last;
    }
  }
}
