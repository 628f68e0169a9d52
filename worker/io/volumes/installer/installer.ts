import { mkdir, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { isEngineError } from "../../../../base/docker/error.ts";
import { getErrorMessage } from "../../../../base/error.ts";
import { KeyedQueue } from "../../../../base/io/keyed-queue.ts";
import { precondition } from "../../../../model/shared/error.ts";
import type { Engine } from "../../../engine/engine.ts";
import { findMountPoint } from "../../../engine/volumes/mount-point.ts";
import { DiskBudget } from "../disk-budget.ts";
import { hasFiles, moveFiles, readInode, renameDurably, replaceFiles } from "./files.ts";
import { type Installation, InstallJournal, type InstallStep, type Swap } from "./journal.ts";
import { planInstallation, type Replacement, removeUnusedVolumes } from "./plan.ts";
import { resetVolume, writeProvenance } from "./provenance.ts";

const nextSteps = { save: "fill", fill: "clean", clean: undefined, unfill: "unsave", unsave: undefined } as const;
const undoSteps: Partial<Record<InstallStep, InstallStep>> = { save: "unsave", fill: "unfill" };

/**
 * The only code that replaces the files of a volume. Each operation, such as a move or a restore, fills a staging
 * directory, and then calls `install`. Either all volumes get the new files, or all keep their old files. No task can
 * mount the volumes in between, and the journal lets the next process continue after a crash.
 */
export class VolumeInstaller {
  readonly #engine: Engine;
  readonly #journal: InstallJournal;
  /** Aborts when skeind stops. Nothing else interrupts an installation that has begun. */
  readonly #signal: AbortSignal;
  readonly #queue = new KeyedQueue();

  constructor(engine: Engine, directory: string, signal: AbortSignal) {
    this.#engine = engine;
    this.#journal = new InstallJournal(join(directory, "installs.json"));
    this.#signal = signal;
  }

  /** Call this before any task starts. */
  load(): Promise<void> {
    return this.#journal.load();
  }

  /** Takes over an installation from another journal. */
  async adopt(id: string, installation: Installation): Promise<void> {
    await this.#journal.write(id, installation);
  }

  isLocked(volume: string): boolean {
    return [...this.#journal.entries.values()].some(({ lockedVolumes }) => lockedVolumes.includes(volume));
  }

  isUnfinished(id: string): boolean {
    return this.#journal.entries.has(id);
  }

  /** After an error, the volumes are unchanged, unless `isUnfinished` is true. `signal` cancels only the planning. */
  install(id: string, replacements: readonly Replacement[], signal: AbortSignal = this.#signal): Promise<void> {
    return this.#queue.run(id, this.#signal, async () => {
      const requireUnlocked = (): void => {
        const locked = replacements.find(({ name }) => this.isLocked(name));
        if (locked !== undefined)
          throw precondition(`volume ${locked.name} is still being restored: retry when its task has started`);
      };
      requireUnlocked();
      const installation = await planInstallation(this.#engine, replacements);
      if (signal.aborted) await removeUnusedVolumes(this.#engine, installation.createdVolumes);
      signal.throwIfAborted();
      requireUnlocked();
      await this.#continue(id, installation);
    });
  }

  /** Continues an interrupted installation. Returns false if there is none. Throws like `install`. */
  finish(id: string): Promise<boolean> {
    return this.#queue.run(id, this.#signal, async () => {
      const installation = this.#journal.entries.get(id);
      if (installation !== undefined) await this.#continue(id, installation);
      return installation !== undefined;
    });
  }

  /** Continues all interrupted installations, because the leader may have abandoned their operations. */
  async finishAll(): Promise<void> {
    const ids = [...this.#journal.entries.keys()].filter((id) => !this.#queue.has(id));
    await Promise.all(ids.map((id) => this.finish(id)));
  }

  idle(): Promise<void> {
    return this.#queue.idle();
  }

  async #continue(id: string, installation: Installation): Promise<void> {
    let failure: unknown = "it was interrupted";
    for (let next: InstallStep | undefined = installation.step; next !== undefined; ) {
      const step: InstallStep = next;
      await this.#journal.write(id, { ...installation, step });
      try {
        await this.#runStep(step, installation);
        if (step === "clean") return await this.#journal.write(id, undefined);
        next = nextSteps[step];
      } catch (error) {
        next = undoSteps[step];
        if (next === undefined || this.#signal.aborted || isEngineError(error, "away")) throw error;
        failure = error;
      }
    }
    await this.#journal.write(id, undefined);
    await removeUnusedVolumes(this.#engine, installation.createdVolumes);
    throw precondition(`failed to install the data; the volumes are unchanged: ${getErrorMessage(failure)}`);
  }

  async #runStep(step: InstallStep, { swaps, spentVolumes }: Installation): Promise<void> {
    // A nested path exists only while the path above it has its files.
    const outerFirst = swaps.toSorted((left, right) => left.current.length - right.current.length);
    for (const swap of step === "save" ? outerFirst.reverse() : outerFirst) {
      if (swap.method === "copy") await requireOwnDisk(swap);
      if (step === "save") await this.#save(swap);
      else if (step === "fill") await this.#fill(swap);
      else if (step === "unfill") await this.#unfill(swap);
      else if (step === "unsave") await this.#unsave(swap);
      else await this.#clean(swap);
    }
    for (const name of step === "clean" ? spentVolumes : []) {
      for (const { id } of (await this.#engine.volume(name))?.users ?? []) await this.#engine.remove(id);
      await this.#engine.removeVolume(name);
    }
  }

  async #save({ method, current, previous }: Swap): Promise<void> {
    if (previous === undefined) return;
    await mkdir(previous, { recursive: true });
    if (method === "rename") return await moveFiles(current, previous);
    const budget = await DiskBudget.open(dirname(previous));
    await budget.enforce(this.#signal, (signal) => replaceFiles(previous, current, signal));
  }

  async #fill({ name, method, current, staged, labels, discardsFiles }: Swap): Promise<void> {
    const isInstalled = method === "rename" && staged !== undefined && (await readInode(current)) === staged.inode;
    if (!isInstalled) {
      if (staged !== undefined && (await readInode(staged.directory)) !== staged.inode)
        throw new Error(`${staged.directory} no longer contains the new data`);
      if (method === "rename" && (await hasFiles(current))) {
        if (discardsFiles !== true) throw new Error(`another process has written to ${current}`);
        await replaceFiles(current, undefined, this.#signal);
      }
      if (labels !== undefined) await resetVolume(this.#engine, name, labels.after);
      if (method === "copy") await replaceFiles(current, staged?.directory, this.#signal);
      else if (method === "rename" && staged !== undefined) await renameDurably(staged.directory, current);
    }
    if (labels !== undefined) await writeProvenance(this.#engine, name, labels.after);
  }

  async #clean({ name, staged, previous }: Swap): Promise<void> {
    if (staged !== undefined) await rm(staged.directory, { recursive: true, force: true });
    this.#engine.volumeStore.recheck?.(name);
    if (previous !== undefined) this.#engine.volumeStore.recheck?.(basename(dirname(previous)));
  }

  async #unfill({ name, method, current, staged, previous, labels }: Swap): Promise<void> {
    if (method === "rename" && staged !== undefined && (await readInode(current)) === staged.inode)
      await renameDurably(current, staged.directory);
    // A volume that still has files was not reached, and its files are not kept anywhere else.
    if (method === "rename" && (await hasFiles(current))) return;
    if (method === "rename") await mkdir(current, { recursive: true });
    if (labels !== undefined) await resetVolume(this.#engine, name, labels.before);
    if (method === "copy") await replaceFiles(current, previous, this.#signal);
    if (labels !== undefined) await writeProvenance(this.#engine, name, labels.before);
  }

  async #unsave({ name, method, current, previous }: Swap): Promise<void> {
    if (previous === undefined) return;
    if (method === "rename") await moveFiles(previous, current);
    await rm(previous, { recursive: true, force: true });
    // A volume needs its directory, whereas a standby copy is complete if it has one.
    if (basename(previous) === "_data") await mkdir(previous);
    this.#engine.volumeStore.recheck?.(name);
  }
}

/** Guards against a reboot after which the disk was not mounted again. */
async function requireOwnDisk({ current, mountPoint }: Swap): Promise<void> {
  if ((await findMountPoint(current)) !== mountPoint) throw new Error(`${mountPoint} is no longer mounted: mount it`);
}
