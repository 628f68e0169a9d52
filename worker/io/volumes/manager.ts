import { dirname } from "node:path";
import { nanosPerMs } from "../../../base/clock.ts";
import { EngineError } from "../../../base/docker/error.ts";
import { KeyedQueue } from "../../../base/io/keyed-queue.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { getNodeVolumeSources } from "../../../model/labels/volume-affinity.ts";
import type { Mount } from "../../../model/service/spec.ts";
import { precondition } from "../../../model/shared/error.ts";
import type { Assignments, TaskItem } from "../../../model/task/assignment.ts";
import { isHostPath } from "../../../model/volume/data-mount.ts";
import { recreatedForLabel } from "../../../model/volume/move-protocol.ts";
import { listCountsBehind } from "../../../model/volume/refresh-count.ts";
import { isOtherVolume } from "../../../model/volume/volume-ids.ts";
import type { Engine, EngineVolume, VolumeUser } from "../../engine/engine.ts";
import type { ContainerPlan } from "../../engine/plan.ts";
import { inspectContent } from "../../engine/volumes/directory.ts";
import { inspectHostPath } from "../../engine/volumes/host-path.ts";
import { isMounted } from "../../engine/volumes/mount-point.ts";
import { recordDisk, requireDisk } from "../../engine/volumes/own-disk.ts";
import { requireShare } from "../../engine/volumes/share.ts";
import { label } from "../../naming.ts";
import { listHostPaths } from "../../replica-data.ts";
import { formatVolume, getRequestedVolume, matchesRequest, refersToExternalStorage } from "../../volume-options.ts";
import type { Log } from "../log.ts";
import { readRefreshCounts } from "./refresh-counts.ts";

/** The task whose volumes are checked, and the plan for its container. */
interface VolumeCheckRequest {
  readonly plan: ContainerPlan;
  readonly task: TaskItem;
  readonly hostname: string;
  readonly assignments: Assignments;
}

/** Thrown when a volume must be recreated with new options, but the previous task is still using it. */
export class VolumeInUseError extends Error {
  override readonly name = "VolumeInUseError";
}

/** Ensures that volumes have the options that tasks request, without losing data. */
export class VolumeManager {
  readonly #engine: Engine;
  readonly #log: Log;
  /** The container creations, by volume name. */
  readonly #creations = new KeyedQueue();
  /** The monotonic time at which each orphaned task is killed, by container ID. */
  readonly #orphanDeadlines = new Map<string, number>();

  constructor(engine: Engine, log: Log) {
    this.#engine = engine;
    this.#log = log;
  }

  /**
   * Call this before creating the task's container. If a volume's options differ from the requested options, this
   * method removes the volume, so that the engine recreates it. Only volumes that hold no data are removed. Throws
   * PRECONDITION if a volume has different options but must be kept. Throws VolumeInUseError if the volume can be
   * removed only after the previous task has stopped.
   */
  async reconcile({ plan, task, hostname, assignments }: VolumeCheckRequest): Promise<void> {
    if (task.volumeStoreId !== undefined) await this.#checkPinnedTaskVolumes({ plan, task, hostname });
    await this.checkUnassignedUsers(listDataNames(plan, task), plan.labels[label.nodeId], assignments);
    for (const mount of plan.spec.ContainerSpec.Mounts ?? []) {
      const { Source: name = "" } = mount;
      const requestedVolume = getRequestedVolume(mount);
      const found = requestedVolume === undefined ? undefined : await this.#engine.volume(name);
      if (requestedVolume === undefined || found === undefined || matchesRequest(found, requestedVolume)) continue;
      const mismatchMessage = `volume ${name} on node ${hostname} has ${formatVolume(found)}, but the service requests ${formatVolume(requestedVolume)}`;
      if (!refersToExternalStorage(found))
        throw precondition(
          `${mismatchMessage}. The volume may hold data, so it was not recreated: ${formatHint(name, hostname)}`,
        );
      const users = found.users.filter((user) => !isFinished(user, assignments));
      if (
        users.length > 0 &&
        task.desiredState === "ready" &&
        users.every((user) => belongsToReplacedTask(user, plan))
      ) {
        throw new VolumeInUseError(mismatchMessage);
      }
      if (users.length > 0) {
        const names = users.map((user) => user.name).join(", ");
        throw precondition(
          `${mismatchMessage}. The volume cannot be recreated while containers use it (${names}): remove them first, or ${renameHint}`,
        );
      }
      await this.#remove(name, found);
      this.#log("info", "recreating volume with different options", { volume: name, reason: mismatchMessage });
    }
    await this.requireDisks({ ...task, spec: plan.spec });
  }

