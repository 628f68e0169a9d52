import { mkdir } from "node:fs/promises";
import type { Clock } from "../../../base/clock.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { expiredPauseText } from "../../../model/volume/standby-protocol.ts";
import { listVolumeFiles, type VolumeListing } from "../../io/volumes/file-list.ts";
import { enterVolume, type VolumeDirectory } from "../../io/volumes/local-directory.ts";
import { PathList } from "../../io/volumes/path-list.ts";
import { type ChangeOptions, compareVersions, settleVolume } from "../../io/volumes/transfer/pass.ts";
import { mirrorLocally } from "../../io/volumes/transfer/rsync.ts";
import { VersionSet } from "../../io/volumes/version-set.ts";
import type { CloneProbe } from "./clone-probe.ts";
import { ChangedEntries, copyEntries, runOnFiles } from "./copy-entries.ts";
import {
  type CopyMethod,
  chooseMethod,
  type Forecast,
  initialChoice,
  type MethodChoice,
  recordDuration,
} from "./copy-method.ts";
import type { SnapshotPaths } from "./patch-files.ts";

export interface Scan extends Awaited<ReturnType<typeof compareVersions>> {
  /** The changed entries that get a new version with any further write. */
  readonly settled: ChangedEntries;
  /** The other changed entries. */
  readonly busy: ChangedEntries;
  readonly listingMs: number;
}

/** `isSettled` is true if any later write changes the volume's fingerprint. */
export type CapturedListing = VolumeListing & { readonly isSettled: boolean };

/** What a `VolumeSnapshot` needs to continue in the next process. */
export interface SnapshotState {
  readonly copiedVersions: Int32Array;
  readonly needsFullComparison: boolean;
  readonly canClone: boolean;
  readonly choice?: MethodChoice;
}

/** rsync's comparison of a whole volume lists both directories, and reads the attributes of each entry. */
const listingsPerComparison = 3;

/**
 * Maintains the local copy of one volume. Large files are cloned if the file system supports reflinks and cloning is
 * fast. Otherwise, only their changed blocks are written. Files that have stopped changing are copied while the task
 * runs, so that the pause covers only the busy files.
 *
 * Only the memory of skeind says what the snapshot has. After a crash, every file is therefore compared or copied again.
 */
export class VolumeSnapshot {
  readonly #clock: Pick<Clock, "monotonic">;
  readonly #probe: Pick<CloneProbe, "canClone" | "estimateMs">;
  /** The versions of the volume's entries that the snapshot is known to have. */
  #copiedVersions = new VersionSet();
  /** Set after a failure that may have left any part of the snapshot outdated. */
  #needsFullComparison = false;
  #canClone = false;
  #choice = initialChoice;
  /** The files that the last capture has cloned. The next refresh clones them again, even if they do not change. */
  #busyClones = new PathList();

  constructor(clock: Pick<Clock, "monotonic">, probe: Pick<CloneProbe, "canClone" | "estimateMs">) {
    this.#probe = probe;
    this.#clock = clock;
  }

  getState(): SnapshotState {
    const copiedVersions = this.#copiedVersions.encode();
    return {
      copiedVersions,
      needsFullComparison: this.#needsFullComparison,
      canClone: this.#canClone,
      choice: this.#choice,
    };
  }

  setState({ copiedVersions, needsFullComparison, canClone, choice = initialChoice }: SnapshotState): void {
    this.#choice = choice;
    this.#copiedVersions = VersionSet.decode(copiedVersions);
    this.#needsFullComparison = needsFullComparison;
    this.#canClone = canClone;
  }

  async scan(volume: VolumeDirectory, signal: AbortSignal): Promise<Scan> {
    const settledBefore = await settleVolume(volume, signal);
    return await this.#compare(volume, { isLive: true, settledBefore, signal });
  }

