import { lstat } from "node:fs/promises";
import { basename, dirname, resolve } from "node:path";
import { Writable } from "node:stream";
import type { Clock, Instant } from "../../../../base/clock.ts";
import { wait } from "../../../../base/io/wait.ts";
import { completeTag, isOutOfSpace, type Snapshot } from "../../../../model/backup/job.ts";
import type { VolumeDirectory } from "../../../io/volumes/local-directory.ts";
import { type FailedHosts, removeStaleLocks } from "./locks.ts";
import {
  isLocked,
  isMissingRepository,
  isWrongPassword,
  MissingFileError,
  ResticError,
  type ResticMessage,
} from "./output.ts";
import type { ChunkWriter } from "./process.ts";
import type { Restic, ResticCommand } from "./restic.ts";
import { createReserve, releaseReserve } from "./space-reserve.ts";

export interface StoredSnapshot extends Snapshot {
  readonly time: Instant;
  readonly paths: readonly string[];
  /** The ID that the snapshot had before its tags were changed. */
  readonly original?: string;
}

export interface BackupResult {
  readonly snapshotId: string;
  readonly bytes: number;
  readonly addedBytes: number;
}

export type ProgressCallback = (bytes: number, totalBytes: number | undefined) => void;

export interface VolumeBackup {
  readonly directory: VolumeDirectory;
  readonly tags: readonly string[];
  /**
   * The parent snapshot. restic skips files whose metadata is unchanged since that snapshot. Without a parent, restic
   * reads all files.
   */
  readonly parent: string | undefined;
  /** Specifies which files may be unreadable without causing the backup to fail. */
  readonly tolerates: "none" | "deleted" | "all";
  readonly onProgress: ProgressCallback;
  readonly signal: AbortSignal;
}

export interface RepositoryOptions {
  readonly restic: Restic;
  readonly clock: Pick<Clock, "now">;
  readonly signal: AbortSignal;
  /**
   * Called when a command starts or stops waiting for a repository lock. The argument is the reason for waiting, or
   * undefined when the wait is over.
   */
  onLockWait(reason: string | undefined): void;
  /** The result can change during a wait. */
  getFailedHosts?: (() => FailedHosts | undefined) | undefined;
}

/** restic exits with this code if it stored a snapshot but could not read some of the files. */
const incompleteExitCode = 3;
const lockRetryMs = 10_000;
/**
 * Use a fixed host name, because restic's retention policies group snapshots by host. The name must stay the same when
 * a volume moves to another node.
 */
const hostFlag = "--host=skein";

/** The operations on one restic repository. Read-only operations take no lock, so they work without write access. */
export class Repository {
  readonly #options: RepositoryOptions;

  constructor(options: RepositoryOptions) {
    this.#options = options;
  }

