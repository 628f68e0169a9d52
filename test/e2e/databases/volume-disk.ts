import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { basename } from "node:path";
import { attempt, run } from "../../../deploy/tools/command.ts";
import { lab } from "../harness/cluster.ts";

export type FileSystem = "ext4" | "xfs" | "btrfs";

/** A loop device for the volumes of one lab host. */
export class VolumeDisk {
  readonly #host: string;
  readonly #type: FileSystem;
  readonly #image: string;
  readonly mountPoint: string;
  #device = "";

  constructor(host: string, type: FileSystem) {
    this.#host = host;
    this.#type = type;
    this.#image = `${lab.host(host).stateDirectory}/volumes.img`;
    this.mountPoint = `${lab.host(host).stateDirectory}/docker/volumes`;
  }

  /**
   * Restarts the host with an empty disk. `separateVolume` gets a second disk, so that `readWrittenBytes` does not count
   * the writes of its task.
   */
  async install(size: string, separateVolume?: string): Promise<void> {
    await this.remove();
    await this.#format(this.#image, size);
    this.#device = await this.#mount(this.#image, this.mountPoint);
    if (separateVolume !== undefined) {
      await this.#format(`${this.#image}.2`, size);
      await this.#mount(`${this.#image}.2`, `${this.mountPoint}/${separateVolume}`);
      mkdirSync(`${this.mountPoint}/${separateVolume}/_data`);
    }
    await lab.start(this.#host);
    await this.#requireInUse();
  }

  /** Kills the host, and discards everything that it has not flushed. */
  async cutPower(): Promise<void> {
    await this.#requireInUse();
    await lab.kill(this.#host);
    const shutDown = ["xfs_io", "-x", "-c", "shutdown", this.mountPoint];
    if (this.#type !== "btrfs") await run(shutDown);
    else if ((await attempt(shutDown)).code !== 0)
      console.warn("this kernel cannot shut btrfs down, so the power cut keeps the data that was not flushed");
    await run(["umount", this.mountPoint]);
    this.#device = await this.#mount(this.#image, this.mountPoint);
  }

  /**
   * Flushes the disk, and returns the device's counter, which includes the journal. A process's `write_bytes` would count
   * each dirty large folio in full, although the kernel writes only the changed blocks.
   */
  async readWrittenBytes(): Promise<number> {
    await run(["sync", "--file-system", this.mountPoint]);
    const sectors = readFileSync(`/sys/block/${basename(this.#device)}/stat`, "utf8")
      .trim()
      .split(/ +/)[6];
    return Number(sectors) * 512;
  }

  async remove(): Promise<void> {
    await lab.kill(this.#host);
    await attempt(["umount", "--recursive", this.mountPoint]);
  }

  /** The host has its own mount namespace, in which the disk could be missing. */
  async #requireInUse(): Promise<void> {
    const findMount = ["findmnt", "--noheadings", "--output", "SOURCE,FSTYPE", "--target", this.mountPoint];
    const { stdout } = await lab.exec(this.#host, findMount);
    if (
      !new RegExp(`^/dev/loop\\d+ +${this.#type}$`).test(stdout.trim()) ||
      !existsSync(`${this.mountPoint}/metadata.db`)
    )
      throw new Error(`the engine on ${this.#host} does not store its volumes on the loop device: ${stdout}`);
  }

  async #format(image: string, size: string): Promise<void> {
    await run(["rm", "-f", image]);
    await run(["truncate", "--size", size, image]);
    // Otherwise the kernel initializes the inode tables in the background, which counts as writes.
    const options = this.#type === "ext4" ? ["-E", "lazy_itable_init=0"] : [];
    await run([`mkfs.${this.#type}`, "-q", ...options, image]);
  }

  /**
   * Uses a new loop device, because another mount namespace may still have the file system that was shut down. Without
   * direct I/O, the page cache would hold every file twice.
   */
  async #mount(image: string, mountPoint: string): Promise<string> {
    mkdirSync(mountPoint, { recursive: true });
    const device = (await run(["losetup", "--find", "--show", "--direct-io=on", image])).stdout.trim();
    try {
      await run(["mount", ...(this.#type === "xfs" ? ["-o", "nouuid"] : []), device, mountPoint]);
    } finally {
      await run(["losetup", "--detach", device]); // The kernel frees the device when it is unmounted.
    }
    return device;
  }
}
