import type { Duplex } from "node:stream";
import { assertPresent } from "../../../base/assert.ts";
import type { Clock, Instant, Random } from "../../../base/clock.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { watchClockJumps } from "../../../base/io/clock-jump.ts";
import { createLoadMeter } from "../../../base/io/load.ts";
import { probePort } from "../../../base/io/probe-port.ts";
import { wait } from "../../../base/io/wait.ts";
import type { CaConfig, Cluster } from "../../../model/cluster/cluster.ts";
import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import { getClaimedGeneration } from "../../../model/cluster/generation.ts";
import type { Observation } from "../../../model/cluster/observation.ts";
import { getTrustedRoots, type PreparedCa } from "../../../model/cluster/root-ca.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getHost } from "../../../model/network/host-port.ts";
import type { ChannelRequest } from "../../../model/node/channel.ts";
import type { NodePlacementResult } from "../../../model/node/fit.ts";
import type { Node } from "../../../model/node/node.ts";
import type { OutageCause, ServiceOutage } from "../../../model/node/outage.ts";
import type { NodeClient } from "../../../model/node/query.ts";
import { getServingService } from "../../../model/release/hold.ts";
import type { Move } from "../../../model/service/rebalance.ts";
import type { Service } from "../../../model/service/service.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId, idFromBytes, type NodeId, type ServiceId } from "../../../model/shared/id.ts";
import type { Task } from "../../../model/task/task.ts";
import type { skein } from "../../../proto/gen/skein.js";
import type { RaftNode } from "../../../raft/io/types.ts";
import type {
  CommittedChange,
  ComponentPort,
  ExplainOptions,
  LogRecord,
  LogsRequest,
  ManagerBackend,
  SwarmEvent,
} from "../../api/backend.ts";
import { Assigner } from "../../assign/assigner.ts";
import type { Signer, SignerOptions } from "../../ca/io/signer.ts";
import { createJoinToken, secretBytes } from "../../ca/join-token.ts";
import { formatUnlockKey, unlockKeyBytes } from "../../ca/unlock-key.ts";
import type { FeaturePort, ManagerFeature } from "../../features/feature.ts";
import { explainService } from "../../plan/explain.ts";
import { simulateOutage } from "../../plan/outage.ts";
import { isUpToDate } from "../../plan/reconcile/outdated.ts";
import { previewMoves } from "../../plan/reconcile/rebalance.ts";
import { findNotices, findProblems } from "../../problems/problem.ts";
import { isMigrated } from "../../store/migration/state.ts";
import { captureSnapshot } from "../../store/snapshot.ts";
import { getNextCaRotationStep } from "../certificates/ca-rotation.ts";
import { ControllerRuntime } from "../controller/runtime.ts";
import { ChannelRelay } from "../dispatcher/channels.ts";
import { Sessions } from "../dispatcher/sessions.ts";
import { LogRelay } from "../logs/relay.ts";
import { getManagerAddresses, type ManagerAddresses } from "../membership/addresses.ts";
import { FullDiskGuard, getRaftLogDiskChanges, isHealthy } from "../membership/full-disks.ts";
import { getNextMembershipAction, type MembershipAction, UnknownMembers } from "../membership/reconcile.ts";
import { StalledLogDetector } from "../membership/stalled-logs.ts";
import type { Store } from "../store.ts";
import { createPathSearchController } from "../volumes/path-search.ts";
import { createReleasedVolumeController } from "../volumes/released-volumes.ts";
import { createVolumeReportController } from "../volumes/volume-collector.ts";
import { AsyncQueue } from "./async-queue.ts";
import { ClockMonitor } from "./clock-monitor.ts";
import { LeaderLoop, type LoopOptions } from "./loop.ts";
import { retryIfPortReleased } from "./released-ports.ts";
import { NoOpUpdateTracker } from "./repeated-updates.ts";