  /**
   * Returns the snapshots that have all of the given tags, oldest first. Returns undefined if the repository does not
   * exist.
   */
  async list(tags: readonly string[]): Promise<readonly StoredSnapshot[] | undefined> {
    const filter = tags.length === 0 ? [] : [`--tag=${tags.join(",")}`];
    try {
      const text = await this.#readSnapshots(filter);
      const json = text.split("\n").find((line) => /^(\[|null)/.test(line)) ?? "";
      const listedSnapshots = JSON.parse(json) as
        | readonly (Omit<StoredSnapshot, "time"> & { readonly time: string })[]
        | null;
      return (listedSnapshots ?? [])
        .map((snapshot) => ({ ...snapshot, tags: snapshot.tags ?? [], time: Date.parse(snapshot.time) }))
        .sort((left, right) => left.time - right.time);
    } catch (error) {
      if (isMissingRepository(error)) return undefined;
      throw error;
    }
  }

  get location(): Restic["location"] {
    return this.#options.restic.location;
  }

  async create(): Promise<void> {
    await this.#run(["init"]);
    // The repository also works with restic's own key, so a target that rejects the replacement only costs time.
    await this.#replaceKey().catch(() => this.#options.signal.throwIfAborted());
  }

  /** restic refuses to remove the key that it has opened, so the old key is removed only if the new key works. */
  async #replaceKey(): Promise<void> {
    const id = await this.#options.restic.addFastKey(this.#options.signal);
    const ids = (await this.#run(["list", "keys", "--no-lock", `--key-hint=${id}`])).match(/^[0-9a-f]{64}$/gm) ?? [];
    for (const other of ids) if (other !== id) await this.#run(["key", "remove", other, `--key-hint=${id}`]);
  }

  /** Whether the target has a repository at that path. This check does not need that repository's password. */
  async hasSibling(path: string): Promise<boolean> {
    try {
      await this.#run(["cat", "config", "--no-lock", "--no-cache", `--repo=${this.location.targetUrl}/${path}`]);
    } catch (error) {
      if (isMissingRepository(error)) return false;
      if (!isWrongPassword(error)) throw new Error("failed to read the other repositories in the target");
    }
    return true;
  }

  /**
   * Backs up a volume. The snapshot includes the mount point directory itself, so that restic stores its owner, mode
   * and extended attributes. This method does not wait for a repository lock, because the task may be paused.
   */
  async backUpVolume({ directory, tags, parent, tolerates, onProgress, signal }: VolumeBackup): Promise<BackupResult> {
    const startedAt = this.#options.clock.now();
    // restic's mount namespace already hides the mounts inside the volume. --one-file-system compares device numbers, so
    // it would also skip all files on overlayfs, and btrfs subvolumes, without an error.
    const args = [parent === undefined ? "--force" : `--parent=${parent}`, "--", basename(directory)];
    return await this.#backUp({ args, volume: directory, signal }, tags, onProgress, async (errors) => {
      if (tolerates !== "deleted") return tolerates === "all";
      for (const error of errors) if (!(await isDeletedFileError(error, dirname(directory), startedAt))) return false;
      return errors.length > 0;
    });
  }

  /**
   * Backs up a stream as a single file. A snapshot is stored only if `produce` resolves. `produce` is called again if
   * the backup is retried.
   */
  backUpStream(
    {
      fileName,
      tags,
      onProgress,
    }: { readonly fileName: string; readonly tags: readonly string[]; readonly onProgress: ProgressCallback },
    produce: (write: ChunkWriter, signal: AbortSignal) => Promise<void>,
  ): Promise<BackupResult> {
    const command = { args: ["--stdin", `--stdin-filename=${fileName}`], input: produce, signal: this.#options.signal };
    return this.retryWhileLocked(() =>
      this.#backUp(
        command,
        tags,
        (bytes) => onProgress(bytes, undefined),
        async () => false,
      ),
    );
  }

  /** Throws unless all data of the uncommitted snapshots can be read. A snapshot may reuse damaged data. */
  async readBack(ids: readonly string[]): Promise<void> {
    // A committed snapshot has a new ID, so a repeated job skips it.
    for (const { id } of (await this.list([])) ?? []) {
      if (!ids.some((prefix) => id.startsWith(prefix))) continue;
      await this.dump(id, "", discardOutput(), this.#options.signal);
    }
  }

  /** Throws if an index file on the target is damaged. The cache hides this from a backup, but every restore would fail. */
  async checkIndex(): Promise<void> {
    const { restic, signal } = this.#options;
    const args = ["list", "blobs", "--no-cache"];
    try {
      await restic.run({ args: [...args, "--no-lock"], output: discardOutput(), mayBeDeleted: () => true, signal });
    } catch (error) {
      if (!(error instanceof MissingFileError)) throw error;
      // A prune is replacing the index files. Only this case is worth the 200 ms that restic waits for any lock.
      await this.retryWhileLocked(() => restic.run({ args, output: discardOutput(), signal }));
    }
  }

  /** Reads all data of the repository. Returns false if any of it is damaged or cannot be read. */
  async check(): Promise<boolean> {
    try {
      await this.#run(["check", "--read-data", "--no-lock", "--with-cache"]);
      return true;
    } catch (error) {
      if (error instanceof ResticError) return false;
      throw error;
    }
  }

  async commit(ids: readonly string[]): Promise<void> {
    // Without snapshot IDs, `restic tag` would tag every snapshot in the repository.
    if (ids.length === 0) throw new Error("the backup has no snapshots");
    await this.retryWhileLocked(() => this.#run(["tag", `--add=${completeTag}`, ...ids.map(requireValidSnapshotId)]));
    // Verify the result, because `restic tag` ignores IDs that do not exist.
    const completeSnapshots = (await this.list([completeTag])) ?? [];
    const missingId = ids.find(
      (id) => !completeSnapshots.some((one) => one.id.startsWith(id) || one.original?.startsWith(id)),
    );
    if (missingId !== undefined) throw new Error(`snapshot ${missingId} is missing from the repository`);
    await createReserve(this.location);
  }

  /** Removes the snapshots, and all data that no snapshot uses. */
  async forget(ids: readonly string[]): Promise<void> {
    const snapshotIds = ids.map(requireValidSnapshotId);
    const run = (...args: readonly string[]): Promise<string> => this.retryWhileLocked(() => this.#run(args));
    try {
      await (ids.length === 0 ? run("prune") : run("forget", "--prune", ...snapshotIds));
    } catch (error) {
      if (!(error instanceof ResticError && isOutOfSpace(error.message))) throw error;
      // A normal prune copies the data that is still used before it deletes a file. First delete only the files that
      // are entirely unused, which needs space only for the lock and the new index.
      await releaseReserve(this.location);
      if (ids.length > 0) await run("forget", ...snapshotIds);
      await run("prune", "--max-repack-size=0");
      await run("prune");
    }
    await createReserve(this.location);
  }

  /** Whether `restore` leaves holes in sparse files, which then need less disk space than their size. */
  get keepsFilesSparse(): boolean {
    return this.#options.restic.minorVersion >= 15;
  }

  /** Returns the size of a snapshot: as files (`restore-size`), or deduplicated and compressed (`raw-data`). */
  async measure(id: string, mode: "restore-size" | "raw-data"): Promise<{ bytes: number; files: number }> {
    const args = ["stats", "--json", "--no-lock", "--no-cache", `--mode=${mode}`, requireValidSnapshotId(id)];
    const json = (await this.#run(args)).split("\n").find((line) => line.startsWith("{")) ?? "{}";
    const stats = JSON.parse(json) as { readonly total_size?: number; readonly total_file_count?: number };
    return { bytes: stats.total_size ?? 0, files: stats.total_file_count ?? 0 };
  }

  /** Restores the snapshot's files into a volume's mount point. */
  async restore(
    id: string,
    directory: VolumeDirectory,
    onProgress: ProgressCallback,
    signal = this.#options.signal,
  ): Promise<void> {
    const sparseFlags = this.keepsFilesSparse ? ["--sparse"] : [];
    await this.#options.restic.run({
      args: ["restore", "--json", "--no-lock", ...sparseFlags, `--target=${directory}`, requireValidSnapshotId(id)],
      volume: directory,
      onMessage: ({ bytes_restored: bytes, total_bytes: total }) => bytes === undefined || onProgress(bytes, total),
      signal,
    });
  }

  /** Writes one file of a snapshot to `output`, and ends `output` only if the file was read completely. */
  async dump(id: string, fileName: string, output: Writable, signal: AbortSignal): Promise<void> {
    await this.#options.restic.run({
      args: ["dump", "--no-lock", requireValidSnapshotId(id), `/${fileName}`],
      output,
      signal,
    });
  }

  /** Returns the description of a valid lock, if there is one. Nothing is removed in that case. */
  removeStaleLocks(): Promise<string | undefined> {
    const { restic, clock, signal, getFailedHosts } = this.#options;
    return removeStaleLocks(restic, { now: clock.now(), ...getFailedHosts?.(), signal });
  }

  /** Runs `work`, and retries for as long as it fails because the repository is locked. */
  async retryWhileLocked<Result>(work: () => Promise<Result>): Promise<Result> {
    const { signal, onLockWait } = this.#options;
    for (let attempt = 0; ; attempt += 1) {
      try {
        return await work();
      } catch (error) {
        if (!isLocked(error)) throw error;
      }
      let lockHolder = await this.removeStaleLocks();
      if (lockHolder === undefined && attempt === 0) continue;
      // Keep the reason until the lock is gone, because the leader adds it to errors about this run.
      do {
        onLockWait(lockHolder ?? "the repository is locked");
        await wait(lockRetryMs, signal);
        lockHolder = await this.removeStaleLocks();
      } while (lockHolder !== undefined);
      onLockWait(undefined);
    }
  }

  /**
   * A listing takes no lock, so a prune or a commit can delete a snapshot file that restic is about to read. The listing
   * then starts over. If the same file is listed again, it was not deleted, and restic's own retries apply.
   */
  async #readSnapshots(filter: readonly string[], missingFiles: readonly string[] = []): Promise<string> {
    try {
      return await this.#options.restic.run({
        args: ["snapshots", "--json", "--no-lock", ...filter],
        mayBeDeleted: (file) => file.startsWith("snapshot/") && !missingFiles.includes(file),
        signal: this.#options.signal,
      });
    } catch (error) {
      if (!(error instanceof MissingFileError)) throw error;
      return await this.#readSnapshots(filter, [...missingFiles, error.file]);
    }
  }

  async #backUp(
    command: ResticCommand,
    tags: readonly string[],
    onProgress: ProgressCallback,
    areTolerated: (errors: readonly ResticMessage[]) => Promise<boolean>,
  ): Promise<BackupResult> {
    let summary: ResticMessage | undefined;
    const errors: ResticMessage[] = [];
    try {
      await this.#options.restic.run({
        ...command,
        args: ["backup", "--json", hostFlag, ...tags.map((tag) => `--tag=${tag}`), ...command.args],
        onMessage: (message) => {
          if (message.message_type === "summary") summary = message;
          if (message.message_type === "error") errors.push(message);
          if (message.message_type === "status") onProgress(message.bytes_done ?? 0, message.total_bytes);
        },
      });
    } catch (error) {
      const isIncomplete = error instanceof ResticError && error.exitCode === incompleteExitCode;
      if (!isIncomplete || !(await areTolerated(errors))) throw error;
    }
    const { snapshot_id: snapshotId, total_bytes_processed: bytes = 0, data_added: addedBytes = 0 } = summary ?? {};
    if (snapshotId === undefined) throw new Error("restic backup did not report a snapshot");
    onProgress(bytes, bytes);
    return { snapshotId, bytes, addedBytes };
  }

  #run(args: readonly string[]): Promise<string> {
    return this.#options.restic.run({ args, signal: this.#options.signal });
  }
}

function discardOutput(): Writable {
  return new Writable({ write: (_chunk, _encoding, done) => done() });
}

function requireValidSnapshotId(id: string): string {
  if (!/^[0-9a-f]{8,64}$/.test(id)) throw new Error(`invalid snapshot ID ${JSON.stringify(id)}`);
  return id;
}

/** Returns true if restic could not read a file because the application deleted it during the backup. */
async function isDeletedFileError({ item, error }: ResticMessage, cwd: string, startedAt: Instant): Promise<boolean> {
  if (error?.message !== undefined) return error.message.includes("no such file or directory");
  if (typeof error?.Err === "number") return error.Err === 2;
  // restic 0.14 omits the cause of most errors, so check whether the file is now missing or was recreated.
  if (item === undefined) return false;
  return await lstat(resolve(cwd, item)).then(
    ({ birthtimeMs }) => birthtimeMs >= startedAt,
    ({ code }: NodeJS.ErrnoException) => code === "ENOENT",
  );
}
