import type { ReportedVolume, VolumeUsage } from "../../model/cluster/volume.ts";

/** An engine's named volumes, for the node's inventory. The methods throw EngineError. */
export interface VolumeStore {
  /** See `VolumeInventory.storeId`. */
  id(): Promise<string>;
  /**
   * Yields the list of named volumes immediately, and again whenever it may have changed. Stops when the signal aborts,
   * and throws when the engine is unavailable.
   */
  watch(signal: AbortSignal): AsyncIterable<readonly ReportedVolume[]>;
  /** Returns the size of the volume's files, or undefined if they are not stored locally or the signal aborts first. */
  measure(name: string, signal: AbortSignal): Promise<VolumeUsage["bytes"]>;
}
