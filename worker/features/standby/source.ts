import { hash } from "node:crypto";
import { getErrorMessage } from "../../../base/error.ts";
import { precondition } from "../../../model/shared/error.ts";
import { getStorageName } from "../../../model/shared/standby-storage.ts";
import {
  type CaptureReport,
  type StageReport,
  type StandbyDataRequest,
  type StandbyOperation,
  standbyDataChannel,
} from "../../../model/volume/standby-protocol.ts";
import { inspectContent } from "../../engine/volumes/directory.ts";
import type { FeatureHost } from "../../io/feature.ts";
import { listVolumeFiles, type VolumeListing } from "../../io/volumes/file-list.ts";
import { waitForHealthChecks } from "../../io/volumes/health-gate.ts";
import { getSubdirectory, requireLocalVolume, type VolumeDirectory } from "../../io/volumes/local-directory.ts";
import type { PauseLeases } from "../../io/volumes/pause-leases.ts";
import { advanceRefreshCounts } from "../../io/volumes/refresh-counts.ts";
import { describeRemappedRoot, findChanges, sendChanges } from "../../io/volumes/transfer/pass.ts";
import { VersionSet } from "../../io/volumes/version-set.ts";
import { label } from "../../naming.ts";
import { CloneProbe } from "./clone-probe.ts";
import type { SnapshotPaths } from "./patch-files.ts";
import { saveVersions, takeVersions } from "./saved-versions.ts";
import { type CapturedListing, type Scan, VolumeSnapshot } from "./snapshot.ts";
import { createStorage, findStorage, isDiskFullError, requireSpace, requireStorage } from "./storage.ts";

type Operation<Kind> = StandbyOperation & { readonly kind: Kind };
type SourceHost = Pick<FeatureHost, "engine" | "channels" | "clock" | "isRestoringVolume" | "log">;

/** The content of the snapshot after a successful capture. */
interface Capture {
  readonly id: string;
  /** The fingerprints of the volumes. Absent if a volume could have changed without a new fingerprint. */
  readonly fingerprints: string | undefined;
  readonly listings: readonly VolumeListing[];
}

type NamedPaths = SnapshotPaths & { readonly name: string };

/** The first rehearsal also fills the snapshot and the page cache, so only a later one can show that a pause is too long. */
const maxRehearsals = 3;

/** The source's side of one standby. After a crash or a reboot, the next refresh compares all files by content. */
export class StandbySource {
  readonly #host: SourceHost;
  readonly #leases: PauseLeases;
  readonly #probe: CloneProbe;
  readonly #snapshots = new Map<string, VolumeSnapshot>();
  #capture: Capture | undefined;
  /** Set once this process has used the storage. */
  #storage: VolumeDirectory | undefined;
  /** For the last two captures that were sent, the versions of the snapshot's files in each volume. */
  readonly #sentVersions = new Map<string, readonly VersionSet[]>();

  constructor(host: SourceHost, leases: PauseLeases) {
    this.#host = host;
    this.#leases = leases;
    this.#probe = new CloneProbe(host.clock, host.log);
  }

