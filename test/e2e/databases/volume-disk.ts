import { existsSync, mkdirSync } from "node:fs";
import { attempt, run } from "../../../deploy/tools/command.ts";
import { lab } from "../harness/cluster.ts";

export type FileSystem = "ext4" | "xfs" | "btrfs";

/** A loop device for the volumes of one lab host. */
export class VolumeDisk {
  readonly #host: string;
  readonly #type: FileSystem;
  readonly #image: string;
  readonly #mountPoint: string;

  constructor(host: string, type: FileSystem) {
    this.#host = host;
    this.#type = type;
    this.#image = `${lab.host(host).stateDirectory}/volumes.img`;
    this.#mountPoint = `${lab.host(host).stateDirectory}/docker/volumes`;
  }

  /** Restarts the host with an empty disk. */
  async install(size: string): Promise<void> {
    await this.remove();
    await run(["rm", "-f", this.#image]);
    await run(["truncate", "--size", size, this.#image]);
    await run([`mkfs.${this.#type}`, "-q", this.#image]);
    await this.#mount();
    await lab.start(this.#host);
    await this.#requireInUse();
  }

  /** Kills the host, and discards everything that it has not flushed. */
  async cutPower(): Promise<void> {
    await this.#requireInUse();
    await lab.kill(this.#host);
    const shutDown = ["xfs_io", "-x", "-c", "shutdown", this.#mountPoint];
    if (this.#type !== "btrfs") await run(shutDown);
    else if ((await attempt(shutDown)).code !== 0)
      console.warn("this kernel cannot shut btrfs down, so the power cut keeps the data that was not flushed");
    await run(["umount", this.#mountPoint]);
    await this.#mount();
  }

  async remove(): Promise<void> {
    await lab.kill(this.#host);
    await attempt(["umount", this.#mountPoint]);
  }

  /** The host has its own mount namespace, in which the disk could be missing. */
  async #requireInUse(): Promise<void> {
    const findMount = ["findmnt", "--noheadings", "--output", "SOURCE,FSTYPE", "--target", this.#mountPoint];
    const { stdout } = await lab.exec(this.#host, findMount);
    if (
      !new RegExp(`^/dev/loop\\d+ +${this.#type}$`).test(stdout.trim()) ||
      !existsSync(`${this.#mountPoint}/metadata.db`)
    )
      throw new Error(`the engine on ${this.#host} does not store its volumes on the loop device: ${stdout}`);
  }

  /** Uses a new loop device, because another mount namespace may still have the file system that was shut down. */
  async #mount(): Promise<void> {
    mkdirSync(this.#mountPoint, { recursive: true });
    const device = (await run(["losetup", "--find", "--show", this.#image])).stdout.trim();
    try {
      await run(["mount", ...(this.#type === "xfs" ? ["-o", "nouuid"] : []), device, this.#mountPoint]);
    } finally {
      await run(["losetup", "--detach", device]); // The kernel frees the device when it is unmounted.
    }
  }
}
