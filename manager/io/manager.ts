import type { Server } from "node:net";
import type { Duplex } from "node:stream";
import * as grpc from "@grpc/grpc-js";
import type { Clock, Random } from "../../base/clock.ts";
import { getErrorMessage } from "../../base/error.ts";
import type { SeedCommand } from "../../model/cluster/command.ts";
import { type ChannelRequest, engineChannel } from "../../model/node/channel.ts";
import { getNodeName } from "../../model/node/description.ts";
import { describeUnsupportedWork, hasOlderVersion } from "../../model/node/version.ts";
import { precondition, SkeinError } from "../../model/shared/error.ts";
import type { ClusterId, NodeId } from "../../model/shared/id.ts";
import type { AssignmentItem } from "../../model/task/assignment.ts";
import type { skein } from "../../proto/gen/skein.js";
import { NotLeaderError } from "../../proto/grpc-error.ts";
import { managers } from "../../proto/rpc.ts";
import { RaftError } from "../../raft/io/errors.ts";
import { addRaftService, startRaft } from "../../raft/io/raft-node.ts";
import type { Log, RaftNode, RaftStatus, ReadOptions } from "../../raft/io/types.ts";
import type { ClusterAccess, ForwardedRequest, ForwardedResponse, PresumedLeader } from "../api/backend.ts";
import { listMemoryOnlyItems } from "../assign/local-items.ts";
import { createAccessInterceptor } from "../authz/node-rpc.ts";
import type { ManagerFeature } from "../features/feature.ts";
import { loadManagerFeatures } from "../features/registry.ts";
import { EngineConnection } from "./engine-connection.ts";
import { FollowerReads } from "./forwarding/follower-reads.ts";
import { leaderTimeoutMs, RequestForwarder } from "./forwarding/request-forwarder.ts";
import { StatusChanges } from "./forwarding/status-changes.ts";
import { Leader } from "./leader/leader.ts";
import { describeFullManagers, isQuorumBlockedByFullDisks } from "./membership/full-disks.ts";
import { type GenerationClaim, GenerationGuard } from "./membership/generation-guard.ts";
import { describeLogConflict, waitForLearners } from "./membership/log-conflict.ts";
import { describeOlderVoters, hasOlderVoter, waitForUpgradedQuorum } from "./membership/older-managers.ts";
import type { ManagerMonitor, MonitorPort } from "./monitor.ts";
import { buildRaftOptions } from "./raft-options.ts";
import { ApiRelayHandler } from "./rpc/api-relay.ts";
import { callOnce, channelOptions } from "./rpc/calls.ts";
import { serveChannelConnection } from "./rpc/channel-connection.ts";
import { relayToLeader } from "./rpc/leader-relay.ts";
import { type CallerKind, ManagerListener, serverOptions } from "./rpc/listener.ts";
import { addServices } from "./rpc/services.ts";
import type { Trust } from "./rpc/trust.ts";
import { Store } from "./store.ts";

export interface ManagerOptions {
  readonly nodeId: NodeId;
  readonly clusterId: ClusterId;
  readonly raftId: number;
  /** The Raft IDs that this manager and the other members had before a forced recovery from loss of quorum. */
  readonly formerRaftIds: readonly number[];
  /** The "host:port" to listen on. */
  readonly listenAddress: string;
  /** A hook for setting socket options that Node.js does not expose. */
  readonly onListening?: (server: Server) => void;
  /** Whether to start although the host lacks the listen address. Otherwise `start` throws. */
  readonly waitsForAddress?: boolean;
  /** The "host:port" that other managers connect to. */
  readonly address: string;
  /** The directory of the Raft log. */
  readonly directory: string;
  /** The file in which a sent quorum loss alert is recorded until the alert is resolved. */
  readonly quorumAlertPath: string;
  readonly raftKey: Uint8Array;
  /** The previous encryption keys. Some files in the Raft directory may still be encrypted with these keys. */
  readonly olderRaftKeys?: readonly Uint8Array[];
  /** The unlock keys for this manager's disk, starting with the current key. Empty if autolock is off. */
  readonly unlockKeys?: () => readonly string[];
  /** True on the first start of a new cluster. This manager is then the only member. */
  readonly bootstrap: boolean;
  readonly trust: Trust;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** Handles a client request that a follower forwarded. The handler must not forward the request again. */
  readonly handle: (request: ForwardedRequest, signal: AbortSignal) => Promise<ForwardedResponse>;
  /** Called on a fatal error. */
  readonly onFatal: (error: unknown) => void;
  /** Called when Raft has removed this member. */
  readonly onRemoved: () => void;
  /** The address of the newer generation that replaced this manager before it started. It then never leads. */
  readonly replacedBy?: string | undefined;
  /** Called when this manager has found a newer generation at this address, and has stopped leading for good. */
  readonly onReplaced?: (address: string) => void;
}