  /** Makes the node report these host paths and engine-named volumes, and keep the volumes when their container goes. */
  async track(names: readonly string[], { serviceLabels }: TaskItem): Promise<void> {
    const stack = serviceLabels[stackLabel];
    for (const name of names)
      await this.#engine.volumeStore.track(name, stack === undefined ? {} : { [stackLabel]: stack });
  }

  /** Call this again before the container starts, because the host may have rebooted since the container was created. */
  async requireDisks({ spec, expectedVolumes = [], refreshCounts = [], awaitsStandbyNode }: TaskItem): Promise<void> {
    if (awaitsStandbyNode === true)
      throw new EngineError("away", "the node with the standby copy has not connected yet");
    const counts = await readRefreshCounts(
      this.#engine.volumeStore,
      refreshCounts.map(({ name }) => name),
    );
    const [behind] = listCountsBehind(counts, refreshCounts);
    // The leader makes the same comparison, and then stops the task. A failure would use up a restart attempt.
    if (behind !== undefined) throw new EngineError("away", `volume ${behind.name} is older than its standby copy`);
    const fixedNames = getNodeVolumeSources(spec).filter((source) => !source.includes("{{"));
    for (const name of new Set([...fixedNames, ...expectedVolumes.map((volume) => volume.name)])) {
      const volume = await this.#engine.volume(name);
      if (volume === undefined) continue;
      if (isHostPath(name)) await requireShare({ name, directory: dirname(volume.directory) });
      const needsData = expectedVolumes.some((expected) => expected.name === name && expected.hasData);
      await requireDisk(name, volume, { needsData });
      if (await recordDisk(volume)) this.#engine.volumeStore.recheck?.(name);
    }
  }

  /**
   * Calls `create` to create the task's container. A volume can be deleted after `reconcile` has checked it, and the engine
   * then creates an empty volume without an error. This method removes that volume and the container, and throws
   * PRECONDITION.
   */
  async createWithExistingData<Container extends { readonly id: string }>(
    request: Omit<VolumeCheckRequest, "assignments">,
    create: (plan: ContainerPlan) => Promise<Container>,
  ): Promise<Container> {
    // Tasks that share a volume take turns. Otherwise one task would accept the volume that was recreated for the other.
    // The fixed order of the names prevents a deadlock.
    const names = [...new Set(listRequiredVolumes(request.plan, request.task))].sort();
    const { signal } = new AbortController(); // `create` handles the cancellation of the task.
    const acquire = ([name, ...rest]: readonly string[]): Promise<Container> =>
      name === undefined
        ? this.#createAndCheck(request, names, create)
        : this.#creations.run(name, signal, () => acquire(rest));
    return await acquire(names);
  }