  async stage(operation: Operation<"stage">, signal: AbortSignal): Promise<StageReport> {
    const { id, names, serviceId, maxPauseMs, isLive = false } = operation;
    const { engine } = this.#host;
    const { running } = await this.#listWriters(names, serviceId);
    const existing = await findStorage(engine, id);
    if (existing === undefined) {
      this.#snapshots.clear();
      this.#capture = undefined;
    } else await this.#resume(existing, signal);
    const volumes = [];
    for (const name of names) {
      const volume = await requireLocalVolume(engine, name, { needsData: true });
      const { directory, labels } = volume;
      const scan = await this.#getSnapshot(name).scan(directory, signal);
      volumes.push({ name, directory, labels, scan, isEmpty: (await inspectContent(volume)) !== "data" });
    }
    const report = {
      volumes: volumes.map(({ labels, scan, isEmpty }) => ({ labels, diskBytes: scan.listing.diskBytes, isEmpty })),
      remappedRoot: await describeRemappedRoot(engine),
    };
    const estimate = (ms: number) => ({ expectedPauseMs: Math.ceil(ms) });
    const fingerprints = volumes.map(({ scan }) => scan.listing.fingerprint).join();
    if (this.#capture?.fingerprints === fingerprints)
      return { ...report, ...estimate(0), unchangedSince: this.#capture.id };
    // Scan again after a wait, because the pause has to copy every file that has changed since the scan.
    if (!isLive && (await this.#waitUntilPausable(running, signal))) return await this.stage(operation, signal);
    this.#capture = undefined;
    try {
      const storage = await createStorage(engine, id);
      this.#storage = storage;
      const totalBytes = report.volumes.reduce((sum, { diskBytes }) => sum + diskBytes, 0);
      await requireSpace(storage, totalBytes, signal);
      const all = volumes.map(({ name, directory: volume, scan }) => {
        return { name, volume, snapshot: getSubdirectory(storage, name), scan };
      });
      const pauseMs = await this.#stageVolumes(all, isLive || running.length === 0 ? undefined : maxPauseMs, signal);
      return { ...report, ...estimate(pauseMs), unchangedSince: "" };
    } catch (error) {
      await this.#freeSpaceAfter(error, id);
      throw error;
    }
  }

  /**
   * With `maxPauseMs`, rehearses the capture while the task runs, and returns the expected pause. Each rehearsal leaves
   * less to copy, so a slow rehearsal is repeated.
   */
  async #stageVolumes(
    volumes: readonly (NamedPaths & { readonly scan: Scan })[],
    maxPauseMs: number | undefined,
    signal: AbortSignal,
  ): Promise<number> {
    for (let round = 1, previousMs = Number.POSITIVE_INFINITY; ; round += 1) {
      let pauseMs = 0;
      for (const paths of volumes) {
        const snapshot = this.#getSnapshot(paths.name);
        const scan = round === 1 ? paths.scan : await snapshot.scan(paths.volume, signal);
        pauseMs += await snapshot.stage(paths, scan, { maxPauseMs, signal });
      }
      if (maxPauseMs === undefined) return 0;
      // The first rehearsal may have copied new files, in which case the task has had time to change many others.
      const isShort = pauseMs <= (round === 1 ? maxPauseMs / 2 : maxPauseMs);
      const isHopeless = pauseMs > 2 * maxPauseMs && pauseMs > previousMs / 2;
      if (isShort || isHopeless || round === maxRehearsals) return pauseMs;
      previousMs = pauseMs;
    }
  }

  async capture(operation: Operation<"capture">, signal: AbortSignal): Promise<CaptureReport> {
    const { id, names, serviceId, captureId, maxPauseMs } = operation;
    const { engine, clock } = this.#host;
    this.#capture = undefined;
    const storage = await createStorage(engine, id);
    await this.#resume(storage, signal);
    const volumes = await Promise.all(
      names.map(async (name) => {
        const { directory: volume } = await requireLocalVolume(engine, name, { needsData: true });
        return { name, volume, snapshot: getSubdirectory(storage, name) };
      }),
    );
    const writers = await this.#listWriters(names, serviceId);
    if (operation.isLive === true) return await this.#captureLive(operation, volumes, signal);
    // A backup may have paused the task since `stage`, or a new task may have started.
    if (await this.#waitUntilPausable(writers.running, signal)) return await this.capture(operation, signal);
    let pausedAt: number | undefined;
    let pausedMs = 0;
    const onResumed = (): void => {
      if (pausedAt !== undefined && writers.running.length > 0) pausedMs = Math.ceil(clock.monotonic() - pausedAt);
    };
    try {
      const listings = await this.#leases.whilePaused(
        writers.running,
        { maxMs: maxPauseMs, signal, onResumed },
        async (paused) => {
          pausedAt = clock.monotonic();
          const results = [];
          for (const paths of volumes) results.push(await this.#getSnapshot(paths.name).capture(paths, paused));
          return results;
        },
      );
      if ((await this.#listWriters(names, serviceId)).all !== writers.all)
        return { pausedMs, error: "a container started or stopped while the volumes were being copied" };
      // Without a paused task, only a second listing shows that nothing else has changed the files.
      for (const [index, { name, volume }] of writers.running.length === 0 ? volumes.entries() : [])
        if ((await listVolumeFiles(volume, { isLive: false, signal })).fingerprint !== listings[index]?.fingerprint)
          return { pausedMs, error: `another process changed volume ${name} while it was being copied` };
      this.#capture = createCapture(captureId, listings);
      return { pausedMs, error: "", writers: identifyWriters(writers.running) };
    } catch (error) {
      signal.throwIfAborted();
      await this.#freeSpaceAfter(error, id);
      return { pausedMs, error: getErrorMessage(error) };
    }
  }

  async #captureLive(
    operation: Operation<"capture">,
    volumes: readonly NamedPaths[],
    signal: AbortSignal,
  ): Promise<CaptureReport> {
    const { id, names, serviceId, captureId } = operation;
    try {
      const listings = [];
      for (const paths of volumes) listings.push(await this.#getSnapshot(paths.name).captureLive(paths, signal));
      this.#capture = createCapture(captureId, listings);
      return { pausedMs: 0, error: "", writers: identifyWriters((await this.#listWriters(names, serviceId)).running) };
    } catch (error) {
      await this.#freeSpaceAfter(error, id);
      throw error;
    }
  }

  async send(operation: Operation<"send">, signal: AbortSignal): Promise<null> {
    const { id, names, to, captureId, baseId, refreshCounts = [] } = operation;
    const capture = this.#capture;
    if (capture?.id !== captureId) throw precondition("skeind restarted during the refresh");
    // This follows the capture, so a snapshot of the node that has these counts also has the captured writes.
    await advanceRefreshCounts(this.#host.engine.volumeStore, refreshCounts);
    const storage = await requireStorage(this.#host.engine, id);
    const versions: VersionSet[] = [];
    for (const [index, name] of names.entries()) {
      const snapshot = getSubdirectory(storage, name);
      const options = { isLive: false, settledBefore: Number.POSITIVE_INFINITY, signal };
      const { changes, listing } = await findChanges(snapshot, this.#sentVersions.get(baseId)?.[index], options);
      const { hasHoles, hasHugeFile } = changes;
      const open = (step: StandbyDataRequest["step"]) => {
        const body: StandbyDataRequest = { id, captureId, name, step, isFinal: true, hasHoles, hasHugeFile };
        return this.#host.channels.open(to, { kind: standbyDataChannel, body }, signal);
      };
      await sendChanges(snapshot, changes.paths, open, { isFinal: true, signal, onProgress: () => undefined });
      // No container uses the snapshot, so "docker volume prune" can delete its files at any time.
      const after = await listVolumeFiles(snapshot, options);
      const { bytes = 0, entryCount } = capture.listings[index] ?? {};
      const isComplete = listing.entryCount === entryCount && Math.abs(listing.bytes - bytes) <= 1;
      if (after.fingerprint !== listing.fingerprint || !isComplete) {
        this.#snapshots.clear();
        this.#capture = undefined;
        throw precondition(`the snapshot of volume ${name} is incomplete, or another process has changed it`);
      }
      versions.push(changes.versions);
    }
    this.#sentVersions.set(captureId, versions);
    for (const oldId of [...this.#sentVersions.keys()].slice(0, -2)) this.#sentVersions.delete(oldId);
    for (const name of names) await this.#getSnapshot(name).releaseBusyFiles(getSubdirectory(storage, name), signal);
    return null;
  }

  /** Saves the file versions for the next process. No other call may be running. */
  async suspend(): Promise<void> {
    const storage = this.#storage;
    if (storage === undefined) return;
    const snapshots = [...this.#snapshots].map(([name, snapshot]) => [name, snapshot.getState()] as const);
    const sentVersions = [...this.#sentVersions].map(([id, sets]) => [id, sets.map((set) => set.encode())] as const);
    this.#storage = undefined;
    await saveVersions(storage, { snapshots, sentVersions });
  }

  /** Must precede any write to the snapshot. */
  async #resume(storage: VolumeDirectory, signal: AbortSignal): Promise<void> {
    if (this.#storage !== undefined) return;
    const { snapshots = [], sentVersions = [] } = (await takeVersions(storage, signal)) ?? {};
    this.#storage = storage;
    for (const [name, state] of snapshots) this.#getSnapshot(name).setState(state);
    for (const [id, tables] of sentVersions)
      this.#sentVersions.set(
        id,
        tables.map((words) => VersionSet.decode(words)),
      );
  }

  /** Returns true if it had to wait. The writers may then have changed. */
  async #waitUntilPausable(containerIds: readonly string[], signal: AbortSignal): Promise<boolean> {
    const result = await waitForHealthChecks(this.#host, containerIds, signal);
    if (result === "starting") throw precondition("the task cannot be paused until its first health check has passed");
    if (result === "unchecked")
      throw precondition(
        "the task cannot be paused again until a health check has passed: shorten the health check's interval, or raise skein.standby",
      );
    return result === "waited";
  }

  #getSnapshot(name: string): VolumeSnapshot {
    const snapshot = this.#snapshots.get(name) ?? new VolumeSnapshot(this.#host.clock, this.#probe);
    this.#snapshots.set(name, snapshot);
    return snapshot;
  }

  /** The running service needs the disk space more than the snapshot does. */
  async #freeSpaceAfter(error: unknown, id: string): Promise<void> {
    if (!isDiskFullError(error)) return;
    this.#snapshots.clear();
    await this.#host.engine.removeVolume(getStorageName(id));
  }

  /**
   * Returns the service's running containers that can write to the volumes, and a text that changes whenever any writer
   * starts or stops. Throws if something else can write to the volumes.
   */
  async #listWriters(names: readonly string[], serviceId: string): Promise<{ running: string[]; all: string }> {
    const [running, all] = [new Set<string>(), new Set<string>()];
    for (const name of names) {
      if (this.#host.isRestoringVolume(name)) throw precondition(`volume ${name} is being restored`);
      for (const user of (await requireLocalVolume(this.#host.engine, name)).users) {
        if (user.isReadOnly === true || user.state === "created") continue;
        all.add(`${user.id} ${user.state}`);
        if (user.state !== "running") continue;
        if (user.labels[label.serviceId] !== serviceId)
          throw precondition(
            `another container can write to volume ${name}: find it with "skein volume inspect ${name}", and stop it or make its mount read-only`,
          );
        running.add(user.id);
      }
    }
    return { running: [...running], all: [...all].sort().join() };
  }
}

function createCapture(id: string, listings: readonly CapturedListing[]): Capture {
  const isSettled = listings.every((listing) => listing.isSettled);
  return { id, fingerprints: isSettled ? listings.map(({ fingerprint }) => fingerprint).join() : undefined, listings };
}

function identifyWriters(containerIds: readonly string[]): string {
  return hash("sha256", containerIds.toSorted().join());
}