/**
 * The minimum time that a request waits for a leader, even if the swarm has had no leader for a long time. An election
 * takes one or two seconds, and may have just started.
 */
const minLeaderTimeoutMs = 5_000;
const transferTimeoutMs = 2_000;
const pingTimeoutMs = 3_000;
/** After a boot, an unreachable node delays the first task by this time. It must be less than `leaderlessGraceMs`. */
const claimTimeoutMs = 3_000;
/** A leader that has lasted this long has found no newer generation, so its successor need not check first. */
const settledLeaderMs = 10_000;

/**
 * A manager, either the leader or a follower. It consists of a Raft member, the committed state, and the gRPC services
 * for other nodes.
 */
export class Manager {
  readonly store: Store;
  readonly raft: RaftNode;
  readonly features: readonly ManagerFeature[];
  readonly monitors: readonly ManagerMonitor[];
  readonly generations: GenerationGuard;
  readonly #options: ManagerOptions;
  readonly #listener: ManagerListener;
  #leader: Leader | undefined;
  #leadership = new AbortController();
  /** The term in which this manager was elected, but has had no quorum of upgraded voters yet. */
  #mixedTerm = 0;
  #replacedBy: string | undefined;
  /** True after a restart, until this manager has compared generations, or has followed a leader that did. */
  #mayBeReplaced: boolean;
  #followingSince: number | undefined;
  /**
   * The time at which this manager last had a leader, on the monotonic clock. The initial value is -Infinity, because
   * nothing is known about the time before startup.
   */
  #leaderlessSince: number | undefined = Number.NEGATIVE_INFINITY;
  readonly #followerReads: FollowerReads;
  readonly #stopController = new AbortController();
  readonly #statusChanges = new StatusChanges();
  readonly #forwarder: RequestForwarder;
  readonly #startedAt: number;
  /** The commit index that this manager has loaded from its own disk. */
  readonly #storedCommitIndex: number;

  /** Resolves once this manager is listening and its Raft node is running. There may be no leader yet. */
  static async start(options: ManagerOptions): Promise<Manager> {
    const features = await loadManagerFeatures();
    const store = new Store();
    const current: { manager?: Manager } = {};
    const { clusterId, clock } = options;
    const hasCompleteState = (): boolean => current.manager?.presumedLeader() !== undefined;
    const access = { clusterId, view: () => store.state, hasCompleteState, clock };
    const createServerForCaller = (kind: CallerKind): grpc.Server => {
      const server = new grpc.Server({
        ...channelOptions,
        interceptors: [createAccessInterceptor(access)],
        // Detects dead connections. The timeout is generous, because nodes respond slowly when thousands reconnect at
        // once.
        "grpc.keepalive_time_ms": 10_000,
        "grpc.keepalive_timeout_ms": 20_000,
        ...serverOptions[kind],
      });
      addRaftService(server, () => current.manager?.raft);
      addServices(server, () => {
        if (current.manager === undefined) throw new SkeinError("MANAGER_STARTING", {});
        return current.manager;
      });
      return server;
    };
    const { trust, random } = options;
    const relays = new ApiRelayHandler({
      view: () => store.state,
      clock,
      random,
      credentials: () => trust.credentials,
    });
    const listener = await ManagerListener.open(options.listenAddress, trust, createServerForCaller, {
      onListening: options.onListening,
      waitsForAddress: options.waitsForAddress,
      onApiRelay: (socket) => relays.handle(socket),
      onChannel: (socket) =>
        void serveChannelConnection(socket, access, () =>
          current.manager === undefined ? undefined : current.manager.#leader,
        ),
      onLeaderRelay: (socket) => relayToLeader(socket, access, current.manager?.raft.status().leaderAddress),
    });
    try {
      const raft = await startRaft(buildRaftOptions(options, store));
      const manager = new Manager(options, { store, raft, listener, features });
      current.manager = manager;
      manager.#begin();
      return manager;
    } catch (error) {
      listener.close();
      throw error;
    }
  }

