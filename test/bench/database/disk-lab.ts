import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { assertPresent } from "../../../base/assert.ts";
import { startDaemons } from "../../../deploy/lab/daemons.ts";
import { Lab, type UpOptions } from "../../../deploy/lab/lab.ts";
import { powerOn } from "../../../deploy/lab/power.ts";
import { findHostProcesses, readProcesses } from "../../../deploy/lab/processes.ts";
import { run } from "../../../deploy/tools/command.ts";
import { until } from "../../../deploy/tools/until.ts";
import { listFakeClockVariables } from "../one-server/server.ts";

/**
 * A lab in which each server keeps the data of its engine and its skeind on a loop device of its own. The device is
 * mounted only in the server's mount namespace, so the kernel detaches the device when the server is powered off.
 */
export class DiskLab extends Lab {
  override async up(options: UpOptions): Promise<void> {
    await super.up({ ...options, agents: false, images: [] });
    for (const { name } of this.nodes) {
      await this.kill(name);
      await run(["truncate", "--size", "4G", this.#getImage(name)]);
      await run(["mkfs.ext4", "-q", "-m", "0", "-e", "remount-ro", this.#getImage(name)]);
      await this.#powerOn(name);
    }
    await super.up(options);
  }

  override async start(host: string): Promise<void> {
    await this.#powerOn(host);
    const clockFile = this.#getClockFile(host);
    const agentEnvironment = existsSync(clockFile) ? listFakeClockVariables(clockFile) : [];
    await startDaemons({ ...this.host(host), agentEnvironment }, true);
  }

  /** Sets the error of skeind's clock, such as "+70d". The first call takes effect when skeind starts again. */
  setClock(host: string, offset: string): void {
    writeFileSync(this.#getClockFile(host), offset);
  }

  /** Takes all free space. Call it repeatedly to take the space that other processes free. */
  async fillDisk(host: string): Promise<void> {
    await this.#findDevice(host);
    // fallocate keeps the blocks that it got before it ran out of space. Small writes then use up the rest.
    await this.#sh(host, "fallocate -l 4G disk/filler 2>/dev/null || :; cat /dev/zero >>disk/rest 2>/dev/null || :");
  }

  async freeDisk(host: string): Promise<void> {
    await this.#sh(host, "rm disk/filler disk/rest");
  }

  /**
   * Blocks all writes to the disk while `during` runs. A process that writes to a frozen disk cannot be killed, so a
   * separate process thaws the disk, even if this process is killed.
   */
  async withFrozenDisk(host: string, during: () => Promise<unknown>): Promise<void> {
    await this.#findDevice(host);
    const plan = this.host(host);
    const { pid } = assertPresent(findHostProcesses(readProcesses(), plan).init, `the init process of ${host}`);
    const script = 'trap "" HUP INT TERM PIPE; fsfreeze -f "$1" || exit; echo frozen; read -r _; fsfreeze -u "$1"';
    const args = ["--target", `${pid}`, "--mount", "sh", "-c", script, "sh", `${plan.stateDirectory}/disk`];
    const freezer = spawn("nsenter", args, { detached: true, stdio: ["pipe", "pipe", "inherit"] });
    const exited = once(freezer, "exit");
    try {
      await Promise.race([once(freezer.stdout, "data"), exited]);
      if (freezer.exitCode !== null) throw new Error(`failed to freeze the disk of ${host}`);
      await during();
    } finally {
      freezer.stdin.end();
      await exited;
    }
  }

  /** Makes ext4 detect an error, after which it rejects all writes until it is mounted again. */
  async breakDisk(host: string): Promise<void> {
    writeFileSync(`/sys/fs/ext4/${basename(await this.#findDevice(host))}/trigger_fs_error`, "benchmark");
    await this.#sh(host, "! touch disk/probe 2>/dev/null");
  }

  /** Powers the server off, and checks its file system. */
  async repairDisk(host: string): Promise<void> {
    await this.#detach(host);
    await run(["sh", "-c", 'e2fsck -p "$1"; [ $? -le 1 ]', "sh", this.#getImage(host)]);
  }

  takeSnapshot(host: string): Promise<void> {
    const image = this.#getImage(host);
    return this.withFrozenDisk(host, () => run(["cp", "--sparse=always", image, `${image}.snapshot`]));
  }

  /** Powers the server off, and replaces its disk with the snapshot. */
  async restoreSnapshot(host: string): Promise<void> {
    await this.#detach(host);
    await run(["mv", `${this.#getImage(host)}.snapshot`, this.#getImage(host)]);
  }

  async #powerOn(host: string): Promise<void> {
    await powerOn(this.host(host), this.hosts);
    await this.#sh(
      host,
      `if mountpoint -q disk; then exit; fi
      mkdir -p disk; mount -o loop disk.img disk
      for name in docker skein; do mkdir -p $name disk/$name; mount --bind disk/$name $name; done`,
    );
  }

  async #detach(host: string): Promise<void> {
    await this.kill(host);
    await until({ what: `the disk of ${host} to detach`, timeoutMs: 30_000 }, async () => {
      return (await run(["losetup", "--associated", this.#getImage(host)])).stdout === "";
    });
  }

  /** Throws unless the server's own image is mounted, so that no fault can hit another file system. */
  async #findDevice(host: string): Promise<string> {
    const device = await this.#sh(host, "findmnt --noheadings --output SOURCE --mountpoint disk");
    const { stdout } = await run(["losetup", "--noheadings", "--output", "NAME", "--associated", this.#getImage(host)]);
    if (!stdout.split("\n").includes(device)) throw new Error(`the disk of ${host} is not its loop device: ${device}`);
    return device;
  }

  async #sh(host: string, script: string): Promise<string> {
    const command = ["sh", "-ec", `cd "$1"\n${script}`, "sh", this.host(host).stateDirectory];
    return (await run(this.wrapCommand(host, command))).stdout.trim();
  }

  #getImage(host: string): string {
    return `${this.host(host).stateDirectory}/disk.img`;
  }

  #getClockFile(host: string): string {
    return `${this.host(host).stateDirectory}/clock-offset`;
  }
}
