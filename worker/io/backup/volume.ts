import type { Engine } from "../../engine/engine.ts";
import { requireLocalVolume, type VolumeDirectory } from "../volumes/local-directory.ts";

/** Returns the only path that backup jobs may use for a volume. */
export async function getMountPoint(engine: Engine, name: string): Promise<VolumeDirectory> {
  return (await requireLocalVolume(engine, name)).directory;
}
