import { assertPresent } from "../../../base/assert.ts";
import { sum } from "../../../base/collections.ts";
import { formatWaitTime } from "../../../base/duration.ts";
import { awaitAll } from "../../../base/io/parallel.ts";
import { completeTag, longPauseChoices, type VolumesJob } from "../../../model/backup/job.ts";
import type { Engine, VolumeUser } from "../../engine/engine.ts";
import { Semaphore } from "../../io/executor/semaphore.ts";
import { waitForHealthChecks } from "../../io/volumes/health-gate.ts";
import type { VolumeDirectory } from "../../io/volumes/local-directory.ts";
import { requireLocalVolume } from "../../io/volumes/local-directory.ts";
import { prepareBackup } from "./checks.ts";
import type { JobContext, JobResult } from "./context.ts";
import {
  findRecentFiles,
  findSettledTime,
  getDirtyPageTime,
  getLastPauseTime,
  hasChanges,
  updateChangeTimes,
} from "./recent-files.ts";
import type { BackupResult, Repository, StoredSnapshot, VolumeBackup } from "./restic/repository.ts";

/**
 * The tag prefix for snapshots that were taken while the application was running. The prefix is followed by a Unix
 * time. The snapshot may contain an outdated version of any file that changed after that time.
 */
const liveTagPrefix = "live-since=";
const firstPassTag = "first-pass";
const maxParallelVolumes = 4;
/** The first pass also reads the files that have stopped changing, so only a later pass shows that a pause is too long. */
const maxLivePasses = 3;
/** A pass competes with the running task. The margin keeps a backup working whose pause would just fit. */
const livePassMargin = 1.25;
/** A generous estimate of how much longer restic takes than `find` to compare unchanged files. */
const scanTimeFactor = 30;

/** A volume to back up, and the parent snapshot that restic uses to detect unchanged files. */
interface BackupSource {
  readonly name: string;
  readonly directory: VolumeDirectory;
  readonly tags: readonly string[];
  readonly parent: string | undefined;
  /** If set, the parent snapshot may contain outdated versions of files that changed after this time. */
  readonly liveSince: number | undefined;
  /** The time of the parent snapshot, if nothing wrote to the volume during that snapshot. */
  readonly consistentAt: number | undefined;
}

export async function backUpVolumes(job: VolumesJob, repository: Repository, context: JobContext): Promise<JobResult> {
  if (job.standbyId !== undefined) return await backUpStandbyCopy(job, job.standbyId, repository, context);
  const { engine } = context;
  const volumes = await Promise.all(
    job.volumes.map(async (volume) => ({
      ...volume,
      directory: (await requireLocalVolume(engine, volume.name, { needsData: true })).directory,
    })),
  );
  const { toSource, findings } = await prepareSources(job, repository, context);
  const sources = volumes.map(toSource);
  const result = { ...(await copyVolumes(job, sources, repository, context)), ...findings };
  // If the volume is mounted at the wrong path and the image declares no VOLUME, the data is in the container itself.
  if (result.bytes !== 0 || job.inspects === undefined) return result;
  return { ...result, outsideData: [...(result.outsideData ?? []), { kind: "container-layer", path: "/" }] };
}

/** Opens the repository, and returns a function that adds the tags and the parent snapshot to a volume. */
async function prepareSources(job: VolumesJob, repository: Repository, context: JobContext) {
  // Tag snapshots with the ID of the engine's volume store. The path alone does not identify a volume, because replicas
  // on different nodes use the same path.
  const sourceTag = `source=${await context.engine.volumeStore.id()}`;
  const { snapshots: allSnapshots, findings } = await prepareBackup(job, repository, context);
  const snapshots = allSnapshots.filter(({ tags }) => tags.includes(sourceTag));
  const toSource = ({ name, tags, directory }: Pick<BackupSource, "name" | "tags" | "directory">): BackupSource => {
    return { name, directory, tags: [...tags, sourceTag], ...findParentSnapshot(snapshots, directory) };
  };
  return { toSource, findings };
}

/** The first pass uploads the data while refreshes continue. They wait only for the second pass, which uploads little. */
async function backUpStandbyCopy(
  job: VolumesJob,
  id: string,
  repository: Repository,
  context: JobContext,
): Promise<JobResult> {
  const { readStandbyCopy, signal } = context;
  const { toSource, findings } = await prepareSources(job, repository, context);
  const copy = { id, names: job.volumes.map(({ name }) => name) };
  const listSources = (directories: readonly VolumeDirectory[]): readonly BackupSource[] =>
    job.volumes.map((volume, index) =>
      toSource({ ...volume, directory: assertPresent(directories[index], volume.name) }),
    );
  const changing = listSources(await readStandbyCopy(copy, signal, async (directories) => directories)).map(
    (source) => ({ ...source, tags: [...source.tags, firstPassTag] }),
  );
  const firstPass = await repository.retryWhileLocked(() =>
    runBackupPass(changing, { tolerates: "all", signal }, repository, context),
  );
  const results = await repository.retryWhileLocked(() =>
    readStandbyCopy(copy, signal, (directories, within) =>
      runBackupPass(listSources(directories), { tolerates: "none", signal: within }, repository, context),
    ),
  );
  return { ...summarizeBackupResults(results, firstPass), ...findings };
}

