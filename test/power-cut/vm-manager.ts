import { cp, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { run } from "../../deploy/tools/command.ts";
import { until } from "../../deploy/tools/until.ts";
import { createDisk, guestAddress, startVm, type Vm } from "../../deploy/vm/vm.ts";
import { freePort } from "../cluster/harness/cluster.ts";

const root = fileURLToPath(new URL("../..", import.meta.url)).replace(/\/$/, "");

/** A script that turns fsync into a no-op. It is preloaded into skeind to show that the test detects lost writes. */
const disableFsync = `
const fs = require("node:fs");
fs.fsync = fs.fdatasync = (file, done) => setImmediate(done, null);
`;

/**
 * Runs the built skeind in a virtual machine without a Docker Engine. The state directory is on an ext4 file system on
 * a virtual disk.
 */
export class VmManager {
  readonly #directory: string;
  #vm: Vm | undefined;
  #port = 0;

  static async create(): Promise<VmManager> {
    const directory = await mkdtemp(`${tmpdir()}/skein-power-cut-`);
    await run(["sh", "deploy/run", "build"], { directory: root });
    // Use a copy of the build, because other tests replace the original.
    await cp(`${root}/dist/skein`, `${directory}/skein`, { recursive: true });
    // skeind calls the kernel through koffi, which is not bundled.
    await cp(`${root}/node_modules/@koromix`, `${directory}/node_modules/@koromix`, { recursive: true });
    await writeFile(`${directory}/disable-fsync.cjs`, disableFsync);
    await createDisk(`${directory}/disk.img`, 256);
    return new VmManager(directory);
  }

  private constructor(directory: string) {
    this.#directory = directory;
  }

  /** The console output of the last boot. The output starts with a listing of the Raft directory at boot time. */
  get output(): string {
    return this.#vm?.output ?? "";
  }

  /** Boots the machine, and resolves when skeind responds. */
  async boot({ fsync = true }: { readonly fsync?: boolean } = {}): Promise<void> {
    const directory = this.#directory;
    const preload = fsync ? "" : `--require ${directory}/disable-fsync.cjs`;
    // Disable background writeback and delay ext4's journal commits, because either could hide a missing fsync.
    const script = `
      echo 0 >/proc/sys/vm/dirty_writeback_centisecs
      mount -t ext4 -o commit=3600,noauto_da_alloc /dev/vda /mnt
      # skeind skips its check of the kernel's network features, which would load many modules that this test does not need.
      rm /usr/bin/unshare
      find /mnt -path '*/raft/*' -type f
      socat TCP-LISTEN:2375,fork,reuseaddr UNIX-CONNECT:/run/skein.sock 2>/dev/null &
      ${process.execPath} ${preload} ${directory}/skein/daemon/main.cjs \\
        --state-dir /mnt/lib/skein --socket /run/skein.sock --advertise-addr ${guestAddress}
    `;
    this.#port = await freePort();
    const vm = await startVm({
      script,
      directories: [directory, dirname(process.execPath)],
      disks: [`${directory}/disk.img`],
      ports: [{ host: this.#port, guest: 2375 }],
    });
    this.#vm = vm;
    await until({ what: "skeind in the VM", timeoutMs: 900_000, everyMs: 200 }, async () => {
      if (!vm.isRunning) throw new Error(`skeind failed to start:\n${vm.output}`);
      return vm.output.includes("skeind started");
    });
  }

  /** Calls the API, and returns the response's JSON. Rejects unless skeind acknowledges the request. */
  async request<Result>(method: string, path: string, body?: unknown): Promise<Result> {
    const json = body !== undefined && { body: JSON.stringify(body), headers: { "content-type": "application/json" } };
    const response = await fetch(`http://127.0.0.1:${this.#port}${path}`, { method, ...json });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
    return JSON.parse(text || "null");
  }

  async cutPower(): Promise<void> {
    await this.#vm?.cutPower();
  }

  async remove(): Promise<void> {
    await this.cutPower();
    await rm(this.#directory, { recursive: true, force: true });
  }
}
