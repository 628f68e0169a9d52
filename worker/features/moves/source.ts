import { precondition } from "../../../model/shared/error.ts";
import {
  type DataRequest,
  initialMoveProgress,
  type MoveOperation,
  type MoveProgress,
  moveDataChannel,
  type SourceReport,
} from "../../../model/volume/move-protocol.ts";
import type { Engine, VolumeUser } from "../../engine/engine.ts";
import { inspectContent } from "../../engine/volumes/directory.ts";
import type { ChannelOpener } from "../../io/session/channels.ts";
import { listVolumeFiles } from "../../io/volumes/file-list.ts";
import { type LocalVolume, requireLocalVolume } from "../../io/volumes/local-directory.ts";
import { describeRemappedRoot, findChanges, sendChanges, settleVolume } from "../../io/volumes/transfer/pass.ts";
import { requireRsync } from "../../io/volumes/transfer/rsync.ts";
import { VersionSet } from "../../io/volumes/version-set.ts";
import { label } from "../../naming.ts";

type Operation<Kind> = MoveOperation & { readonly kind: Kind };

/**
 * The sending side of one volume move. rsync skips a file whose size and modification time match, so it could miss a
 * write that happened during the previous pass. This class therefore records each file's inode number and change time,
 * which a container cannot forge. If a file has changed or has no record, the target node compares it by content. The
 * records are lost when skeind restarts.
 */
export class MoveSource {
  progress: MoveProgress = initialMoveProgress;
  readonly #engine: Engine;
  readonly #channels: ChannelOpener;
  /** For each volume, the file versions that the target node is known to have. */
  readonly #sentVersions = new Map<string, VersionSet>();
  /** The fingerprint of each volume at the start of its successful final pass. */
  readonly #finalFingerprints = new Map<string, string>();

  constructor(engine: Engine, channels: ChannelOpener) {
    this.#engine = engine;
    this.#channels = channels;
  }

  async inspect(operation: Operation<"inspect">, signal: AbortSignal): Promise<SourceReport> {
    const volumes: SourceReport["volumes"][number][] = [];
    let bytes = 0;
    for (const name of operation.names) {
      const volume = await this.#open(name, operation.serviceId);
      const { directory, labels } = volume;
      await requireRsync(directory, signal);
      const listing = await listVolumeFiles(directory, { isLive: true, signal });
      volumes.push({
        labels,
        diskBytes: listing.diskBytes,
        isEmpty: (await inspectContent(volume)) !== "data",
      });
      bytes += listing.bytes;
    }
    this.progress = { ...this.progress, bytes };
    return { volumes, remappedRoot: await describeRemappedRoot(this.#engine) };
  }

  async copy(operation: Operation<"copy">, signal: AbortSignal): Promise<null> {
    const { moveId, serviceId, to, isFinal } = operation;
    const startedAt = performance.now();
    this.#finalFingerprints.clear();
    const volumes = [];
    for (const name of operation.names) {
      const volume = await this.#open(name, isFinal ? undefined : serviceId);
      volumes.push({ name, volume, ...(await this.#findChanges(name, volume, isFinal, signal)) });
    }
    const passBytes = volumes.reduce((sum, { changes }) => sum + changes.bytes, 0);
    const bytes = volumes.reduce((sum, { listing }) => sum + listing.bytes, 0);
    this.progress = { ...this.progress, bytes, pass: this.progress.pass + 1, passBytes, passDoneBytes: 0 };
    const isIncrementalPass = !isFinal && volumes.every(({ name }) => this.#sentVersions.has(name));
    for (const { name, volume, changes, listing } of volumes) {
      const { hasHoles, hasHugeFile } = changes;
      const open = (step: DataRequest["step"]) => {
        const body: DataRequest = { serviceId, moveId, name, step, isFinal, hasHoles, hasHugeFile };
        return this.#channels.open(to, { kind: moveDataChannel, body }, signal);
      };
      const previousDoneBytes = this.progress.passDoneBytes;
      const onProgress = (done: number): void => {
        this.progress = { ...this.progress, passDoneBytes: previousDoneBytes + done };
      };
      const isComplete = await sendChanges(volume.directory, changes.paths, open, { isFinal, signal, onProgress });
      this.#sentVersions.set(name, isComplete ? changes.versions : (this.#sentVersions.get(name) ?? new VersionSet()));
      if (isFinal) this.#finalFingerprints.set(name, listing.fingerprint);
    }
    const ms = Math.ceil(performance.now() - startedAt);
    if (isIncrementalPass) this.progress = { ...this.progress, deltaMs: ms };
    else if (!isFinal) this.progress = { ...this.progress, fullPassMs: Math.max(this.progress.fullPassMs, ms) };
    return null;
  }

  async verify({ names }: Operation<"verify">, signal: AbortSignal): Promise<readonly string[]> {
    const fingerprints: string[] = [];
    for (const name of names) {
      const expected = this.#finalFingerprints.get(name);
      if (expected === undefined) throw precondition("skeind restarted during the final copy");
      const { directory } = await this.#open(name, undefined);
      const { fingerprint } = await listVolumeFiles(directory, { isLive: false, signal });
      if (fingerprint !== expected)
        throw precondition(`another process changed volume ${name} after the task had stopped`);
      fingerprints.push(fingerprint);
    }
    return fingerprints;
  }

  /**
   * Returns the volume. Throws if a running container uses the volume, unless the container belongs to the service with
   * the ID `allowed`, or is a read-only task, which the leader stops together with that service.
   */
  async #open(name: string, allowed: string | undefined): Promise<LocalVolume> {
    const volume = await requireLocalVolume(this.#engine, name, { needsData: true });
    const isAllowed = ({ labels, isReadOnly }: VolumeUser): boolean =>
      allowed !== undefined &&
      (labels[label.serviceId] === allowed || (isReadOnly === true && label.managed in labels));
    if (volume.users.some((user) => user.state === "running" && !isAllowed(user)))
      throw precondition(
        `another container is using volume ${name}: find it with "skein volume inspect ${name}", and stop it`,
      );
    return volume;
  }

  async #findChanges(name: string, { directory }: LocalVolume, isFinal: boolean, signal: AbortSignal) {
    const settledBefore = isFinal ? 0 : await settleVolume(directory, signal);
    return await findChanges(directory, this.#sentVersions.get(name), { isLive: !isFinal, settledBefore, signal });
  }
}
