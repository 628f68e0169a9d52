import { realpath } from "node:fs/promises";
import { EngineError } from "../../../base/docker/error.ts";
import { KeyedQueue } from "../../../base/io/keyed-queue.ts";
import { volumeSharingLabel } from "../../../model/labels/volume-sharing.ts";
import { precondition } from "../../../model/shared/error.ts";
import type { Assignments, TaskItem } from "../../../model/task/assignment.ts";
import { normalizePath } from "../../../model/volume/data-mount.ts";
import { getImageName, getPostgresDirectory, isDatabaseDirectory } from "../../../model/volume/database.ts";
import type { ContainerMount, ContainerStatus } from "../../container.ts";
import type { Engine } from "../../engine/engine.ts";
import { hasDatabaseFiles } from "../../engine/volumes/database-files.ts";
import { inspectHostPath } from "../../engine/volumes/host-path.ts";
import { label } from "../../naming.ts";
import { listExclusiveTargets } from "../../replica-data.ts";
import { awaitReplacedStarts, stopReplacedContainers } from "./replaced-containers.ts";

const foreignWriterFix = `stop that container, or set the label ${volumeSharingLabel}=on if both may write`;

/** The task waits, and its status shows the message. */
export class OtherWriterError extends EngineError {
  constructor(message: string) {
    super("away", message);
  }
}

/**
 * Keeps a task from starting while another container writes to its data. Services may share files with each other,
 * except those of a database. Nothing is known about a container that Skein does not manage, so it blocks,
 * unless the task has replaced it in a takeover.
 */
export class WriterGuard {
  readonly #engine: Engine;
  readonly #getAssignments: () => Assignments;
  readonly #starts = new KeyedQueue();

  constructor(engine: Engine, getAssignments: () => Assignments) {
    this.#engine = engine;
    this.#getAssignments = getAssignments;
  }

