import { rmSync } from "node:fs";
import { runInParallel } from "../../../base/io/parallel.ts";
import { asId, type NetworkId } from "../../../model/shared/id.ts";
import { listNamespaces } from "../host/namespace.ts";
import { Overlay, type OverlayContext } from "./overlay.ts";

const maxConcurrency = 4;

/**
 * The overlay networks on this node. Their namespaces are mounted in the data plane's state directory, so that several
 * nodes can run on one host.
 */
export class Overlays {
  readonly #directory: string;
  readonly #context: OverlayContext;
  readonly #overlays = new Map<NetworkId, Overlay>();

  constructor(directory: string, context: OverlayContext) {
    this.#directory = directory;
    this.#context = context;
  }

  get(id: NetworkId): Overlay {
    const overlay = this.#overlays.get(id) ?? new Overlay(this.#directory, id, this.#context);
    this.#overlays.set(id, overlay);
    return overlay;
  }

  /** The overlays that exist on this node, including overlays created before a restart. */
  get existing(): readonly NetworkId[] {
    return listNamespaces(this.#directory).map((name) => asId<"network">(name));
  }

  /** Invalidates the cached kernel state of all overlays. */
  async invalidate(): Promise<void> {
    await Promise.all([...this.#overlays.values()].map((overlay) => overlay.invalidate()));
  }

  /** Releases this process's resources. The networks stay in place. */
  async close(): Promise<void> {
    await Promise.all([...this.#overlays.values()].map((overlay) => overlay.close()));
  }

  async removeUnless(isInUse: (id: NetworkId) => boolean): Promise<void> {
    const unusedIds = this.existing.filter((id) => !isInUse(id));
    await runInParallel(unusedIds, maxConcurrency, (id) => this.#remove(id));
  }

  async removeAll(): Promise<void> {
    await this.removeUnless(() => false);
    rmSync(this.#directory, { recursive: true, force: true });
  }

  async #remove(id: NetworkId): Promise<void> {
    const overlay = this.get(id);
    await overlay.remove();
    // All callers must share one Overlay object per network, so keep the object if another caller started using it
    // during the removal.
    if (overlay.isIdle) this.#overlays.delete(id);
  }
}