async function copyVolumes(
  job: VolumesJob,
  sources: readonly BackupSource[],
  repository: Repository,
  context: JobContext,
): Promise<JobResult> {
  const { engine, clock, leases, signal } = context;
  const run = (list: readonly BackupSource[], options: Pick<VolumeBackup, "tolerates" | "signal">) =>
    runBackupPass(list, options, repository, context);
  const directories = sources.map(({ directory }) => directory);
  if (job.pause === undefined && job.isExclusive !== true) {
    const liveSources = toLiveSources(
      sources,
      job.isWarmUp ? await findSettledTime(directories, context) : getDirtyPageTime(clock.now()),
    );
    return summarizeBackupResults(
      await repository.retryWhileLocked(() =>
        run(liveSources, { tolerates: job.isWarmUp ? "all" : "deleted", signal }),
      ),
    );
  }

  const findContainers = (): readonly string[] =>
    (job.pause?.taskIds ?? []).flatMap((id) => context.findContainer(id) ?? []);
  // The engine limits the duration of a start. A long health check interval, however, must not prevent backups.
  while ((await waitForHealthChecks(context, findContainers(), signal)) === "starting") signal.throwIfAborted();
  const { maxMs = 0 } = job.pause ?? {};
  const isRunning = findContainers().length > 0;
  const isUnchanged = isRunning && (await fitsPauseUnchanged(sources, maxMs, context));
  const needsFirstPass = isRunning && !isUnchanged;
  const liveSources = needsFirstPass ? toLiveSources(sources, await findSettledTime(directories, context)) : [];
  const firstPassSources = liveSources.map((source) => ({ ...source, tags: [...source.tags, firstPassTag] }));
  const { passes, lastPassMs } = !needsFirstPass
    ? { passes: [], lastPassMs: 0 }
    : await rehearsePause(maxMs, (previous) =>
        repository.retryWhileLocked(async () => {
          const list = firstPassSources.map((source, index) => ({
            ...source,
            parent: previous?.[index]?.snapshotId ?? source.parent,
          }));
          const passStartedAt = clock.monotonic();
          const results = await run(list, { tolerates: "all", signal });
          return { results, ms: clock.monotonic() - passStartedAt };
        }),
      );
  const finalPassSources = sources.map((source, index) => {
    const parent = passes.at(-1)?.[index]?.snapshotId;
    if (parent !== undefined) return { ...source, parent, liveSince: liveSources[index]?.liveSince };
    const { consistentAt } = source;
    return isUnchanged && consistentAt ? { ...source, liveSince: getLastPauseTime(consistentAt, clock.now()) } : source;
  });
  const recentFiles = await awaitAll(
    finalPassSources.map(async ({ directory, liveSince }) =>
      liveSince === undefined ? [] : await findRecentFiles(directory, liveSince, signal),
    ),
  );
  return await repository.retryWhileLocked(async () => {
    const containers = findContainers();
    const listWriters = async (): Promise<readonly string[]> =>
      job.isExclusive ? await checkVolumeWriters(engine, sources, containers) : [];
    const writers = await listWriters();
    const estimate = needsFirstPass ? `about ${formatWaitTime(Math.min(lastPassMs, maxMs))}, and ` : "";
    if (containers.length > 0) context.onMessage(`pausing the task for ${estimate}at most ${formatWaitTime(maxMs)}`);
    let pausedMs = 0;
    const results = await leases.whilePaused(containers, { maxMs, signal }, async (paused) => {
      const pausedAt = clock.monotonic();
      await awaitAll(directories.map((each, index) => updateChangeTimes(each, recentFiles[index] ?? [], paused)));
      const pass = await run(finalPassSources, { tolerates: "none", signal: paused });
      pausedMs = Math.round(clock.monotonic() - pausedAt);
      return pass;
    });
    if ((await listWriters()).some((id) => !writers.includes(id)))
      throw new Error("another container used the volume during the backup");
    return { ...summarizeBackupResults(results, passes.flat()), ...(containers.length > 0 && { pausedMs }) };
  });
}

function toLiveSources(sources: readonly BackupSource[], settledAt: number): readonly BackupSource[] {
  return sources.map((source) => {
    const liveSince = Math.min(source.liveSince ?? settledAt, settledAt);
    return { ...source, liveSince, tags: [...source.tags, `${liveTagPrefix}${Math.floor(liveSince / 1_000)}`] };
  });
}

