import { randomBytes } from "node:crypto";
import { glob, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import type { Instant } from "../../../../base/clock.ts";
import { sum } from "../../../../base/collections.ts";
import { KeyedQueue } from "../../../../base/io/keyed-queue.ts";
import { ignoreMissingFile } from "../../../../base/io/missing-file.ts";
import { replaceFile } from "../../../../base/io/replace-file.ts";
import type { RepositoryAccess } from "../../../../model/backup/target.ts";
import { precondition } from "../../../../model/shared/error.ts";
import { stagingLabel } from "../../../../model/volume/move-protocol.ts";
import {
  findExcessPoint,
  findLeastUsefulPoint,
  getHistoryBudget,
  getHistoryVolume,
  isHourlyPointDue,
  listExpiredPoints,
  type RestorePoint,
} from "../../../../model/volume/restore-point.ts";
import type { FeatureHost, RestorePointRequest } from "../../../io/feature.ts";
import { DiskBudget, readFreeSpace } from "../../../io/volumes/disk-budget.ts";
import { listVolumeFiles } from "../../../io/volumes/file-list.ts";
import { requireLocalVolume, type VolumeDirectory } from "../../../io/volumes/local-directory.ts";
import { Repository } from "../restic/repository.ts";
import { Restic, type ResticOptions } from "../restic/restic.ts";
import { requireRestic } from "../restic/version.ts";

type HistoryOptions = Pick<FeatureHost, "engine" | "clock"> & Pick<ResticOptions, "secretDirectory" | "environment">;

interface StoredPoint extends RestorePoint {
  readonly captureId: string;
  readonly parts: readonly (RestorePoint["parts"][number] & { readonly directory: string })[];
}

/** The file `points.json`. A restore point exists from the moment that this file lists it. */
interface HistoryIndex {
  readonly points: readonly StoredPoint[];
  /** Set while the repository may contain data that no listed point uses. */
  readonly needsPrune?: true;
}

const indexName = "points.json";
const ownerLabel = "restore-points";

/** restic requires a password. A secret would protect nothing, because the same disk has the standby copy in plaintext. */
export function getHistoryAccess(targetUrl: string): RepositoryAccess {
  return { targetUrl, path: "repository", password: "skein", credentials: {} };
}

/** Stores the restore points on this node, in one Docker volume for each replica. */
export class History {
  readonly #options: HistoryOptions;
  readonly #queue = new KeyedQueue();
  /** The volume of each running restore. A prune would rewrite the files that the restore reads. */
  readonly #readers: string[] = [];

  constructor(options: HistoryOptions) {
    this.#options = options;
  }

  /** Does nothing if the reason is `hourly` and the last point is recent. */
  keep(request: RestorePointRequest, signal: AbortSignal): Promise<void> {
    const volume = getHistoryVolume(request.owner);
    return this.#queue.run(volume, signal, async () => {
      const { reason, capturedAt, captureId, now } = request;
      const existing = await this.#find(volume);
      const index = existing === undefined ? { points: [] } : await readIndex(existing);
      if (reason === "hourly" && !isHourlyPointDue(index.points, capturedAt)) return;
      const last = index.points.at(-1);
      // A refresh that has failed after its restore point was stored is repeated with the same copy.
      if (existing !== undefined && last?.captureId === captureId) {
        const point = { ...last, capturedAt, storedAt: now, ...(reason !== "hourly" && { reason }) };
        return await writeIndex(existing, { ...index, points: index.points.with(-1, point) });
      }
      await requireRestic(this.#options.environment);
      await this.#options.engine.createVolume(volume, { [stagingLabel]: ownerLabel });
      const directory = await this.#require(volume);
      await writeIndex(directory, { ...index, needsPrune: true });
      const point = await this.#store(directory, index.points, request, signal).catch(async (error: unknown) => {
        // The disk may be nearly full. If this fails too, the next `expire` tries again.
        await this.#trim(volume, [], signal).catch(() => undefined);
        throw error;
      });
      await writeIndex(directory, { ...index, points: [...index.points, point] });
      if (!(await this.#trim(volume, [], signal)).some(({ id }) => id === point.id))
        throw new Error("not enough disk space: restore points may use only half of the free space");
    });
  }

  async list(volume: string): Promise<readonly RestorePoint[]> {
    const directory = await this.#find(volume);
    return directory === undefined ? [] : (await readIndex(directory)).points;
  }

  /** Removes the expired points, and the points that no longer fit into the disk budget. */
  expire(volume: string, now: Instant, signal: AbortSignal): Promise<void> {
    return this.#queue.run(volume, signal, async () => {
      if ((await this.#find(volume)) === undefined) return;
      await this.#trim(volume, listExpiredPoints(await this.list(volume), now), signal);
    });
  }

  /** Calls `work` with the volume's directory, and removes no point until `work` has ended. */
  async read<Result>(volume: string, signal: AbortSignal, work: (directory: string) => Promise<Result>) {
    // Only the first reader has to wait for a running prune.
    if (this.#readers.includes(volume)) this.#readers.push(volume);
    else await this.#queue.run(volume, signal, async () => this.#readers.push(volume));
    try {
      return await work(await this.#require(volume));
    } finally {
      this.#readers.splice(this.#readers.indexOf(volume), 1);
    }
  }

  idle(): Promise<void> {
    return this.#queue.idle();
  }

  async #store(
    directory: VolumeDirectory,
    earlier: readonly StoredPoint[],
    { owner, volumes, reason, capturedAt, captureId, now }: RestorePointRequest,
    signal: AbortSignal,
  ): Promise<StoredPoint> {
    const bytes = sum(volumes.map((volume) => volume.bytes));
    const earlierParts = earlier.flatMap((point) => point.parts);
    const parts: StoredPoint["parts"][number][] = [];
    const store = async (repository: Repository, within: AbortSignal): Promise<void> => {
      if (earlier.length === 0 && (await repository.list([])) === undefined) await repository.create();
      for (const { name, directory: source } of volumes) {
        // restic recognizes an unchanged file by its inode, so each buffer of the copy needs its own parent.
        const parent = earlierParts.findLast((part) => part.directory === source)?.snapshotId;
        const backup = { directory: source, tags: [], parent, tolerates: "none", signal: within } as const;
        const { snapshotId } = await repository.retryWhileLocked(() =>
          repository.backUpVolume({ ...backup, onProgress: () => undefined }),
        );
        const path = owner.mounts.find((mount) => mount.name === name)?.path ?? "";
        parts.push({ name, path, snapshotId, directory: source });
      }
    };
    await (await DiskBudget.open(directory)).enforce(signal, (within) =>
      this.#withRepository(directory, within, (repository) => store(repository, within)),
    );
    const { stack, image, isLive } = owner;
    const id = randomBytes(6).toString("hex");
    const description = { ...(stack !== undefined && { stack }), image, ...(isLive === true && { isLive }) };
    return { id, reason, capturedAt, storedAt: now, captureId, bytes, parts, ...description };
  }

  /** Returns the remaining points. The volume is removed with its last point. */
  async #trim(volume: string, expired: readonly RestorePoint[], signal: AbortSignal): Promise<readonly StoredPoint[]> {
    const directory = await this.#require(volume);
    let { points, needsPrune = false } = await readIndex(directory);
    if (this.#readers.includes(volume)) return points;
    for (let surplus = [...expired, ...[findExcessPoint(points) ?? []].flat()]; ; needsPrune = false) {
      points = points.filter(({ id }) => !surplus.some((point) => point.id === id));
      if (points.length === 0) {
        await this.#options.engine.removeVolume(volume);
        return [];
      }
      if (needsPrune || surplus.length > 0) await this.#prune(directory, points, signal);
      const { diskBytes } = await listVolumeFiles(directory, { isLive: false, signal });
      if (diskBytes <= getHistoryBudget(points, diskBytes + (await readFreeSpace(directory)).bytes)) return points;
      surplus = [findLeastUsefulPoint(points) ?? []].flat();
    }
  }

  /** Deletes everything but these points, including the data of interrupted attempts. */
  async #prune(directory: string, points: readonly StoredPoint[], signal: AbortSignal): Promise<void> {
    await writeIndex(directory, { points, needsPrune: true });
    // restic never deletes the file that it was writing when it was stopped, and that file would displace restore points.
    for await (const path of glob("repository/**/*-tmp-*", { cwd: directory })) await rm(join(directory, path));
    const used = points.flatMap(({ parts }) => parts.map(({ snapshotId }) => snapshotId));
    await this.#withRepository(directory, signal, async (repository) => {
      const ids = ((await repository.list([])) ?? []).map(({ id }) => id);
      await repository.forget(ids.filter((id) => !used.some((prefix) => id.startsWith(prefix))));
    });
    await writeIndex(directory, { points });
  }

  async #withRepository(
    directory: string,
    signal: AbortSignal,
    work: (repository: Repository) => Promise<void>,
  ): Promise<void> {
    const options = { ...this.#options, cacheDirectory: join(directory, "cache") };
    const restic = await Restic.open(getHistoryAccess(directory), options);
    try {
      const { clock } = options;
      await work(new Repository({ restic, clock, signal, onLockWait: () => undefined }));
    } finally {
      await restic.close();
    }
  }

  async #find(volume: string): Promise<VolumeDirectory | undefined> {
    return (await this.#options.engine.volume(volume)) === undefined ? undefined : await this.#require(volume);
  }

  async #require(volume: string): Promise<VolumeDirectory> {
    const { directory, labels, users } = await requireLocalVolume(this.#options.engine, volume);
    if (labels[stagingLabel] !== ownerLabel || users.length > 0)
      throw precondition(`volume ${volume} was not created by Skein, or is used by a container`);
    return directory;
  }
}

async function readIndex(directory: string): Promise<HistoryIndex> {
  const text = await ignoreMissingFile(readFile(join(directory, indexName), "utf8"));
  return text === undefined ? { points: [] } : JSON.parse(text);
}

function writeIndex(directory: string, index: HistoryIndex): Promise<void> {
  return replaceFile(join(directory, indexName), JSON.stringify(index));
}
