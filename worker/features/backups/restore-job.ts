import { execFile } from "node:child_process";
import { lstat, readdir, rename } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { Transform } from "node:stream";
import { promisify } from "node:util";
import { omit } from "../../../base/collections.ts";
import { awaitAll } from "../../../base/io/parallel.ts";
import { type BackupJobItem, dumpFileName, type RestoreJob } from "../../../model/backup/job.ts";
import { backupLabel } from "../../../model/labels/features/backups.ts";
import type { OutsideData } from "../../../model/service/outside-data.ts";
import { isHostPath } from "../../../model/volume/data-mount.ts";
import { stagingLabel } from "../../../model/volume/move-protocol.ts";
import { findOutsideData } from "../../io/outside-data.ts";
import { DiskBudget } from "../../io/volumes/disk-budget.ts";
import { listVolumeFiles } from "../../io/volumes/file-list.ts";
import { requireReplaceablePath } from "../../io/volumes/host-path.ts";
import { requireNoNestedMounts, requireSpaceForCopies } from "../../io/volumes/installer/plan.ts";
import type { VolumeDirectory } from "../../io/volumes/local-directory.ts";
import { type BackupHost, getMountPoint, type JobContext, type JobResult } from "./context.ts";
import { DumpDestinations } from "./loaded-dump.ts";
import type { ProgressCallback, Repository } from "./restic/repository.ts";
import { removeScratchContainer, withScratchContainer } from "./scratch-container.ts";
import { readPortTags } from "./server-ports.ts";
import type { BackupStore } from "./store.ts";
import { requireSuccessfulExit } from "./stream-jobs.ts";

const skipCheckHint = `; the loaded data may be incomplete, so check ${backupLabel.restoreCommand}, or select another backup with --backup; if the check itself is wrong, correct or remove ${backupLabel.verifyCommand}`;

/** Restores a backup into new staging volumes. If the job is retried, it starts over with empty volumes. */
export async function restoreBackup(
  item: BackupJobItem,
  job: RestoreJob,
  repository: Repository,
  context: JobContext,
): Promise<JobResult> {
  const { engine, signal } = context;
  if (job.trialCommand !== undefined)
    await restoreBackup(item, { ...omit(job, ["trialCommand"]), checkCommand: job.trialCommand }, repository, context);
  const replaced = job.precedesInstall === true ? job.volumes : [];
  for (const { name } of replaced) {
    await requireReplaceablePath(engine, name);
    if (isHostPath(name)) await requireNoNestedMounts(name, name);
    else if (await engine.volume(name)) await requireNoNestedMounts(name, await getMountPoint(engine, name));
  }
  const directories = await createStagingVolumes(item.runId, job, context);
  try {
    const [first] = directories;
    if (first === undefined) throw new Error("the restore job has no volumes");
    const budget = await DiskBudget.open(dirname(dirname(first)));
    await requireSpaceForFiles(job, repository, budget);
    const destinations = new DumpDestinations(job, directories);
    const { bytes, findings, scratchData } = await budget.enforce(signal, (within) =>
      fillStagingVolumes(item, job, { repository, directories, budget, destinations }, { ...context, signal: within }),
    );
    const otherFiles = await destinations.findOtherFiles(engine);
    const measure = async (name: string): Promise<number> =>
      (await listVolumeFiles(await getMountPoint(engine, name), { isLive: true, signal })).diskBytes;
    const sizes = replaced.map(({ name, stagingName }) => ({ name, measure: () => measure(stagingName) }));
    await requireSpaceForCopies(engine, first, sizes, signal);
    // Flush the restored files to disk, because restic does not flush them. Otherwise a power loss could leave the files
    // empty after they have replaced the service's data.
    await promisify(execFile)("sync", ["-f", ...directories], { signal });
    const { inspects } = job;
    const containerId = inspects?.taskId && context.findContainer(inspects.taskId);
    const liveData = inspects ? await findOutsideData(engine, { ...inspects, containerId, signal }) : [];
    const outsideData = [...new Map([...liveData, ...scratchData].map((data) => [data.path, data])).values()];
    return {
      ...(bytes > 0 && { bytes }),
      ...findings,
      ...(outsideData.length > 0 && { outsideData }),
      ...(otherFiles.length > 0 && { otherFiles }),
    };
  } catch (error) {
    // Free the disk space now, because the leader may be unreachable. If this fails, the later cleanup tries again.
    await removeStagingResources(context, context.store, item.runId).catch(() => undefined);
    throw error;
  }
}

async function requireSpaceForFiles(
  { volumes }: RestoreJob,
  repository: Repository,
  budget: DiskBudget,
): Promise<void> {
  const findShortage = async (mode: "restore-size" | "raw-data"): Promise<Error | undefined> => {
    const total = { bytes: 0, files: 0 };
    for (const { id } of volumes.flatMap(({ snapshot }) => snapshot ?? [])) {
      const { bytes, files } = await repository.measure(id, mode);
      total.bytes += bytes;
      total.files += files;
    }
    return budget.findShortage(total);
  };
  const shortage = await findShortage("restore-size");
  if (shortage === undefined) return;
  // A snapshot does not record the holes in sparse files, so files may fit although their size does not. Attempt such a
  // restore only if it can be stopped safely.
  const mayFit = repository.keepsFilesSparse && budget.hasFullReserve && (await findShortage("raw-data")) === undefined;
  if (!mayFit) throw shortage;
}

interface Staging {
  readonly repository: Repository;
  readonly directories: readonly VolumeDirectory[];
  readonly budget: DiskBudget;
  readonly destinations: DumpDestinations;
}

/**
 * Restores the files, loads the dump and runs the check command. Returns the number of restored bytes, doubts about
 * the restore command, and the anonymous volumes that the dump may have been loaded into.
 */
