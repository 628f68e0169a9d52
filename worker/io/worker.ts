import { existsSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import type * as grpc from "@grpc/grpc-js";
import { assertPresent } from "../../base/assert.ts";
import type { Clock, Random } from "../../base/clock.ts";
import { isEngineError } from "../../base/docker/error.ts";
import { getErrorMessage } from "../../base/error.ts";
import { abortable } from "../../base/io/abortable.ts";
import { KeyedQueue } from "../../base/io/keyed-queue.ts";
import { hasHttpRoutePort } from "../../model/http/route-ports.ts";
import { getDefault } from "../../model/labels/table/read.ts";
import type { NodeDescription } from "../../model/node/node.ts";
import type { PortConfig } from "../../model/service/spec.ts";
import { SkeinError } from "../../model/shared/error.ts";
import type { NodeId, TaskId } from "../../model/shared/id.ts";
import {
  type AssignmentItem,
  type Assignments,
  getItemKey,
  type TaskItem,
  type TaskReport,
} from "../../model/task/assignment.ts";
import type { AttachedTask, StandaloneContainer } from "../../model/task/attached-task.ts";
import { exitedOnItsOwn, isTerminal } from "../../model/task/task.ts";
import { hasDataMounts } from "../../model/volume/data-mount.ts";
import type { UsedVolume } from "../../model/volume/used-volume.ts";
import { changesTraffic, getActiveAssignments, isReportedDown } from "../active-assignments.ts";
import type { ContainerStatus } from "../container.ts";
import type { DataPlane } from "../data-plane.ts";
import type { Engine } from "../engine/engine.ts";
import { createFeatures, type FeatureOptions } from "../features/registry.ts";
import { mayShareData } from "../interruption.ts";
import { ContainerActions } from "./executor/actions.ts";
import { Executor } from "./executor/executor.ts";
import type { OpenPortLister } from "./executor/listening.ts";
import type { Prober } from "./executor/probe.ts";
import { removeContainers } from "./executor/remove-containers.ts";
import { RuntimeMonitor } from "./executor/runtime-monitor.ts";
import { hasSecretsAndConfigs, type TaskFileDirectories } from "./executor/task-files.ts";
import type { TaskRecord } from "./executor/task-record.ts";
import { ContainerWatcher } from "./executor/watcher.ts";
import type { FeatureHost, ImageStore, WorkerFeature } from "./feature.ts";
import { DiskMonitor } from "./host/disk-monitor.ts";
import { ImageCleaner } from "./images/cleaner.ts";
import type { Log } from "./log.ts";
import { openContainerLog } from "./logs/container-log.ts";
import { LogRequestHandler } from "./logs/request-handler.ts";
import type { LogOpener } from "./logs/search.ts";
import {
  type AwaitedChange,
  ConnectedContainerWatcher,
  includesAwaitedChange,
  isTaskForContainer,
} from "./network/connected-containers.ts";
import { DataPlaneSync } from "./network/data-plane-sync.ts";
import { EndpointMonitor, type SandboxReader } from "./network/endpoint-monitor.ts";
import { type ContainerConnector, createPortForwardHandlers } from "./network/port-forward.ts";
import { buildInventory } from "./session/bucket-digests.ts";
import { Channels, type ChannelsOptions } from "./session/channels.ts";
import { createEngineHandlers } from "./session/engine-channel.ts";
import { NodeHealth } from "./session/node-health.ts";
import { createDoctorTopics } from "./session/reply.ts";
import { Session } from "./session/session.ts";
import { type SavedState, StateStore } from "./state/store.ts";
import { VolumeInstaller } from "./volumes/installer/installer.ts";
import { VolumeReporter } from "./volumes/reporter.ts";

const maxListedManagers = 64;

export interface WorkerOptions extends FeatureOptions {
  readonly nodeId: NodeId;
  readonly stateDir: string;
  /**
   * skeind's top-level state directory. The worker monitors the free space in this directory. Defaults to `stateDir`.
   */
  readonly daemonStateDir?: string;
  readonly engine: Engine;
  /** The engine's Unix socket. Managers access this node's containers through this socket. */
  readonly engineSocket: string;
  /** Skein's API socket on this node. */
  readonly socket: string;
  readonly dataplane: DataPlane;
  /** A memory-backed directory for the ingress proxy's keys. */
  readonly proxyFileDirectory?: string;
  /** This node's data path address on the underlay network. */
  readonly dataPathAddress: string;
  readonly directories: TaskFileDirectories;
  /** The procfs mount point. Defaults to "/proc". */
  readonly processes?: string;
  readonly openPorts?: OpenPortLister;
  /** Without this function, the node does not support port forwarding. */
  readonly connectInContainer?: ContainerConnector | undefined;
  readonly probe: Prober;
  readonly readSandbox?: SandboxReader;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** The initial manager addresses to dial, in addition to the addresses saved from earlier sessions. */
  managers(): readonly string[];
  /** The address of the last known leader, if any. */
  readonly leader?: string | undefined;
  credentials(): grpc.ChannelCredentials;
  readonly connectChannel?: ChannelsOptions["connect"];
  readonly isLocked?: ChannelsOptions["isLocked"];
  describe(): Promise<NodeDescription>;
  /** Returns the assignments that the saved state lacks, because they are never written to disk. Only managers have them. */
  readonly readMemoryOnlyItems?: (() => Promise<readonly AssignmentItem[]>) | undefined;
  /**
   * Called with the complete assignments after each update from the leader. The assignments include the node's desired
   * role.
   */
  onAssignments?(assignments: Assignments): void;
  /** Called when a manager rejects this node's certificate. */
  onCertificateRejected?(): void;
  /** Called when the disk of skeind's state directory has started to hang. */
  onStateDiskHang?(): void;
  /** Called when part of the worker has failed unexpectedly and the process should exit. */
  onFatal(error: unknown): void;
}

/**
 * How long `docker stop` and similar commands wait for the leader to commit the container's new state. The commands
 * also succeed if there is no leader.
 */
const reportWaitMs = 3_000;
/** A data plane that needs longer for a change counts as stale. */
const maxDataPlaneLagMs = 2_000;

export interface Worker {
  assignments(): Assignments;
  /** Returns the address of the current session's leader. */
  leader(): string | undefined;
  managers(): readonly string[];
  /**
   * Waits until the networks of a standalone container are ready, and returns the container's network settings. `id` is
   * the task that represents the container. If `awaited` is set, also waits until this node has received that change to
   * the task. If the signal aborts, throws the signal's reason.
   */
  attachedTask(id: TaskId, awaited: AwaitedChange | undefined, signal: AbortSignal): Promise<AttachedTask>;
  /** Like `attachedTask`, but finds the task by its container. Returns undefined if there is none. */
  attachmentOf(container: StandaloneContainer, signal: AbortSignal): Promise<AttachedTask | undefined>;
  /**
   * Reports the current state of a standalone container, and waits briefly for the leader to commit the report. Never
   * rejects.
   */
  reportContainer(container: StandaloneContainer): Promise<void>;
  /** Returns the host-mode ports of running containers, by container ID. */
  hostPorts(): ReadonlyMap<string, readonly PortConfig[]>;
  /** Returns the list that a leader has sent last. */
  usedVolumes(): readonly UsedVolume[];
  /** See `ImageStore.keepCopy`. */
  keepBlobCopy(source: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array>;
  /** Immediately opens a session with the given leader. */
  switchLeader(leader: string): void;
  /** Closes the session and stops all watchers. Containers are not affected. */
  stop(): Promise<void>;
  /**
   * Stops the worker, and removes the swarm's containers, secrets and configs from this host. The data plane removes
   * the networks. Throws if a container cannot be removed, for example because the engine is unavailable. In that case,
   * the node has not left the swarm.
   */
  leave(): Promise<void>;
}

/** Starts a node's worker. The worker resumes its saved tasks immediately, even if no manager is reachable. */
export async function createWorker(options: WorkerOptions): Promise<Worker> {
  const store = new StateStore(options.stateDir, options.nodeId, options.proxyFileDirectory);
  const savedState = await store.load();
  const running = new WorkerImpl(options, store, savedState);
  await running.recover();
  const { assignments, reports } = savedState;
  const localItems = (assignments.size > 0 && (await options.readMemoryOnlyItems?.())) || [];
  running.restore(new Map([...localItems.map((item) => [getItemKey(item), item] as const), ...assignments]), reports);
  running.start();
  return running;
}

class WorkerImpl implements Worker {
  readonly #options: WorkerOptions;
  readonly #store: StateStore;
  readonly #abort = new AbortController();
  readonly #pauseQueue = new KeyedQueue();
  readonly #channels: Channels;
  readonly #dataPlaneSync: DataPlaneSync;
  readonly #installer: VolumeInstaller;
  readonly #features: readonly WorkerFeature[];
  readonly #imageStore: ImageStore | undefined;
  readonly #actions: ContainerActions;
  readonly #imageCleaner: ImageCleaner;
  readonly #executor: Executor;
  readonly #runtimeMonitor: RuntimeMonitor;
  readonly #watcher: ContainerWatcher;
  readonly #endpointMonitor: EndpointMonitor;
  readonly #connectedContainerWatcher: ConnectedContainerWatcher;
  readonly #logs: LogRequestHandler;
  readonly #session: Session;
  readonly #health: NodeHealth;
  readonly #diskMonitor: DiskMonitor;
  #assignments: Assignments = new Map();
  #version = 0;
  /**
   * Whether a leader has sent the complete assignments since this process started. Until then, the container of an
   * unknown task must not be removed, because the task may still be assigned to this node.
   */
  #hasCompleteAssignments = false;
  /** True if the leader has announced secrets or configs that have not arrived yet. */
  #hasPendingSecretsOrConfigs = false;
  /** Identifies the session in which the node last received assignments. */
  #assignedSession: AbortSignal | undefined;
  #description: Promise<NodeDescription> | undefined;
  #saveTimer: NodeJS.Timeout | undefined;
  /**
   * This promise resolves on the next task report, assignment update or data plane change. It is then replaced by a new
   * promise.
   */
  #changeSignal = Promise.withResolvers<void>();
  /** The error of the last failed cleanup. */
  #lastCleanupError: string | undefined;
  #stopped: Promise<void> | undefined;
  #ended: Promise<unknown> = Promise.resolve();

  constructor(options: WorkerOptions, store: StateStore, savedState: SavedState) {
    this.#options = options;
    this.#store = store;
    const { engine, dataplane, clock, random, log, nodeId } = options;
    const { signal } = this.#abort;
    const sharedOptions = { engine, dataplane, clock, random, log, nodeId, signal };
    const { connectChannel: connect, isLocked } = options;
    this.#channels = new Channels({ connect, isLocked, session: () => this.#session.current });
    this.#channels.register(createEngineHandlers(options.engineSocket));
    this.#dataPlaneSync = new DataPlaneSync({
      ...sharedOptions,
      onChange: (version) => {
        this.#executor.advanceTasksChangedAfter(version);
        this.#notify();
      },
    });
    this.#installer = new VolumeInstaller(engine, options.daemonStateDir ?? options.stateDir, this.#abort.signal);
    this.#features = createFeatures(this.#createFeatureHost(), options);
    for (const { channelHandlers = {} } of this.#features) this.#channels.register(channelHandlers);
    this.#imageStore = this.#features.find(({ imageStore }) => imageStore !== undefined)?.imageStore;
    this.#actions = new ContainerActions({
      createImageSources: this.#imageStore?.createSources,
      removeUnusedImages: () => this.#imageCleaner.removeAllUnused(),
      nodeId,
      engine,
      clock,
      dataplane,
      log,
      directories: options.directories,
      socket: options.socket,
      describe: () => this.#getCachedNodeDescription(),
      isRestoringVolume: (volume) => this.#isRestoringVolume(volume),
      awaitSecretsAndConfigs: (task, until) => this.#awaitSecretsAndConfigs(task, until),
      assignments: () => this.#assignments,
    });
    for (const [image, at] of savedState.images) this.#actions.images.pulled.set(image, at);
    this.#imageCleaner = new ImageCleaner({
      engine,
      log,
      pulled: this.#actions.images.pulled,
      limit: () => this.#getImageDiskLimit(),
      neededImages: () => new Set([...this.#listTaskItems()].map((task) => this.#actions.images.getEngineName(task))),
    });
    this.#runtimeMonitor = new RuntimeMonitor({
      ...sharedOptions,
      onChange: (runtimeHang) => this.#session.updateDescription({ runtimeHang }),
    });
    this.#executor = new Executor({
      ...sharedOptions,
      runtime: this.#runtimeMonitor,
      actions: this.#actions,
      dataPlaneSync: this.#dataPlaneSync,
      processes: options.processes ?? "/proc",
      openPorts: options.openPorts,
      probe: options.probe,
      pauseQueue: this.#pauseQueue,
      onReport: (report, previous) => this.#onReport(report, previous),
      engineRun: savedState.engineRun,
      hasLeader: () => this.#hasLeader(),
      getFullDisk: () => (this.#diskMonitor.isFull ? { isOnlyNode: !this.#hasPeers() } : undefined),
      beforeResume: async (task, until) => {
        await this.#awaitSecretsAndConfigs(task, until);
        // A session's first assignments precede the commit that marks the node as ready, which a replacement can too.
        if (mayShareData(task)) await this.#session.untilCommitted(task.id, until);
      },
      beforeRemove: (record) =>
        Promise.all(this.#features.map(async (feature) => await feature.beforeRemove?.(record))),
      onForget: () => this.#save(),
    });
    if (options.connectInContainer !== undefined)
      this.#channels.register(
        createPortForwardHandlers((task) => this.#findRunningContainer(task), options.connectInContainer),
      );
    this.#connectedContainerWatcher = new ConnectedContainerWatcher(
      engine,
      (record) => this.#executor.inspectAndAdvance(record),
      signal,
    );
    this.#watcher = new ContainerWatcher({ ...sharedOptions, target: this.#createWatcherCallbacks() });
    this.#endpointMonitor = new EndpointMonitor({
      ...sharedOptions,
      executor: this.#executor,
      actions: this.#actions,
      readSandbox: options.readSandbox,
      processes: options.processes ?? "/proc",
      assignments: () => this.#assignments,
    });
    this.#logs = new LogRequestHandler((task) => this.#findLog(task), signal);
    this.#diskMonitor = new DiskMonitor({
      log,
      stateDir: options.daemonStateDir ?? options.stateDir,
      engineDirectory: async () => (await engine.info()).directory,
      onChange: (fields) => this.#session.updateDescription(fields),
      onStateDiskHang: () => options.onStateDiskHang?.(),
    });
    // A manager that a recovery has replaced may boot again, and would stop the tasks of the recovered cluster.
    let { listedManagers = [] } = savedState;
    const unlistedManagers = options.managers().filter((address) => !listedManagers.includes(address));
    this.#session = new Session({
      ...{
        ...sharedOptions,
        managers: union(savedState.managers, unlistedManagers),
        leader: options.leader,
        generation: savedState.generation,
        onGenerationChange: () => this.#save(),
        dataPathAddress: options.dataPathAddress,
      },
      credentials: () => options.credentials(),
      describe: () => this.#describe(),
      assignments: () => this.#assignments,
      bucketDigests: buildInventory,
      // Do not send saved reports until the containers have been checked. A task may have exited while this process was
      // down. If the worker reported that task as running, the leader would stop the replacement task on another node.
      currentReports: () => (this.#executor.isOpen ? this.#reports() : []),
      onAssignments: (assignments, complete, hasPendingSecretsOrConfigs) => {
        this.#hasPendingSecretsOrConfigs = hasPendingSecretsOrConfigs;
        this.#onAssignments(assignments, complete);
      },
      onSearching: (isSearching) => this.#executor.setLeaderless(isSearching),
      // The node was removed from the swarm, so its tasks have been replaced for good.
      onAccessDenied: () => this.#executor.setLeaderless(false),
      onManagers: (addresses) => {
        listedManagers = union(listedManagers, addresses).slice(-maxListedManagers);
        this.#save();
      },
      onCertificateRejected: () => options.onCertificateRejected?.(),
      logs: this.#logs,
      topics: {
        ...this.#channels.topics,
        ...Object.fromEntries(this.#features.flatMap(({ topics = {} }) => Object.entries(topics))),
        ...this.#dataPlaneSync.topics,
        ...createDoctorTopics(options),
        ...new VolumeReporter(sharedOptions).topics,
      },
    });
    this.#health = new NodeHealth(this.#session);
    dataplane.onEncryption?.((encryption) => this.#session.updateDescription({ encryption }));
    dataplane.onPathMtu?.((pathMtu) => this.#session.updateDescription({ pathMtu }));
    dataplane.onMeshReach?.((meshReach) => this.#session.updateDescription({ meshReach }));
    dataplane.onPeerHealth?.((health) => this.#session.updateDescription(health));
    dataplane.onConnectivityChange?.((reason) => {
      if (reason === undefined) this.#health.markAvailable("network");
      else this.#health.markUnavailable("network", reason);
    });
    store.setSource(() => ({
      assignments: this.#assignments,
      reports: this.#reports(),
      managers: this.#session.managers,
      listedManagers,
      generation: this.#session.generation,
      engineRun: this.#executor.engineRun,
      images: [...this.#actions.images.pulled],
    }));
  }

  async recover(): Promise<void> {
    await this.#installer.load();
    for (const feature of this.#features) await feature.recover?.();
  }

  restore(assignments: Assignments, reports: readonly TaskReport[]): void {
    // If there is no saved state, wait for the leader's assignments. Applying empty assignments would wipe a data plane
    // that containers are still using.
    if (assignments.size === 0) return;
    // Restore the reports first, because they show which tasks have terminated. Those tasks must not be passed to the
    // data plane.
    for (const report of reports) if (assignments.has(`task/${report.taskId}`)) this.#executor.recordReport(report);
    this.#applyAssignments(assignments);
    for (const feature of this.#features) feature.restore?.(this.#assignments);
  }

  start(): void {
    const handleFatalError = (error: unknown): void => {
      if (!this.#abort.signal.aborted) this.#options.onFatal(error);
    };
    const backgroundLoops = [this.#watcher.run(), this.#session.run(), this.#imageCleaner.run(this.#abort.signal)];
    this.#ended = Promise.all(backgroundLoops.map((run) => run.catch(handleFatalError)));
    // `stop` does not wait for this loop, because the engine can hang.
    this.#endpointMonitor.run(this.#abort.signal).catch(handleFatalError);
    this.#diskMonitor.run(this.#abort.signal).catch(handleFatalError); // `stop` does not wait for this loop, because statfs can hang.
  }

  assignments(): Assignments {
    return this.#assignments;
  }

  leader(): string | undefined {
    return this.#session.leader;
  }

  usedVolumes(): readonly UsedVolume[] {
    const self = this.#assignments.get("self");
    return (self?.kind === "self" ? self.usedVolumes : undefined) ?? [];
  }

  managers(): readonly string[] {
    return this.#session.managers;
  }

  keepBlobCopy(source: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    return this.#imageStore?.keepCopy(source) ?? source;
  }

  switchLeader(leader: string): void {
    this.#session.switchLeader(leader);
  }

  async attachmentOf(container: StandaloneContainer, signal: AbortSignal): Promise<AttachedTask | undefined> {
    for (const item of this.#activeAssignments().values()) {
      if (item.kind === "task" && isTaskForContainer(item, container))
        return await this.attachedTask(item.id, undefined, signal);
    }
    return undefined;
  }

  async reportContainer(container: StandaloneContainer): Promise<void> {
    const item = [...this.#listTaskItems()].find((candidate) => isTaskForContainer(candidate, container));
    const record = item && this.#executor.records.get(item.id);
    if (record === undefined) return;
    const signal = AbortSignal.timeout(reportWaitMs);
    try {
      record.containerId ??= container.id;
      await abortable(this.#executor.inspectAndAdvance(record), signal);
      // Send the report even if nothing has changed, because the leader waits for it. The leader keeps a starting
      // container's addresses and ports reserved until the next report arrives.
      if (record.context.report !== undefined) this.#session.report(record.context.report);
      await this.#session.untilCommitted(record.id, signal);
    } catch (error) {
      this.#options.log("debug", "container state will be reported later", {
        task: record.id,
        reason: getErrorMessage(error),
      });
    }
  }

  hostPorts(): ReadonlyMap<string, readonly PortConfig[]> {
    return new Map(
      [...this.#executor.records.values()].flatMap(({ context: { item, container } }) => {
        const ports = item?.ports.filter(({ PublishMode }) => PublishMode === "host") ?? [];
        return container?.state === "running" && ports.length > 0 ? [[container.id, ports] as const] : [];
      }),
    );
  }

  async attachedTask(id: TaskId, awaited: AwaitedChange | undefined, signal: AbortSignal): Promise<AttachedTask> {
    for (;;) {
      const task = this.#assignments.get(`task/${id}`);
      const { context: { report } = {}, version = 0 } = this.#executor.records.get(id) ?? {};
      if (task?.kind === "task" && report?.state === "running") {
        const isReady =
          awaited === undefined ||
          (includesAwaitedChange(task, awaited, this.#assignments) && this.#dataPlaneSync.getStatus(version).ready);
        if (isReady) return { task, networking: await this.#actions.attach(task) };
      }
      if (report !== undefined && isTerminal({ status: report }))
        throw new SkeinError("UNAVAILABLE", { reason: report.error ?? report.message });
      await abortable(this.#changeSignal.promise, signal);
    }
  }

  stop(): Promise<void> {
    return this.#stop({ containersStay: true });
  }

  async leave(): Promise<void> {
    await this.#stop({ containersStay: false });
    for (const feature of this.#features) await feature.beforeLeave?.();
    await removeContainers(this.#options.engine, this.#options.log);
    for (const feature of this.#features) await feature.afterLeave?.();
    await this.#actions.taskFiles.removeAllExcept(new Set());
  }

  #stop(options: { readonly containersStay: boolean }): Promise<void> {
    // If the engine is also unavailable, the host is probably shutting down. In that case, do not announce a restart,
    // so that the leader marks the node as down sooner.
    if (this.#stopped === undefined && !(options.containersStay && this.#watcher.isWaiting))
      this.#session.announceShutdown(options);
    // Stop only once. If `stop` is called again later, another worker may already be using the state directory.
    this.#stopped ??= this.#halt().then(() => this.#logSaveFailure(this.#store.save()));
    return this.#stopped;
  }

  async #halt(): Promise<void> {
    this.#abort.abort(new Error("the node is shutting down"));
    await Promise.all([
      this.#ended,
      this.#executor.idle(),
      this.#dataPlaneSync.idle(),
      this.#logs.idle(),
      ...this.#features.map(async (feature) => await feature.stop?.()),
      this.#installer.idle(),
    ]);
    clearTimeout(this.#saveTimer);
  }

  #onAssignments(assignments: Assignments, complete: boolean): void {
    const first = complete && !this.#hasCompleteAssignments;
    if (complete) this.#hasCompleteAssignments = true;
    const previousPhase = getEncryptionPhase(this.#assignments);
    const changes = this.#applyAssignments(assignments);
    // With an earlier phase on its disk, the node would send plaintext after a power failure.
    if (getEncryptionPhase(this.#assignments) !== previousPhase) void this.#logSaveFailure(this.#store.save());
    const update = {
      assignments: this.#assignments,
      changes,
      isComplete: this.#hasCompleteAssignments,
      isFirst: first,
    };
    for (const feature of this.#features) feature.update?.(update);
    const session = this.#session.current?.signal;
    if (session !== this.#assignedSession) {
      this.#assignedSession = session;
      this.#executor.advanceInterruptedTasks();
    }
    this.#notify();
    this.#save();
    this.#options.onAssignments?.(assignments);
    // Check all containers now. Orphaned containers can be identified only once the complete assignments have arrived
    // for the first time.
    if (first) this.#runInBackground(this.#watcher.sync());
  }

  #awaitSecretsAndConfigs(task: TaskItem, signal: AbortSignal): Promise<void> {
    return this.#waitUntil(
      () => !this.#hasPendingSecretsOrConfigs || hasSecretsAndConfigs(task, this.#assignments),
      signal,
    );
  }

  async #waitUntil(condition: () => boolean, signal: AbortSignal): Promise<void> {
    while (!condition()) await abortable(this.#changeSignal.promise, signal);
  }

  /**
   * Applies new assignments, first to the data plane and then to the tasks. All assignment changes go through this
   * method. Returns the changed and removed items.
   */
  #applyAssignments(assignments: Assignments): readonly AssignmentItem[] {
    const before = this.#assignments;
    const { after, changed, dropped } = diffAssignments(before, assignments);
    // Skip the update if nothing has changed, which is typical after a reconnect. If the data plane failed earlier, it
    // retries on its own.
    if (changed.length === 0 && dropped.length === 0) return [];
    this.#assignments = after;
    this.#updateDataPlane();
    for (const item of changed) if (item.kind === "task") this.#onTaskChanged(item);
    for (const item of dropped) if (item.kind === "task") this.#onTaskDropped(item);
    if (changed.some((item) => item.kind === "port" || this.#isRunningTaskWithRoute(item)))
      this.#runInBackground(this.#openPorts());
    return [...changed, ...dropped];
  }

  /**
   * Returns true if the item is a running task whose service has an HTTP route. Its container may need to be connected
   * to the gateway network, because a task that was created before the route has no mesh address yet.
   */
  #isRunningTaskWithRoute(item: AssignmentItem | undefined): boolean {
    if (item?.kind !== "task" || item.desiredState !== "running" || !hasHttpRoutePort(item)) return false;
    return this.#executor.records.get(item.id)?.context.container?.state === "running";
  }

  #openPorts(): Promise<void> {
    return this.#actions.openPorts(({ id }) => this.#findRunningContainer(id)?.id);
  }

  #findRunningContainer(task: TaskId): ContainerStatus | undefined {
    const { container } = this.#executor.records.get(task)?.context ?? {};
    return container?.state === "running" ? container : undefined;
  }

  async #findLog(task: TaskId): Promise<LogOpener | undefined> {
    // Prefer the archive, because the container is about to be removed if an archive exists.
    const archive = await this.#findArchivedLog(task);
    const containerId = this.#executor.records.get(task)?.containerId;
    if (archive !== undefined || containerId === undefined) return archive;
    return openContainerLog(this.#options.engine, containerId, () => this.#findArchivedLog(task));
  }

  async #findArchivedLog(task: TaskId): Promise<LogOpener | undefined> {
    for (const feature of this.#features) {
      const log = await feature.findLog?.(task);
      if (log !== undefined) return log;
    }
    return undefined;
  }

  #isRestoringVolume(volume: string): boolean {
    return (
      this.#installer.isLocked(volume) || this.#features.some((feature) => feature.isRestoringVolume?.(volume) === true)
    );
  }

  #onTaskChanged(item: TaskItem): void {
    const record = this.#executor.record(item.id);
    record.version = this.#version;
    // After a power failure, outdated terms could restart the task on data that has been moved since.
    const terms = record.context.item?.localRestart;
    const hasData = hasDataMounts(item) || (item.data?.anonymousVolumes?.length ?? 0) > 0;
    if (terms !== undefined && hasData && !isDeepStrictEqual(terms, item.localRestart))
      void this.#logSaveFailure(this.#store.save());
    record.update({ item, isUnassigned: false });
    this.#connectedContainerWatcher.watch(record);
    this.#executor.advance(record);
  }

  #onTaskDropped({ id }: TaskItem): void {
    const record = this.#executor.records.get(id);
    if (record === undefined || record.context.isUnassigned) return;
    record.version = this.#version;
    record.update({ isUnassigned: true });
    this.#connectedContainerWatcher.unwatch(record);
    this.#executor.advance(record);
  }

  #createFeatureHost(): FeatureHost {
    const {
      engine,
      dataplane,
      clock,
      log,
      stateDir,
      daemonStateDir = stateDir,
      directories,
      processes = "/proc",
    } = this.#options;
    return {
      ...{ engine, dataplane, clock, log, stateDir, daemonStateDir, directories, processes },
      installer: this.#installer,
      channels: this.#channels,
      signal: this.#abort.signal,
      pauseQueue: this.#pauseQueue,
      assignments: () => this.#assignments,
      waitFor: (condition, signal) => this.#waitUntil(condition, signal),
      listTasks: () => this.#executor.records.values(),
      findContainer: (task) => this.#findRunningContainer(task)?.id,
      pullImage: (task, signal) => this.#actions.preload(task, signal),
      prepareContainer: (task, signal) => this.#actions.preparePlan(task, signal),
      removeTaskFiles: (task) => this.#actions.taskFiles.remove(task),
      cleanUp: () => this.#cleanUp(),
      isRestoringVolume: (volume) => this.#isRestoringVolume(volume),
      seedVolume: async (request, signal) => {
        for (const feature of this.#features) await feature.seedVolume?.(request, signal);
      },
      keepRestorePoint: async (request, signal) => {
        for (const feature of this.#features) await feature.keepRestorePoint?.(request, signal);
      },
      readStandbyCopy: (...request) => {
        const [read] = this.#features.flatMap(({ readStandbyCopy }) => readStandbyCopy ?? []);
        return assertPresent(read, "the reader of standby copies")(...request);
      },
      imageStore: () => this.#imageStore,
      isRoutingCurrent: () => this.#isRoutingCurrent(),
      leaderClient: () => this.#session.client,
      updateDescription: (fields) => this.#session.updateDescription(fields),
      onFatal: (error) => this.#options.onFatal(error),
    };
  }

  #hasLeader(): boolean {
    return this.#assignedSession !== undefined && this.#assignedSession === this.#session.current?.signal;
  }

  #isRoutingCurrent(): boolean {
    const { ready, since } = this.#dataPlaneSync.getStatus(this.#version);
    return this.#hasLeader() && (ready || this.#options.clock.monotonic() - since < maxDataPlaneLagMs);
  }

  #createWatcherCallbacks(): ConstructorParameters<typeof ContainerWatcher>[0]["target"] {
    return {
      records: () => this.#executor.records.values(),
      findRecord: (id) => this.#executor.records.get(id),
      ensureRecord: (id) => this.#ensureRecord(id),
      inspect: (record) => this.#executor.inspectAndAdvance(record),
      onSynced: (engineRun) => {
        if (engineRun !== this.#executor.engineRun) this.#save();
        const isFirstSync = !this.#executor.isOpen;
        const wasPresumedDown =
          isFirstSync && [...this.#activeAssignments().values()].some((item) => item.kind === "task" && item.isDown);
        this.#executor.open(engineRun);
        if (isFirstSync) for (const report of this.#reports()) this.#session.report(report);
        if (wasPresumedDown) this.#updateDataPlane();
        this.#health.markAvailable("engine"); // Resume the session only after the containers have been checked, because earlier reports may be stale.
        this.#runInBackground(this.#cleanUp());
        this.#installer.finishAll().catch((error: unknown) => {
          this.#options.log("warn", "failed to finish replacing a volume's data", { reason: getErrorMessage(error) });
        });
        for (const feature of this.#features) feature.onSynced?.();
      },
      onPing: () => this.#runtimeMonitor.tick(),
      onAvailability: (isAvailable) => this.#options.dataplane.setEngineAvailable?.(isAvailable),
      onLost: (reason) => this.#health.markUnavailable("engine", reason),
    };
  }

  #ensureRecord(id: TaskId): TaskRecord | undefined {
    const known = this.#executor.records.get(id);
    if (known !== undefined || !this.#hasCompleteAssignments) return known;
    const record = this.#executor.record(id);
    record.update({ isUnassigned: true });
    return record;
  }

  /** Removes networks and files that no task needs. */
  async #cleanUp(): Promise<void> {
    if (!this.#hasCompleteAssignments) return;
    // Retry connecting containers to the gateway network, in case the first attempt failed when their ports were
    // published.
    await this.#openPorts();
    const temporaryTasks = this.#features.flatMap((feature) => feature.listTemporaryTasks?.() ?? []);
    await this.#actions.taskFiles.removeAllExcept(new Set([...this.#executor.records.keys(), ...temporaryTasks]));
    const getNeededNetworks = (): ReadonlySet<string> | undefined =>
      this.#actions.neededNetworks(this.#activeAssignments());
    if (getNeededNetworks() !== undefined)
      await this.#actions.networks.removeUnused((name) => getNeededNetworks()?.has(name) ?? true);
  }

  #hasPeers(): boolean {
    return [...this.#assignments.values()].some((item) => item.kind === "peer" && item.nodeId !== this.#options.nodeId);
  }

  #getImageDiskLimit(): number {
    const self = this.#assignments.get("self");
    return self?.kind === "self" && self.imageLimit !== undefined ? self.imageLimit : defaultImageDiskLimit;
  }

  #activeAssignments(): Assignments {
    // After a reboot, the saved reports show running tasks until the engine is up. Their processes no longer exist.
    const hasNoProcess = ({ pid = 0 }: TaskReport): boolean =>
      !this.#executor.isOpen && pid > 0 && !existsSync(`${this.#options.processes ?? "/proc"}/${pid}`);
    return getActiveAssignments(
      this.#assignments,
      this.#reports(),
      (report) => isReportedDown(report) || hasNoProcess(report),
    );
  }

  #updateDataPlane(): void {
    this.#version += 1;
    this.#dataPlaneSync.set(this.#activeAssignments(), this.#version);
  }

  *#listTaskItems(): Iterable<TaskItem> {
    for (const item of this.#assignments.values()) if (item.kind === "task") yield item;
  }

  #reports(): readonly TaskReport[] {
    return [...this.#executor.records.values()].flatMap(({ context }) => context.report ?? []);
  }

  #onReport(report: TaskReport, previous: TaskReport | undefined): void {
    const isWanted = this.#executor.records.get(report.taskId)?.context.item?.desiredState === "running";
    if (isWanted && changesTraffic(report, previous)) this.#updateDataPlane();
    this.#session.report(report, { starting: this.#executor.starting });
    if (report.state === "running" && this.#isRunningTaskWithRoute(this.#assignments.get(`task/${report.taskId}`)))
      this.#runInBackground(this.#openPorts());
    this.#notify();
    // After a power failure, an exit that was not saved would count as an interruption.
    if (exitedOnItsOwn({ status: report })) void this.#logSaveFailure(this.#store.save());
    else this.#save();
  }

  #notify(): void {
    this.#changeSignal.resolve();
    this.#changeSignal = Promise.withResolvers();
  }

  async #describe(): Promise<NodeDescription> {
    let description: NodeDescription = {
      ...(await this.#options.describe()),
      ...this.#diskMonitor.descriptionFields,
      ...this.#runtimeMonitor.descriptionFields,
    };
    for (const feature of this.#features) description = feature.describe?.(description) ?? description;
    return description;
  }

  /**
   * Returns the node description for expanding templates. The description is fetched only once, because the request is
   * more expensive for the engine than creating a container. Caching is safe, because the fields that templates use
   * never change while the node is up.
   */
  #getCachedNodeDescription(): Promise<NodeDescription> {
    this.#description ??= this.#options.describe().catch((error: unknown) => {
      this.#description = undefined;
      throw error;
    });
    return this.#description;
  }

  /**
   * Schedules writing the state to disk after `saveDelayMs`. The delay batches writes, because ten tasks that start
   * together go through dozens of state changes.
   */
  #save(): void {
    this.#saveTimer ??= setTimeout(() => {
      this.#saveTimer = undefined;
      void this.#logSaveFailure(this.#store.save());
    }, saveDelayMs);
  }

  async #logSaveFailure(saving: Promise<void>): Promise<void> {
    await saving.catch((error: unknown) => {
      // Only log the error, because a full disk must not prevent the node from serving traffic, restarting or leaving
      // the swarm. The state is saved again on the next change.
      this.#options.log("error", "failed to save worker state", { reason: getErrorMessage(error) });
    });
  }

  /** Runs work in the background. Errors are only logged, because the work is repeated later anyway. */
  #runInBackground(work: Promise<void>): void {
    work.catch((error: unknown) => {
      const reason = getErrorMessage(error);
      if (isEngineError(error, "away") || reason === this.#lastCleanupError) return;
      this.#lastCleanupError = reason; // Log each error only once, because the cleanup runs several times a minute.
      this.#options.log("warn", "cleanup failed", { reason });
    });
  }
}

