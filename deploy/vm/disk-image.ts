import { copyFile, mkdir, writeFile } from "node:fs/promises";
import { basename } from "node:path";
import { fileURLToPath } from "node:url";
import { run } from "../tools/command.ts";
import { listModuleFiles } from "./kernel.ts";
import type { RootTree } from "./root-tree.ts";

/**
 * The files from which QEMU boots a server. All servers share these files, and each server writes its changes to a
 * temporary overlay.
 */
export interface DiskImage {
  readonly architecture: RootTree["architecture"];
  readonly kernel: string;
  readonly initramfs: string;
  readonly disk: string;
}

export interface DiskContent {
  readonly tree: RootTree;
  /**
   * Skein's Debian package. It is normally installed in the image. If the image is for another CPU architecture, the
   * package is only copied to /root/skein.deb.
   */
  readonly debianPackage: string;
  /** Files to copy to /root in the image. */
  readonly files: readonly string[];
}

const script = fileURLToPath(new URL("disk-image.sh", import.meta.url));

const init = `#!/bin/busybox sh
set -e
/bin/busybox --install -s /bin
mount -t devtmpfs devtmpfs /dev
for module in /modules/*; do insmod "$module" || echo "skipped $module"; done
mount -t ext4 /dev/vda /new
mount --move /dev /new/dev
exec switch_root /new /lib/systemd/systemd
`;

/**
 * Builds the image in `directory`. The build runs on the host, because it would take many times longer in an emulated
 * VM.
 */
export async function buildDiskImage(directory: string, content: DiskContent): Promise<DiskImage> {
  const { tree, debianPackage, files } = content;
  const kind = tree.isForeign ? "foreign" : "native";
  await run(["unshare", "--mount", "sh", script, tree.root, kind, debianPackage, ...files], { directory });
  return {
    architecture: tree.architecture,
    kernel: `${tree.root}/boot/vmlinuz-${tree.version}`,
    initramfs: await buildInitramfs(directory, tree),
    disk: `${directory}/disk.img`,
  };
}

async function buildInitramfs(directory: string, tree: RootTree): Promise<string> {
  const root = `${directory}/initramfs`;
  for (const name of ["bin", "dev", "modules", "new"]) await mkdir(`${root}/${name}`, { recursive: true });
  for (const [index, file] of (await listModuleFiles(tree, ["virtio_pci", "virtio_blk", "ext4"])).entries()) {
    await copyFile(file, `${root}/modules/${String(index).padStart(2, "0")}-${basename(file)}`);
  }
  await copyFile(`${tree.root}/bin/busybox`, `${root}/bin/busybox`);
  await writeFile(`${root}/init`, init, { mode: 0o755 });
  await run(["sh", "-c", "find . | cpio --quiet -o -H newc >../initramfs.cpio"], { directory: root });
  return `${root}.cpio`;
}
