import type { Clock } from "../../../base/clock.ts";
import { EngineError, isEngineError } from "../../../base/docker/error.ts";
import { specImageLabel } from "../../../model/image/engine-name.ts";
import { defaultRouteOption, reconnectedOption } from "../../../model/labels/attachment.ts";
import type { ContainerNetworking, EngineAttachment } from "../../../model/network/container-networking.ts";
import { describeUsedPort } from "../../../model/network/host-ports.ts";
import type { NodeDescription } from "../../../model/node/node.ts";
import { findIgnoredFields } from "../../../model/service/unsupported-limits.ts";
import { precondition, SkeinError } from "../../../model/shared/error.ts";
import type { NodeId, TaskId } from "../../../model/shared/id.ts";
import type { Assignments, TaskItem } from "../../../model/task/assignment.ts";
import type { ContainerStatus } from "../../container.ts";
import type { DataPlane } from "../../data-plane.ts";
import { withDockerSocket } from "../../docker-socket.ts";
import { formatHostsFile, needsHostsFile } from "../../engine/container/hosts-file.ts";
import type { Engine, FileOwner } from "../../engine/engine.ts";
import type { ContainerPlan } from "../../engine/plan.ts";
import { buildContainerLabels, getContainerName, label } from "../../naming.ts";
import { listHostPaths, withAnonymousVolumes } from "../../replica-data.ts";
import { expandTaskSpec } from "../../secret-env.ts";
import { findPublishedTasksWithoutOverlay } from "../../task-endpoints.ts";
import { findUsedPorts } from "../host/used-ports.ts";
import { ImageManager, type ImageSourceFactory, type PullStatus } from "../images/manager.ts";
import type { Log } from "../log.ts";
import { NetworkManager } from "../network/manager.ts";
import { VolumeManager } from "../volumes/manager.ts";
import { WriterGuard } from "../volumes/writers.ts";
import { hasSecretsAndConfigs, type TaskFileDirectories, TaskFiles } from "./task-files.ts";
import { toContainerStatus } from "./task-record.ts";

export interface ContainerActionsOptions {
  readonly nodeId: NodeId;
  readonly engine: Engine;
  readonly clock: Pick<Clock, "now">;
  readonly dataplane: DataPlane;
  readonly directories: TaskFileDirectories;
  /** Skein's API socket on this node. */
  readonly socket: string;
  readonly log: Log;
  readonly createImageSources?: ImageSourceFactory | undefined;
  /** Called when a pull runs out of space. */
  readonly removeUnusedImages?: () => Promise<void>;
  describe(): Promise<NodeDescription>;
  assignments(): Assignments;
  /** Whether a restore is replacing the volume's data. */
  isRestoringVolume(volume: string): boolean;
  /**
   * Resolves when the leader has finished sending the secrets and configs for this task. If the signal aborts, rejects
   * with the signal's reason.
   */
  awaitSecretsAndConfigs(task: TaskItem, signal: AbortSignal): Promise<void>;
}

/**
 * Performs the container operations for tasks. Each operation is idempotent: if a call is interrupted, a second call
 * finishes the work.
 */
export class ContainerActions {
  readonly images: ImageManager;
  readonly networks: NetworkManager;
  readonly taskFiles: TaskFiles;
  readonly volumes: VolumeManager;
  readonly writers: WriterGuard;
  /**
   * The tasks whose containers are known to be connected to the gateway network. This set is not persisted, so the
   * engine is queried again after a restart.
   */
  readonly #tasksOnGatewayNetwork = new Set<TaskId>();
  readonly #options: ContainerActionsOptions;

  constructor(options: ContainerActionsOptions) {
    this.#options = options;
    const { createImageSources, removeUnusedImages } = options;
    this.images = new ImageManager(options.engine, options.clock, createImageSources, removeUnusedImages);
    this.networks = new NetworkManager(options.engine);
    this.taskFiles = new TaskFiles(options.directories);
    this.volumes = new VolumeManager(options.engine, options.log);
    this.writers = new WriterGuard(options.engine, () => options.assignments());
  }

  /** Pulls the task's image and waits for its secrets and configs. Both can take minutes on a slow link. */
  async prepare(task: TaskItem, signal: AbortSignal, onStatus: (status: PullStatus) => void): Promise<void> {
    await this.images.ensure(task, signal, onStatus);
    await this.#options.awaitSecretsAndConfigs(task, signal);
  }

