import type { ReportedVolume, VolumeUsage } from "../../model/cluster/volume.ts";

/** The named volumes of an engine, for the node's inventory. The calls throw EngineError. */
export interface VolumeStore {
  /** See `VolumeInventory.storeId`. */
  id(): Promise<string>;
  /**
   * Yields all named volumes at once, and again whenever they may have changed. Ends with the signal, and throws when the
   * engine is unavailable.
   */
  watch(signal: AbortSignal): AsyncIterable<readonly ReportedVolume[]>;
  /** The size of the volume's files. Undefined if the engine keeps them elsewhere, or if the signal aborts first. */
  measure(name: string, signal: AbortSignal): Promise<VolumeUsage["bytes"]>;
}
