import { assert, assertPresent } from "../../../base/assert.ts";
import { type BackupJobItem, completeTag, type JobReport, type Snapshot } from "../../../model/backup/job.ts";
import type { VolumeMark } from "../../../model/volume/mark.ts";
import { applyDecision, createCount, type RefreshCount } from "../../../model/volume/refresh-count.ts";

export interface SimulatedSnapshot extends Snapshot {
  readonly data: number;
}

/** A simulated backup target, which stores the snapshots of all its repositories. */
export class SimulatedTarget {
  snapshots: SimulatedSnapshot[] = [];
  #count = 0;

  store(tags: readonly string[], data: number): string {
    this.#count += 1;
    const id = this.#count.toString(16).padStart(8, "0");
    this.snapshots.push({ id, tags, data });
    return id;
  }

  read({ id }: Snapshot): number {
    return assertPresent(
      this.snapshots.find((snapshot) => snapshot.id === id),
      `snapshot ${id}`,
    ).data;
  }
}

/**
 * A simulated node. Each of its volumes holds a transaction counter. A job processes one volume per step, so that
 * faults and writes can occur in the middle of a job. The node does not check whether a task is stopped, because the
 * tests must verify that the leader stops the task.
 */
export class SimulatedNode {
  readonly volumes = new Map<string, number>();
  readonly marks = new Map<string, VolumeMark>();
  /** The volumes whose own disk is not mounted. */
  readonly unmounted = new Set<string>();
  readonly counts = new Map<string, RefreshCount>();
  /** The volumes of each standby copy on the node, by the ID of its standby. */
  readonly standbyCopies = new Map<string, ReadonlyMap<string, number>>();
  readonly #directoryIds = new Map<string, number>();
  #recreations = 0;
  /** The volumes of the running containers, by task. */
  readonly containers = new Map<string, readonly string[]>();
  /** If set, jobs of this kind fail. */
  failing: string | undefined;
  readonly #target: SimulatedTarget;
  readonly #progress = new Map<string, { steps: string[]; report?: JobReport }>();
  #isPaused = false;

  constructor(target: SimulatedTarget) {
    this.#target = target;
  }

  write(): void {
    for (const name of this.#isPaused ? [] : [...this.containers.values()].flat())
      this.volumes.set(name, (this.volumes.get(name) ?? 0) + 1);
  }

  recreate(name: string): void {
    this.volumes.set(name, 0);
    this.renew(name);
  }

  /** Gives the volume a new directory, which has neither a mark nor a count. */
  renew(name: string): void {
    this.marks.delete(name);
    this.counts.delete(name);
    this.#recreations += 1;
    this.#directoryIds.set(name, this.#recreations);
  }

  readCounts(names: readonly string[]): readonly RefreshCount[] {
    return names
      .filter((name) => this.volumes.has(name))
      .map((name) => applyDecision(this.counts.get(name) ?? createCount(name), this.marks.get(name)?.at ?? 0));
  }

  /** Takes a snapshot of the volumes, and returns a function that restores it. */
  save(): () => void {
    const maps: readonly Map<string, unknown>[] = [this.volumes, this.marks, this.counts, this.#directoryIds];
    const saved = maps.map((map) => ({ map, entries: [...map] }));
    return () => {
      for (const { map, entries } of saved) {
        map.clear();
        for (const [key, value] of entries) map.set(key, value);
      }
    };
  }

  getDirectoryId(name: string): string {
    return `${this.#directoryIds.get(name) ?? 0}`;
  }

  /** Simulates a restart of skeind, which keeps only the reports of finished jobs. */
  restart(): void {
    this.#isPaused = false;
    for (const [id, { report }] of this.#progress) if (report === undefined) this.#progress.delete(id);
  }

  /**
   * Cancels jobs that are no longer assigned, and removes their staging volumes. Returns true if a volume was removed.
   */
  cleanUp(items: readonly BackupJobItem[]): boolean {
    if (items.length === 0) this.#isPaused = false;
    const unused = [...this.volumes.keys()].filter(
      (name) => name.includes(".restore-") && !items.some(({ runId }) => name.endsWith(`-${runId}`)),
    );
    for (const name of unused) this.volumes.delete(name);
    return unused.length > 0;
  }

  getReport(id: string): JobReport | undefined {
    return this.#progress.get(id)?.report;
  }

  work({ id, job }: BackupJobItem): void {
    const progress = this.#progress.get(id) ?? { steps: [] };
    this.#progress.set(id, progress);
    if (this.failing === job.kind) {
      progress.report = { state: "failed", error: "no space left on device" };
      return;
    }
    progress.steps.push(this.#runStep(job, progress.steps.length));
    if (progress.steps.length < ("volumes" in job ? job.volumes.length : 1)) return;
    this.#isPaused = false;
    const results = progress.steps.filter((result) => result !== "");
    progress.report = { state: "complete", [job.kind === "install" ? "previousVolumes" : "snapshotIds"]: results };
  }

  #runStep(job: BackupJobItem["job"], step: number): string {
    const target = this.#target;
    switch (job.kind) {
      case "volumes": {
        const { name, tags } = assertPresent(job.volumes[step], "a volume");
        this.#isPaused = job.pause !== undefined;
        const volumes = job.standbyId === undefined ? this.volumes : this.standbyCopies.get(job.standbyId);
        return target.store(tags, assertPresent(volumes?.get(name), name));
      }
      case "dump":
        return target.store(job.tags, this.volumes.get(this.containers.get(job.taskId)?.[0] ?? "") ?? 0);
      case "state":
        return target.store(job.tags, 0);
      case "commit":
        target.snapshots = target.snapshots.map((snapshot) =>
          job.snapshotIds.includes(snapshot.id) ? { ...snapshot, tags: [...snapshot.tags, completeTag] } : snapshot,
        );
        return "";
      case "forget":
        target.snapshots = target.snapshots.filter(({ id }) => !job.snapshotIds.includes(id));
        return "";
      case "restore": {
        const { stagingName, snapshot = job.dump?.snapshot } = assertPresent(job.volumes[step], "a volume");
        this.volumes.set(stagingName, snapshot === undefined ? 0 : target.read(snapshot));
        return "";
      }
      case "load":
        this.volumes.set(assertPresent(this.containers.get(job.taskId)?.[0], "a volume"), target.read(job.snapshot));
        return "";
      case "install":
        return this.#install(assertPresent(job.volumes[step], "a volume"));
    }
  }

  #install({ name, stagingName, previousName }: { name: string; stagingName: string; previousName: string }): string {
    assert(![...this.containers.values()].flat().includes(name), `no container uses ${name} during the installation`);
    const [current, staged] = [this.volumes.get(name), this.volumes.get(stagingName)];
    if (staged !== undefined && current !== undefined) this.volumes.set(previousName, current);
    if (staged !== undefined) this.volumes.set(name, staged);
    this.volumes.delete(stagingName);
    return this.volumes.has(previousName) ? previousName : "";
  }
}
