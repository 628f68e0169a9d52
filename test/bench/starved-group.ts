import { existsSync, mkdirSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/**
 * The CPU quota period. With a short period, the cgroup is throttled evenly. With a long period, it would alternate
 * between full speed and long pauses.
 */
const periodUs = 20_000;
/** A high CPU weight ensures that the cgroup gets its full quota, regardless of other load on the host. */
const weightFactor = 10;
const emptyWithinMs = 10_000;

/** A cgroup that limits its processes to a total of `cores` CPUs. */
export class StarvedGroup {
  readonly #directory: string;

  /** Throws if this process is not allowed to create cgroups. */
  constructor(name: string, cores: number) {
    const root = "/sys/fs/cgroup";
    const isOld = existsSync(join(root, "cpu/cpu.shares"));
    this.#directory = join(root, isOld ? "cpu" : "", name);
    // In cgroup v2 a group has a controller only if its parent enables it for its children.
    if (!isOld) writeFileSync(join(root, "cgroup.subtree_control"), "+cpu");
    mkdirSync(this.#directory);
    const quotaUs = Math.round(cores * periodUs);
    if (isOld) {
      this.#write("cpu.cfs_period_us", periodUs);
      this.#write("cpu.cfs_quota_us", quotaUs);
      this.#write("cpu.shares", 1_024 * weightFactor);
    } else {
      this.#write("cpu.max", `${quotaUs} ${periodUs}`);
      this.#write("cpu.weight", 100 * weightFactor);
    }
  }

  /** Adds a process with all its threads. */
  add(pid: number): void {
    this.#write("cgroup.procs", pid);
  }

  /**
   * Removes the cgroup. The caller must kill the cgroup's processes first. This method blocks the thread, because it
   * runs in an exit handler, which cannot wait asynchronously.
   */
  remove(): void {
    for (const end = performance.now() + emptyWithinMs; ; Atomics.wait(sleepBuffer, 0, 0, 20)) {
      try {
        rmdirSync(this.#directory);
        return;
      } catch (error) {
        if (!existsSync(this.#directory)) return;
        if (performance.now() > end) throw error;
      }
    }
  }

  #write(file: string, value: string | number): void {
    writeFileSync(join(this.#directory, file), String(value));
  }
}

const sleepBuffer = new Int32Array(new SharedArrayBuffer(4));
