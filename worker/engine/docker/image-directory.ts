import { existsSync, readFileSync } from "node:fs";

/** The fields of the engine's `/info` that show where it stores images. */
export interface ImageStoreInfo {
  readonly DockerRootDir: string;
  readonly DriverStatus?: readonly (readonly [string, string])[] | null;
}

const containerdConfigFile = "/etc/containerd/config.toml";
const defaultContainerdRoot = "/var/lib/containerd";

/**
 * Returns the directory that stores images and container file systems. Since Docker Engine 29, engines usually use the
 * containerd image store. In that case, the function must find containerd's directory itself, because the API does not
 * report it.
 */
export function getImageDirectory(
  { DockerRootDir, DriverStatus }: ImageStoreInfo,
  settings = containerdConfigFile,
): string {
  const usesContainerdStore = (DriverStatus ?? []).some(
    ([name, value]) => name === "driver-type" && value.startsWith("io.containerd.snapshotter"),
  );
  if (!usesContainerdStore) return DockerRootDir;
  // If the engine finds no system containerd at startup, it starts its own containerd, which uses this directory.
  const embeddedContainerdRoot = `${DockerRootDir}/containerd/daemon`;
  if (existsSync(embeddedContainerdRoot)) return embeddedContainerdRoot;
  return existsSync(settings) ? parseContainerdRoot(readFileSync(settings, "utf8")) : defaultContainerdRoot;
}

/**
 * Reads the top-level `root` setting from containerd's configuration file. Top-level settings come before the first
 * section.
 */
function parseContainerdRoot(toml: string): string {
  const [general = ""] = toml.split(/^\s*\[/m, 1);
  return /^\s*root\s*=\s*(["'])(.+?)\1/m.exec(general)?.[2] ?? defaultContainerdRoot;
}
