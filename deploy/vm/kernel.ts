import { existsSync } from "node:fs";
import { mkdir, mkdtemp, rename, rm } from "node:fs/promises";
import { cacheDirectory } from "../images/cache.ts";
import { run } from "../tools/command.ts";

/** Debian's kernel, unpacked but not installed. */
export interface Kernel {
  readonly version: string;
  /** The directory with `boot/` and `lib/modules/`. */
  readonly root: string;
}

export const vmCache = process.env["SKEIN_VM_CACHE"] ?? `${cacheDirectory}/vm`;

/** Returns the kernel of the package `linux-image-amd64`. The first call downloads it (70 MB) into the cache. */
export async function fetchDebianKernel(): Promise<Kernel> {
  const { stdout } = await run(["apt-cache", "depends", "linux-image-amd64"]);
  const version = /Depends: linux-image-(\S+)/.exec(stdout)?.[1];
  if (version === undefined) throw new Error("failed to find the package linux-image-amd64: run 'apt-get update'");
  const root = `${vmCache}/linux-image-${version}`;
  if (!existsSync(root)) await download({ version, root });
  return { version, root };
}

async function download({ version, root }: Kernel): Promise<void> {
  await mkdir(vmCache, { recursive: true });
  const directory = await mkdtemp(`${root}.`);
  try {
    await run(["apt-get", "-q", "-o", "APT::Sandbox::User=root", "download", `linux-image-${version}`], { directory });
    await run(["sh", "-c", "dpkg -x ./*.deb tree"], { directory });
    await run(["depmod", "-b", `${directory}/tree`, version]);
    await rename(`${directory}/tree`, root).catch((error: unknown) => {
      if (!existsSync(root)) throw error; // If the directory exists, another process filled the cache first.
    });
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

/** Returns the files of these kernel modules and their dependencies, in load order. */
export async function listModuleFiles(
  { root, version }: Kernel,
  modules: readonly string[],
): Promise<readonly string[]> {
  const { stdout } = await run(["modprobe", "-d", root, "-S", version, "--show-depends", "--all", ...modules]);
  return [...new Set(stdout.match(/(?<=^insmod )\S+/gm))];
}
