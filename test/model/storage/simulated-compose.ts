import { SkeinError } from "../../../model/shared/error.ts";
import type { ComposeProject, TakeoverOperation } from "../../../model/stack/compose-takeover.ts";
import { assertInvariant } from "../invariant.ts";
import type { DataInvariant } from "./data-invariant.ts";
import type { SimulatedNode } from "./simulated-node.ts";

const volume = "shop_data";

/** The Compose project shop, whose database writes to the volume shop_data while it runs. */
export class SimulatedCompose {
  /** Makes the next stop fail after the database has stopped. */
  failsToStop = false;
  readonly #disk: SimulatedNode;
  readonly #data: DataInvariant;
  readonly #containerId: string;

  constructor(disk: SimulatedNode, data: DataInvariant, containerId: string) {
    this.#disk = disk;
    this.#data = data;
    this.#containerId = containerId;
    disk.recreate(volume);
    this.#start();
  }

  get isRunning(): boolean {
    return this.#disk.containers.has(this.#containerId);
  }

  get project(): ComposeProject {
    const mounts = [{ source: volume, target: "/data", isWritable: true }];
    const container = { id: "c", name: "shop-db-1", service: "db", image: "db:0", restartPolicy: "always", mounts };
    const containers = [{ ...container, isRunning: this.isRunning, dependsOn: [], ports: [], openPorts: [] }];
    return { name: "shop", directory: "/srv/shop", containers };
  }

  /** Returns the failures. `hasTasks` is whether the node runs a task of the stack. */
  run({ kind }: TakeoverOperation, hasTasks: boolean): readonly string[] {
    if (kind === "undo") {
      if (hasTasks) throw new SkeinError("UNAVAILABLE", { reason: "a task of stack shop has not stopped yet" });
      this.#start();
    }
    if (kind !== "stop") return [];
    this.#disk.containers.delete(this.#containerId);
    const failures = this.failsToStop ? ["failed to stop container shop-web-1"] : [];
    this.failsToStop = false;
    return failures;
  }

  #start(): void {
    if (this.isRunning) return;
    const isMounted = [...this.#disk.containers.values()].flat().includes(volume);
    assertInvariant(!isMounted, `Compose and a task write to ${volume} at the same time`);
    this.#data.checkStart("Compose's database", this.#disk, volume);
    this.#disk.containers.set(this.#containerId, [volume]);
    this.#data.write(this.#disk, volume);
  }
}