/**
 * The delay before the state is written to disk. A crash loses the changes from this period, but they can be recovered
 * from the engine and the leader.
 */
const saveDelayMs = 1_000;

function getEncryptionPhase(assignments: Assignments): string | undefined {
  const self = assignments.get("self");
  return self?.kind === "self" ? self.encryption?.phase : undefined;
}
/** By default, unused images are removed when usage of the engine's disk exceeds this fraction. */
const defaultImageDiskLimit = getDefault("skein.image-limit");

interface AssignmentDiff {
  /** The new assignments, reusing the old objects for unchanged items. */
  readonly after: Assignments;
  readonly changed: readonly AssignmentItem[];
  readonly dropped: readonly AssignmentItem[];
}

function diffAssignments(before: Assignments, assignments: Assignments): AssignmentDiff {
  const after = new Map<string, AssignmentItem>();
  const changed: AssignmentItem[] = [];
  const dropped: AssignmentItem[] = [];
  for (const [key, item] of assignments) {
    const known = before.get(key);
    const isNew = known === undefined || (known !== item && !isDeepStrictEqual(known, item));
    after.set(key, isNew ? item : known);
    if (isNew) changed.push(item);
  }
  for (const [key, item] of before) if (!after.has(key)) dropped.push(item);
  return { after, changed, dropped };
}

function union(first: readonly string[], second: readonly string[]): readonly string[] {
  return [...new Set([...first, ...second])];
}
