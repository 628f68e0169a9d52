import type { PullEvent } from "../../engine/engine.ts";

interface Layer {
  readonly lastEvent: PullEvent;
  /** The layer's size, which is known once its download has started. */
  readonly size: number;
  readonly downloaded: number;
}

const pendingStatuses = ["Pulling fs layer", "Waiting", "Downloading"];
const downloadedStatuses = ["Verifying Checksum", "Download complete", "Extracting"];
const completeStatuses = ["Pull complete", "Already exists"];
const layerStatuses = [...pendingStatuses, ...downloadedStatuses, ...completeStatuses];

/** Summarizes the engine's per-layer events for a task's status message. */
export class PullProgress {
  readonly #layers = new Map<string, Layer>();

  /**
   * Records an event, and returns true if the pull has made progress. Not every event means progress: the containerd
   * image store repeats a layer's last event while the download is stalled.
   */
  add(event: PullEvent): boolean {
    const { id, status, current, total } = event;
    if (!layerStatuses.includes(status)) return true;
    const previous = this.#layers.get(id);
    const size = status === "Downloading" ? Math.max(total, current) : (previous?.size ?? 0);
    this.#layers.set(id, { lastEvent: event, size, downloaded: pendingStatuses.includes(status) ? current : size });
    return previous?.lastEvent.status !== status || previous.lastEvent.current !== current;
  }

  describe(): string {
    const layers = [...this.#layers.values()];
    if (layers.length === 0) return "pulling image: waiting for the registry";
    const complete = layers.filter(({ lastEvent }) => completeStatuses.includes(lastEvent.status)).length;
    const formatMegabytes = (field: "size" | "downloaded"): string =>
      (layers.reduce((sum, layer) => sum + layer[field], 0) / 1e6).toFixed(1);
    return `pulling image: ${formatMegabytes("downloaded")} of ${formatMegabytes("size")} MB, ${complete} of ${layers.length} layers`;
  }
}
