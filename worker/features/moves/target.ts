import { createHash } from "node:crypto";
import { readdir } from "node:fs/promises";
import type { Duplex } from "node:stream";
import { omit } from "../../../base/collections.ts";
import { KeyedQueue } from "../../../base/io/keyed-queue.ts";
import { precondition } from "../../../model/shared/error.ts";
import type { TaskItem } from "../../../model/task/assignment.ts";
import { isHostPath } from "../../../model/volume/data-mount.ts";
import type { RemovalOutcome } from "../../../model/volume/move.ts";
import {
  type DataRequest,
  type MoveOperation,
  movedByLabel,
  stagingLabel,
} from "../../../model/volume/move-protocol.ts";
import type { Engine } from "../../engine/engine.ts";
import type { FeatureHost } from "../../io/feature.ts";
import { formatMiB, readFreeSpace } from "../../io/volumes/disk-budget.ts";
import { listVolumeFiles } from "../../io/volumes/file-list.ts";
import { hasFiles } from "../../io/volumes/installer/files.ts";
import type { VolumeInstaller } from "../../io/volumes/installer/installer.ts";
import { type Replacement, requireSpaceForCopies } from "../../io/volumes/installer/plan.ts";
import { hasOwnDisk, readProvenance } from "../../io/volumes/installer/provenance.ts";
import { type LocalVolume, requireLocalVolume } from "../../io/volumes/local-directory.ts";
import { finishMovingFiles } from "../../io/volumes/migration.ts";
import { runInVolume } from "../../io/volumes/process.ts";
import {
  isStoppedTask,
  listKeptVolumes,
  planReplacement,
  removeEmptiedVolume,
  removeWithContainers,
  requireReplaceable,
} from "../../io/volumes/transfer/install.ts";
import { describeRemappedRoot, receiveChanges, transferReserveBytes } from "../../io/volumes/transfer/pass.ts";
import { requireRsync } from "../../io/volumes/transfer/rsync.ts";
import { readInstallRecord, removeInstallRecord, writeInstallRecord } from "./install-record.ts";

type Operation<Kind> = MoveOperation & { readonly kind: Kind };

/**
 * The extra disk space that a volume move requires. The volume may grow during the move, and a node with a full disk
 * accepts no tasks.
 */
const spaceMargin = { factor: 1.1, bytes: transferReserveBytes } as const;

export type TargetHost = Pick<FeatureHost, "engine" | "installer" | "pullImage"> &
  Partial<Pick<FeatureHost, "seedVolume">>;

interface IncomingMove {
  readonly names: readonly string[];
  /** The size of all volumes, including the margin for growth. */
  readonly bytes: number;
}

/**
 * The receiving side of volume moves. Data is first copied into a staging volume, and the node does not report that
 * volume to the leader. The installer takes over when the copy is complete and on disk.
 */
export class MoveTarget {
  readonly #engine: Engine;
  readonly #installer: VolumeInstaller;
  readonly #pullImage: (task: TaskItem, signal: AbortSignal) => Promise<void>;
  readonly #seedVolume: FeatureHost["seedVolume"] | undefined;
  /** The moves that have passed the space check, by ID. The leader prepares each move again after a restart. */
  readonly #incoming = new Map<string, IncomingMove>();
  readonly #spaceChecks = new KeyedQueue();

  constructor({ engine, installer, pullImage, seedVolume }: TargetHost) {
    this.#installer = installer;
    this.#seedVolume = seedVolume;
    this.#engine = engine;
    this.#pullImage = pullImage;
  }

