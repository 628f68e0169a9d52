import type { DirectoryInfo } from "../../../model/backup/directory.ts";
import type { BackupChecks, JobReport, LastBackup, RepositoryExpectation } from "../../../model/backup/job.ts";
import { containsLastBackup } from "../../../model/backup/stored-backup.ts";
import { getMissingBackupAdvice, getTargetKind } from "../../../model/backup/target.ts";
import { findUnmountedParent } from "../../engine/volumes/mount-point.ts";
import { findLastContainer, findOutsideData } from "../../io/outside-data.ts";
import type { JobContext } from "./context.ts";
import type { Repository, StoredSnapshot } from "./restic/repository.ts";
import { containsPath, createDirectoryId } from "./target-directory.ts";

/* Checks that a backup goes to the right repository, and that it covers the container's data. */

interface PreparedBackup {
  /** All snapshots in the repository, oldest first. */
  readonly snapshots: readonly StoredSnapshot[];
  readonly findings: Pick<JobReport, "outsideData" | "repositoryWarning" | "directory">;
}

/** Opens or creates the repository. Throws if the repository is missing because the target may be unavailable. */
export async function prepareBackup(
  { expects, inspects }: BackupChecks,
  repository: Repository,
  { engine, findContainer, inspectDirectory, signal }: JobContext,
): Promise<PreparedBackup> {
  const { targetUrl } = repository.location;
  const existing = await repository.list([]);
  const isDirectory = getTargetKind(targetUrl) === "directory";
  const unmounted = isDirectory ? await findUnmountedParent(targetUrl) : undefined;
  const mountWarning = unmounted && `${unmounted} is listed in /etc/fstab, but is not mounted on this node: mount it`;
  if (existing === undefined) {
    if (mountWarning !== undefined) throw new Error(mountWarning);
    if (expects !== undefined)
      await requireNewRepository(expects, repository, isDirectory ? await inspectDirectory(targetUrl) : undefined);
    await repository.create();
  }
  if (isDirectory) await createDirectoryId(targetUrl);
  const snapshots = existing ?? [];
  const lastBackup = expects?.lastBackup;
  const repositoryWarning =
    mountWarning ??
    (lastBackup && !containsLastBackup(snapshots, lastBackup)
      ? `the previous backup, from ${formatTime(lastBackup)}, is missing from the repository: ${getMissingBackupAdvice(targetUrl)}`
      : undefined);
  const { taskId, serviceId, volumes: [volume] = [] } = inspects ?? {};
  const containerId =
    serviceId && volume ? await findLastContainer(engine, serviceId, volume.name) : taskId && findContainer(taskId);
  const outsideData = inspects === undefined ? [] : await findOutsideData(engine, { ...inspects, containerId, signal });
  const findings = { ...(outsideData.length > 0 && { outsideData }), ...(repositoryWarning && { repositoryWarning }) };
  return { snapshots, findings: { ...findings, ...(isDirectory && { directory: await inspectDirectory(targetUrl) }) } };
}

/** Throws if the repository no longer contains a readable copy of the last successful backup. */
export async function requireLastBackup(lastBackup: LastBackup | undefined, repository: Repository): Promise<void> {
  if (lastBackup === undefined || containsLastBackup((await repository.list([])) ?? [], lastBackup)) return;
  throw new Error(
    `an older backup can be restored, but the newest backup, from ${formatTime(lastBackup)}, is damaged or missing: make a new backup, and verify it`,
  );
}

async function requireNewRepository(
  expects: RepositoryExpectation,
  repository: Repository,
  directory: DirectoryInfo | undefined,
): Promise<void> {
  const { target, exists, siblings = [], directoryIds = [], mountPoint } = expects;
  const { targetUrl, path } = repository.location;
  const check = directory === undefined ? "check the server's storage" : "mount the storage on this node";
  const command = `"skein backup target update --create-repository ${path} ${target}"`;
  if (exists === true || directoryIds.some((id) => id === directory?.id))
    throw new Error(
      `repository ${path} has received backups before, but is missing from ${targetUrl}: ${check}; if the repository is lost, an admin can start a new repository with ${command}`,
    );
  // Without the expected mount, the directory belongs to a file system that is mounted further up.
  const actualPoint = directory?.mountPoint ?? "/";
  const isUnmounted = mountPoint !== undefined && actualPoint !== mountPoint && containsPath(actualPoint, mountPoint);
  if (isUnmounted && directory?.isNetwork !== true)
    throw new Error(
      `target ${target} needs storage that is mounted at or below ${mountPoint}, but nothing is mounted there on this node: mount it; to store the backups on the node's own disk instead, an admin can run "skein backup target update --allow-local ${target}"`,
    );
  if (siblings.length === 0) return;
  for (const sibling of siblings) if (await repository.hasSibling(sibling)) return;
  throw new Error(
    `target ${target} has received backups before, but they are missing from ${targetUrl}: ${check}; if the location is correct, an admin can start a new repository there with ${command}`,
  );
}

function formatTime({ time }: LastBackup): string {
  return new Date(time).toISOString().replace(/\.\d+/, "");
}
