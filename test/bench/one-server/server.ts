import { globSync, writeFileSync } from "node:fs";
import { assertPresent } from "../../../base/assert.ts";
import { startDaemons } from "../../../deploy/lab/daemons.ts";
import type { Lab } from "../../../deploy/lab/lab.ts";
import { type HostPlan, router } from "../../../deploy/lab/plan.ts";
import { powerOn } from "../../../deploy/lab/power.ts";
import { run } from "../../../deploy/tools/command.ts";
import { until } from "../../../deploy/tools/until.ts";
import { interruptions, stopEngine } from "../../e2e/harness/reboot.ts";

export interface BootOptions {
  readonly address?: string;
  /** The error of skeind's wall clock, in the format of libfaketime. */
  readonly clockOffset?: string;
}

/** The lab's only node. The engine and skeind share a small disk, which a case can fill. */
export class Server {
  readonly #lab: Lab;
  /** The host as it was last booted. */
  #host: HostPlan;

  constructor(lab: Lab) {
    this.#lab = lab;
    this.#host = lab.host("m1");
  }

  get address(): string {
    return this.#host.address;
  }

  /** A directory that is not on the small disk. */
  get directory(): string {
    return this.#host.stateDirectory;
  }

  /** Runs a script on the host. Its `docker` uses the engine, and its `skein` uses the cluster. */
  async sh(script: string): Promise<string> {
    const { engineSocket, skeinSocket } = this.#host;
    const hosts = `DOCKER_HOST=unix://${engineSocket} SKEIN_HOST=unix://${skeinSocket}`;
    const setup = `set -e; export ${hosts}; cd ${this.directory}`;
    return (await run(this.#lab.wrapCommand("m1", ["sh", "-c", `${setup}\n${script}`]))).stdout.trim();
  }

  async formatDisk(): Promise<void> {
    await this.sh("truncate -s 3G disk.img; mkfs.ext4 -q -m 0 disk.img");
  }

  /** Powers the host on, without its daemons. The disk is mounted in the host's namespace, so it cannot be left behind. */
  async powerOn({ address, clockOffset }: BootOptions = {}): Promise<void> {
    const plan = this.#lab.host("m1");
    await powerOn(plan, this.#lab.hosts);
    this.#host = { ...plan, address: address ?? plan.address };
    await this.sh(`mkdir -p disk; mount -o loop disk.img disk
      for name in docker skein; do mkdir -p $name disk/$name; mount --bind disk/$name $name; done`);
    if (address !== undefined) {
      await this.sh(`ip -4 address flush dev eth0; ip address add ${address}/${router.prefix} dev eth0
        ip route add default via ${router.address}`);
    }
    if (clockOffset === undefined) return;
    this.setClock(clockOffset);
    this.#host = { ...this.#host, agentEnvironment: listFakeClockVariables(this.#clockFile) };
  }

  startDaemons(): Promise<void> {
    return startDaemons(this.#host, true);
  }

  cutPower(): Promise<void> {
    return this.#lab.kill("m1");
  }

  /** Stops the daemons in the order of their systemd units, and powers the host off. */
  shutDown(): Promise<void> {
    return interruptions["a clean reboot"]("m1");
  }

  stopEngine(): Promise<void> {
    return stopEngine("m1");
  }

  setClock(offset: string): void {
    writeFileSync(this.#clockFile, offset);
  }

  /** Fills the disk, and waits until Skein has noticed. */
  async fillDisk(freeBytes: number): Promise<void> {
    // fallocate keeps the blocks that it got before it ran out of space. Small writes then use up the rest.
    await this.sh(`fallocate -l ${freeBytes + 1} disk/reserve; fallocate -l 3G disk/filler 2>/dev/null || :
      dd if=/dev/zero of=disk/rest bs=4k 2>/dev/null || :
      ${freeBytes > 0 ? "rm disk/reserve" : ""}`);
    await until({ what: "the condition disk-full", timeoutMs: 30_000, everyMs: 1_000 }, async () =>
      (await this.sh("skein node ls")).includes("disk full"),
    );
  }

  async freeDisk(): Promise<void> {
    await this.sh("rm -f disk/reserve disk/filler disk/rest");
  }

  /** Kills the main process of each matching container. `docker kill` would disable a container's restart policy. */
  async crash(namePattern: string): Promise<void> {
    await this.sh(`kill -KILL $(docker inspect -f '{{.State.Pid}}' $(docker ps -q -f 'name=${namePattern}'))`);
  }

  get #clockFile(): string {
    return `${this.directory}/clock-offset`;
  }
}

export function listFakeClockVariables(file: string): readonly string[] {
  const [library] = globSync("/usr/lib{,64,/*}/faketime/libfaketimeMT.so.1");
  return [
    `LD_PRELOAD=${assertPresent(library, "libfaketime")}`,
    `FAKETIME_TIMESTAMP_FILE=${file}`,
    "FAKETIME_CACHE_DURATION=1",
    "FAKETIME_DONT_FAKE_MONOTONIC=1",
    "FAKETIME_FORCE_MONOTONIC_FIX=0",
    "NO_FAKE_STAT=1",
  ];
}