  private constructor(
    options: ManagerOptions,
    parts: { store: Store; raft: RaftNode; listener: ManagerListener; features: readonly ManagerFeature[] },
  ) {
    this.#options = options;
    this.#startedAt = options.clock.monotonic();
    this.store = parts.store;
    this.raft = parts.raft;
    this.#storedCommitIndex = parts.raft.status().commitIndex;
    this.features = parts.features;
    this.#listener = parts.listener;
    this.#forwarder = new RequestForwarder({
      raft: parts.raft,
      raftId: options.raftId,
      trust: options.trust,
      statusChanges: this.#statusChanges,
      stopped: this.#stopController.signal,
      isLeader: () => this.isLeader,
      handleLocally: (request, signal) => options.handle(request, signal),
      noLeaderError: (signal) => this.#createNoLeaderError(signal),
    });
    this.#followerReads = new FollowerReads({
      raft: parts.raft,
      view: () => this.store.state,
      requestReadIndex: () => this.#forwarder.requestReadIndex(),
      stopped: this.#stopController.signal,
    });
    this.#replacedBy = options.replacedBy;
    this.#mayBeReplaced = !options.bootstrap && this.raft.status().members.length > 0;
    this.generations = new GenerationGuard({
      ...options,
      view: () => this.store.state,
      leaderAddress: () => this.#replacedBy ?? this.raft.status().leaderAddress,
      exchange: (address, claim, signal) => {
        const settings = { address, credentials: options.trust.channel(), signal, timeoutMs: claimTimeoutMs };
        return callOnce(managers.compareGenerations, claim, settings);
      },
      onReplaced: (address) => this.stepDown(address),
    });
    const port: MonitorPort = {
      options,
      view: () => this.store.state,
      status: () => this.raft.status(),
      leaderlessSince: () => this.#leaderlessSince,
      ping: (address, signal) =>
        callOnce(
          managers.ping,
          {},
          { address, credentials: options.trust.channel(), signal, timeoutMs: pingTimeoutMs },
        ),
      clock: options.clock,
      log: options.log,
    };
    this.monitors = this.features.flatMap(({ createMonitor }) => createMonitor?.(port) ?? []);
  }

  get self(): NodeId {
    return this.#options.nodeId;
  }

  get options(): ManagerOptions {
    return this.#options;
  }

  /**
   * Returns the loopback address of this manager if `address` is one of its addresses, and otherwise `address`. Raft
   * keeps the previous address until the leader has recorded a change.
   */
  route(address: string): string {
    const { address: advertised, raftId } = this.#options;
    const isOwn =
      address === advertised || this.raft.status().members.some((own) => own.id === raftId && own.address === address);
    return isOwn ? this.#listener.localAddress : address;
  }

  /** Returns the leader's components. Throws NotLeaderError, with the leader's address if known. */
  leading(): Leader {
    if (this.#leader !== undefined) return this.#leader;
    const { leaderId, leaderAddress } = this.raft.status();
    throw new NotLeaderError(this.#replacedBy ?? (leaderId === this.#options.raftId ? undefined : leaderAddress));
  }

  get isLeader(): boolean {
    return this.#leader !== undefined;
  }

  /** Whether this manager is a member of the swarm, with or without a leader. False while it is joining. */
  get isReady(): boolean {
    if (this.store.state.cluster() !== undefined) return true;
    // After a restart, the state is empty until a leader is elected and the log is applied, so check the Raft
    // membership instead.
    const { leaderId, members, id } = this.raft.status();
    return leaderId === 0 && members.some((member) => member.id === id);
  }

  /** Undefined without a leader, and after a newer generation has replaced this manager. */
  get leaderAddress(): string | undefined {
    return this.#replacedBy === undefined ? this.raft.status().leaderAddress : undefined;
  }

  get hasLeader(): boolean {
    return this.raft.status().leaderId !== 0;
  }

  /**
   * Whether this manager has no disk space for the Raft log. If so, its copy of the cluster state falls behind, even
   * while the manager is connected to the leader.
   */
  get isDiskFull(): boolean {
    return this.raft.status().diskFull;
  }

  /** Describes the managers that are known to have no disk space for the Raft log. Undefined if there are none. */
  get fullDisks(): string | undefined {
    return describeFullManagers(this.raft.status(), this.store.state);
  }

  /**
   * Decides whether a client request is handled locally or forwarded to the leader. Throws a SkeinError if no leader is
   * found before the timeout. The code is UNAVAILABLE if a manager's disk is full, and otherwise NO_LEADER or
   * MANAGER_STARTING.
   */
  async access(signal: AbortSignal): Promise<ClusterAccess> {
    const first = await this.#tryAccess(signal);
    if (first !== undefined) return first;
    const timeout = AbortSignal.any([
      signal,
      this.#stopController.signal,
      AbortSignal.timeout(this.#getRemainingTimeoutMs()),
    ]);
    for (;;) {
      const status = this.raft.status();
      const needsOperator = isQuorumBlockedByFullDisks(status) || status.conflict !== undefined;
      if (timeout.aborted || needsOperator) throw this.#createNoLeaderError(signal);
      await this.#statusChanges.next(timeout);
      const access = await this.#tryAccess(timeout);
      if (access !== undefined) return access;
    }
  }

  async #tryAccess(signal: AbortSignal): Promise<ClusterAccess | undefined> {
    const leader = await this.#confirmLeadership(signal);
    if (leader !== undefined) return { kind: "leader", manager: leader };
    if (this.#forwarder.remoteLeaderAddress() === undefined) return undefined;
    // A manager that started with a full disk may have no state, but can still forward requests.
    if (this.store.state.cluster() === undefined && !this.isDiskFull) return undefined;
    return {
      kind: "follower",
      forward: (request, until) => this.#forwarder.forward(request, until),
      rows: async (until) => (this.isDiskFull ? undefined : await this.#followerReads.rows(until)),
    };
  }

  /** Returns the leader's components if this manager appears to be the leader and has applied all earlier entries. */
  presumedLeader(): PresumedLeader | undefined {
    const leader = this.#leader;
    if (leader === undefined || !leader.loop.isCaughtUp || this.store.state.cluster() === undefined) return undefined;
    return { manager: leader, confirm: async (signal) => (await this.#confirmLeadership(signal)) === leader };
  }

  /**
   * Returns a read index that a quorum has confirmed. After a follower has applied this index, it can serve every read
   * that it received before it requested the index. Throws NotLeaderError.
   */
  async readPoint(
    { raftId, term }: skein.v1.ReadPointRequest.$Properties,
    signal: AbortSignal,
  ): Promise<skein.v1.ReadPointResponse.$Properties> {
    const leader = this.leading();
    const index = await this.#readIndex({ reader: { id: raftId ?? 0, term: term ?? 0 }, signal });
    if (index === undefined || leader !== this.#leader) throw new NotLeaderError(this.#forwarder.remoteLeaderAddress());
    return leader.readPoint(index);
  }

  /**
   * Waits until this manager becomes the leader, and then writes the first Raft entry of a new cluster. This manager
   * must be the only Raft member.
   */
  async seed(command: SeedCommand, signal: AbortSignal): Promise<void> {
    while (this.#leader === undefined) {
      signal.throwIfAborted();
      await this.#statusChanges.next(signal);
    }
    await this.#leader.submit(command, signal);
  }

  /**
   * Resolves when this manager's current Raft ID has been recorded in the cluster state. Rejects with the signal's
   * reason.
   */
  async waitUntilRegistered(signal: AbortSignal): Promise<void> {
    const { nodeId, raftId } = this.#options;
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const check = (): void => {
      if (this.store.state.node(nodeId)?.manager?.raftId === raftId) resolve();
    };
    const stop = this.store.onCommit(check);
    signal.addEventListener("abort", () => reject(signal.reason), { once: true });
    check();
    await promise.finally(stop);
  }

  /**
   * Transfers leadership before a graceful shutdown, or if the disk hangs, so that the other managers do not wait for a
   * timeout. Does nothing on a follower.
   */
  async transferLeadership(): Promise<void> {
    const { role, members } = this.raft.status();
    if (role !== "leader" || members.filter((member) => !member.learner).length < 2) return;
    await this.raft
      .transferLeadership(undefined, { signal: AbortSignal.timeout(transferTimeoutMs) })
      .catch((error: unknown) => {
        // The failure is not fatal. The other managers will elect a leader about a second later.
        this.#options.log("warn", "failed to transfer leadership", { error: getErrorMessage(error) });
      });
  }

  /**
   * Connects through the leader to a node's Docker Engine. The stream emits "connect" once the engine responds, or
   * fails with SkeinError UNAVAILABLE, NO_LEADER or PRECONDITION.
   */
  engineOf(node: NodeId): Duplex {
    const { state } = this.store;
    const description = state.node(node)?.description;
    return new EngineConnection(getNodeName(state, node), async (signal) => {
      if (hasOlderVersion(description))
        throw precondition(describeUnsupportedWork(description, "access to its containers from another node"));
      return await this.openChannel(node, { kind: engineChannel, body: null }, signal);
    });
  }

  /** Opens a channel through the leader to a handler on a node. The signal also destroys the stream. */
  openChannel(node: NodeId, request: ChannelRequest, signal: AbortSignal): Promise<Duplex> {
    return this.#leader?.openChannel(node, request, signal) ?? this.#forwarder.openChannel(node, request, signal);
  }

  /** Returns this node's secrets and proxy files according to the local state, which needs no leader. */
  async readMemoryOnlyItems(): Promise<readonly AssignmentItem[]> {
    // Later entries are applied only once they are saved, so a full disk would keep the worker from starting.
    // A manager that stops in the meantime returns the items that it has.
    await this.raft.applied(this.#storedCommitIndex).catch(() => undefined);
    return listMemoryOnlyItems(this.store.state, this.features, this.self);
  }

  /** Handles the claim of an authenticated manager. A follower leaves the decision to its leader. */
  receiveClaim(claim: GenerationClaim): void {
    if (this.#leader?.loop.isCaughtUp ?? !this.hasLeader) this.generations.receive(claim);
  }

  /** Stops leading for good, because the manager at this address has a newer state. */
  stepDown(address: string): void {
    if (this.#replacedBy !== undefined || this.#stopController.signal.aborted) return;
    this.#replacedBy = address;
    this.#options.log("warn", "a recovery has replaced this manager; joining the recovered cluster", { address });
    this.#stopLeading(address);
    this.#options.onReplaced?.(address);
  }

  async stop(): Promise<void> {
    this.#stopController.abort(new SkeinError("MANAGER_STARTING", {}));
    this.#stopLeading(undefined);
    try {
      await this.raft.stop();
    } finally {
      // A manager whose disk has failed starts again on the same port.
      this.store.close();
      this.#listener.close();
      this.#forwarder.close();
    }
  }

  #begin(): void {
    this.raft.on("status", (status) => this.#onRaftStatus(status));
    this.raft.on("removed", () => this.#options.onRemoved());
    this.#onRaftStatus(this.raft.status());
    for (const monitor of this.monitors) monitor.run(this.#stopController.signal).catch(this.#options.onFatal);
  }

  /** Starts or stops the leader's components to match the Raft status. */
  #onRaftStatus(status: RaftStatus): void {
    if (this.#stopController.signal.aborted) return;
    const now = this.#options.clock.monotonic();
    const leaderlessMs = this.#leaderlessSince === undefined ? 0 : now - this.#leaderlessSince;
    if (status.leaderId === 0 && now - (this.#followingSince ?? now) > settledLeaderMs) this.#mayBeReplaced = false;
    this.#followingSince =
      status.leaderId === 0 || status.role === "leader" ? undefined : (this.#followingSince ?? now);
    this.#leaderlessSince = status.leaderId === 0 ? (this.#leaderlessSince ?? now) : undefined;
    const mayLead = status.role === "leader" && this.#replacedBy === undefined;
    if (mayLead && this.#leader === undefined && status.term !== this.#mixedTerm) {
      if (hasOlderVoter(status)) this.#leadWithUpgradedQuorum(status.term, leaderlessMs);
      else this.#startLeading(leaderlessMs);
    }
    if (status.role !== "leader" && this.#leader !== undefined) {
      const conflict = describeLogConflict(status, this.store.state);
      if (conflict !== undefined) this.#options.log("error", conflict.text, {});
      this.#stopLeading(status.leaderAddress);
    }
    this.#leader?.checkManagers();
    this.#statusChanges.notify();
  }

  #leadWithUpgradedQuorum(term: number, leaderlessMs: number): void {
    this.#mixedTerm = term;
    const { signal } = this.#stopController;
    waitForUpgradedQuorum(this.raft, signal)
      .then((hasQuorum) => {
        const status = this.raft.status();
        if (!hasQuorum || signal.aborted || status.role !== "leader" || status.term !== term) return;
        this.#mixedTerm = 0;
        if (this.#replacedBy === undefined) this.#startLeading(leaderlessMs);
        this.#statusChanges.notify();
      })
      .catch((error: unknown) => signal.aborted || this.#options.onFatal(error));
  }

  #startLeading(leaderlessMs: number): void {
    const { nodeId: self, clock, random, log, onFatal } = this.#options;
    const leaderLog = (
      message: string,
      fields: Record<string, unknown>,
      level: "info" | "warn" | "error" = "info",
    ): void => log(level, message, fields);
    leaderLog("this manager is now the leader", { term: this.raft.status().term });
    const { store, raft } = this;
    this.#leader = new Leader({
      self,
      address: this.#options.address,
      store,
      features: this.features,
      raft,
      leaderlessMs,
      clock,
      random,
      credentials: () => this.#options.trust.credentials,
      log: leaderLog,
      onFatal,
      engineOf: (node) => this.engineOf(node),
      // A new leader derives everything from the stored state, as after an election.
      onClockSetBack: () => {
        this.#stopLeading(undefined);
        this.#onRaftStatus(this.raft.status());
      },
    });
    this.#leadership = new AbortController();
    this.#runLeader(this.#leader, this.#leadership.signal).catch(onFatal);
  }

  /**
   * Starts the leader's components. The first leader since this manager's start may have been replaced while its host
   * was off, or restored from a snapshot, so it tries to reach the other nodes before it plans, assigns or runs anything.
   */
  async #runLeader(leader: Leader, signal: AbortSignal): Promise<void> {
    if (this.#mayBeReplaced) {
      if ((await this.#readIndex({ signal })) === undefined) return;
      const [newer] = await Promise.all([this.generations.findNewer(true, signal), waitForLearners(this.raft, signal)]);
      if (signal.aborted) return;
      if (newer !== undefined) return this.stepDown(newer);
      this.#mayBeReplaced = false;
    }
    leader.start();
    await this.generations.watch(signal);
  }

  #stopLeading(leaderAddress: string | undefined): void {
    const leader = this.#leader;
    if (leader === undefined) return;
    this.#leader = undefined;
    this.#leadership.abort();
    this.#options.log("info", "this manager is no longer the leader", {});
    leader.stop(new NotLeaderError(leaderAddress));
  }

  /**
   * Returns the leader's components once a quorum has confirmed this manager's leadership. That confirmation guarantees
   * that the state is current.
   */
  async #confirmLeadership(signal: AbortSignal): Promise<Leader | undefined> {
    const leader = this.#leader;
    // A new leader can serve reads only after it has committed an entry, and that commit needs disk space.
    if (leader?.loop.isCaughtUp === false && isQuorumBlockedByFullDisks(this.raft.status())) return undefined;
    if (leader === undefined || (await this.#readIndex({ signal })) === undefined) return undefined;
    return leader === this.#leader && this.store.state.cluster() !== undefined ? leader : undefined;
  }

  /** Returns undefined if no quorum confirms this manager's leadership. */
  async #readIndex(options: ReadOptions & { readonly signal: AbortSignal }): Promise<number | undefined> {
    try {
      return await this.raft.readIndex(options);
    } catch (error) {
      if (error instanceof RaftError || options.signal.aborted) return undefined;
      throw error;
    }
  }

  #getRemainingTimeoutMs(): number {
    const since = Math.max(this.#leaderlessSince ?? Number.POSITIVE_INFINITY, this.#startedAt);
    const now = this.#options.clock.monotonic();
    return Math.max(minLeaderTimeoutMs, Math.floor(leaderTimeoutMs - Math.max(0, now - since)));
  }

  #createNoLeaderError(signal: AbortSignal): unknown {
    if (signal.aborted) return signal.reason;
    const cause = this.fullDisks ?? describeOlderVoters(this.raft.status(), this.store.state);
    if (cause !== undefined) {
      return new SkeinError("UNAVAILABLE", { reason: `The swarm does not have a leader: ${cause}` });
    }
    const conflict = describeLogConflict(this.raft.status(), this.store.state);
    if (conflict !== undefined)
      return new SkeinError("UNAVAILABLE", { reason: `The swarm does not have a leader. ${conflict.text}` });
    const error = new SkeinError(this.isReady ? "NO_LEADER" : "MANAGER_STARTING", {});
    if (this.store.state.node(this.self)?.manager?.isNonVoter === true)
      error.message += ' This manager has no vote. If the other server has failed, run "skein swarm failover" here.';
    return error;
  }
}
