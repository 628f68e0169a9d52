import { isEngineError } from "../../../base/docker/error.ts";
import type { EngineNetwork } from "../../../model/network/container-networking.ts";
import type { Engine } from "../../engine/engine.ts";
import { label } from "../../naming.ts";

/** Creates and removes engine networks as tasks need them. Operations on the same network are serialized. */
export class NetworkManager {
  readonly #engine: Engine;
  readonly #lastJobByNetwork = new Map<string, Promise<void>>();
  /** The networks that are known to be up to date, keyed by name. `ensure` skips these networks. */
  readonly #knownFingerprints = new Map<string, string>();
  #hasDefaultBridge: Promise<boolean> | undefined;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  ensure(network: EngineNetwork): Promise<void> {
    // Compare all fields, because a network that was recreated with the same name may differ only in its options.
    const fingerprint = JSON.stringify(network);
    return this.#serialize(network.name, async () => {
      if (this.#knownFingerprints.get(network.name) === fingerprint) return;
      await this.#engine.ensureNetwork(network, label.managed);
      this.#knownFingerprints.set(network.name, fingerprint);
    });
  }

  /** Returns true if the engine has its default bridge network. The engine's configuration can disable that network. */
  hasBridge(): Promise<boolean> {
    this.#hasDefaultBridge ??= this.#engine.hasNetwork("bridge").catch((error: unknown) => {
      this.#hasDefaultBridge = undefined;
      throw error;
    });
    return this.#hasDefaultBridge;
  }

  /** Makes `ensure` check every network again, because the engine may have changed. */
  invalidate(): void {
    this.#hasDefaultBridge = undefined;
    this.#knownFingerprints.clear();
  }

  /**
   * Removes the networks that no task needs. A network that a container still uses is left for a later call. If a
   * removal fails for any other reason, this method continues with the remaining networks and then throws the first
   * error.
   */
  async removeUnused(isNeeded: (name: string) => boolean): Promise<void> {
    const failures: unknown[] = [];
    for (const { name } of await this.#engine.networks(label.managed)) {
      if (isNeeded(name)) continue;
      await this.#serialize(name, async () => {
        // Check again, because a new task may have been assigned while this operation was queued.
        if (isNeeded(name)) return;
        this.#knownFingerprints.delete(name);
        await this.#engine.removeNetwork(name);
      }).catch((error: unknown) => {
        if (isEngineError(error, "away")) throw error;
        if (!isEngineError(error, "conflict")) failures.push(error);
      });
    }
    if (failures.length > 0) throw failures[0];
  }

  #serialize(name: string, job: () => Promise<void>): Promise<void> {
    const before = this.#lastJobByNetwork.get(name) ?? Promise.resolve();
    const result = before.catch(() => undefined).then(job); // The previous job's error is ignored here, because it is reported to that job's caller.
    this.#lastJobByNetwork.set(name, result);
    const cleanUp = (): void => {
      if (this.#lastJobByNetwork.get(name) === result) this.#lastJobByNetwork.delete(name);
    };
    result.then(cleanUp, cleanUp);
    return result;
  }
}
