import { mkdir, readdir, readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import type { Instant } from "../../../base/clock.ts";
import { omit } from "../../../base/collections.ts";
import { ignoreMissingFile } from "../../../base/io/missing-file.ts";
import { replaceFile } from "../../../base/io/replace-file.ts";
import type { Labels } from "../../../model/cluster/meta.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { precondition } from "../../../model/shared/error.ts";
import { getStorageName } from "../../../model/shared/standby-storage.ts";
import { isHostPath } from "../../../model/volume/data-mount.ts";
import { getKeptVolumeName, movedByLabel, stagingLabel } from "../../../model/volume/move-protocol.ts";
import type { RefreshCount } from "../../../model/volume/refresh-count.ts";
import {
  type CopyOwner,
  type HistoryRequest,
  hasLostHalf,
  type RestorePointReason,
  type VolumeSize,
} from "../../../model/volume/restore-point.ts";
import type {
  InstallReport,
  PublishHistory,
  PublishReport,
  StandbyDataRequest,
  StandbyOperation,
  StorageReport,
} from "../../../model/volume/standby-protocol.ts";
import { isTransientDirectory } from "../../../model/volume/transient-path.ts";
import type { Engine, EngineVolume } from "../../engine/engine.ts";
import type { SeedRequest } from "../../io/feature.ts";
import { listVolumeFiles } from "../../io/volumes/file-list.ts";
import { requireReplaceablePath } from "../../io/volumes/host-path.ts";
import { hasFiles } from "../../io/volumes/installer/files.ts";
import type { VolumeInstaller } from "../../io/volumes/installer/installer.ts";
import { type Replacement, requireSpaceForCopies } from "../../io/volumes/installer/plan.ts";
import { readProvenance } from "../../io/volumes/installer/provenance.ts";
import { getSubdirectory, requireLocalVolume, type VolumeDirectory } from "../../io/volumes/local-directory.ts";
import { createExitError, flushVolume, spawnInVolume } from "../../io/volumes/process.ts";
import {
  listKeptVolumes,
  planReplacement,
  removeEmptiedVolume,
  requireReplaceable,
} from "../../io/volumes/transfer/install.ts";
import { describeRemappedRoot, receiveChanges } from "../../io/volumes/transfer/pass.ts";
import type { RestorePointKeeper } from "./restore-points.ts";
import { createStorage, findStorage, isDiskFullError, requireSpace, requireStorage } from "./storage.ts";

type Operation<Kind> = StandbyOperation & { readonly kind: Kind };
type BufferName = "a" | "b";

/** The file `standby.json`. It exists once a buffer is complete. Replacing the file publishes a buffer. */
interface StandbyRecord {
  readonly current: BufferName;
  readonly captureId: string;
  readonly capturedAt: Instant;
  /** The labels of each volume, by volume name. */
  readonly labels: Readonly<Record<string, Labels>>;
  /** The result of `measure` for each volume. */
  readonly sizes: Readonly<Record<string, VolumeSize>>;
  /** See `Standby`. */
  readonly refreshCounts?: readonly RefreshCount[];
  /** The replica at the time of the capture. Absent if the leader sent no `history`, like `writers`. */
  readonly owner?: CopyOwner;
  /** See `CaptureReport`. */
  readonly writers?: string;
  /** The capture in the other buffer. Absent once anything may have been written to that buffer. */
  readonly spareCaptureId?: string;
  /** Set while the current buffer's directories may be in the service's volumes. */
  readonly isInstalling?: true;
}

/** The refresh that may write to the spare buffer. */
interface OpenRefresh {
  readonly captureId: string;
  readonly buffer: BufferName;
  readonly labels: StandbyRecord["labels"];
  readonly missingNames: Set<string>;
  readonly mayBeEmpty: boolean;
}

/** The target's side of one standby. No transfer ever writes to the current buffer. Calls must not overlap. */
export class StandbyTarget {
  readonly #engine: Engine;
  readonly #id: string;
  readonly #installer: VolumeInstaller;
  readonly #keeper: Pick<RestorePointKeeper, "keep">;
  #refresh: OpenRefresh | undefined;

  constructor(engine: Engine, id: string, installer: VolumeInstaller, keeper: Pick<RestorePointKeeper, "keep">) {
    this.#keeper = keeper;
    this.#installer = installer;
    this.#engine = engine;
    this.#id = id;
  }

  async confirm({ names, captureId, capturedAt }: Operation<"confirm">, signal: AbortSignal): Promise<boolean> {
    const { storage, record } = await this.#find();
    if (record === undefined || record.captureId !== captureId || record.isInstalling === true) return false;
    for (const name of names) if ((await findDamage(storage, record, name, signal)) !== undefined) return false;
    await writeRecord(storage, { ...record, capturedAt });
    return true;
  }

  async open(
    { names, captureId, source, seedId, mayBeEmpty = false }: Operation<"open">,
    signal: AbortSignal,
  ): Promise<string> {
    this.#refresh = undefined;
    if (source.remappedRoot !== (await describeRemappedRoot(this.#engine)))
      throw precondition(
        "Docker's userns-remap setting differs from the source node's, so the files would have the wrong owner",
      );
    // These checks would otherwise fail during the failover.
    for (const name of names) await requireReplaceablePath(this.#engine, name);
    const storage = await createStorage(this.#engine, this.#id);
    const sizes = names.map((name, index) => ({ name, measure: async () => source.volumes[index]?.diskBytes ?? 0 }));
    await requireSpaceForCopies(this.#engine, storage, sizes, signal);
    const record = await readRecord(storage);
    if (record?.isInstalling === true) throw precondition("a failover is using the standby copy");
    const emptyNames = names.filter((_, index) => source.volumes[index]?.isEmpty !== false);
    if (emptyNames.length === names.length) {
      await rejectEmptiedSource(storage, record, names);
      if (!mayBeEmpty)
        throw precondition(
          `volume ${names.join(", ")} is empty on the source: check that it is mounted at the right path`,
        );
    }
    const buffer = getSpare(record);
    let baseId = record?.spareCaptureId ?? "";
    // The predecessor's copy takes the space of the second buffer until this copy replaces it.
    const bufferCount = record === undefined && seedId !== undefined ? 1 : 2;
    await this.#freeSpaceOnFailure(storage, async () => {
      await requireSpace(
        storage,
        bufferCount * source.volumes.reduce((sum, { diskBytes }) => sum + diskBytes, 0),
        signal,
      );
      if (record !== undefined && (await prepareSpare(storage, record, signal))) baseId = record.captureId;
      for (const name of names) await mkdir(getSubdirectory(storage, buffer, name), { recursive: true });
    });
    const labels = Object.fromEntries(names.map((name, index) => [name, source.volumes[index]?.labels ?? {}]));
    this.#refresh = { captureId, buffer, labels, missingNames: new Set(names), mayBeEmpty };
    return baseId;
  }

  async receive(request: StandbyDataRequest, stream: Duplex, signal: AbortSignal): Promise<void> {
    const { buffer, missingNames } = this.#requireRefresh(request.captureId);
    const storage = await requireStorage(this.#engine, this.#id);
    const directory = getSubdirectory(storage, buffer, request.name);
    missingNames.add(request.name);
    await this.#freeSpaceOnFailure(storage, () =>
      receiveChanges(directory, stream, { ...request, isFinal: true }, signal),
    );
    if (request.step === "rsync") missingNames.delete(request.name);
  }

  async publish(
    { names, captureId, capturedAt, protectedNames = [], refreshCounts = [], history }: Operation<"publish">,
    signal: AbortSignal,
  ): Promise<PublishReport> {
    const { buffer, labels, missingNames, mayBeEmpty } = this.#requireRefresh(captureId);
    this.#refresh = undefined;
    if (missingNames.size > 0) throw precondition(`volume ${[...missingNames].join(", ")} was not received`);
    const storage = await requireStorage(this.#engine, this.#id);
    const previous = await readRecord(storage);
    const emptyNames: string[] = [];
    for (const name of names) if (await isEmpty(getSubdirectory(storage, buffer, name))) emptyNames.push(name);
    const hasNoFiles = emptyNames.length === names.length;
    if (hasNoFiles) await rejectEmptiedSource(storage, previous, names);
    const emptied = emptyNames.find((name) => protectedNames.includes(name) || (hasNoFiles && !mayBeEmpty));
    if (emptied !== undefined) throw precondition(`volume ${emptied} became empty during the refresh`);
    const sizes: Record<string, VolumeSize> = {};
    for (const name of names) sizes[name] = await measure(getSubdirectory(storage, buffer, name), signal);
    await flushVolume(storage, signal);
    const reason = previous && history && getKeepReason(previous, sizes, history);
    const historyError = reason && history && (await this.keepCopy(history, reason, signal));
    if (historyError && reason === "deletion" && history?.mayRefuse === true) return { historyError, isRefused: true };
    const spare = previous && { spareCaptureId: previous.captureId };
    const origin = history && { owner: history.owner, ...(history.writers && { writers: history.writers }) };
    const record = { current: buffer, captureId, capturedAt, labels, sizes, refreshCounts };
    await writeRecord(storage, { ...record, ...spare, ...origin });
    return historyError ? { historyError } : {};
  }

  /** Stores the current buffer as a restore point, if there is one. Returns the reason for a failure. */
  async keepCopy(
    request: HistoryRequest,
    reason: RestorePointReason,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const { storage, record } = await this.#find();
    if (record === undefined || record.isInstalling === true) return undefined;
    const { current, captureId, capturedAt, labels, sizes, owner = request.owner } = record;
    const volumes = Object.keys(labels).map((name) => {
      return { name, directory: getSubdirectory(storage, current, name), bytes: sizes[name]?.bytes ?? 0 };
    });
    return await this.#keeper.keep({ ...request, owner, reason, captureId, capturedAt, volumes }, signal);
  }

  /** The current buffer's directories are the staging directories. Safe to repeat. */
  async install(operation: Operation<"install">, signal: AbortSignal): Promise<InstallReport> {
    const { names } = operation;
    this.#refresh = undefined;
    const [engine, moveId] = [this.#engine, this.#id];
    await this.#installer.finish(moveId);
    const { storage, record } = await this.#find();
    if (record === undefined) throw precondition("the standby copy no longer exists");
    const replacements: Replacement[] = [];
    for (const name of names) {
      const directory = getSubdirectory(storage, record.current, name);
      if (!(await exists(directory))) {
        // The leader also marks a volume that was installed in place but is not committed yet.
        if (operation.isInPlace !== true) await requireReplaceable(engine, name, { ...operation, moveId }, signal);
        if (record.isInstalling === true && (await this.#findInstalled(name)) !== undefined) continue;
        throw precondition(`the standby copy of volume ${name} no longer exists`);
      }
      const incoming = { name, from: { directory }, labels: record.labels[name] ?? {} };
      replacements.push(await planReplacement(engine, incoming, { ...operation, moveId }, signal));
      const damage = await findDamage(storage, record, name, signal);
      if (damage !== undefined)
        throw precondition(
          `the standby copy of volume ${name} is damaged (${damage}): bring the source node back, or restore a backup; the remaining files are in volume ${getStorageName(this.#id)}`,
        );
    }
    await writeRecord(storage, { ...record, isInstalling: true });
    await this.#installer.install(moveId, replacements, signal);
    return { capturedAt: record.capturedAt, keptVolumes: await listKeptVolumes(engine, names, moveId) };
  }

  /**
   * Takes the files back, and installs the files that `install` has kept. Returns false if a volume has been used since
   * `install`. All volumes then stay as they are.
   */
  async revert({ names, isInPlace = false }: Operation<"revert">): Promise<boolean> {
    const engine = this.#engine;
    await this.#installer.finish(this.#id);
    const { storage, record } = await this.#find();
    if (record === undefined || record.isInstalling !== true) return record !== undefined;
    const replacements: Replacement[] = [];
    for (const name of names) {
      const directory = getSubdirectory(storage, record.current, name);
      const [volume, isTaken] = [await this.#findInstalled(name), !(await exists(directory))];
      const isMarked = !isInPlace && (await engine.volumeStore.find(name))?.mark !== undefined;
      if (volume === undefined ? isTaken : volume.users.length > 0 || isMarked) return false;
      const keptName = getKeptVolumeName(name, this.#id);
      const kept = isInPlace || isHostPath(name) ? await engine.volume(keptName) : undefined;
      const from = kept !== undefined && (await hasFiles(kept.directory)) ? { volume: keptName } : undefined;
      const labels = omit((kept ?? volume)?.labels ?? {}, [movedByLabel]);
      if ((volume ?? from) !== undefined)
        replacements.push({ name, from, keepIn: { directory }, labels, isNewCopy: true });
    }
    await this.#installer.install(this.#id, replacements);
    for (const { name, from } of replacements) if (from === undefined) await removeEmptiedVolume(engine, name);
    await writeRecord(storage, omit(record, ["isInstalling"]));
    return true;
  }

  async #findInstalled(name: string): Promise<EngineVolume | undefined> {
    const volume = await this.#engine.volume(name);
    return volume !== undefined && (await readProvenance(volume)) === this.#id ? volume : undefined;
  }

  /** Returns the current buffer, or one of its volumes. Nothing writes to it before the next `open`. */
  async findCopy(name: string | undefined): Promise<VolumeDirectory> {
    const { storage, record } = await this.#find();
    if (record === undefined) throw precondition("the standby copy no longer exists");
    if (record.isInstalling === true) throw precondition("a failover is using the standby copy");
    return getSubdirectory(storage, record.current, ...(name === undefined ? [] : [name]));
  }

  /** Like `findCopy`, but throws if files are missing. */
  async findIntactVolumes(names: readonly string[], signal: AbortSignal): Promise<readonly VolumeDirectory[]> {
    const buffer = await this.findCopy(undefined);
    const { storage, record } = await this.#find();
    for (const name of names) {
      const damage = record && (await findDamage(storage, record, name, signal));
      if (damage !== undefined) throw precondition(`the standby copy of volume ${name} is damaged (${damage})`);
    }
    return names.map((name) => getSubdirectory(buffer, name));
  }

  /** Lets `fill` supply the files from which the first refresh starts. Does nothing after the first call. */
  async prefill(
    names: readonly string[],
    fill: (name: string, directory: VolumeDirectory) => Promise<void>,
  ): Promise<void> {
    const buffer = getSubdirectory(await createStorage(this.#engine, this.#id), getSpare(undefined));
    if ((await mkdir(buffer, { recursive: true })) === undefined) return;
    for (const name of names) await fill(name, getSubdirectory(buffer, name));
  }

  /** Gives the spare buffer to a move or a successor. The current buffer stays complete, in case the source fails. */
  async seed({ name, directory }: SeedRequest, signal: AbortSignal): Promise<void> {
    this.#refresh = undefined;
    const { storage, record } = await this.#find();
    if (record === undefined || !(name in record.labels) || record.isInstalling === true) return;
    await this.#freeSpaceOnFailure(storage, () => prepareSpare(storage, record, signal));
    await ignoreMissingFile(rename(getSubdirectory(storage, getSpare(record), name), directory));
  }

  async #find(): Promise<
    { storage: VolumeDirectory; record: StandbyRecord } | { storage?: undefined; record?: undefined }
  > {
    const storage = await findStorage(this.#engine, this.#id);
    const record = storage && (await readRecord(storage));
    return storage === undefined || record === undefined ? {} : { storage, record };
  }

  #requireRefresh(captureId: string): OpenRefresh {
    if (this.#refresh?.captureId !== captureId) throw precondition("the refresh is no longer in progress");
    return this.#refresh;
  }

  /** Deletes the spare buffer if the disk is full, because the node's running tasks need the space. */
  async #freeSpaceOnFailure(storage: VolumeDirectory, work: () => Promise<unknown>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (!isDiskFullError(error)) throw error;
      this.#refresh = undefined;
      const record = await readRecord(storage);
      // The record may still name the spare's capture. That is harmless, because rsync sends every missing file.
      await rm(getSubdirectory(storage, getSpare(record)), { recursive: true, force: true });
      throw error;
    }
  }
}

/** Lists no files, because the leader polls this. It may overlap with the calls of `StandbyTarget`. */
export async function hasCopy(engine: Engine, id: string): Promise<boolean> {
  const name = getStorageName(id);
  if ((await engine.volume(name)) === undefined) return false;
  return (await readRecord((await requireLocalVolume(engine, name)).directory)) !== undefined;
}

/** Like `hasCopy`, this lists no files and may overlap with other calls. */
export async function describeStorage(engine: Engine, id: string): Promise<StorageReport> {
  if ((await engine.volume(getStorageName(id))) === undefined) return {};
  const { directory, labels } = await requireLocalVolume(engine, getStorageName(id));
  // The leader deletes a volume without a copy, which must not happen to a user's volume.
  if (labels[stagingLabel] !== id) throw precondition(`volume ${getStorageName(id)} was not created by Skein`);
  const record = await readRecord(directory);
  if (record === undefined) return {};
  if (record.isInstalling === true && (await isEmpty(getSubdirectory(directory, record.current)))) return {};
  const volumes = Object.keys(record.labels).map((name) => {
    const size = record.sizes[name];
    return { name, ...(size && { bytes: size.bytes }) };
  });
  const [stack] = Object.values(record.labels).flatMap((volumeLabels) => volumeLabels[stackLabel] ?? []);
  const { capturedAt, refreshCounts = [] } = record;
  return { copy: { capturedAt, volumes, refreshCounts, ...(stack !== undefined && { stack }) } };
}

/** Returns why the current buffer is worth keeping before a buffer with these sizes replaces it. */
function getKeepReason(
  current: StandbyRecord,
  sizes: StandbyRecord["sizes"],
  { owner, writers, wasEmpty = false }: PublishHistory,
): RestorePointReason {
  const hasShrunk = owner.mounts.some(({ name, path }) => {
    const [before, after] = [current.sizes[name], sizes[name]];
    return before !== undefined && after !== undefined && !isTransientDirectory(path) && hasLostHalf(before, after);
  });
  if (hasShrunk || wasEmpty) return "deletion";
  return writers === current.writers ? "hourly" : "restart";
}

function getSpare(record: StandbyRecord | undefined): BufferName {
  return record?.current === "a" ? "b" : "a";
}

/** Allows writes to the spare buffer. Returns true if the spare was missing, and is now a copy of the current one. */
async function prepareSpare(storage: VolumeDirectory, record: StandbyRecord, signal: AbortSignal): Promise<boolean> {
  if (record.spareCaptureId !== undefined) await writeRecord(storage, omit(record, ["spareCaptureId"]));
  const spare = getSpare(record);
  if (await exists(getSubdirectory(storage, spare))) return false;
  const command = ["cp", "--archive", "--reflink=auto", record.current, spare];
  const result = await spawnInVolume(storage, command, { access: "rw", signal }).exit;
  signal.throwIfAborted();
  if (result.code !== 0) throw createExitError("cp", result);
  return true;
}

/** Applies only to a replica without any files, because a spool or socket volume is often empty. */
async function rejectEmptiedSource(
  storage: VolumeDirectory,
  record: StandbyRecord | undefined,
  names: readonly string[],
): Promise<void> {
  if (record === undefined) return;
  // The source does not count the directory of a newly formatted disk as a file either.
  for (const name of names)
    if ((await readdir(getSubdirectory(storage, record.current, name))).some((entry) => entry !== "lost+found"))
      throw precondition(`volume ${name} is now empty on the source, so the previous copy is kept`);
}

/** Uses no inode numbers or times, because these change if Docker's data directory is copied to another disk. */
async function measure(directory: VolumeDirectory, signal: AbortSignal): Promise<VolumeSize> {
  const { entryCount, bytes } = await listVolumeFiles(directory, { isLive: false, signal });
  return { files: entryCount - 1, bytes };
}

function formatSize({ files, bytes }: VolumeSize): string {
  return `${files} files with ${bytes} bytes`;
}

/** Detects files that were deleted from the current buffer or truncated, for example to free disk space. */
async function findDamage(
  storage: VolumeDirectory,
  { current, sizes }: StandbyRecord,
  name: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const directory = getSubdirectory(storage, current, name);
  if (!(await exists(directory))) return "its directory is missing";
  const [expected, found] = [sizes[name], await measure(directory, signal)];
  if (expected === undefined || (found.files === expected.files && found.bytes === expected.bytes)) return undefined;
  return `${formatSize(found)} instead of ${formatSize(expected)}`;
}

async function isEmpty(directory: string): Promise<boolean> {
  return (await readdir(directory)).length === 0;
}

async function exists(directory: string): Promise<boolean> {
  return (await ignoreMissingFile(readdir(directory))) !== undefined;
}

async function readRecord(storage: VolumeDirectory): Promise<StandbyRecord | undefined> {
  const text = await ignoreMissingFile(readFile(join(storage, "standby.json"), "utf8"));
  return text === undefined ? undefined : { sizes: {}, ...JSON.parse(text) };
}

function writeRecord(storage: VolumeDirectory, record: StandbyRecord): Promise<void> {
  return replaceFile(join(storage, "standby.json"), JSON.stringify(record));
}
