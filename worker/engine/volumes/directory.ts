import { opendir } from "node:fs/promises";
import { isLocalVolume } from "../../../model/service/mount-kind.ts";
import type { EngineVolume } from "../engine.ts";

export type VolumeLocation = Pick<EngineVolume, "driver" | "options" | "directory">;

/**
 * Returns the host directory that contains the volume's files. Returns undefined if the files are not on this host, or
 * are visible only while a container mounts the volume.
 */
export function getDataDirectory({ driver, options, directory }: VolumeLocation): string | undefined {
  const { device = "", o = "" } = options;
  if (!isLocalVolume(driver, options)) return undefined;
  if (device === "") return directory;
  return o.split(",").some((option) => option === "bind" || option === "rbind") ? device : undefined;
}

/** A missing directory is empty, and an unreadable directory is assumed to contain data. */
export async function inspectContent(volume: VolumeLocation): Promise<"data" | "empty" | "blank disk"> {
  const directory = getDataDirectory(volume);
  if (directory === undefined) return "data";
  try {
    let isFormatted = false;
    for await (const { name } of await opendir(directory, { bufferSize: 2 })) {
      if (name !== "lost+found") return "data";
      isFormatted = true;
    }
    return isFormatted ? "blank disk" : "empty";
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ENOENT" ? "empty" : "data";
  }
}
