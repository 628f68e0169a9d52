import { isEngineError } from "../../base/docker/error.ts";
import type { EngineNetwork } from "../../model/network/container-networking.ts";
import type { Engine } from "../engine/engine.ts";
import { label } from "../naming.ts";

/** Creates and removes networks on the engine, as tasks need them; one operation at a time for each network. */
export class Networks {
  readonly #engine: Engine;
  readonly #tails = new Map<string, Promise<void>>();
  /** Networks that the engine has as wanted, by name, so that `ensure` need not check them again. */
  readonly #known = new Map<string, string>();
  #bridge: Promise<boolean> | undefined;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  ensure(network: EngineNetwork): Promise<void> {
    // All fields are compared: a network that was removed and created again under its name differs only in its options.
    const wanted = JSON.stringify(network);
    return this.#inTurn(network.name, async () => {
      if (this.#known.get(network.name) === wanted) return;
      await this.#engine.ensureNetwork(network, label.managed);
      this.#known.set(network.name, wanted);
    });
  }

  /** Whether the engine has its own bridge network, which a setting of the engine can turn off. */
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
   * Removes the networks that no task wants. One that a container still uses stays until a later call. Throws the first
   * other error, after every network has had its turn.
   */
  async collect(isWanted: (name: string) => boolean): Promise<void> {
    const failures: unknown[] = [];
    for (const { name } of await this.#engine.networks(label.managed)) {
      if (isWanted(name)) continue;
      await this.#inTurn(name, async () => {
        if (isWanted(name)) return; // Checked again: a task may have come while this waited for its turn.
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
    const turn = before.catch(() => undefined).then(job); // The error of the job before concerns only its own caller.
    this.#tails.set(name, turn);
    const tidy = (): void => {
      if (this.#tails.get(name) === turn) this.#tails.delete(name);
    };
    turn.then(tidy, tidy);
    return turn;
  }
}