  async prepare(operation: Operation<"prepare">, signal: AbortSignal): Promise<null> {
    const { moveId, names, source, task, standbyId } = operation;
    await this.#installer.finish(moveId);
    if (source.remappedRoot !== (await describeRemappedRoot(this.#engine)))
      throw precondition(
        "Docker's userns-remap setting differs from the source node's, so the files would have the wrong owner",
      );
    for (const name of names) await requireReplaceable(this.#engine, name, operation, signal);
    // Pull the image before checking the free space, because the image is stored on the same disk.
    await this.#pullImage(task, signal);
    for (const name of names) {
      await this.#engine.createVolume(getStagingName(moveId, name), { [stagingLabel]: moveId });
      const staging = await this.#openStaging(moveId, name);
      await removeInstallRecord(staging);
      const { directory } = staging;
      await requireRsync(directory, signal);
      if (standbyId !== undefined && (await readdir(directory)).length === 0)
        await this.#seedVolume?.({ standbyId, name, directory }, signal);
    }
    const sizes = names.map((name, index) => ({ name, measure: async () => source.volumes[index]?.diskBytes ?? 0 }));
    for (const name of names.slice(0, 1))
      await requireSpaceForCopies(this.#engine, (await this.#openStaging(moveId, name)).directory, sizes, signal);
    const bytes = source.volumes.reduce((sum, { diskBytes }) => sum + diskBytes, 0) * spaceMargin.factor;
    await this.#spaceChecks.run("", signal, () => this.#reserveSpace(moveId, { names, bytes }, signal));
    return null;
  }

  /** A drain starts several moves at once, so the space that the other moves will still use does not count as free. */
  async #reserveSpace(moveId: string, move: IncomingMove, signal: AbortSignal): Promise<void> {
    this.#incoming.delete(moveId);
    const [firstName] = move.names;
    if (firstName === undefined) return;
    const neededBytes = (await this.#measureRemainder(moveId, move, signal)) + spaceMargin.bytes;
    let reservedBytes = 0;
    // The measurement fails if the other move has ended and its staging volumes are gone.
    for (const [id, other] of this.#incoming)
      reservedBytes += Math.max(0, await this.#measureRemainder(id, other, signal).catch(() => 0));
    signal.throwIfAborted();
    const { bytes: freeBytes } = await readFreeSpace((await this.#openStaging(moveId, firstName)).directory);
    if (neededBytes + reservedBytes > freeBytes) {
      const reserved =
        reservedBytes === 0 ? "" : `, of which other moves to this node need ${formatMiB(reservedBytes)}`;
      throw precondition(
        `not enough disk space: ${formatMiB(neededBytes)} are needed, and ${formatMiB(freeBytes)} are free${reserved}`,
      );
    }
    this.#incoming.set(moveId, move);
  }

  /** Returns the number of bytes that the move has yet to write. */
  async #measureRemainder(moveId: string, { names, bytes }: IncomingMove, signal: AbortSignal): Promise<number> {
    let remainder = bytes;
    for (const name of names) {
      const { directory } = await this.#openStaging(moveId, name);
      remainder -= (await listVolumeFiles(directory, { isLive: true, signal })).diskBytes;
    }
    return remainder;
  }

  async receive(request: DataRequest, stream: Duplex, signal: AbortSignal): Promise<void> {
    const { directory } = await this.#openStaging(request.moveId, request.name);
    await receiveChanges(directory, stream, request, signal);
  }

  async install(operation: Operation<"install">, signal: AbortSignal): Promise<readonly string[]> {
    const { moveId, names, source } = operation;
    this.#incoming.delete(moveId);
    const replacements: Replacement[] = [];
    for (const [index, name] of names.entries()) {
      const labels = source.volumes[index]?.labels ?? {};
      await writeInstallRecord(await this.#openStaging(moveId, name), { labels });
      const from = { volume: getStagingName(moveId, name) };
      replacements.push(await planReplacement(this.#engine, { name, from, labels }, operation, signal));
    }
    await this.#installer.install(moveId, replacements, signal);
    return await listKeptVolumes(this.#engine, names, moveId);
  }

  /** Returns false if no complete data is left in the staging volume. Keeps the old data, because the source is lost. */
  async #installLastCopy(moveId: string, name: string, signal: AbortSignal): Promise<boolean> {
    const from = { volume: getStagingName(moveId, name) };
    const [staging, current] = [await this.#engine.volume(from.volume), await this.#engine.volume(name)];
    const record = staging && (await readInstallRecord(staging));
    if (staging === undefined || record === undefined) return false;
    if (current && (await readProvenance(current)) === moveId && !(await hasFiles(staging.directory))) return false;
    const operation = { moveId, replaceable: [], namesToKeep: [name] };
    const replacement = await planReplacement(this.#engine, { name, from, labels: record.labels }, operation, signal);
    await this.#installer.install(moveId, [replacement], signal);
    return true;
  }

  async discard(
    { moveId, name, isLastCopy = false }: Operation<"discard">,
    signal: AbortSignal,
  ): Promise<RemovalOutcome | "installed"> {
    this.#incoming.delete(moveId);
    if ((await this.#installer.finish(moveId)) || (isLastCopy && (await this.#installLastCopy(moveId, name, signal))))
      return "installed";
    await this.#engine.removeVolume(getStagingName(moveId, name));
    const found = await this.#engine.volume(name);
    if (found === undefined) return "absent";
    await finishMovingFiles(found.directory);
    if ((await readProvenance(found)) !== moveId) return "unrelated";
    if (isLastCopy) return "modified";
    // Keep the volume if it is in use or was modified, because the move may in fact have succeeded. The leader can
    // mistake a completed move for a failed move after the cluster state is restored from a backup.
    const { directory, metadataDirectory, users } = await requireLocalVolume(this.#engine, name);
    const findModifiedCommand = ["find", ".", "-mindepth", "1", "-cnewer", metadataDirectory, "-print", "-quit"];
    if ((await this.#engine.volumeStore.find(name))?.mark !== undefined) return "modified";
    if (users.length > 0 || (await runInVolume(directory, findModifiedCommand, signal)) !== "") return "modified";
    // The engine cannot remove a volume on its own disk, and deletes no files of a host path.
    if (isHostPath(name) || (await hasOwnDisk(directory)))
      await this.#installer.install(moveId, [{ name, labels: omit(found.labels, [movedByLabel]), isNewCopy: true }]);
    await removeEmptiedVolume(this.#engine, name);
    return "absent";
  }

  async expire({ name, fingerprint }: Operation<"expire">, signal: AbortSignal): Promise<RemovalOutcome> {
    const found = await this.#engine.volume(name);
    if (found === undefined) return "absent";
    if (isHostPath(name) || (await hasOwnDisk(found.directory))) return "modified";
    if (found.driver !== "local" || Object.keys(found.options).length > 0 || !found.users.every(isStoppedTask))
      return "modified";
    const volume = await requireLocalVolume(this.#engine, name);
    if ((await listVolumeFiles(volume.directory, { isLive: true, signal })).fingerprint !== fingerprint)
      return "modified";
    await removeWithContainers(this.#engine, name, volume);
    return "absent";
  }

  async #openStaging(moveId: string, name: string): Promise<LocalVolume> {
    const volume = await requireLocalVolume(this.#engine, getStagingName(moveId, name));
    if (volume.labels[stagingLabel] !== moveId || volume.users.length > 0)
      throw precondition(`the staging volume for ${name} was replaced, or is used by a container`);
    return volume;
  }
}

function getStagingName(moveId: string, name: string): string {
  return `skein-move-${moveId}-${createHash("sha256").update(name).digest("hex").slice(0, 12)}`;
}