/** Whether a first pass would have nothing to copy, and is not needed to predict that the pause fits either. */
async function fitsPauseUnchanged(
  sources: readonly BackupSource[],
  maxMs: number,
  { clock, signal }: JobContext,
): Promise<boolean> {
  const startedAt = clock.monotonic();
  for (const { directory, consistentAt } of sources) {
    const isKnown = consistentAt !== undefined && consistentAt <= clock.now();
    if (!isKnown || (await hasChanges(directory, consistentAt, signal))) return false;
  }
  return (clock.monotonic() - startedAt) * scanTimeFactor <= maxMs;
}

/**
 * Copies the files while the task runs. A slow pass is repeated, and then reads only the busy files, as the final pass
 * will. Throws if the final pass could not finish within `maxMs`.
 */
async function rehearsePause(
  maxMs: number,
  runPass: (previous: readonly BackupResult[] | undefined) => Promise<{ results: readonly BackupResult[]; ms: number }>,
): Promise<{ readonly passes: readonly (readonly BackupResult[])[]; readonly lastPassMs: number }> {
  const passes: (readonly BackupResult[])[] = [];
  for (;;) {
    const { results, ms } = await runPass(passes.at(-1));
    passes.push(results);
    if (ms <= maxMs * (passes.length === 1 ? 0.5 : livePassMargin)) return { passes, lastPassMs: ms };
    if (passes.length === maxLivePasses)
      throw new Error(
        `the backup would pause the task for about ${formatWaitTime(ms)}, which exceeds the limit of ${formatWaitTime(maxMs)}, so the task was not paused: ${longPauseChoices}`,
      );
  }
}

/**
 * Finds the parent snapshot for an incremental backup. A snapshot of a paused task is used only if it was marked as
 * complete. Without that mark, the task may have been unpaused before restic finished.
 */
function findParentSnapshot(
  snapshots: readonly StoredSnapshot[],
  directory: string,
): Pick<BackupSource, "parent" | "liveSince" | "consistentAt"> {
  const findLiveTag = ({ tags }: StoredSnapshot): string | undefined =>
    tags.find((tag) => tag.startsWith(liveTagPrefix));
  const parent = snapshots.findLast(
    (snapshot) =>
      snapshot.paths.includes(directory) &&
      (snapshot.tags.includes(completeTag) || findLiveTag(snapshot) !== undefined),
  );
  const tag = parent && findLiveTag(parent);
  return {
    parent: parent?.id,
    liveSince: tag === undefined ? undefined : 1_000 * Number(tag.slice(liveTagPrefix.length)),
    consistentAt: tag === undefined ? parent?.time : undefined,
  };
}

/** Backs up the volumes in parallel, to minimize the time that tasks are paused. */
function runBackupPass(
  sources: readonly BackupSource[],
  options: Pick<VolumeBackup, "tolerates" | "signal">,
  repository: Repository,
  context: JobContext,
): Promise<readonly BackupResult[]> {
  const slots = new Semaphore(maxParallelVolumes);
  const doneBytesBySource = sources.map(() => 0);
  const totalBytesBySource = sources.map(() => 0);
  return awaitAll(
    sources.map((source, index) => {
      const onProgress = (bytes: number, totalBytes = 0): void => {
        doneBytesBySource[index] = bytes;
        totalBytesBySource[index] = totalBytes;
        context.onProgress(sum(doneBytesBySource), sum(totalBytesBySource));
      };
      return slots.run(() => repository.backUpVolume({ ...source, ...options, onProgress }));
    }),
  );
}

/**
 * Throws if a running container can write to one of the volumes, unless the container is listed in `paused`. Returns
 * all containers that have ever run with write access. By comparing the results of two calls, the caller can detect a
 * container that started and exited in between.
 */
async function checkVolumeWriters(
  engine: Engine,
  sources: readonly BackupSource[],
  paused: readonly string[],
): Promise<readonly string[]> {
  const writers: VolumeUser[] = [];
  for (const { name } of sources) {
    const users = ((await engine.volume(name))?.users ?? []).filter(({ isReadOnly }) => isReadOnly !== true);
    const runningWriter = users.find(({ id, state }) => state === "running" && !paused.includes(id));
    if (runningWriter !== undefined) {
      throw new Error(
        `container ${runningWriter.name} can write to volume ${name} during the backup: stop the container, make its mount read-only, or set skein.backup.mode=live`,
      );
    }
    writers.push(...users.filter(({ state }) => state !== "created"));
  }
  return writers.map(({ id }) => id);
}

function summarizeBackupResults(results: readonly BackupResult[], firstPass: readonly BackupResult[] = []): JobResult {
  return {
    snapshotIds: results.map(({ snapshotId }) => snapshotId),
    bytes: sum(results.map(({ bytes }) => bytes)),
    addedBytes: sum([...firstPass, ...results].map(({ addedBytes }) => addedBytes)),
  };
}