export interface LeaderOptions {
  readonly self: NodeId;
  /** This manager's advertised "host:port". */
  readonly address: string;
  readonly store: Store;
  readonly features: readonly ManagerFeature[];
  readonly raft: RaftNode;
  /** How long the swarm had no leader before this election, or Infinity if unknown. */
  readonly leaderlessMs: number;
  readonly clock: Clock;
  readonly random: Random;
  /** This manager's own certificate and key. */
  readonly credentials: SignerOptions["credentials"];
  readonly log: LoopOptions["log"];
  /** Opens a connection to a node's engine. */
  readonly engineOf: (node: NodeId) => Duplex;
  /** Called when this leader must be replaced by a new instance, because its times in memory are outdated. */
  readonly onClockSetBack?: () => void;
  /** Called when the leader loop fails. The process must then exit. */
  readonly onFatal: (error: unknown) => void;
}

/**
 * The maximum number of changes queued for an event stream client. If the client reads too slowly, the stream ends with
 * an error and the client must reconnect.
 */
const maxQueuedWatchChanges = 10_000;
const reconcileIntervalMs = 2_000;
/** A learner that lags for longer gets its vote in a later attempt, so that it does not delay other changes. */
const voteCatchUpMs = 5_000;

/**
 * Owns the components that run only on the leader. An instance is created when this manager is elected, and discarded
 * when the manager loses leadership.
 */
export class Leader implements ManagerBackend {
  readonly loop: LeaderLoop;
  readonly sessions: Sessions;
  readonly relay: LogRelay;
  readonly channels: ChannelRelay;
  /** Raft IDs of the managers that are currently joining. */
  readonly joiningRaftIds = new Set<number>();
  readonly #options: LeaderOptions;
  readonly #shutdown = new AbortController();
  readonly #components = new Map<unknown, unknown>();
  readonly #watchers = new Set<AsyncQueue<CommittedChange>>();
  readonly #repeatedUpdates = new NoOpUpdateTracker();
  readonly #unknownMembers = new UnknownMembers();
  readonly #diskGuard: FullDiskGuard;
  readonly #clocks: ClockMonitor;
  readonly #stalledLogs = new StalledLogDetector();
  readonly #stopListening: () => void;
  #controllers: ControllerRuntime | undefined;
  #managers: ManagerAddresses;
  #signer: { readonly cluster: Cluster; readonly signer: Signer } | undefined;
  #reconciliation: Promise<void> = Promise.resolve();
  #isReconcileScheduled = false;
  #isServing = false;

