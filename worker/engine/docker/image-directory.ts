import { existsSync, readFileSync } from "node:fs";

/** The fields of the engine's `/info` that show where it stores images. */
export interface ImageStoreInfo {
  readonly DockerRootDir: string;
  readonly DriverStatus?: readonly (readonly [string, string])[] | null;
}

const settingsFile = "/etc/containerd/config.toml";
const defaultDirectory = "/var/lib/containerd";

/**
 * Returns the directory that stores images and container file systems. With the containerd image store (the usual setup
 * since Docker Engine 29), this is containerd's directory, which the API does not report.
 */
export function getImageDirectory({ DockerRootDir, DriverStatus }: ImageStoreInfo, settings = settingsFile): string {
  const usesContainerdStore = (DriverStatus ?? []).some(
    ([name, value]) => name === "driver-type" && value.startsWith("io.containerd.snapshotter"),
  );
  if (!usesContainerdStore) return DockerRootDir;
  // If the engine finds no system containerd at startup, it starts its own containerd, which uses this directory.
  const embeddedContainerdRoot = `${DockerRootDir}/containerd/daemon`;
  if (existsSync(embeddedContainerdRoot)) return embeddedContainerdRoot;
  return existsSync(settings) ? parseContainerdRoot(readFileSync(settings, "utf8")) : defaultDirectory;
}

/** Reads containerd's top-level `root` setting, which precedes all sections of the file. */
function parseContainerdRoot(toml: string): string {
  const [general = ""] = toml.split(/^\s*\[/m, 1);
  return /^\s*root\s*=\s*(["'])(.+?)\1/m.exec(general)?.[2] ?? defaultDirectory;
}