  /** Calls `start`, or throws OtherWriterError. */
  async run(task: TaskItem, containerId: string, signal: AbortSignal, start: () => Promise<void>): Promise<void> {
    const targets = listExclusiveTargets(task);
    if (targets.length === 0) return await start();
    const mounts = await listMounts(this.#engine, containerId, targets);
    if (task.composeProject !== undefined && task.isCommand !== true) {
      await awaitReplacedStarts(this.#engine, task);
      const writerIds = await this.#listForeignWriters(mounts);
      if (writerIds.length > 0) await stopReplacedContainers(this.#engine.compose, task, writerIds, signal);
    }
    const databases: ContainerMount[] = [];
    for (const mount of task.isCommand === true ? [] : mounts)
      if (describeDatabase(task, mount) !== undefined || (await hasDatabaseFiles(mount.source))) databases.push(mount);
    const checkAndStart = async (): Promise<void> => {
      for (const mount of mounts) await this.#requireSoleWriter(task, containerId, mount, databases.includes(mount));
      await start();
    };
    // Two database servers that start at the same moment must not both pass the check.
    const [database] = databases;
    await (database === undefined ? checkAndStart() : this.#starts.run(getName(database), signal, checkAndStart));
  }

  /**
   * Fails an update while its old task still runs, if the new task would have to wait for a container that Skein does not
   * manage. Otherwise, the old task would stop, and neither the update nor its rollback could start a task.
   */
  async rejectBlockedSuccessor(task: TaskItem, containerId: string): Promise<void> {
    const targets = task.desiredState === "ready" ? listExclusiveTargets(task) : [];
    if (targets.length === 0) return;
    const running = await this.#engine.listRunning();
    const hasPredecessor = running.some(({ labels }) => {
      const item = this.#getAssignments().get(`task/${labels[label.taskId]}`);
      const isSameSlot = item?.kind === "task" && item.serviceId === task.serviceId && item.slot === task.slot;
      return isSameSlot && item.desiredState === "running";
    });
    if (!hasPredecessor) return;
    for (const mount of await listMounts(this.#engine, containerId, targets))
      for (const other of running.filter(isForeign))
        if ((await findSameData(mount, other.mounts)) !== undefined)
          throw precondition(
            `container ${other.name}, which Skein does not manage, writes to ${describeData(mount)}, so the old task keeps running: ${foreignWriterFix}`,
          );
  }

  async #listForeignWriters(mounts: readonly ContainerMount[]): Promise<readonly string[]> {
    const ids: string[] = [];
    for (const other of (await this.#engine.listRunning()).filter(isForeign))
      for (const mount of mounts) if ((await findSameData(mount, other.mounts)) !== undefined) ids.push(other.id);
    return ids;
  }

  async #requireSoleWriter(
    task: TaskItem,
    containerId: string,
    mount: ContainerMount,
    isDatabase: boolean,
  ): Promise<void> {
    for (const other of await this.#engine.listRunning()) {
      const match = other.id === containerId ? undefined : await findSameData(mount, other.mounts);
      if (match === undefined) continue;
      const data = describeData(mount);
      if (isForeign(other))
        throw new OtherWriterError(
          `waiting for container ${other.name}, which Skein does not manage, to stop writing to ${data}: ${foreignWriterFix}`,
        );
      const item = this.#getAssignments().get(`task/${other.labels[label.taskId]}`);
      if (isDatabase && item?.kind === "task" && describeServer(task, mount) === describeServer(item, match))
        throw new OtherWriterError(
          `waiting for another task to release the database files in ${data}, because two servers would destroy them: stop the other server, or use other files`,
        );
    }
  }
}

/** Names the data of a task that another container writes to as well, unless the task may share that data. */
export async function findSharedData(
  engine: Engine,
  task: TaskItem,
  containerId: string,
  otherId: string,
): Promise<string | undefined> {
  const targets = listExclusiveTargets(task);
  if (targets.length === 0) return undefined;
  const [mounts, other] = await Promise.all([listMounts(engine, containerId, targets), engine.inspect(otherId)]);
  for (const mount of mounts) if ((await findSameData(mount, other?.mounts)) !== undefined) return describeData(mount);
  return undefined;
}

/** Describes a container outside the project that would keep the task from starting on the data of Compose's container. */
export async function describeBlockingWriter(
  engine: Engine,
  task: TaskItem,
  containerId: string,
  projectIds: readonly string[],
): Promise<string | undefined> {
  const running = await engine.listRunning();
  const targets = listExclusiveTargets(task);
  const mounts = running.find(({ id }) => id === containerId)?.mounts ?? [];
  for (const other of running.filter((each) => isForeign(each) && !projectIds.includes(each.id)))
    for (const mount of mounts.filter(({ target }) => targets.includes(normalizePath(target))))
      if ((await findSameData(mount, other.mounts)) !== undefined)
        return `container ${other.name}, which is not part of the project, writes to ${describeData(mount)} of service ${task.serviceName}: ${foreignWriterFix}`;
  return undefined;
}

async function listMounts(
  engine: Engine,
  containerId: string,
  targets: readonly string[],
): Promise<readonly ContainerMount[]> {
  const container = await engine.inspect(containerId);
  return (container?.mounts ?? []).filter(({ target }) => targets.includes(normalizePath(target)));
}

/**
 * Returns a value that is equal for two servers on a mount with a database's files. If the spec does not show the
 * database, only the same program counts as a second server, so that a backup tool can mount the files.
 */
function describeServer(task: TaskItem, mount: ContainerMount): string | undefined {
  if (task.isCommand === true) return undefined;
  const { Command, Args } = task.spec.ContainerSpec;
  const image = getImageName({ Name: task.serviceName, TaskTemplate: task.spec }) || task.serviceId;
  return describeDatabase(task, mount) ?? JSON.stringify([image, Command, Args, normalizePath(mount.target)]);
}

/** Returns a value that is equal for servers that use the same files of a mount. A command is a client of the server. */
function describeDatabase({ spec, serviceName, isCommand }: TaskItem, { target }: ContainerMount): string | undefined {
  const service = { Name: serviceName, TaskTemplate: spec };
  if (isCommand === true || !isDatabaseDirectory(service, { Target: target })) return undefined;
  const mount = spec.ContainerSpec.Mounts?.find(({ Target = "" }) => normalizePath(Target) === normalizePath(target));
  const directory = getPostgresDirectory(service)?.slice("PGDATA=".length) ?? target;
  return normalizePath(
    `${mount?.VolumeOptions?.Subpath ?? ""}/${directory.startsWith(target) ? directory.slice(target.length) : ""}`,
  );
}

function isForeign({ labels }: Pick<ContainerStatus, "labels">): boolean {
  return !(label.managed in labels) || (label.attachment in labels && !(label.taskId in labels));
}

function describeData({ volume, source }: ContainerMount): string {
  return volume === undefined ? source : `volume ${volume}`;
}

function getName({ volume, source }: ContainerMount): string {
  return volume ?? normalizePath(source);
}

/** A mount of a parent directory does not count, because monitoring and backup tools have such mounts. */
async function findSameData(
  own: ContainerMount,
  mounts: ContainerStatus["mounts"] = [],
): Promise<ContainerMount | undefined> {
  const path = await resolve(own);
  for (const mount of mounts.filter(({ isWritable }) => isWritable)) {
    const isSame =
      own.volume !== undefined && mount.volume !== undefined
        ? own.volume === mount.volume
        : path === (await resolve(mount));
    if (isSame) return mount;
  }
  return undefined;
}

/** Follows symbolic links, except on a network file system, which may hang. */
async function resolve({ source }: ContainerMount): Promise<string> {
  const isLocal = ["directory", "file"].includes(await inspectHostPath(source));
  return isLocal ? await realpath(source).catch(() => source) : normalizePath(source);
}