  /**
   * Copies the settled entries of a scan while the task runs. With `maxPauseMs`, also rehearses the capture of the busy
   * entries. Returns how long a capture with the same changes would take.
   */
  async stage(
    paths: SnapshotPaths,
    scan: Scan,
    { maxPauseMs, signal }: { readonly maxPauseMs: number | undefined; readonly signal: AbortSignal },
  ): Promise<number> {
    const { settled, busy, hasHardLinks, listingMs } = scan;
    await mkdir(paths.snapshot, { recursive: true });
    this.#copiedVersions = scan.unchangedVersions;
    const all = ChangedEntries.join(settled, busy);
    const forecast = {
      expectedCloneMs: await this.#estimateClones(paths, scan, all, signal),
      bytes: all.largeBytes,
      maxPauseMs: maxPauseMs ?? Number.POSITIVE_INFINITY,
    };
    this.#chooseMethod(forecast);
    const options = { method: this.#getMethod(), signal };
    // A clone blocks the writes to its file, so a rehearsal with clones would be a pause itself.
    const entries = maxPauseMs !== undefined && options.method === "patch" ? all : settled;
    const startedAt = this.#clock.monotonic();
    const isCopied = await copyEntries(paths, entries, options);
    const copyMs = this.#clock.monotonic() - startedAt;
    if (this.#canClone && entries === all && all.largeBytes > 0) {
      this.#choice = recordDuration(this.#choice, copyMs);
      this.#chooseMethod(forecast);
    }
    // A busy file may fail, because the capture copies it anyway.
    if (!isCopied && (entries === settled || !(await copyEntries(paths, settled, options)))) {
      this.#needsFullComparison = true;
      await this.#mirrorLive(paths, scan, signal);
    }
    this.#copiedVersions = scan.versions;
    if (maxPauseMs === undefined) return 0;
    const comparisonMs = listingMs * (this.#needsFullComparison || hasHardLinks ? 1 + listingsPerComparison : 1);
    if (this.#getMethod() === "patch") return comparisonMs + copyMs;
    const cloneMs = Math.max(forecast.expectedCloneMs, options.method === "clone" ? copyMs : 0);
    return comparisonMs + cloneMs + (await this.#prepareClones(paths, scan, signal));
  }

  /** Returns how long it would take to clone the changed large files, or 0 if that is unknown. */
  async #estimateClones(paths: SnapshotPaths, scan: Scan, all: ChangedEntries, signal: AbortSignal): Promise<number> {
    if (all.largeBytes === 0) return 0;
    // Cloning a large busy file as a test would block the task.
    const sample = [scan.settled.largeFiles, all.smallFiles].find((files) => !files.isEmpty) ?? all.largeFiles;
    this.#canClone ||= await this.#probe.canClone(paths, sample, signal);
    return this.#canClone ? await this.#probe.estimateMs(paths, all.largeFiles, signal) : 0;
  }

  #chooseMethod(forecast: Forecast): void {
    // Without large files, both methods do the same.
    if (this.#canClone && forecast.bytes > 0) this.#choice = chooseMethod(this.#choice, forecast);
  }

  /** Does the parts of a clone that do not block the task. Returns the duration of the flush, which a clone repeats. */
  async #prepareClones(paths: SnapshotPaths, { busy, hasHardLinks }: Scan, signal: AbortSignal): Promise<number> {
    if (busy.largeFiles.isEmpty) return 0;
    if (!hasHardLinks) await deleteFiles(paths.snapshot, busy.largeFiles, signal);
    const startedAt = this.#clock.monotonic();
    const flush = enterVolume(paths.volume, "ro", ["xargs", "--null", "sync", "--data", "--"]);
    await runOnFiles(paths.snapshot, flush, busy.largeFiles, signal);
    return this.#clock.monotonic() - startedAt;
  }

  /** Makes the snapshot an exact copy. Nothing may write to the volume during this call. */
  async capture(paths: SnapshotPaths, signal: AbortSignal): Promise<CapturedListing> {
    // No entry counts as settled, because collecting the versions would lengthen the pause.
    const scan = await this.#compare(paths.volume, { isLive: false, settledBefore: Number.NEGATIVE_INFINITY, signal });
    const { busy, hasHoles, listing } = scan;
    const startedAt = this.#clock.monotonic();
    const isCopied = await this.#copyForCapture(paths, scan, signal).finally(() => {
      if (this.#getMethod() !== "clone" || busy.largeBytes === 0) return;
      const hasExpired = signal.aborted && getErrorMessage(signal.reason).includes(expiredPauseText);
      const ms = this.#clock.monotonic() - startedAt;
      this.#choice = recordDuration(this.#choice, ms, { hasExpired });
    });
    if (!isCopied) await mirrorLocally(paths.volume, paths.snapshot, { isFinal: true, hasHoles, signal });
    this.#needsFullComparison = false;
    return { ...listing, isSettled: !busy.hasFiles };
  }

  /**
   * Copies every write from before the call while the task runs. The files may be from different moments. Returns the
   * snapshot's size, and the volume's fingerprint.
   */
  async captureLive(paths: SnapshotPaths, signal: AbortSignal): Promise<CapturedListing> {
    const scan = await this.scan(paths.volume, signal);
    const list = () => listVolumeFiles(paths.snapshot, { isLive: false, signal });
    let listing = (await this.#copyForCapture(paths, scan, signal)) ? await list() : undefined;
    // Either the task has added or removed entries since the scan, or another process has deleted some of the snapshot.
    if (listing?.entryCount !== scan.listing.entryCount) {
      // Files may vanish at any time. A file that cannot be read twice, however, must not be left out silently.
      const failure = (await this.#mirrorLive(paths, scan, signal)) && (await this.#mirrorLive(paths, scan, signal));
      if (failure !== undefined) throw failure;
      listing = await list();
    }
    this.#needsFullComparison = false;
    this.#copiedVersions = scan.versions;
    const isSettled = !scan.busy.hasFiles && scan.busy.structure.isEmpty;
    return { ...listing, fingerprint: scan.listing.fingerprint, isSettled };
  }

  /**
   * Deletes the clones of the busy files, so that the next pause does not have to. While a clone exists, XFS also moves
   * each block that the task overwrites. That fragments the file, and makes every later clone slower.
   */
  async releaseBusyFiles(snapshot: VolumeDirectory, signal: AbortSignal): Promise<void> {
    const files = this.#busyClones;
    this.#busyClones = new PathList();
    await deleteFiles(snapshot, files, signal);
  }

  /** Returns false if only a comparison of the whole volume can complete the snapshot. */
  async #copyForCapture(paths: SnapshotPaths, scan: Scan, signal: AbortSignal): Promise<boolean> {
    const { settled, busy, hasHardLinks } = scan;
    // The changed files do not count as copied. They may have dirty pages, to which a task can write unnoticed.
    this.#copiedVersions = scan.unchangedVersions;
    // Only rsync's comparison of the whole volume recreates all hard links.
    const wasIncomplete = this.#needsFullComparison || hasHardLinks;
    this.#needsFullComparison = true;
    const options = { method: this.#getMethod(), signal };
    this.#busyClones = options.method === "clone" && !hasHardLinks ? busy.largeFiles : new PathList();
    return (await copyEntries(paths, ChangedEntries.join(settled, busy), options)) && !wasIncomplete;
  }

  #getMethod(): CopyMethod {
    return this.#canClone ? this.#choice.method : "patch";
  }

  /** Returns the error if a file could not be read. */
  #mirrorLive(paths: SnapshotPaths, { hasHoles, hasHardLinks }: Scan, signal: AbortSignal): Promise<Error | undefined> {
    const isInPlace = !hasHoles && !hasHardLinks;
    return mirrorLocally(paths.volume, paths.snapshot, { isFinal: false, hasHoles, isInPlace, signal });
  }

  async #compare(volume: VolumeDirectory, options: ChangeOptions): Promise<Scan> {
    const [settled, busy, startedAt] = [new ChangedEntries(), new ChangedEntries(), this.#clock.monotonic()];
    const result = await compareVersions(volume, this.#copiedVersions, options, (entry, isSettled) =>
      (isSettled ? settled : busy).add(entry),
    );
    return { ...result, settled, busy, listingMs: this.#clock.monotonic() - startedAt };
  }
}

/** A file that cannot be deleted is harmless, because the next capture replaces it. */
async function deleteFiles(snapshot: VolumeDirectory, files: PathList, signal: AbortSignal): Promise<void> {
  if (!files.isEmpty) await runOnFiles(snapshot, ["xargs", "--null", "rm", "--force", "--"], files, signal);
}
