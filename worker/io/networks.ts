import { isEngineError } from "../../base/docker/error.ts";
import type { EngineNetwork } from "../../model/network/container-networking.ts";
import type { Engine } from "../engine/engine.ts";
import { label } from "../naming.ts";

/** Creates and removes engine networks as tasks need them. Operations on the same network are serialized. */
export class Networks {
  readonly #engine: Engine;
  readonly #tails = new Map<string, Promise<void>>();
  /** The networks that are known to be up to date, by name, so that `ensure` can skip them. */
  readonly #known = new Map<string, string>();
  #bridge: Promise<boolean> | undefined;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  ensure(network: EngineNetwork): Promise<void> {
    // Compares all fields, because a network that was recreated with the same name differs only in its options.
    const wanted = JSON.stringify(network);
    return this.#inTurn(network.name, async () => {
      if (this.#known.get(network.name) === wanted) return;
      await this.#engine.ensureNetwork(network, label.managed);
      this.#known.set(network.name, wanted);
    });
  }

  /** Whether the engine has its default bridge network, which can be disabled in its configuration. */
  hasBridge(): Promise<boolean> {
    this.#bridge ??= this.#engine.hasNetwork("bridge").catch((error: unknown) => {
      this.#bridge = undefined;
      throw error;
    });
    return this.#bridge;
  }

  /** Makes `ensure` check every network again, because the engine may have changed. */
  doubt(): void {
    this.#bridge = undefined;
    this.#known.clear();
  }

  /**
   * Removes the networks that no task needs. A network that a container still uses is left for a later call. Tries
   * every network, then throws the first other error.
   */
  async collect(isWanted: (name: string) => boolean): Promise<void> {
    const failures: unknown[] = [];
    for (const { name } of await this.#engine.networks(label.managed)) {
      if (isWanted(name)) continue;
      await this.#inTurn(name, async () => {
        if (isWanted(name)) return; // Checks again, because a task may have arrived while this operation was queued.
        this.#known.delete(name);
        await this.#engine.removeNetwork(name);
      }).catch((error: unknown) => {
        if (isEngineError(error, "away")) throw error;
        if (!isEngineError(error, "conflict")) failures.push(error);
      });
    }
    if (failures.length > 0) throw failures[0];
  }

  #inTurn(name: string, job: () => Promise<void>): Promise<void> {
    const before = this.#tails.get(name) ?? Promise.resolve();
    const turn = before.catch(() => undefined).then(job); // The previous job's error belongs to its own caller.
    this.#tails.set(name, turn);
    const tidy = (): void => {
      if (this.#tails.get(name) === turn) this.#tails.delete(name);
    };
    turn.then(tidy, tidy);
    return turn;
  }
}
