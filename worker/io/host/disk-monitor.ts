import { getErrorMessage } from "../../../base/error.ts";
import { repeat } from "../../../base/io/coalesced-wait.ts";
import type { NodeDescription } from "../../../model/node/node.ts";
import type { Log } from "../log.ts";
import { DiskProbe, type DiskState, openDisk, tickMs } from "./disk-probe.ts";
import { getDiskSpace, isExhausted } from "./disk-space.ts";

type DiskFields = Pick<NodeDescription, "exhaustedDisks" | "hungDisks" | "readOnlyDisks">;

export interface DiskMonitorOptions {
  /** skeind's state directory. */
  readonly stateDir: string;
  /** Returns the directory where the engine stores images and containers. */
  readonly engineDirectory: () => Promise<string>;
  readonly spaceOf?: typeof getDiskSpace;
  readonly diskOf?: typeof openDisk;
  /** Receives the fields that have changed. */
  readonly onChange: (fields: DiskFields) => void;
  /** Called when the disk of the state directory has started to hang. */
  readonly onStateDiskHang?: () => void;
  readonly log: Log;
}

const periodMs = 3_000;
/** A database's lease starts to expire only after the hang has been detected, so this period delays its failover. */
const probePeriodMs = 2_000;
/**
 * The engine is asked for its directory only once per this many disk checks. The directory rarely changes, and querying
 * the engine costs far more than a statfs call.
 */
const checksPerEngineRequest = 20;

/** Detects disks that hang, are read-only, or have too little space or too few inodes left to start a task. */
export class DiskMonitor {
  readonly #options: DiskMonitorOptions;
  #engineDirectory: string | undefined;
  #checkCount = 0;
  #tickTimer: NodeJS.Timeout | undefined;
  readonly #probes = new Map<string, DiskProbe>();
  #faults: Required<Omit<DiskFields, "exhaustedDisks">> = { hungDisks: [], readOnlyDisks: [] };
  #exhaustedDirectories: readonly string[] = [];

  constructor(options: DiskMonitorOptions) {
    this.#options = options;
  }

  get descriptionFields(): DiskFields {
    const fields = { exhaustedDisks: this.#exhaustedDirectories, ...this.#faults };
    return Object.fromEntries(Object.entries(fields).filter(([, directories]) => directories.length > 0));
  }

  get isFull(): boolean {
    return this.#exhaustedDirectories.length > 0;
  }

  /** Checks the disks every few seconds until the signal aborts. */
  async run(signal: AbortSignal): Promise<void> {
    // A hung disk can block the check of the free space, and the engine.
    await Promise.all([
      repeat(() => this.check(), periodMs, signal),
      repeat(() => this.probe(signal), probePeriodMs, signal),
    ]);
  }

  /** Writes to each disk, and resolves when every write has ended or hangs. */
  async probe(signal: AbortSignal, tick = (): Promise<void> => this.#waitForTick()): Promise<void> {
    const { stateDir, diskOf = openDisk } = this.#options;
    const probes = this.#directories.map((directory) => {
      const probe =
        this.#probes.get(directory) ?? new DiskProbe(diskOf(directory), { isOwnDirectory: directory === stateDir });
      this.#probes.set(directory, probe);
      return probe;
    });
    const pending = new Set(probes);
    const ended = Promise.all(probes.map((probe) => probe.write().then(() => pending.delete(probe))));
    while (!signal.aborted && [...pending].some(({ state }) => state !== "hung")) {
      await Promise.race([ended, tick()]);
      for (const probe of pending) probe.tick();
    }
    clearTimeout(this.#tickTimer); // Otherwise, every probe would wake an idle process a second time.
    this.#reportFaults();
  }

  #waitForTick(): Promise<void> {
    return new Promise((resolve) => {
      this.#tickTimer = setTimeout(resolve, tickMs);
    });
  }

  get #directories(): readonly string[] {
    return [...new Set([this.#engineDirectory ?? this.#options.stateDir, this.#options.stateDir])];
  }

  #reportFaults(): void {
    const { stateDir, onChange, onStateDiskHang, log } = this.#options;
    const list = (state: DiskState): readonly string[] =>
      this.#directories.filter((directory) => this.#probes.get(directory)?.state === state);
    const faults = { hungDisks: list("hung"), readOnlyDisks: list("read-only") };
    if (JSON.stringify(faults) === JSON.stringify(this.#faults)) return;
    this.#faults = faults;
    const [hung, readOnly] = [faults.hungDisks.join(", "), faults.readOnlyDisks.join(", ")];
    if (hung !== "") log("error", "writes hang: the disk is not responding", { directories: hung });
    if (readOnly !== "") log("error", "writes fail: the disk is read-only", { directories: readOnly });
    if (hung + readOnly === "") log("info", "the disks accept writes again", {});
    onChange(faults);
    if (faults.hungDisks.includes(stateDir)) onStateDiskHang?.();
  }

  async check(): Promise<void> {
    const { engineDirectory, onChange, log } = this.#options;
    if (this.#engineDirectory === undefined || this.#checkCount % checksPerEngineRequest === 0) {
      // While the engine is down, keep using its last known directory.
      this.#engineDirectory = await engineDirectory().catch(() => this.#engineDirectory);
    }
    this.#checkCount += 1;
    const directories = this.#directories;
    // Concurrent checks wake the process only once.
    const results = await Promise.all(directories.map((directory) => this.#isExhausted(directory)));
    const exhaustedDirectories = directories.filter((_, index) => results[index]);
    if (exhaustedDirectories.join() === this.#exhaustedDirectories.join()) return;
    this.#exhaustedDirectories = exhaustedDirectories;
    if (exhaustedDirectories.length > 0)
      log("error", "disk full: new tasks prefer other nodes", { directories: exhaustedDirectories.join(", ") });
    else log("info", "disk space is available again", {});
    onChange({ exhaustedDisks: exhaustedDirectories });
  }

  async #isExhausted(directory: string): Promise<boolean> {
    const { spaceOf = getDiskSpace, log } = this.#options;
    try {
      return isExhausted(await spaceOf(directory), this.#exhaustedDirectories.includes(directory));
    } catch (error) {
      // If a disk cannot be measured, treat it as usable. For example, skeind may run in a container that has no access
      // to the engine's directory.
      const isFirstCheck = this.#checkCount === 1;
      if (isFirstCheck)
        log("debug", "failed to measure free disk space", { directory, reason: getErrorMessage(error) });
      return false;
    }
  }
}