  async #createAndCheck<Container extends { readonly id: string }>(
    { plan, task, hostname }: Omit<VolumeCheckRequest, "assignments">,
    names: readonly string[],
    create: (plan: ContainerPlan) => Promise<Container>,
  ): Promise<Container> {
    if (names.length === 0) return await create(plan);
    // The engine applies a mount's labels only if it creates the volume.
    const addLabel = (mount: Mount): Mount => {
      if (mount.Type !== "volume" || !names.includes(mount.Source ?? "")) return mount;
      const Labels = { ...mount.VolumeOptions?.Labels, [recreatedForLabel]: task.id };
      return { ...mount, VolumeOptions: { ...mount.VolumeOptions, Labels } };
    };
    const ContainerSpec = { ...plan.spec.ContainerSpec, Mounts: (plan.spec.ContainerSpec.Mounts ?? []).map(addLabel) };
    const container = await create({ ...plan, spec: { ...plan.spec, ContainerSpec } });
    const recreated: string[] = [];
    for (const name of names)
      if ((await this.#engine.volume(name))?.labels[recreatedForLabel] === task.id) recreated.push(name);
    if (recreated.length === 0) return container;
    await this.#engine.remove(container.id);
    for (const name of recreated) await this.#engine.removeVolume(name);
    throw precondition(`volume ${recreated.join(", ")} was deleted on node ${hostname}`);
  }

  /**
   * Checks the volumes of a pinned task, which runs on this node because its data is stored here. Throws PRECONDITION
   * if the task would start without that data, or could corrupt the data.
   */
  async #checkPinnedTaskVolumes({ plan, task, hostname }: Omit<VolumeCheckRequest, "assignments">): Promise<void> {
    if (task.volumeStoreId !== (await this.#engine.volumeStore.id())) {
      throw precondition(
        `the Docker data directory on node ${hostname} differs from the directory that contains the task's volume data`,
      );
    }
    // The leader may have placed the task before it received this node's latest volume report.
    for (const { name, decidedAt, markedAt = 0, isRemote, ...ids } of task.expectedVolumes ?? []) {
      // The file server itself has the data in a local directory.
      if (isRemote === true && (await inspectHostPath(name)) !== "network" && (await isEmptyPath(name)))
        throw precondition(
          `${name} is on a network file system on other nodes, but not on node ${hostname}: mount it there`,
        );
      const found = await this.#engine.volumeStore.find(name);
      const isRecreated = isOtherVolume(ids, found);
      const isDeleted = found === undefined || (isRecreated && (await this.#isEmpty(name)));
      if (isDeleted && listRequiredVolumes(plan, task).includes(name))
        throw precondition(`volume ${name} was deleted on node ${hostname}`);
      if (found?.mark?.isSuperseded === true && found.mark.at > decidedAt)
        throw precondition(`volume ${name} on node ${hostname} is an old copy`);
      if ((found?.mark?.at ?? (isRecreated ? 0 : markedAt)) < markedAt)
        throw precondition(`volume ${name} on node ${hostname} is older than the node has last reported`);
    }
    for (const name of listDataNames(plan, task)) {
      const orphans = ((await this.#engine.volume(name))?.users ?? []).filter(
        (user) => user.state === "running" && isTaskOfPreviousNode(user, plan.labels[label.nodeId]),
      );
      for (const orphan of orphans) await this.#stopOrphan(orphan, plan);
      if (orphans.length > 0)
        throw new EngineError(
          "away",
          `volume ${name} is still used by a task from before the host rejoined, which is stopping`,
        );
    }
  }

  async #isEmpty(name: string): Promise<boolean> {
    const volume = await this.#engine.volume(name);
    return volume === undefined || (await inspectContent(volume)) !== "data";
  }

  /** No manager can stop this container. It is kept afterwards, because it may have data outside its volumes. */
  async #stopOrphan({ id, name }: VolumeUser, { spec }: ContainerPlan): Promise<void> {
    const killAt = this.#orphanDeadlines.get(id);
    if (killAt === undefined) {
      this.#log("warn", "stopping a task from before the host rejoined the swarm", { container: name });
      await this.#engine.signal(id, (await this.#engine.inspect(id))?.stopSignal ?? "SIGTERM");
      const graceMs = Math.max(minOrphanGraceMs, (spec.ContainerSpec.StopGracePeriod ?? 0) / nanosPerMs);
      this.#orphanDeadlines.set(id, performance.now() + graceMs);
    } else if (performance.now() >= killAt) await this.#engine.signal(id, "SIGKILL");
  }

  /**
   * Throws a retryable error while the container of an unassigned task is still stopping on one of the volumes. After
   * `swarm restore` or `--force-new-cluster`, the leader has no record of newer tasks, and cannot wait for them to exit.
   */
  async checkUnassignedUsers(
    volumes: readonly string[],
    nodeId: string | undefined,
    assignments: Assignments,
  ): Promise<void> {
    const isUnassigned = ({ state, labels }: VolumeUser): boolean =>
      state === "running" &&
      label.managed in labels &&
      label.taskId in labels &&
      labels[label.nodeId] === nodeId &&
      !assignments.has(`task/${labels[label.taskId]}`);
    for (const name of volumes) {
      const user = (await this.#engine.volume(name))?.users.find(isUnassigned);
      if (user !== undefined)
        throw new EngineError("away", `volume ${name} is still used by container ${user.name}, which is stopping`);
    }
  }

  async #remove(name: string, { users, directory }: EngineVolume): Promise<void> {
    // These containers will not run again, and were kept only for their logs.
    for (const { id } of users) await this.#engine.remove(id);
    // Never remove a volume that is still mounted, because the engine deletes everything in the volume's directory.
    // After a restart, the engine may have lost track of a remote mount. Removing the volume would then delete the
    // files on the remote server.
    if (await isMounted(directory)) {
      throw new EngineError("conflict", `failed to recreate volume ${name}: ${directory} is still a mount point`);
    }
    await this.#engine.removeVolume(name);
  }
}

function listDataNames({ spec }: ContainerPlan, task: TaskItem): readonly string[] {
  return [...getNodeVolumeSources(spec), ...listHostPaths(spec, task)];
}

async function isEmptyPath(directory: string): Promise<boolean> {
  return (await inspectContent({ driver: "local", options: {}, directory })) !== "data";
}

/** The new task may belong to another service than the orphan, and have a shorter grace period. */
const minOrphanGraceMs = 60_000;

/** If a host lost its state and rejoined the swarm, the tasks of its previous node ID may still be running. */
export function isTaskOfPreviousNode({ labels }: VolumeUser, nodeId: string | undefined): boolean {
  return label.managed in labels && label.taskId in labels && labels[label.nodeId] !== nodeId;
}

/** Returns the volumes that must already exist, because they hold the task's data. */
function listRequiredVolumes({ spec }: ContainerPlan, { expectedVolumes = [] }: TaskItem): readonly string[] {
  // A volume that only points to a device is recreated when its options change.
  const hasDevice = (name: string): boolean =>
    (spec.ContainerSpec.Mounts ?? []).some(
      ({ Source, VolumeOptions }) => Source === name && VolumeOptions?.DriverConfig?.Options?.["device"] !== undefined,
    );
  return expectedVolumes.filter(({ name, hasData }) => hasData && !hasDevice(name)).map(({ name }) => name);
}

const renameHint = "use a different volume name in the service";

function formatHint(name: string, hostname: string): string {
  return `${renameHint}, or, if the data is no longer needed, stop the service, and run "skein volume forget ${name} --node ${hostname}" and "skein volume rm ${name} --node ${hostname}"`;
}

/**
 * Returns true if the container will never run again, because it has exited or its task was canceled before it started.
 */
function isFinished({ state, labels }: VolumeUser, assignments: Assignments): boolean {
  if (state === "running" || !(label.managed in labels) || !(label.taskId in labels)) return false;
  const item = assignments.get(`task/${labels[label.taskId]}`);
  const isTaskStillWanted = item?.kind === "task" && item.desiredState !== "shutdown" && item.desiredState !== "remove";
  return state === "exited" || !isTaskStillWanted;
}

/**
 * Returns true if the container belongs to the task that the new task replaces. The two tasks have the same service,
 * and the same slot or node.
 */
function belongsToReplacedTask({ labels }: VolumeUser, plan: ContainerPlan): boolean {
  const isSameService = labels[label.serviceId] === plan.labels[label.serviceId];
  return isSameService && withoutTaskId(labels[label.taskName]) === withoutTaskId(plan.labels[label.taskName]);
}

/** Strips the task ID from a task name: "web.1.id" becomes "web.1". */
function withoutTaskId(taskName = ""): string {
  return taskName.slice(0, taskName.lastIndexOf("."));
}