  /**
   * Pulls the image of a task that may move to this node, and fills the caches that a node's first container needs.
   * That work then does not add to the task's downtime.
   */
  async preload(task: TaskItem, signal: AbortSignal): Promise<void> {
    const { engine, describe } = this.#options;
    await this.images.ensure(task, signal);
    const ContainerSpec = { ...task.spec.ContainerSpec, Image: this.images.getEngineName(task) };
    // Failures are ignored, because `create` repeats each of these calls.
    await Promise.allSettled([describe(), engine.prepareCreate?.({ ...task.spec, ContainerSpec })]);
  }

  /**
   * Creates the task's container and connects it to all its networks. Throws VolumeInUseError if the previous task must
   * first release a volume.
   */
  async create(task: TaskItem, waitSignal: AbortSignal): Promise<ContainerStatus> {
    const { engine, log } = this.#options;
    const { remappedRoot, unsupportedLimits = [] } = await engine.info();
    for (const field of findIgnoredFields(task.spec, unsupportedLimits))
      log("warn", "running the task without an unsupported resource setting", {
        task: task.id,
        reason: `the kernel cannot enforce Resources.${field}`,
      });
    const bare = await this.#addHostsFile(await this.#plan(task, remappedRoot), task.id, remappedRoot);
    const imageTargets =
      task.data?.anonymousVolumes === undefined ? [] : await engine.imageVolumes(bare.spec.ContainerSpec.Image);
    const plan = { ...bare, spec: withAnonymousVolumes(bare.spec, task, imageTargets) };
    const { hostname } = await this.#options.describe();
    const mountBeingRestored = plan.spec.ContainerSpec.Mounts?.find(({ Source = "" }) =>
      this.#options.isRestoringVolume(Source),
    );
    if (mountBeingRestored !== undefined)
      throw new EngineError("away", `volume ${mountBeingRestored.Source} is being restored`);
    await this.volumes.reconcile({ plan, task, hostname, assignments: this.#options.assignments() });
    for (const { network } of plan.networking.attachments) await this.networks.ensure(network);
    try {
      const container = await this.volumes.createWithExistingData({ plan, task, hostname }, (labeledPlan) =>
        this.#createOrFindContainer(labeledPlan, task, waitSignal),
      );
      const { id } = container;
      await this.writers.rejectBlockedSuccessor(task, id);
      await this.volumes.track(listHostPaths(plan.spec, task), task);
      if (plan.networking.gateway === undefined) this.#tasksOnGatewayNetwork.add(task.id);
      await this.#completeFiles(plan, task.id, id);
      for (const attachment of plan.networking.attachments.slice(1)) await this.#connect(id, attachment);
      return container;
    } catch (error) {
      // The failure may have been caused by a user removing a network, so make the next attempt check all networks
      // again.
      this.networks.invalidate();
      throw error;
    }
  }

  /**
   * Like `prepare`, but for a temporary container that is not managed as a task. Also writes the task's files, and
   * returns the settings for creating the container.
   */
  async preparePlan(task: TaskItem, signal: AbortSignal): Promise<ContainerPlan> {
    await this.prepare(task, signal, () => undefined);
    return await this.#plan(task, (await this.#options.engine.info()).remappedRoot);
  }

  /** Restores the files and networks that a reboot may have removed, and checks the volumes as for a new task. */
  async prepareResume(task: TaskItem, container: ContainerStatus): Promise<void> {
    const { assignments, describe } = this.#options;
    if (hasSecretsAndConfigs(task, assignments())) {
      const plan = await this.restoreFiles(task, container.id);
      await this.volumes.reconcile({ plan, task, hostname: (await describe()).hostname, assignments: assignments() });
      for (const { network } of plan.networking.attachments) await this.networks.ensure(network);
    }
    await this.requireRestartable(task, container);
  }

  canRestoreFiles(task: TaskItem): boolean {
    return this.taskFiles.hasLostSecrets(task) && hasSecretsAndConfigs(task, this.#options.assignments());
  }

  /** Writes the files that an existing container mounts. */
  async restoreFiles(task: TaskItem, containerId: string): Promise<ContainerPlan> {
    const { remappedRoot } = await this.#options.engine.info();
    const plan = await this.#addHostsFile(await this.#plan(task, remappedRoot), task.id, remappedRoot);
    await this.#completeFiles(plan, task.id, containerId);
    return plan;
  }

  /** Finishes the task's files once the container's ID is known. */
  async #completeFiles(plan: ContainerPlan, task: TaskId, containerId: string): Promise<void> {
    const { engine } = this.#options;
    if (needsHostsFile(plan)) await this.taskFiles.writeHosts(task, formatHostsFile(plan, containerId));
    const files = plan.files.map(({ source }) => source);
    if (files.length > 0 && (await engine.info()).hasSelinux === true) await engine.relabel?.(containerId, files);
  }

  /** Throws if the state of this node forbids starting the task's exited container again. */
  async requireRestartable(task: TaskItem, { mounts = [] }: ContainerStatus): Promise<void> {
    const { engine, nodeId, assignments, isRestoringVolume } = this.#options;
    if (this.taskFiles.hasLostSecrets(task))
      throw precondition("its secrets were lost in the reboot, because they are never stored on disk");
    // The saved assignments can be older than the volumes and containers, for example if the disk was full.
    const volumes = mounts.flatMap(({ volume }) => volume ?? []);
    for (const name of volumes) {
      if (isRestoringVolume(name)) throw precondition(`volume ${name} is being restored`);
      if ((await engine.volumeStore.find(name))?.mark?.isSuperseded === true)
        throw precondition(`volume ${name} is an old copy`);
    }
    await this.volumes.checkUnassignedUsers(volumes, nodeId, assignments());
    await this.volumes.requireDisks(task);
  }

  /** Host-mode ports are NAT rules, which would silently take the connections of a process on the same port. */
  async requireFreePorts(task: TaskItem, ports: readonly string[]): Promise<void> {
    const { dataplane, assignments, describe } = this.#options;
    const [used] = await findUsedPorts(ports);
    if (used === undefined) return;
    // Tasks on these networks get no NAT rules.
    const { attachments } = dataplane.getContainerNetworking(task, assignments());
    if (attachments.some(({ network }) => network.name === "host" || network.name === "none")) return;
    throw new Error(describeUsedPort(used, (await describe()).hostname));
  }

  /** Creates the networks for a standalone container, and returns its network settings. */
  async attach(task: TaskItem): Promise<ContainerNetworking> {
    const networking = this.#options.dataplane.getContainerNetworking(task, this.#options.assignments());
    for (const { network } of networking.attachments) await this.networks.ensure(network);
    return networking;
  }

  /**
   * Connects a running container to the gateway network if its service has published a port since the container
   * started. Without a published port, the container needed only Docker's default bridge. The `containerOf` callback
   * returns the ID of a task's running container.
   */
  async openPorts(containerOf: (task: TaskItem) => string | undefined): Promise<void> {
    const { dataplane, engine, assignments } = this.#options;
    for (const id of this.#tasksOnGatewayNetwork)
      if (!assignments().has(`task/${id}`)) this.#tasksOnGatewayNetwork.delete(id);
    for (const task of findPublishedTasksWithoutOverlay(assignments())) {
      const id = this.#tasksOnGatewayNetwork.has(task.id) ? undefined : containerOf(task);
      const { gateway } = dataplane.getContainerNetworking({ ...task, ports: [] }, assignments());
      if (id === undefined || gateway === undefined) continue;
      await this.networks.ensure(gateway.network);
      const attachment = { driverOptions: { [defaultRouteOption]: "override" }, ...gateway };
      await ignoreAlreadyConnected(engine.connect(id, attachment));
      this.#tasksOnGatewayNetwork.add(task.id);
    }
  }

  /** Reconnects a running container to networks after the engine has disconnected it. */
  async reconnect(containerId: string, attachments: readonly EngineAttachment[]): Promise<void> {
    this.networks.invalidate(); // The networks themselves may have been removed too, for example because the engine left its built-in swarm mode.
    for (const attachment of attachments) {
      await this.networks.ensure(attachment.network);
      const driverOptions = { ...attachment.driverOptions, [reconnectedOption]: "true" };
      await ignoreAlreadyConnected(this.#options.engine.connect(containerId, { ...attachment, driverOptions }));
    }
  }

  /**
   * Reconnects a container to the gateway network if that network is not listed in `connected`. This applies only to
   * tasks without an overlay network, whose containers `openPorts` connected to the gateway network while they were
   * running.
   */
  async reconnectGatewayNetwork(task: TaskItem, containerId: string, connected: readonly string[]): Promise<void> {
    const { dataplane, assignments } = this.#options;
    const { gateway } = dataplane.getContainerNetworking({ ...task, ports: [] }, assignments());
    if (
      gateway === undefined ||
      connected.includes(gateway.network.name) ||
      !this.#tasksOnGatewayNetwork.delete(task.id)
    )
      return;
    this.networks.invalidate();
    await this.openPorts(({ id }) => (id === task.id ? containerId : undefined));
  }

  /**
   * Adds an /etc/hosts file to the plan if the container needs one. The content is written once the container's ID is
   * known.
   */
  async #addHostsFile(plan: ContainerPlan, id: TaskId, remappedRoot: FileOwner | undefined): Promise<ContainerPlan> {
    if (!needsHostsFile(plan)) return plan;
    const source = await this.taskFiles.writeHosts(id, "", remappedRoot);
    return { ...plan, files: [...plan.files, { source, target: "/etc/hosts", isWritable: true }] };
  }

  /** If the engine has no default bridge, containers use the gateway network instead. */
  async #getNetworking(task: TaskItem, assignments: Assignments): Promise<ContainerNetworking> {
    const networking = this.#options.dataplane.getContainerNetworking(task, assignments);
    const { gateway } = networking;
    if (gateway === undefined || task.attachments.length > 0 || (await this.networks.hasBridge())) return networking;
    return { dns: [], attachments: [gateway] };
  }

  async #plan(task: TaskItem, remappedRoot: FileOwner | undefined): Promise<ContainerPlan> {
    const { nodeId, assignments, socket } = this.#options;
    const { hostname, architecture, os } = await this.#options.describe();
    const node = { id: nodeId, hostname, architecture, os };
    const now = assignments();
    const spec = withDockerSocket(expandTaskSpec(task, node, now), socket);
    const [{ Image: specImage }, Image] = [task.spec.ContainerSpec, this.images.getEngineName(task)];
    return {
      name: getContainerName(task, nodeId),
      labels: { ...buildContainerLabels(task, nodeId), ...(Image !== specImage && { [specImageLabel]: specImage }) },
      spec: { ...spec, ContainerSpec: { ...spec.ContainerSpec, Image } },
      networking: await this.#getNetworking(task, now),
      files: await this.taskFiles.write(task, node, now, remappedRoot),
    };
  }

  async #createOrFindContainer(plan: ContainerPlan, task: TaskItem, waitSignal: AbortSignal): Promise<ContainerStatus> {
    const { engine } = this.#options;
    try {
      const id = await engine.create(plan, waitSignal);
      return toContainerStatus({ id, labels: plan.labels, state: "created", health: "none" });
    } catch (error) {
      if (!isEngineError(error, "conflict")) throw error;
      // The container name contains the task ID, so a name conflict means that an earlier call created the container
      // but its response was lost.
      const found = await engine.inspect(plan.name);
      if (found?.labels[label.taskId] !== task.id) throw error;
      return found;
    }
  }

