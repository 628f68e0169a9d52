import { rmSync } from "node:fs";
import { asId, type NetworkId } from "../../base/id.ts";
import { namespacesIn } from "./namespace.ts";
import { Overlay, type OverlayContext } from "./overlay.ts";
import { inParallel } from "./parallel.ts";

const parallelMax = 4;

/**
 * The overlay networks on this node. Their namespaces are mounted in the data plane's own directory, so that several
 * nodes can share a host.
 */
export class Overlays {
  readonly #directory: string;
  readonly #context: OverlayContext;
  readonly #known = new Map<NetworkId, Overlay>();

  constructor(directory: string, context: OverlayContext) {
    this.#directory = directory;
    this.#context = context;
  }

  get(id: NetworkId): Overlay {
    const known = this.#known.get(id) ?? new Overlay(this.#directory, id, this.#context);
    this.#known.set(id, known);
    return known;
  }

  /** The overlays that exist on this node, including overlays created before a restart. */
  get existing(): readonly NetworkId[] {
    return namespacesIn(this.#directory).map((name) => asId<"network">(name));
  }

  /** Invalidates the cached kernel state of all overlays. */
  async doubt(): Promise<void> {
    await Promise.all([...this.#known.values()].map((overlay) => overlay.doubt()));
  }

  /** Releases this process's resources. The networks stay in place. */
  async close(): Promise<void> {
    await Promise.all([...this.#known.values()].map((overlay) => overlay.close()));
  }

  async removeUnless(wanted: (id: NetworkId) => boolean): Promise<void> {
    const unwanted = this.existing.filter((id) => !wanted(id));
    await inParallel(unwanted, parallelMax, (id) => this.#remove(id));
  }

  async removeAll(): Promise<void> {
    await this.removeUnless(() => false);
    rmSync(this.#directory, { recursive: true, force: true });
  }

  async #remove(id: NetworkId): Promise<void> {
    const overlay = this.get(id);
    await overlay.remove();
    // If another caller requested the overlay concurrently, all callers must keep using the same object.
    if (overlay.isIdle) this.#known.delete(id);
  }
}
