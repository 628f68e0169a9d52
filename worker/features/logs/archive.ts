import { mkdir, readdir, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import type { Clock, Instant, MonotonicTime } from "../../../base/clock.ts";
import { getErrorMessage, hasErrorCode } from "../../../base/error.ts";
import { ignoreMissingFile } from "../../../base/io/missing-file.ts";
import { replaceFile } from "../../../base/io/replace-file.ts";
import {
  type ArchivedLog,
  type ArchiveFilter,
  logArchiveLimits,
  matchesArchiveFilter,
} from "../../../model/logs/archive.ts";
import type { NodeId, TaskId } from "../../../model/shared/id.ts";
import { parseSince, parseTimestampNanos } from "../../../model/shared/log-position.ts";
import type { Engine } from "../../engine/engine.ts";
import { Semaphore } from "../../io/executor/semaphore.ts";
import { getDiskSpace, isFull } from "../../io/host/disk-space.ts";
import type { Log } from "../../io/log.ts";
import { filterLog, type LogOpener } from "../../io/logs/search.ts";
import { LogEnd, readHeader, readLines } from "./archive-file.ts";
import { type StoredArchive, selectEvictions } from "./eviction.ts";

export interface LogArchiveOptions {
  readonly directory: string;
  readonly nodeId: NodeId;
  readonly engine: Pick<Engine, "logs">;
  readonly clock: Clock;
  readonly log: Log;
  readonly signal: AbortSignal;
  /** Returns the size limit of all archives in bytes, or undefined until the node has assignments. */
  readonly getBudget: () => number | undefined;
  readonly getPreviewIds?: () => readonly string[] | undefined;
  readonly spaceOf?: typeof getDiskSpace;
}

export type RemovedTask = Omit<ArchivedLog, "from" | "to">;

/** Includes the time in the queue. */
const fullReadTimeoutMs = 5_000;
/** If the full read times out, its newest lines are missing. A short read then gets those lines. */
const shortRead = { lines: 1_000, timeoutMs: 3_000 } as const;
/** A disk that is 90% full still takes archives if it has this much free space. */
const ampleFreeBytes = 2 * 2 ** 30;
/** Expired logs stay for this long after a boot or a jump, so that NTP can first correct a clock that is ahead. */
const steadyClockMs = 3_600_000;
const clockToleranceMs = 600_000;

/** Keeps the end of each removed task's log on this node's disk. */
export class LogArchive {
  readonly #options: LogArchiveOptions;
  /** Each write holds one archive in memory. */
  readonly #writers = new Semaphore(2);
  readonly #pendingWrites = new Set<Promise<void>>();
  #steadyClock: { readonly since: MonotonicTime; readonly offset: number } | undefined;
  #index: Promise<Map<TaskId, StoredArchive>> | undefined;

  constructor(options: LogArchiveOptions) {
    this.#options = options;
  }

  /** Never rejects, because the container must be removed even if its log is lost. */
  async add(task: RemovedTask, containerId: string): Promise<void> {
    const { log, signal, getBudget } = this.#options;
    if (getBudget() === 0) return;
    const deadline = AbortSignal.timeout(fullReadTimeoutMs);
    const write = this.#writers
      .run(() => this.#write(task, containerId, deadline))
      .catch((error: unknown) => {
        if (signal.aborted) return;
        const reason = getErrorMessage(error);
        // Some log drivers cannot be read at all.
        const level = reason.includes("does not support reading") ? "debug" : "warn";
        log(level, "failed to archive the log of a removed task", { task: task.taskId, reason });
      });
    this.#pendingWrites.add(write);
    await write;
    this.#pendingWrites.delete(write);
  }

  /** Waits for the archives that are being written, so that a task is listed as soon as it has been removed. */
  async list(filter: ArchiveFilter): Promise<readonly ArchivedLog[]> {
    await Promise.all(this.#pendingWrites);
    return [...(await this.#getIndex()).values()].filter((archive) => matchesArchiveFilter(archive, filter));
  }

  async open(taskId: TaskId): Promise<LogOpener | undefined> {
    // A broken archive directory must not hide the logs of containers. `list` reports the error.
    const index = await this.#getIndex().catch(() => undefined);
    if (index?.has(taskId) !== true) return undefined;
    const path = this.#getPath(taskId);
    const readAll: LogOpener = async function* (request, signal) {
      if (Number(request.tail) === 0) return;
      const since = parseSince(request.since);
      try {
        for await (const lines of readLines(path, signal))
          yield lines.filter(
            (line) => request[line.stream] && (since === 0n || parseTimestampNanos(line.timestamp) >= since),
          );
      } catch (error) {
        // An archive that was evicted after the lookup is empty, as it would be for a later request.
        if (!hasErrorCode(error, "ENOENT") || index.has(taskId)) throw error;
      }
    };
    const readTail = filterLog(readAll, () => true);
    return (request, signal) => (request.tail === "all" ? readAll : readTail)(request, signal);
  }

  /** Deletes the archives that have expired, belong to a removed preview, or exceed the budget. */
  async prune(): Promise<void> {
    const index = await this.#getIndex();
    const budget = this.#options.getBudget();
    if (budget === undefined) return;
    const previewIds = this.#options.getPreviewIds?.();
    const evicted = selectEvictions([...index.values()], { budget, now: this.#getExpiryTime(), previewIds });
    for (const { taskId } of evicted) index.delete(taskId);
    for (const { taskId } of evicted) await rm(this.#getPath(taskId), { force: true });
  }

  /** A node that has just booted cannot verify its clock, so archives expire only while the clock has been steady. */
  #getExpiryTime(): Instant {
    const [now, at] = [this.#options.clock.now(), this.#options.clock.monotonic()];
    if (this.#steadyClock === undefined || Math.abs(now - at - this.#steadyClock.offset) > clockToleranceMs)
      this.#steadyClock = { since: at, offset: now - at };
    return at - this.#steadyClock.since >= steadyClockMs ? now : 0;
  }

  async #write(task: RemovedTask, containerId: string, deadline: AbortSignal): Promise<void> {
    const { directory, nodeId, clock, signal, spaceOf = getDiskSpace } = this.#options;
    const index = await this.#getIndex();
    if (index.has(task.taskId)) return; // The removal of the container is being retried.
    const end = await this.#readEnd(containerId, logArchiveLimits.taskLinesMax, deadline).catch((error: unknown) => {
      if (!deadline.aborted || signal.aborted) throw error;
      return this.#readEnd(containerId, shortRead.lines, AbortSignal.timeout(shortRead.timeoutMs));
    });
    const archive = await end.compress({ ...task, nodeId, archivedAt: clock.now() });
    if (archive === undefined) return;
    await mkdir(directory, { recursive: true, mode: 0o700 });
    // The Raft log is on the same disk.
    const space = await spaceOf(directory);
    if (isFull(space, false) && space.size - space.used < ampleFreeBytes) throw new Error("the disk is nearly full");
    await replaceFile(this.#getPath(task.taskId), archive.content);
    index.set(task.taskId, { ...archive.header, bytes: archive.content.length });
    await this.prune();
  }

  async #readEnd(containerId: string, lines: number, deadline: AbortSignal): Promise<LogEnd> {
    const { engine, signal } = this.#options;
    deadline.throwIfAborted();
    const request = { follow: false, stdout: true, stderr: true, tail: String(lines), since: "" };
    const end = new LogEnd(lines);
    for await (const batch of engine.logs(containerId, request, AbortSignal.any([signal, deadline])))
      for (const line of batch) end.add(line);
    return end;
  }

  #getIndex(): Promise<Map<TaskId, StoredArchive>> {
    this.#index ??= this.#loadIndex().catch((error: unknown) => {
      this.#index = undefined;
      throw error;
    });
    return this.#index;
  }

  /** Also deletes files that are incomplete, damaged or from an earlier cluster. */
  async #loadIndex(): Promise<Map<TaskId, StoredArchive>> {
    const { directory, nodeId } = this.#options;
    const index = new Map<TaskId, StoredArchive>();
    for (const name of (await ignoreMissingFile(readdir(directory))) ?? []) {
      const path = join(directory, name);
      const header = await readHeader(path).catch((error: unknown) => {
        if (error instanceof Error && "syscall" in error) throw error; // The file itself may be intact.
      });
      if (header?.nodeId === nodeId && path === this.#getPath(header.taskId))
        index.set(header.taskId, { ...header, bytes: (await stat(path)).size });
      else await rm(path, { force: true });
    }
    return index;
  }

  #getPath(taskId: TaskId): string {
    return join(this.#options.directory, `${encodeURIComponent(taskId)}.gz`);
  }
}