  async #connect(id: string, attachment: ContainerPlan["networking"]["attachments"][number]): Promise<void> {
    const { engine } = this.#options;
    try {
      await ignoreAlreadyConnected(engine.connect(id, attachment));
    } catch (error) {
      if (!isEngineError(error, "away")) await engine.remove(id); // Remove the container, because it cannot run correctly without this network.
      throw error;
    }
  }

  /**
   * Returns the names of the Docker networks that the assigned tasks need. Returns undefined if the required
   * assignments have not all arrived yet.
   */
  neededNetworks(assignments: Assignments): ReadonlySet<string> | undefined {
    const tasks = [...assignments.values()].filter((item) => item.kind === "task");
    const getAttachments = (task: TaskItem) =>
      this.#options.dataplane.getContainerNetworking(task, assignments).attachments;
    try {
      return new Set(tasks.flatMap(getAttachments).map(({ network }) => network.name));
    } catch (error) {
      if (error instanceof SkeinError) return undefined; // The assignments are still incomplete.
      throw error;
    }
  }
}

/** Ignores the engine's error for a container that is already connected to the network. */
async function ignoreAlreadyConnected(connection: Promise<void>): Promise<void> {
  try {
    await connection;
  } catch (error) {
    if (!(error instanceof Error && /already exists in network/.test(error.message))) throw error;
  }
}
