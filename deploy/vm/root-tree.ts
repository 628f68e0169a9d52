import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, readdir, rename, rm } from "node:fs/promises";
import { findDebianMirror } from "../setup/newer-engine.ts";
import { run } from "../tools/command.ts";
import { type Kernel, vmCache } from "./kernel.ts";

/** A Debian release for one CPU architecture. */
export interface Distribution {
  readonly suite: "bullseye" | "bookworm";
  readonly architecture: "amd64" | "arm64";
}

/** The files of a minimal Debian server with systemd, Docker Engine and the release's own kernel. */
export interface RootTree extends Kernel, Distribution {
  /**
   * True if the tree is for another CPU architecture. Its packages are then only extracted, because the host cannot run
   * their programs.
   */
  readonly isForeign: boolean;
}

const packages = [
  ["systemd-sysv", "udev", "kmod", "dbus", "busybox-static", "apparmor"],
  ["docker.io", "libstdc++6", "iproute2", "nftables", "iptables", "wireguard-tools", "haproxy", "rsync"],
].flat();

/** Documentation and hardware drivers, which would account for half of the image size. */
const excludedPaths = [
  "/usr/share/{doc,man,locale}/*",
  "/lib/modules/*/kernel/sound/*",
  "/lib/modules/*/kernel/drivers/{gpu,media,infiniband,scsi,staging,usb,iio,net/ethernet,net/wireless}/*",
].flatMap((pattern) => {
  const [before = "", names = "", after = ""] = pattern.split(/[{}]/);
  return names.split(",").map((name) => `${before}${name}${after}`);
});

/** Returns the root file system of a distribution. The first call downloads about 200 MB and builds it in the cache. */
export async function prepareRootTree(distribution: Distribution): Promise<RootTree> {
  const { suite, architecture } = distribution;
  const isForeignArchitecture = architecture !== (await run(["dpkg", "--print-architecture"])).stdout.trim();
  const included = [...packages, `linux-image-${architecture}`, ...(isForeignArchitecture ? ["?essential"] : [])];
  const options = [
    `--variant=${isForeignArchitecture ? "extract" : "essential"}`,
    `--architectures=${architecture}`,
    ...included.map((name) => `--include=${name}`),
    ...excludedPaths.map((path) => `--dpkgopt=path-exclude=${path}`),
  ];
  const digest = createHash("sha256").update(options.join()).digest("hex").slice(0, 8);
  const root = `${vmCache}/${suite}-${architecture}-${digest}`;
  if (!existsSync(root)) await bootstrap(root, [...options, suite]);
  return { ...distribution, isForeign: isForeignArchitecture, root, version: await readKernelVersion(root) };
}

async function bootstrap(root: string, options: readonly string[]): Promise<void> {
  const partialDirectory = `${root}.part`;
  await rm(partialDirectory, { recursive: true, force: true });
  await mkdir(vmCache, { recursive: true });
  const mirror = await findDebianMirror();
  const command = ["mmdebstrap", '--aptopt=APT::Sandbox::User "root"', ...options, partialDirectory, mirror];
  // Run in a mount namespace, so that an interrupted build does not leave mounts behind. Skip generating an initrd,
  // because the VMs boot with their own initramfs.
  await run(["unshare", "--mount", ...command], { env: { INITRD: "No" } });
  await run(["depmod", "-b", partialDirectory, await readKernelVersion(partialDirectory)]);
  await rename(partialDirectory, root);
}

async function readKernelVersion(root: string): Promise<string> {
  const [version] = await readdir(`${root}/lib/modules`);
  if (version === undefined) throw new Error(`failed to find a kernel in ${root}: delete that directory`);
  return version;
}