  constructor(options: LeaderOptions) {
    this.#options = options;
    const { store, features, raft, leaderlessMs, clock, random, log } = options;
    const loop = new LeaderLoop({
      store,
      features,
      raft,
      leaderlessMs,
      clock,
      random,
      log,
      load: createLoadMeter(),
      onExpired: (node) => this.sessions.expire(node),
      onClockSetBack: () => options.onClockSetBack?.(),
      confirmClock: () => this.#clocks.confirmOwnClock(),
      onCaughtUp: () => {
        this.#scheduleReconcile();
        this.#startServing();
      },
    });
    this.loop = loop;
    this.#clocks = new ClockMonitor({
      ...options,
      signal: this.#shutdown.signal,
      view: () => store.state,
      queryClientOf: (node) => this.queryClientOf(node),
      observe: (observation) => loop.observe(observation),
    });
    this.#diskGuard = new FullDiskGuard(
      () => raft.status(),
      () => store.state,
    );
    const assigner = new Assigner(
      () => store.state,
      features,
      (error) => log(error.message, { stack: error.stack }, "error"),
    );
    this.#managers = getManagerAddresses(store.state);
    const port = {
      heartbeatMs: () => loop.heartbeatMs,
      spreadMs: () => loop.spreadMs,
      isCaughtUp: () => this.#isServing,
      recordHeartbeat: (node: NodeId, periodMs: number) => loop.recordHeartbeat(node, periodMs),
      observe: (observation: Observation) =>
        loop.observe(this.#withAdvertisedAddress(observation)).then(() => {
          if (observation.kind === "nodeStatus") this.#controllers?.onSessionChange(observation.nodeId);
        }),
      getAssignments: (node: NodeId) => assigner.getAssignments(node),
      managers: () => this.#managers,
      generation: () => getClaimedGeneration(store.state),
    };
    const mint = (): string => idFromBytes(random.bytes(25));
    this.relay = new LogRelay({
      sessionOf: (node) => this.sessions.get(node),
      mint,
      view: () => store.state,
      now: () => clock.now(),
      onCommit: (listener) => store.onCommit(listener),
    });
    this.channels = new ChannelRelay({
      self: options.self,
      features,
      view: () => store.state,
      queryClientOf: (node) => this.queryClientOf(node),
      mint,
      signal: this.#shutdown.signal,
    });
    this.sessions = new Sessions(port, assigner, (node) => {
      this.relay.onSessionClosed(node);
      this.channels.onSessionClosed(node);
      this.#controllers?.onSessionChange(node);
    });
    this.#stopListening = store.onCommit((changes) => this.#onCommit(changes));
  }

  /** Starts the leader's components. They run until `stop` is called. */
  start(): void {
    this.loop.run().catch((error: unknown) => this.#options.onFatal(error));
    watchClockJumps(this.#options.clock, this.#shutdown.signal, () => {
      this.loop.wake();
      this.#controllers?.wakeAll();
      if (this.#isServing) this.#clocks.check({ hasJumped: true });
    });
    const timer = setInterval(() => this.checkManagers(), reconcileIntervalMs);
    this.#shutdown.signal.addEventListener("abort", () => clearInterval(timer), { once: true });
  }

  /** Checks the Raft members for full disks, and reconciles the Raft membership with the stored nodes. */
  checkManagers(): void {
    this.#diskGuard.check();
    if (this.#isServing) this.#clocks.check();
    this.#scheduleReconcile();
  }

  /** Stops the leader and fails all pending client and worker requests. Streams end with `error`. */
  stop(error: unknown): void {
    this.#shutdown.abort(new SkeinError("NO_LEADER", {}));
    this.#diskGuard.check(); // Check for full disks, because a full disk may have caused the loss of leadership.
    this.#stopListening();
    this.loop.stop();
    this.sessions.close(error);
    this.relay.close(new SkeinError("NO_LEADER", {}));
    this.channels.close();
    for (const watcher of this.#watchers) watcher.close(new SkeinError("NO_LEADER", {}));
  }

  /** The addresses of all managers. Returns the same array as long as nothing has changed. */
  get managers(): ManagerAddresses {
    return this.#managers;
  }

  view(): View {
    return this.#options.store.state;
  }

  now(): Instant {
    return this.loop.ignoresWallClock() ? this.loop.now() : this.#options.clock.now();
  }

  managerStates(): ReadonlyMap<NodeId, { readonly leader: boolean; readonly reachable: boolean }> {
    const { raft, store } = this.#options;
    const { members, leaderId } = raft.status();
    const states = new Map<NodeId, { readonly leader: boolean; readonly reachable: boolean }>();
    for (const node of store.state.nodes()) {
      const member = members.find(({ id }) => id === node.manager?.raftId);
      if (node.manager === undefined) continue;
      const reachable = member !== undefined && isHealthy(member) && node.isLogStalled !== true;
      states.set(node.id, { leader: member?.id === leaderId, reachable });
    }
    return states;
  }

  submit(command: Command, signal: AbortSignal): Promise<CommandResult> {
    const submit = (): Promise<CommandResult> =>
      this.#diskGuard.run((guarded) => this.loop.submit(command, guarded), signal);
    return retryIfPortReleased(() => this.#createPort(), signal, submit);
  }

  isUpToDate(task: Task): boolean {
    return isUpToDate(this.view(), task);
  }

  wasLastUpdateNoOp(service: Service): boolean {
    return this.#repeatedUpdates.has(service);
  }

  recordNoOpUpdate(service: Service): void {
    this.#repeatedUpdates.record(service);
  }

  /**
   * Returns the read index, together with the data that only the leader has. A follower needs this data to serve reads
   * with the same results as the leader.
   */
  readPoint(index: number): skein.v1.ReadPointResponse.$Properties {
    return {
      index,
      nowMs: this.now(),
      managers: [...this.managerStates()].map(([nodeId, state]) => ({ nodeId, ...state })),
      askedAgain: [...this.#repeatedUpdates.ids(this.view())],
    };
  }

  moves(id: ServiceId): readonly Move[] {
    const service = this.view().service(id);
    return service === undefined
      ? []
      : previewMoves(this.view(), getServingService(service), this.#options.clock.now());
  }

  explain(service: Service, { ignoresVolumes = false }: ExplainOptions = {}): readonly NodePlacementResult[] {
    return explainService(this.view(), service, { ignoresVolumes });
  }

  getComponent<Component>(create: (port: ComponentPort) => Component): Component {
    if (!this.#components.has(create)) this.#components.set(create, create(this.#createPort()));
    return this.#components.get(create) as Component; // The cast is safe because `create` built this value.
  }

  outage(node: NodeId, cause: OutageCause): readonly ServiceOutage[] {
    const { store, features } = this.#options;
    return simulateOutage(store.state, node, { now: this.now(), features }, cause);
  }

  queryClientOf(node: NodeId): NodeClient | undefined {
    return this.sessions.get(node)?.queryClient;
  }

  openChannel(node: NodeId, request: ChannelRequest, signal: AbortSignal): Promise<Duplex> {
    return this.channels.open(node, request, signal);
  }

  /** Returns the signer for this cluster's certificates. */
  async signer(cluster: Cluster): Promise<Signer> {
    if (this.#signer?.cluster === cluster) return this.#signer.signer;
    // Import this module lazily, because a node that is only restarting does not need it.
    const { createSigner } = await import("../../ca/io/signer.ts");
    const signer = createSigner(cluster, this.#options);
    this.#signer = { cluster, signer };
    return signer;
  }

  async prepareCa(config: CaConfig): Promise<PreparedCa> {
    const { prepareCa } = await import("../../ca/io/prepare-root.ts");
    return await prepareCa(assertPresent(this.view().cluster(), "the cluster object"), config, this.#options);
  }

  get random(): Random {
    return this.#options.random;
  }

  mintToken(): string {
    return this.#createJoinToken(this.#options.store.state.cluster()?.rootCa.certificate ?? "");
  }

  #createJoinToken(root: string): string {
    return createJoinToken(root, this.#options.random.bytes(secretBytes));
  }

  probePort(address: string, port: number): Promise<boolean> {
    return probePort(address, port);
  }

  mintUnlockKey(): string {
    return formatUnlockKey(this.#options.random.bytes(unlockKeyBytes));
  }

  logs(request: LogsRequest, signal: AbortSignal): AsyncIterable<readonly LogRecord[]> {
    return this.relay.read(request, signal);
  }

  watch(signal: AbortSignal): AsyncIterable<CommittedChange> {
    const removeWatcher = (): void => {
      this.#watchers.delete(channel);
    };
    const channel = new AsyncQueue<CommittedChange>({ onClosed: removeWatcher });
    const abort = (): void => {
      channel.close();
      removeWatcher();
    };
    if (signal.aborted) abort();
    else this.#watchers.add(channel);
    signal.addEventListener("abort", abort, { once: true });
    return channel;
  }

  latestEvents(): readonly SwarmEvent[] {
    return this.#options.store.latestEvents;
  }

  snapshot(): ReturnType<ManagerBackend["snapshot"]> {
    const { state } = this.#options.store;
    return { index: state.index, chunks: captureSnapshot(state) };
  }

  /** The leader's own worker connects over loopback, which is of no use as the node's address. */
  #withAdvertisedAddress(observation: Observation): Observation {
    const { self, address } = this.#options;
    const isOwn = observation.kind === "nodeStatus" && observation.nodeId === self && observation.address !== undefined;
    return isOwn ? { ...observation, address: getHost(address) } : observation;
  }

  #onCommit(changes: readonly CommittedChange[]): void {
    const nodes = changes.filter(({ change }) => change.table === "node");
    const affectsManagers = nodes.some(affectsManager);
    if (affectsManagers || changes.length === 0) this.#refreshManagers();
    this.sessions.onCommit(changes);
    for (const watcher of this.#watchers) {
      for (const change of changes) watcher.push(change);
      if (watcher.weight <= maxQueuedWatchChanges) continue;
      watcher.close(new SkeinError("BUSY", { queue: "the event stream queue", limit: String(maxQueuedWatchChanges) }));
      this.#watchers.delete(watcher);
    }
    for (const { change, before } of nodes) if (before === undefined) this.loop.expect(asId(change.id));
    const isRotatingCa = this.#options.store.state.cluster()?.nextRoot !== undefined;
    if (affectsManagers || !this.#isServing || (isRotatingCa && changes.length > 0)) this.#scheduleReconcile();
  }

  /**
   * Starts the assignments and the controllers. After `--force-new-cluster`, they wait for the `takeOver` command, which
   * discards the operations that must not run again. After an upgrade, they wait for the migration of the state.
   */
  #startServing(): void {
    const { self, store, raft } = this.#options;
    if (this.#isServing || !this.loop.isCaughtUp || !isMigrated(store.state)) return;
    const { id: raftId, members } = raft.status();
    const action = getNextMembershipAction({ self, raftId, nodes: store.state.nodes(), members, forgotten: new Set() });
    if (action?.kind === "takeOver") return;
    this.#isServing = true;
    this.sessions.updateAll();
    this.#startControllers();
  }

  #startControllers(): void {
    const port = this.#createPort();
    this.#controllers = new ControllerRuntime(port, [
      createVolumeReportController(port),
      createPathSearchController(port),
      createReleasedVolumeController(port),
      ...this.#options.features.flatMap(({ createControllers }) => createControllers?.(port) ?? []),
    ]);
    // A node that has already connected sends no further status report that would start its jobs.
    for (const node of this.sessions.listNodes()) this.#controllers.onSessionChange(node);
  }

  #createPort(): FeaturePort & ComponentPort {
    const { self, store, clock, random, log, engineOf } = this.#options;
    return {
      engineOf,
      findProblems,
      findNotices,
      getComponent: (create) => this.getComponent(create),
      logs: (request, signal) => this.logs(request, signal),
      self,
      view: () => store.state,
      clock: { now: () => this.now(), monotonic: () => clock.monotonic(), sleep: wait },
      hasUnrecordedClockChange: () => this.loop.hasUnrecordedClockChange(),
      getPlanningTime: () => this.loop.now(),
      random,
      log,
      submit: (command: Command, signal: AbortSignal) => this.submit(command, signal),
      onCommit: (listener) => store.onCommit(listener),
      queryClientOf: (node) => this.queryClientOf(node),
      openChannel: (node, request, signal) => this.openChannel(node, request, signal),
      snapshot: () => this.snapshot(),
      signal: this.#shutdown.signal,
    };
  }

  #refreshManagers(): void {
    const managers = getManagerAddresses(this.#options.store.state);
    if (JSON.stringify(managers) === JSON.stringify(this.#managers)) return;
    this.#managers = managers;
    // Send the new list to all workers, even if nothing else changed. A worker with an outdated manager list could not
    // reconnect.
    this.sessions.updateAll();
  }

  /** Compares the Raft members with the managers in the cluster state, and fixes the differences one at a time. */
  #scheduleReconcile(): void {
    if (this.#isReconcileScheduled || this.#shutdown.signal.aborted) return;
    this.#isReconcileScheduled = true;
    this.#reconciliation = this.#reconciliation.then(async () => {
      this.#isReconcileScheduled = false;
      try {
        await this.#recordDiskFaults();
        await this.#reconcileMembers();
        await this.#advanceCaRotation();
      } catch (error) {
        // The next reconciliation retries the failed step. For example, if there was no quorum to remove a member, the
        // member stays in Raft until a retry succeeds.
        if (!this.#shutdown.signal.aborted)
          this.#options.log("failed to reconcile Raft membership", { error: getErrorMessage(error) });
      }
    });
  }

  async #recordDiskFaults(): Promise<void> {
    const { raft, store, clock } = this.#options;
    if (!this.loop.isCaughtUp) return;
    const status = raft.status();
    const stalls = this.#stalledLogs.check(status, store.state, clock.monotonic());
    await Promise.all(
      [...getRaftLogDiskChanges(status, store.state), ...stalls].map((change) => this.loop.observe(change)),
    );
  }

  async #reconcileMembers(): Promise<void> {
    const { self, address, store, raft, clock } = this.#options;
    for (let steps = 0; steps < 16 && !this.#shutdown.signal.aborted; steps += 1) {
      const { id: raftId, members, role } = raft.status();
      if (role !== "leader" || store.state.cluster() === undefined) return;
      this.#startServing();
      const nodes = [...store.state.nodes()];
      const expiredIds = this.#unknownMembers.findExpired({ nodes, members }, this.joiningRaftIds, clock.monotonic());
      const waitingNodes = store.state.cluster()?.encryption?.waitingNodes;
      const state = { self, raftId, address, nodes, members, waitingNodes };
      const action = getNextMembershipAction({ ...state, forgotten: expiredIds });
      if (action === undefined) return;
      this.#options.log("changing Raft membership", { ...action });
      await this.#applyMembershipAction(action);
    }
  }

  /** Completes a CA rotation once the nodes have certificates from the new root CA. */
  async #advanceCaRotation(): Promise<void> {
    const { store, raft } = this.#options;
    const { signal } = this.#shutdown;
    const cluster = store.state.cluster();
    if (cluster?.rootMoveMs === undefined || !this.loop.isCaughtUp || signal.aborted) return;
    // A manager with a full disk is still a member, and needs a certificate from the new root CA.
    const reachableRaftIds = raft.status().members.flatMap(({ id, reachable }) => (reachable === true ? [id] : []));
    const managers = [...store.state.nodes()].filter(
      ({ manager }) => manager && reachableRaftIds.includes(manager.raftId),
    );
    const reachable = new Set(managers.map(({ id }) => id));
    const step = getNextCaRotationStep({ cluster, nodes: store.state.nodes(), reachable });
    if (step?.kind === "finish" && cluster.nextRoot !== undefined) {
      const { certificate } = cluster.nextRoot;
      const joinTokens = { worker: this.#createJoinToken(certificate), manager: this.#createJoinToken(certificate) };
      await this.submit({ kind: "finishRoot", certificate, joinTokens }, signal);
      this.#options.log("CA rotation completed; the join tokens have changed", {});
    }
    if (step?.kind === "expect") {
      const { describeTls } = await import("../../ca/io/certificate.ts");
      await this.submit({ ...step, kind: "expectOnRoot", tls: describeTls(getTrustedRoots(cluster)) }, signal);
    }
  }

  async #applyMembershipAction(action: MembershipAction): Promise<void> {
    const { raft, self } = this.#options;
    const { signal } = this.#shutdown;
    if (action.kind === "takeOver") {
      const { id: raftId, address } = action.manager;
      const takeOverCommand = {
        kind: "takeOver",
        nodeId: self,
        manager: { raftId, address },
        lost: action.lost,
      } as const;
      await this.submit({ ...takeOverCommand, by: "an admin of that node" }, signal);
      return;
    }
    if (action.kind === "changeAddress") {
      const { raftId, address } = action;
      await raft.updateMember({ id: raftId, address }, { signal });
      await this.submit({ kind: "setManager", nodeId: self, manager: { raftId, address } }, signal);
      return;
    }
    if (action.kind === "recordVote") {
      await this.submit({ kind: "setManager", nodeId: action.nodeId, manager: action.manager }, signal);
      return;
    }
    if (action.kind === "changeVotes")
      return await raft.changeMembers(action.changes, { signal, catchUpMs: voteCatchUpMs });
    if (action.kind === "handOver") return await raft.transferLeadership(undefined, { signal });
    if (action.kind !== "clearRow") await raft.removeMember(action.raftId, { signal });
    if (action.kind !== "removeStray") await this.submit({ kind: "setManager", nodeId: action.nodeId }, signal);
  }
}

/** Whether the change affects a manager node. Changes to workers never affect Raft membership. */
function affectsManager({ change, before }: CommittedChange): boolean {
  // The casts are safe because the caller passes only node changes.
  const rows = [change.row as Node | undefined, before as Node | undefined];
  return rows.some((row) => row?.manager !== undefined);
}