async function fillStagingVolumes(
  { runId, scratchTask }: BackupJobItem,
  job: RestoreJob,
  { repository, directories, budget, destinations }: Staging,
  context: JobContext,
): Promise<{ readonly bytes: number; readonly findings: JobResult; readonly scratchData: readonly OutsideData[] }> {
  const { engine, signal, onProgress } = context;
  let bytes = 0;
  let findings: JobResult = {};
  let scratchData: readonly OutsideData[] = [];
  for (const [index, { snapshot }] of job.volumes.entries()) {
    const directory = directories[index];
    if (snapshot === undefined || directory === undefined) continue;
    const before = bytes;
    const reportProgress: ProgressCallback = (restored, total) => {
      bytes = before + restored;
      onProgress(bytes, total === undefined ? undefined : before + total);
    };
    await repository.restore(snapshot.id, directory, reportProgress, signal);
    await moveRestoredRootToMountPoint(directory);
  }
  const { dump, checkCommand } = job;
  const loadDump = async (containerId: string | undefined): Promise<void> => {
    if (dump === undefined) return;
    const failureController = new AbortController();
    const stream = new Transform({
      transform(chunk: Buffer, _encoding, done) {
        const recording = bytes === 0 ? destinations.recordFiles() : undefined;
        bytes += chunk.length;
        onProgress(bytes, undefined);
        // Check before each chunk, because a fast command can write more than the reserve between two periodic checks.
        Promise.all([recording, budget.check()]).then(
          () => done(null, chunk),
          (error: unknown) => failureController.abort(error),
        );
      },
    });
    const loadSignal = AbortSignal.any([signal, failureController.signal]);
    const consumeDump = async (): Promise<void> => {
      if (containerId !== undefined && dump.command !== undefined) {
        const result = await engine.exec(containerId, { command: dump.command, input: stream, signal: loadSignal });
        requireSuccessfulExit("restore", result);
        if (result.errorLine !== undefined) findings = { commandError: result.errorLine };
      }
      stream.resume(); // Read the rest of the dump, because restic verifies data as it is read.
    };
    // If restic fails, kill the restore command before closing its input. Otherwise the command could mistake a partial
    // dump for a complete dump.
    const steps = [repository.dump(dump.snapshot.id, dumpFileName, stream, loadSignal), consumeDump()];
    await Promise.all(steps.map((step) => step.catch((error: unknown) => failureController.abort(error))));
    failureController.signal.throwIfAborted();
  };
  if (dump?.command === undefined) await loadDump(undefined);
  if (dump?.command !== undefined || checkCommand !== undefined) {
    if (scratchTask === undefined) throw new Error("there is no task in which to run the restore job's command");
    const scratch = { runId, task: scratchTask, volumes: job.volumes, ports: readPortTags(dump?.snapshot) };
    await withScratchContainer(scratch, context, async (container) => {
      if (dump?.command !== undefined) {
        await container.run(async (containerId) => {
          await loadDump(containerId);
          // The scratch container has anonymous volumes in place of the service's other mounts. Omit these.
          const targets = (scratchTask.spec.ContainerSpec.Mounts ?? []).map(({ Target = "" }) => resolve("/", Target));
          const found = await findOutsideData(engine, { containerId, volumes: [], signal });
          scratchData = found.filter(({ path }) => !targets.includes(resolve("/", path)));
        });
        await destinations.checkAcrossShutdown(bytes, container.stop);
      }
      // The check runs after a restart, so that it sees the data that the service would start with.
      if (checkCommand !== undefined)
        await container.run(async (containerId) => {
          const result = await engine.exec(containerId, { command: checkCommand, signal });
          requireSuccessfulExit("check", result, job.precedesInstall === true ? skipCheckHint : "");
        });
    });
  }
  return { bytes, findings, scratchData };
}

/** Removes the temporary container and the staging volumes of a backup or restore run. */
export async function removeStagingResources(host: BackupHost, store: BackupStore, runId: string): Promise<void> {
  await removeScratchContainer(host, runId);
  for (const name of store.staging.get(runId) ?? []) await host.engine.removeVolume(name);
  store.staging.delete(runId);
}

/** Creates empty staging volumes, and returns their mount points. */
async function createStagingVolumes(
  runId: string,
  job: RestoreJob,
  context: JobContext,
): Promise<readonly VolumeDirectory[]> {
  const { engine, store } = context;
  await removeStagingResources(context, store, runId);
  const names = job.volumes.map(({ stagingName }) => stagingName);
  // Never use an existing volume for staging, because staging volumes are deleted afterwards.
  for (const name of names)
    if ((await engine.volume(name)) !== undefined)
      throw new Error(`failed to create the staging volume ${name}: it already exists`);
  store.staging.set(runId, names);
  await store.save();
  return await awaitAll(
    names.map(async (name) => {
      await engine.createVolume(name, { [stagingLabel]: runId });
      return await getMountPoint(engine, name);
    }),
  );
}

/**
 * Replaces the mount point with the subdirectory into which restic restored the volume's root directory. Moving the
 * whole directory preserves the metadata of the volume's root.
 */
async function moveRestoredRootToMountPoint(directory: string): Promise<void> {
  const [name, ...others] = await readdir(directory);
  const root = join(directory, name ?? "");
  // Reject a restored root directory that is a symbolic link. The link could give the service access to any directory
  // on the host.
  if (name === undefined || others.length > 0 || !(await lstat(root)).isDirectory())
    throw new Error("the snapshot is not a backup of a volume: it must contain exactly one directory");
  await rename(root, `${directory}.restored`);
  await rename(`${directory}.restored`, directory);
}
