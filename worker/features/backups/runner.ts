import { randomUUID } from "node:crypto";
import { rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { getErrorMessage } from "../../../base/error.ts";
import { abortable } from "../../../base/io/abortable.ts";
import { CoalescedJob } from "../../../base/io/coalesced-job.ts";
import type { KeyedQueue } from "../../../base/io/keyed-queue.ts";
import { withTimeout } from "../../../base/io/with-timeout.ts";
import type { DirectoryInfo, DirectoryQuery } from "../../../model/backup/directory.ts";
import { backupExportChannel, type ExportRequest } from "../../../model/backup/export.ts";
import type {
  BackupJobItem,
  JobPoll,
  JobReport,
  RestoreJob,
  Snapshot,
  SnapshotQuery,
} from "../../../model/backup/job.ts";
import { jobLeaseMs, longPauseChoices } from "../../../model/backup/job.ts";
import type { RepositoryAccess } from "../../../model/backup/target.ts";
import type { Topics } from "../../../model/node/query.ts";
import {
  backupDirectoryQuery,
  backupFilesQuery,
  backupJobQuery,
  backupListQuery,
  backupStateQuery,
  backupUnlockQuery,
} from "../../../model/parse/node-queries.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { Log } from "../../io/log.ts";
import type { ChannelHandlers } from "../../io/session/channels.ts";
import { createCloseSignal } from "../../io/session/operation-channel.ts";
import { PauseLeases } from "../../io/volumes/pause-leases.ts";
import { requireLastBackup } from "./checks.ts";
import type { BackupHost, JobContext, JobResult } from "./context.ts";
import { exportSnapshot } from "./export.ts";
import { installVolumes } from "./install-job.ts";
import { loadDump } from "./load-job.ts";
import { convertOlderInstall } from "./migration.ts";
import type { FailedHosts } from "./restic/locks.ts";
import { Repository, type RepositoryOptions } from "./restic/repository.ts";
import { Restic, type ResticOptions } from "./restic/restic.ts";
import { removeStagingResources, restoreBackup } from "./restore-job.ts";
import { getScratchName } from "./scratch-container.ts";
import { StateUpload } from "./state-upload.ts";
import { BackupStore } from "./store.ts";
import { backUpDump, backUpState } from "./stream-jobs.ts";
import { createDirectoryId, inspectDirectory, readRepositoryFiles, writeRepositoryFiles } from "./target-directory.ts";
import { backUpVolumes } from "./volumes-job.ts";

export interface BackupRunnerOptions extends BackupHost, Omit<ResticOptions, "cacheDirectory" | "onRetry"> {
  readonly pauseQueue?: KeyedQueue;
  /**
   * The directory on disk that holds restic's cache, the job reports and the list of paused containers. It is created
   * when the first job runs.
   */
  readonly directory: string;
  readonly log: Log;
  /** Calls `work` with access to a repository of restore points. */
  withHistory<Result>(
    history: NonNullable<RestoreJob["history"]>,
    signal: AbortSignal,
    work: (access: RepositoryAccess) => Promise<Result>,
  ): Promise<Result>;
  /** Aborts when skeind stops. */
  readonly signal: AbortSignal;
}

interface ActiveJob {
  readonly runId: string;
  /** The URL of the job's repository. */
  readonly repository: string;
  readonly isInstall: boolean;
  readonly cancellation: AbortController;
  readonly ended: Promise<void>;
  readonly progress: {
    bytes?: number;
    totalBytes?: number | undefined;
    message?: string | undefined;
    isLocked?: boolean;
  };
  /** Stops the job unless a poll refreshes it. Absent if the job takes no repository lock. */
  readonly lease: NodeJS.Timeout | undefined;
  /** From the latest poll. */
  failedHosts: FailedHosts;
}

interface RepositoryUse
  extends Pick<RepositoryOptions, "signal">,
    Partial<Pick<RepositoryOptions, "onLockWait" | "getFailedHosts">>,
    Pick<ResticOptions, "onRetry"> {
  /**
   * The name of a temporary cache that replaces the node's cache. `--no-cache` would also read everything from the
   * target, but needs a separate request for each directory in the backup.
   */
  readonly emptyCache?: string | undefined;
}

const temporaryCaches = "temporary-caches";
const listTimeoutMs = 45_000;
const maxDirectoryReads = 64;
const maxErrorLength = 3_000;

/** Runs the backup jobs that the leader assigns to this node. See model/backup/job.ts for the protocol. */
export class BackupRunner {
  readonly topics: Topics = {
    ...backupJobQuery.handle((poll) => this.#poll(poll)),
    ...backupListQuery.handle((query) => this.#list(query)),
    ...backupUnlockQuery.handle((access) => this.#removeStaleLocks(access)),
    ...backupDirectoryQuery.handle((query) => this.#readDirectory(query, (url) => this.#inspectNewTarget(url))),
    ...backupFilesQuery.handle((query) => this.#readDirectory(query, () => readRepositoryFiles(query))),
    ...backupStateQuery.handle(async (chunk) => this.#getUpload(chunk.id).add(chunk)),
  };
  readonly channelHandlers: ChannelHandlers = {
    [backupExportChannel]: async ({ body, isFromManager }, stream, sessionSignal) => {
      if (!isFromManager) throw new SkeinError("FORBIDDEN", { reason: "only a manager may export a backup" });
      const request = body as ExportRequest; // The cast is safe because a manager has sent the request.
      const signal = AbortSignal.any([sessionSignal, createCloseSignal(stream)]);
      const { source } = request;
      const read = (access: RepositoryAccess, emptyCache?: string): Promise<void> =>
        this.#withRepository(access, { signal, emptyCache }, (opened) =>
          exportSnapshot(request, opened, stream, signal),
        );
      if ("targetUrl" in source) await read(source);
      else
        await this.#options.withHistory({ ...source, isLocal: true }, signal, (access) => read(access, randomUUID()));
    },
  };
  readonly #options: BackupRunnerOptions;
  readonly #store: BackupStore;
  readonly #leases: PauseLeases;
  readonly #activeJobs = new Map<string, ActiveJob>();
  readonly #uploads = new Map<string, StateUpload>();
  readonly #directoryReads = new Map<string, { last: Promise<unknown>; pending: number }>();
  readonly #cleanupJob = new CoalescedJob(() => this.#removeLeftovers());
  /**
   * The jobs that are assigned to this node, or undefined until a leader has sent the complete assignments. While the
   * value is undefined, no job is treated as canceled.
   */
  #items: ReadonlyMap<string, BackupJobItem> | undefined;
  #itemsChanged = Promise.withResolvers<void>();

  constructor(options: BackupRunnerOptions) {
    this.#options = options;
    this.#store = new BackupStore(options.directory);
    this.#leases = new PauseLeases(options.engine, this.#store, {
      purpose: "backup",
      limitHint: longPauseChoices,
      queue: options.pauseQueue,
    });
  }

  /** Call this before any task starts. */
  async recover(): Promise<void> {
    try {
      await rm(this.#options.secretDirectory, { recursive: true, force: true });
      await this.#store.load();
      await this.#adoptOlderInstalls();
      await rm(join(this.#options.directory, temporaryCaches), { recursive: true, force: true });
    } catch (error) {
      this.#options.log("error", "failed to resume backup jobs", { reason: getErrorMessage(error) });
    }
  }

  /**
   * The task IDs of the temporary containers that restores use. Each container's secrets and configs are stored under
   * its task ID.
   */
  get scratchTaskIds(): readonly string[] {
    return [...this.#store.staging.keys()].map(getScratchName);
  }

  /** Whether the volume is part of a restore that the installer has yet to take over. */
  isRestoringVolume(volume: string): boolean {
    const swaps = [...this.#store.installs.values()].flatMap((record) => record.swaps);
    return swaps.some(({ current }) => basename(dirname(current)) === volume);
  }

  async #adoptOlderInstalls(): Promise<void> {
    const { installer, signal } = this.#options;
    for (const [id, record] of this.#store.installs) {
      if (!installer.isUnfinished(id)) await installer.adopt(id, await convertOlderInstall(record, signal));
      this.#store.installs.delete(id);
      await this.#store.save();
    }
  }

  /** Sets the jobs that are assigned to this node, and cancels any running job that is no longer assigned. */
  update(items: readonly BackupJobItem[]): void {
    const before = this.#items;
    this.#items = new Map(items.map((item) => [item.id, item]));
    for (const id of before?.keys() ?? []) if (!this.#items.has(id)) this.#uploads.delete(id);
    for (const [id, { cancellation }] of this.#activeJobs)
      if (!this.#items.has(id)) cancellation.abort(new Error("the job was canceled"));
    this.#itemsChanged.resolve();
    this.#itemsChanged = Promise.withResolvers();
    this.cleanUp();
  }

  /**
   * Cleans up after jobs that are no longer running, by unpausing their containers and removing their staging volumes.
   * The worker calls this periodically.
   */
  cleanUp(): void {
    if (this.#store.isEmpty || this.#options.signal.aborted) return;
    this.#cleanupJob.request().catch((error: unknown) => {
      this.#options.log("warn", "failed to clean up after a backup job", { reason: getErrorMessage(error) });
    });
  }

  /** Resolves when no job is running. */
  async idle(): Promise<void> {
    await Promise.all([...this.#activeJobs.values()].map(({ ended }) => ended));
    await this.#cleanupJob.idle();
  }

  /** Removes the staging volumes, the reports and restic's cache. Call this after the worker has stopped. */
  async remove(): Promise<void> {
    this.#items = new Map();
    await this.#cleanupJob.request();
    await rm(this.#options.directory, { recursive: true, force: true });
  }

  async #poll({ id, repository, waitMs, ...failedHosts }: JobPoll): Promise<JobReport> {
    const jobCompletion = withTimeout(waitMs, this.#options.signal, async (signal) => {
      while (this.#items?.has(id) !== true) await abortable(this.#itemsChanged.promise, signal);
      const item = this.#items.get(id);
      if (item === undefined || this.#store.reports.has(id) || this.#options.signal.aborted) return;
      const job = this.#activeJobs.get(id) ?? this.#start(item, repository, waitMs);
      job.failedHosts = failedHosts;
      job.lease?.refresh();
      await abortable(job.ended, signal);
    });
    await jobCompletion.catch(() => undefined); // On a timeout, respond with the job's current progress.
    const { bytes, totalBytes, message, isLocked } = this.#activeJobs.get(id)?.progress ?? {};
    return (
      this.#store.reports.get(id) ?? {
        state: "running",
        ...(bytes !== undefined && { bytes }),
        ...(totalBytes !== undefined && { totalBytes }),
        ...(message !== undefined && { message }),
        ...(isLocked === true && { isLocked }),
      }
    );
  }

  #start(item: BackupJobItem, access: RepositoryAccess, pollMs: number): ActiveJob {
    const { id, runId } = item;
    const { log } = this.#options;
    const cancellation = new AbortController();
    const signal = AbortSignal.any([cancellation.signal, this.#options.signal]);
    const progress: ActiveJob["progress"] = {};
    // Wait for canceled jobs to finish first, because they may still hold a repository lock or a staging volume. Jobs
    // on other repositories are excluded, so that a process that hangs on one file server does not block all backups.
    // A canceled `install` job keeps running, and holds no lock.
    const repository = `${access.targetUrl}/${access.path}`;
    const canceledJobs = [...this.#activeJobs.values()].filter(
      (job) =>
        job.cancellation.signal.aborted && !job.isInstall && (job.repository === repository || job.runId === runId),
    );
    const finish = async (): Promise<void> => {
      try {
        await Promise.all(canceledJobs.map(({ ended }) => ended));
        this.#store.reports.set(id, { state: "complete", ...(await this.#run(item, access, progress, signal)) });
      } catch (error) {
        // Record no result for an aborted job. If skeind is stopping, the job runs again after the restart.
        if (signal.aborted) return;
        const reason = getErrorMessage(error).slice(0, maxErrorLength);
        this.#store.reports.set(id, { state: "failed", error: reason });
        // Do not log the reason, because it can contain the output of the user's command.
        log("warn", "backup job failed", { run: runId, job: item.job.kind });
      }
      await this.#store.save().catch((error: unknown) => {
        log("error", "failed to save the result of a backup job", { reason: getErrorMessage(error) });
      });
    };
    // The leader removes this node's locks after the lease, so a disconnected node must not keep writing.
    const expire = (): void => cancellation.abort(new Error("no leader has polled the job"));
    const takesLock = !["restore", "load", "install"].includes(item.job.kind);
    const lease = takesLock ? setTimeout(expire, pollMs + jobLeaseMs) : undefined;
    const ended = finish().finally(() => {
      clearTimeout(lease);
      this.#activeJobs.delete(id);
      if (this.#store.reports.has(id) || this.#items?.has(id) !== true) this.#uploads.delete(id);
      this.cleanUp();
    });
    const isInstall = item.job.kind === "install";
    const job = { runId, repository, isInstall, cancellation, ended, progress, lease, failedHosts: {} };
    this.#activeJobs.set(id, job);
    return job;
  }

  async #run(
    item: BackupJobItem,
    access: RepositoryAccess,
    progress: ActiveJob["progress"],
    signal: AbortSignal,
  ): Promise<JobResult> {
    const { id, job } = item;
    const onWait = (reason: string | undefined): void => {
      progress.message = reason === undefined ? undefined : `waiting: ${reason}`;
    };
    const onProgress = (bytes: number, totalBytes: number | undefined): void => {
      Object.assign(progress, { bytes, totalBytes });
    };
    const context: JobContext = {
      ...this.#options,
      store: this.#store,
      leases: this.#leases,
      signal,
      onProgress,
      onMessage: (message) => Object.assign(progress, { message }),
      inspectDirectory: (url) => this.#inspectDirectory(url),
    };
    // After the leader has stopped waiting for an `install` job, it may assign other jobs for the same volumes.
    if (job.kind === "install") await this.#adoptOlderInstalls();
    const { installer } = context;
    const usesVolumes = job.kind === "volumes" || (job.kind === "install" && !installer.isUnfinished(id));
    const busyVolume = usesVolumes ? job.volumes.find(({ name }) => installer.isLocked(name)) : undefined;
    if (busyVolume !== undefined)
      throw new Error(`volume ${busyVolume.name} is still being restored: retry when its task has started`);
    if (job.kind === "install") return await installVolumes(id, job, context, { onWait, signal: this.#options.signal });
    const isCheck = job.kind === "restore" ? job.verifies !== undefined : job.kind === "commit" && job.readsBack;
    const emptyCache = isCheck ? id : undefined;
    const use: RepositoryUse = {
      signal,
      emptyCache,
      onRetry: onWait,
      onLockWait: (reason) => {
        progress.isLocked = reason !== undefined;
        onWait(reason);
      },
      getFailedHosts: () => this.#activeJobs.get(id)?.failedHosts,
    };
    if (job.kind === "restore" && job.history !== undefined)
      return await this.#options.withHistory(job.history, signal, (history) =>
        this.#withRepository(history, { ...use, emptyCache: id }, (opened) =>
          restoreBackup(item, job, opened, context),
        ),
      );
    return await this.#withRepository(access, use, async (repository) => {
      switch (job.kind) {
        case "volumes":
          return await backUpVolumes(job, repository, context);
        case "dump":
          return await backUpDump(job, repository, context);
        case "state":
          return await backUpState(job, await this.#getUpload(id).read(signal), repository, context);
        case "restore": {
          const result = await restoreBackup(item, job, repository, context);
          if (job.verifies === undefined) return result;
          await requireLastBackup(job.verifies.lastBackup, repository);
          return result;
        }
        case "load":
          return await loadDump(item.runId, job, repository, context);
        case "commit": {
          if (job.readsBack === true) await repository.readBack(job.snapshotIds);
          else await repository.checkIndex();
          await repository.commit(job.snapshotIds);
          return job.checksRepository === true ? { isIntact: await repository.check() } : {};
        }
        case "forget":
          await repository.forget(job.snapshotIds);
          return {};
        default:
          throw new Error("this node does not support the job: upgrade Skein on the node");
      }
    });
  }

  async #list({ repository, tags, files }: SnapshotQuery): Promise<{ readonly snapshots: readonly Snapshot[] }> {
    const copy = join(this.#options.directory, temporaryCaches, randomUUID());
    try {
      if (files !== undefined) await writeRepositoryFiles(join(copy, repository.path), files);
      const access = files === undefined ? repository : { ...repository, targetUrl: copy };
      const use = { emptyCache: files && randomUUID() };
      const snapshots = await withTimeout(listTimeoutMs, this.#options.signal, (signal) =>
        this.#withRepository(access, { ...use, signal }, (opened) => opened.list(tags)),
      );
      return { snapshots: (snapshots ?? []).map(({ id, tags }) => ({ id, tags })) };
    } finally {
      await rm(copy, { recursive: true, force: true });
    }
  }

  async #removeStaleLocks(access: RepositoryAccess): Promise<void> {
    await withTimeout(listTimeoutMs, this.#options.signal, (signal) =>
      this.#withRepository(access, { signal }, (repository) => repository.removeStaleLocks()),
    );
  }

  /** Reads each target in one thread at a time. A read from a hung file server blocks one of Node's few I/O threads. */
  async #readDirectory<Reply>({ targetUrl }: DirectoryQuery, read: (url: string) => Promise<Reply>): Promise<Reply> {
    const reads = this.#directoryReads.get(targetUrl) ?? { last: Promise.resolve(), pending: 0 };
    if (reads.pending >= maxDirectoryReads) throw new Error(`${targetUrl} does not respond`);
    this.#directoryReads.set(targetUrl, reads);
    reads.pending += 1;
    const reply = reads.last.then(() => read(targetUrl));
    reads.last = reply.catch(() => undefined); // The caller receives the error.
    try {
      return await reply;
    } finally {
      reads.pending -= 1;
      if (reads.pending === 0) this.#directoryReads.delete(targetUrl);
    }
  }

  async #inspectNewTarget(url: string): Promise<DirectoryInfo> {
    // Leave a directory without a mount empty, because it may be the mount point of a share.
    if ((await this.#inspectDirectory(url)).mountPoint !== undefined) await createDirectoryId(url);
    return await this.#inspectDirectory(url);
  }

  async #inspectDirectory(url: string): Promise<DirectoryInfo> {
    const { engine, directory } = this.#options;
    return await inspectDirectory(url, [dirname(directory), join((await engine.info()).directory, "volumes")]);
  }

  async #withRepository<Result>(
    access: RepositoryAccess,
    { emptyCache, signal, onRetry = () => undefined, onLockWait = () => undefined, getFailedHosts }: RepositoryUse,
    work: (repository: Repository) => Promise<Result>,
  ): Promise<Result> {
    const { directory, clock } = this.#options;
    const cacheDirectory =
      emptyCache === undefined ? join(directory, "cache") : join(directory, temporaryCaches, emptyCache);
    const restic = await Restic.open(access, { ...this.#options, cacheDirectory, onRetry });
    try {
      return await work(new Repository({ restic, clock, signal, onLockWait, getFailedHosts }));
    } finally {
      await restic.close();
      if (emptyCache !== undefined) await rm(cacheDirectory, { recursive: true, force: true });
    }
  }

  #getUpload(id: string): StateUpload {
    const upload = this.#uploads.get(id) ?? new StateUpload();
    this.#uploads.set(id, upload);
    return upload;
  }

  async #removeLeftovers(): Promise<void> {
    const { reports, staging } = this.#store;
    let hasChanged = await this.#leases.unpauseAbandonedContainers();
    const isNeeded = (id: string): boolean =>
      this.#items === undefined || this.#items.has(id) || this.#activeJobs.has(id);
    for (const id of reports.keys()) if (!isNeeded(id)) hasChanged = reports.delete(id);
    if (this.#store.installs.size > 0) await this.#adoptOlderInstalls();
    for (const runId of staging.keys()) {
      const jobs = [...(this.#items?.values() ?? []), ...this.#activeJobs.values()];
      if (this.#items === undefined || jobs.some((job) => job.runId === runId)) continue;
      if (staging.get(runId)?.some((name) => this.#options.installer.isLocked(name))) continue;
      await removeStagingResources(this.#options, this.#store, runId);
      hasChanged = true;
    }
    if (hasChanged) await this.#store.save();
  }
}
