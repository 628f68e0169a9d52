import type { Duplex } from "node:stream";
import { assertPresent } from "../../base/assert.ts";
import { getErrorMessage } from "../../base/error.ts";
import { abortable } from "../../base/io/abortable.ts";
import type {
  Attachment,
  AttachmentRequest,
  ClusterAccess,
  CommitListener,
  InitRequest,
  JoinRequest,
  KeptState,
  NodeBackend,
  PresumedLeader,
  ReconnectRequest,
  RestoreRequest,
  SwarmState,
} from "../../manager/api/backend.ts";
import type { Credentials } from "../../manager/io/rpc/trust.ts";
import type { RestoreResult } from "../../model/cluster/backup.ts";
import type { ManagerProbe } from "../../model/cluster/manager-probe.ts";
import type { View } from "../../model/cluster/view.ts";
import { getHost } from "../../model/network/host-port.ts";
import type { ChannelRequest } from "../../model/node/channel.ts";
import type { PortConfig } from "../../model/service/spec.ts";
import { SkeinError } from "../../model/shared/error.ts";
import type { NodeId, ServiceId } from "../../model/shared/id.ts";
import { times } from "../../model/shared/limit.ts";
import type { AttachedTask, StandaloneContainer } from "../../model/task/attached-task.ts";
import type { UsedVolume } from "../../model/volume/used-volume.ts";
import type { RaftStatus } from "../../raft/io/types.ts";
import type { ApiRelayTarget } from "../api/relay-client.ts";
import { startLockedWorker } from "../autolock/locked-worker.ts";
import { MemoryCredentials } from "../autolock/memory-credentials.ts";
import { decryptLockedIdentity, waitForManagersToLock } from "../autolock/unlock.ts";
import { enroll, type IssuedIdentity } from "../certificates/enroll.ts";
import { type Addresses, type AddressRequest, chooseAddresses, withDefaultPort } from "../host/address.ts";
import { explainPortConflict } from "../host/port-conflict.ts";
import { Member } from "../member/member.ts";
import type { ContainerNetworkKeeper, StartContainerNetworkKeeper } from "../member/worker-handle.ts";
import {
  hasRaftLog,
  type Identity,
  isLocked,
  type LockedIdentity,
  readIdentity,
  removeState,
} from "../state/identity.ts";
import { readKeptState } from "../state/kept-state.ts";
import { keepLeftState, removeExpiredLeftStates } from "../state/left-state.ts";
import { getMemoryDirectory } from "../state/memory-directory.ts";
import { newRaftIdentity } from "../state/raft-identity.ts";
import { chooseManagerAddress } from "./choose-remote.ts";
import { confirmJoin } from "./confirm-join.ts";
import { createLockedLeaveError, createManagerLeaveError, rejectLeaveWithData } from "./leave.ts";
import { reconnect } from "./reconnect.ts";
import { type NodeOptions, startMember, toAddressFields } from "./start-member.ts";

export interface SwarmNodeOptions extends Omit<NodeOptions, "memory"> {
  /** The tmpfs directory for the keys that a manager needs while it is locked. The default is under /run/skein. */
  readonly credentialsDir?: string;
  /** Keeps networking and DNS working for this node's containers while the manager is waiting for its unlock key. */
  readonly keepContainers: StartContainerNetworkKeeper;
}

type Membership =
  | { readonly kind: "outside"; readonly error?: string }
  /** The node is creating, joining or leaving a swarm. `done` settles when the operation has finished. */
  | { readonly kind: "changing"; readonly done: Promise<unknown>; readonly abort: AbortController }
  /** A restarted manager that is waiting for its unlock key. */
  | { readonly kind: "locked"; readonly identity: LockedIdentity; readonly containers: ContainerNetworkKeeper }
  /** `ready` is false while the components are starting after a restart. */
  | { readonly kind: "member"; readonly member: Member; readonly ready: boolean };

/** The local node. It exists even while the node is not in a swarm, and it creates, joins and leaves swarms. */
export class SwarmNode implements NodeBackend {
  readonly memory: MemoryCredentials;
  readonly #options: SwarmNodeOptions & NodeOptions;
  #membership: Membership = { kind: "outside" };
  /**
   * Resolves when all components have started. The API accepts requests before the node's identity has been read, and
   * those requests wait on this promise.
   */
  readonly #resumed = Promise.withResolvers<void>();
  #isResumed = false;
  readonly #settled: Promise<void>;
  /** Resolves when no unlock attempt is in progress. */
  #pendingUnlock: Promise<void> = Promise.resolve();

  readonly #commitListeners = new Set<CommitListener>();

  constructor(options: SwarmNodeOptions) {
    const onCommit: CommitListener = (changes) => {
      for (const listener of this.#commitListeners) listener(changes);
    };
    this.memory = new MemoryCredentials(options.credentialsDir ?? getMemoryDirectory(options.stateDir, "credentials"));
    const onEvicted = (reason: string): void => void this.#leaveAfterEviction(reason).catch(options.onFatal);
    this.#options = { ...options, onCommit, onEvicted, memory: this.memory };
    this.#settled = this.#waitForFirstLeader();
  }

  /**
   * Starts the node from the identity on disk. If no identity exists, removes any state left by an interrupted join.
   */
  async resume(): Promise<void> {
    this.#resumed.resolve(this.#resume());
    await this.#resumed.promise;
    this.#isResumed = true;
  }

  async #resume(): Promise<void> {
    const identity = await readIdentity(this.#options.stateDir);
    await removeExpiredLeftStates(this.#options.stateDir, this.#options.clock.now());
    if (identity === undefined) return await removeState(this.#options.stateDir);
    if (isLocked(identity)) {
      this.#options.log.warn('this manager is locked: use "docker swarm unlock"');
      const containers = await startLockedWorker(identity, this.#options);
      this.#membership = { kind: "locked", identity, containers };
      return;
    }
    await this.#run(identity);
  }

  async #run(identity: Identity, prepare: () => Promise<void> = () => Promise.resolve()): Promise<void> {
    const member = new Member(identity, this.#options);
    this.#membership = { kind: "member", member, ready: false };
    await prepare();
    await member.run();
    this.#membership = { kind: "member", member, ready: true };
  }

  waitUntilSettled(): Promise<void> {
    return this.#settled;
  }

  async #waitForFirstLeader(): Promise<void> {
    try {
      // Wait for a leader, because even a single manager must first elect itself.
      await this.access(AbortSignal.timeout(firstLeaderTimeoutMs));
    } catch {
      // The node is not in a swarm, is a worker, or has no leader. The error is ignored here because each API request
      // reports it.
    }
  }

  state(): SwarmState {
    const membership = this.#membership;
    const inactiveState = { controlAvailable: false, hasLeader: false, remoteManagers: [] };
    if (membership.kind === "outside") {
      return {
        local: "inactive",
        ...inactiveState,
        ...(membership.error === undefined ? {} : { error: membership.error }),
      };
    }
    if (membership.kind === "changing") return { local: "pending", ...inactiveState };
    if (membership.kind === "locked")
      return { local: "locked", ...inactiveState, ...buildLockedState(membership.identity) };
    const { identity, manager, certificates, rejoinMessage } = membership.member;
    const { isExpired } = certificates;
    return {
      local: isExpired ? "error" : membership.ready ? "active" : "pending",
      ...(rejoinMessage !== undefined && { error: rejoinMessage }),
      ...(isExpired ? { error: certificates.expiryMessage } : {}),
      role: identity.role,
      nodeId: identity.nodeId,
      nodeAddress: getHost(identity.advertiseAddress),
      clusterId: identity.clusterId,
      controlAvailable: manager?.isReady === true,
      hasLeader: manager?.hasLeader === true,
      ...(manager !== undefined && { lastLogEntry: manager.raft.status().lastEntry }),
      ...(manager?.fullDisks !== undefined && { isDiskFull: manager.isDiskFull, fullDisks: manager.fullDisks }),
      remoteManagers: listRemoteManagers(membership.member),
    };
  }

  /** Whether this node's manager is the leader. */
  get isLeader(): boolean {
    return this.#membership.kind === "member" && this.#membership.member.manager?.isLeader === true;
  }

  /**
   * Whether this node's manager is receiving and storing changes from a leader. If not, the manager may miss changes
   * such as revoked access. False while the manager's disk is full.
   */
  get hasLeader(): boolean {
    const manager = this.#membership.kind === "member" ? this.#membership.member.manager : undefined;
    return manager?.hasLeader === true && !manager.isDiskFull;
  }

  /** This node's certificate and key. Undefined outside a swarm. */
  get credentials(): Credentials | undefined {
    return this.#membership.kind === "member" ? this.#membership.member.trust.credentials : undefined;
  }

  /**
   * The managers to which this node relays API connections while it cannot sign a server certificate. Undefined outside
   * a swarm.
   */
  get apiRelayTarget(): ApiRelayTarget | undefined {
    const membership = this.#membership;
    if (membership.kind === "member") {
      const { identity, trust } = membership.member;
      const reason = identity.role === "worker" ? "worker" : "starting";
      const managers = membership.member.managerAddresses().map(trust.route);
      return { nodeId: identity.nodeId, reason, managers, credentials: trust.credentials };
    }
    if (membership.kind !== "locked") return undefined;
    const { nodeId, root, managers } = membership.identity;
    const known = [...new Set([...membership.containers.managers, ...managers])];
    return { nodeId, reason: "locked", managers: known, credentials: this.memory.read("session") ?? { root } };
  }

  /** This manager's view of the Raft membership. */
  get raftMembers(): RaftStatus["members"] {
    return (this.#membership.kind === "member" && this.#membership.member.manager?.raft.status().members) || [];
  }

  async init(request: InitRequest, signal: AbortSignal): Promise<NodeId> {
    await this.#resumed.promise;
    if (request.forceNewCluster && this.#membership.kind === "locked") throw new SkeinError("LOCKED", {});
    if (request.forceNewCluster && this.#membership.kind === "member")
      return await this.#recover(this.#membership, request);
    this.#requireNotInSwarm();
    const member = await this.#changeMembership(signal, async () => {
      const addresses = await this.#chooseAddresses(request, {});
      const { createSwarm } = await import("./create.ts");
      return await createSwarm(request, addresses, this.#options);
    });
    return member.identity.nodeId;
  }

  async join(request: JoinRequest, signal: AbortSignal): Promise<void> {
    await this.#resumed.promise;
    this.#requireNotInSwarm();
    let needsConfirmation = false;
    const member = await this.#changeMembership(signal, async (abortSignal) => {
      const remote = await chooseManagerAddress(request.remoteAddresses.map(withDefaultPort), abortSignal);
      const addresses = await this.#chooseAddresses(request, { peer: remote });
      const { token, availability, noVote } = request;
      const description = await this.#options.describe();
      const enrollment = { remote, token, availability, noVote, dataPathAddress: addresses.dataPath, description };
      const { awaitsEncryption, ...issued } = await enroll({ ...enrollment, signal: abortSignal });
      needsConfirmation = awaitsEncryption;
      return await this.#joinSwarm(issued, { remote, addresses, abortSignal });
    });
    if (needsConfirmation) await confirmJoin(member, this.#options.clock);
  }

  async restore(request: RestoreRequest, signal: AbortSignal): Promise<RestoreResult> {
    await this.#resumed.promise;
    this.#requireNotInSwarm();
    const { prepareRestore, startRestoredManager } = await import("./restore.ts");
    const preparedRestore = await prepareRestore(request, await this.#chooseAddresses(request, {}), this.#options);
    // Check again that the node is not in a swarm, because uploading the backup may have taken a long time.
    this.#requireNotInSwarm();
    await this.#changeMembership(signal, () => startRestoredManager(preparedRestore, this.#options));
    await this.access(signal); // Waits for a leader, so that the user's next command succeeds.
    return preparedRestore.result;
  }

  async reconnect({ remoteAddress, ownAddresses }: ReconnectRequest, signal: AbortSignal): Promise<void> {
    await this.#resumed.promise;
    const membership = this.#membership;
    if (membership.kind === "locked") throw new SkeinError("LOCKED", {});
    if (membership.kind !== "member") throw new SkeinError("NOT_IN_SWARM", {});
    if (Object.keys(ownAddresses).length > 0) await membership.member.addresses.change(ownAddresses);
    if (remoteAddress !== "") await reconnect(membership.member, withDefaultPort(remoteAddress), signal);
  }

  async leave(force: boolean, signal: AbortSignal): Promise<void> {
    await this.#resumed.promise;
    await this.#pendingUnlock;
    const membership = this.#membership;
    if (membership.kind === "outside") throw new SkeinError("NOT_IN_SWARM", {});
    if (membership.kind === "changing") {
      membership.abort.abort(new SkeinError("UNAVAILABLE", { reason: "the attempt to join the swarm was canceled" }));
      await membership.done.catch(() => undefined); // Ignore the error, which is expected after the abort.
      return;
    }
    if (!force) this.#requireSafeToLeave(membership);
    const abort = new AbortController();
    const done =
      membership.kind === "locked" ? this.#leaveLocked(membership) : this.#leaveSwarm(membership.member, signal);
    this.#membership = { kind: "changing", done, abort };
    try {
      await done;
      this.#membership = { kind: "outside" };
    } catch (error) {
      this.#failFatally(error);
    }
  }

  async #leaveAfterEviction(reason: string): Promise<void> {
    this.#options.log.error(reason);
    await this.#resumed.promise;
    if (this.#membership.kind !== "member") return;
    await this.leave(true, AbortSignal.timeout(leaveRaftTimeoutMs));
    this.#membership = { kind: "outside", error: reason };
  }

  async probeManagers(signal: AbortSignal): Promise<ManagerProbe> {
    await this.#resumed.promise;
    const membership = this.#membership;
    if (membership.kind === "locked") throw new SkeinError("LOCKED", {});
    if (membership.kind !== "member") throw new SkeinError("NOT_MANAGER", {});
    if (membership.member.identity.role === "worker") throw new SkeinError("WORKER_ONLY", {});
    const { probeManagers } = await import("./probe-managers.ts");
    return await probeManagers(membership.member.manager, signal);
  }

  #requireSafeToLeave(membership: Membership & { kind: "locked" | "member" }): void {
    if (membership.kind === "locked") throw createLockedLeaveError();
    const { identity, manager, worker } = membership.member;
    if (identity.role === "manager") throw createManagerLeaveError(manager);
    // A node without a leader may have been removed, and its list would then stay outdated forever.
    if (worker?.leader() !== undefined) rejectLeaveWithData(worker.usedVolumes());
  }

  /**
   * Handles a failure that leaves only some components running. The process must restart to recover from such a
   * failure.
   */
  #failFatally(error: unknown): never {
    this.#options.onFatal(error);
    throw error;
  }

  async unlock(unlockKey: string, signal: AbortSignal): Promise<void> {
    await this.#resumed.promise;
    // Run unlock attempts one at a time, so that a client cannot test many keys against the other managers in parallel.
    const done = this.#pendingUnlock.then(() => this.#unlock(unlockKey, signal));
    this.#pendingUnlock = done.catch(() => undefined);
    await done;
  }

  async #unlock(unlockKey: string, signal: AbortSignal): Promise<void> {
    const membership = this.#membership;
    if (membership.kind === "outside") throw new SkeinError("NOT_IN_SWARM", {});
    if (membership.kind !== "locked") throw new SkeinError("CONFLICT", { reason: "swarm is not locked" });
    const { identity, containers } = membership;
    const managers = [...new Set([...containers.managers, ...identity.managers])];
    const unlockedIdentity = await decryptLockedIdentity(identity, unlockKey, {
      managers,
      log: this.#options.log,
      signal,
    });
    // The node left the swarm while the key was being checked.
    if (this.#membership !== membership) throw new SkeinError("NOT_IN_SWARM", {});
    await this.#run(unlockedIdentity, () => containers.stop()).catch((error: unknown) => this.#failFatally(error));
  }

  async waitUntilLockedWith(unlockKey: string, signal: AbortSignal): Promise<void> {
    if (this.#membership.kind !== "member") throw new SkeinError("MANAGER_STARTING", {});
    const { member } = this.#membership;
    await member.waitUntilLocked(unlockKey, signal);
    await waitForManagersToLock(member.identity, unlockKey, this.#options.log);
  }

  async access(signal: AbortSignal): Promise<ClusterAccess> {
    if (!this.#isResumed) await abortable(this.#resumed.promise, signal);
    const membership = this.#membership;
    if (membership.kind === "outside") throw new SkeinError("NOT_MANAGER", {});
    if (membership.kind === "changing") throw new SkeinError("MANAGER_STARTING", {});
    if (membership.kind === "locked") throw new SkeinError("LOCKED", {});
    if (membership.member.certificates.isExpired)
      throw new SkeinError("UNAVAILABLE", { reason: membership.member.certificates.expiryMessage });
    if (membership.member.identity.role === "worker") throw new SkeinError("WORKER_ONLY", {});
    const { rejoinMessage } = membership.member;
    if (rejoinMessage !== undefined) throw new SkeinError("UNAVAILABLE", { reason: rejoinMessage });
    if (membership.member.manager === undefined) throw new SkeinError("MANAGER_STARTING", {});
    const { manager, addresses } = membership.member;
    return await manager.access(signal).catch((error: unknown) => Promise.reject(addresses.explain(error)));
  }

  async attach(request: AttachmentRequest, signal: AbortSignal): Promise<Attachment> {
    await abortable(this.#resumed.promise, signal);
    if (this.#membership.kind === "locked") throw new SkeinError("LOCKED", {});
    if (this.#membership.kind !== "member") throw new SkeinError("NOT_IN_SWARM", {});
    return await this.#membership.member.attachments.attach(request, signal);
  }

  async findAttachment(container: StandaloneContainer, signal: AbortSignal): Promise<AttachedTask | undefined> {
    await abortable(this.#resumed.promise, signal);
    if (this.#membership.kind !== "member") return undefined;
    return await this.#membership.member.attachments.attachmentOf(container, signal);
  }

  async reportContainer(container: StandaloneContainer): Promise<void> {
    if (this.#membership.kind === "member") await this.#membership.member.attachments.reportContainer(container);
  }

  hostPorts(): ReadonlyMap<string, readonly PortConfig[]> {
    return this.#membership.kind === "member" ? this.#membership.member.attachments.hostPorts() : new Map();
  }

  usedVolumes(): readonly UsedVolume[] {
    const membership = this.#membership;
    if (membership.kind === "outside") return [];
    if (membership.kind === "locked") throw new SkeinError("LOCKED", {});
    const worker = membership.kind === "member" ? membership.member.worker : undefined;
    if (worker === undefined) throw new SkeinError("UNAVAILABLE", { reason: "the node is starting: retry later" });
    return worker.usedVolumes();
  }

  async detach(id: ServiceId): Promise<void> {
    if (this.#membership.kind === "member") await this.#membership.member.attachments.detach(id);
  }

  connectToEngine(node: NodeId): Duplex {
    if (this.#membership.kind === "locked") throw new SkeinError("LOCKED", {});
    const manager = this.#membership.kind === "member" ? this.#membership.member.manager : undefined;
    if (manager === undefined) throw new SkeinError("NOT_MANAGER", {});
    return manager.engineOf(node);
  }

  async openChannel(node: NodeId, request: ChannelRequest, signal: AbortSignal): Promise<Duplex> {
    const manager = this.#membership.kind === "member" ? this.#membership.member.manager : undefined;
    if (manager === undefined) throw new SkeinError("NOT_MANAGER", {});
    return await manager.openChannel(node, request, signal);
  }

  keepBlobCopy(source: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    return this.#membership.kind === "member" ? this.#membership.member.keepBlobCopy(source) : source;
  }

  presumedLeader(): PresumedLeader | undefined {
    const membership = this.#membership;
    return membership.kind === "member" && !membership.member.certificates.isExpired
      ? membership.member.manager?.presumedLeader()
      : undefined;
  }

  async readKeptState(): Promise<KeptState | undefined> {
    const raft = this.#membership.kind === "member" ? this.#membership.member.identity.raft : undefined;
    return raft && (await readKeptState(this.#options.stateDir, raft));
  }

  appliedRows(): View | undefined {
    return this.#membership.kind === "member" ? this.#membership.member.manager?.store.state : undefined;
  }

  onCommit(listener: CommitListener): () => void {
    this.#commitListeners.add(listener);
    return () => this.#commitListeners.delete(listener);
  }

  /**
   * Stops the node's components without leaving the swarm. With `handOver`, a leader first transfers its leadership.
   */
  async stop({ handOver }: { readonly handOver: boolean }): Promise<void> {
    const membership = this.#membership;
    if (membership.kind === "changing") {
      membership.abort.abort(new Error("the node is shutting down"));
      await membership.done.catch(() => undefined); // Ignore the error, because no caller is waiting for the result.
    }
    if (this.#membership.kind === "locked") {
      const { containers } = this.#membership;
      this.#membership = { kind: "outside" };
      await containers.stop();
    }
    if (this.#membership.kind === "member") await this.#membership.member.stop({ handOver });
  }

  /**
   * Runs a swarm init or join. The operation continues even if the caller stops waiting. A failed operation is cleaned
   * up.
   */
  async #changeMembership(signal: AbortSignal, work: (abortSignal: AbortSignal) => Promise<Member>): Promise<Member> {
    const abort = new AbortController();
    const done = this.#runMembershipChange(work, abort.signal);
    this.#membership = { kind: "changing", done, abort };
    // Avoid an unhandled rejection if the caller has stopped waiting. `state()` reports the failure.
    done.catch(() => undefined);
    return await abortable(done, signal);
  }

  async #runMembershipChange(
    work: (abortSignal: AbortSignal) => Promise<Member>,
    abortSignal: AbortSignal,
  ): Promise<Member> {
    try {
      const member = await work(abortSignal);
      this.#membership = { kind: "member", member, ready: true };
      return member;
    } catch (cause) {
      const error = await explainPortConflict(cause, this.#options.engineSocket);
      this.#options.log.warn("failed to create or join a swarm", { error: getErrorMessage(error) });
      await removeState(this.#options.stateDir);
      this.#membership = { kind: "outside", error: getErrorMessage(error) };
      throw error;
    }
  }

  async #joinSwarm(
    issued: IssuedIdentity,
    at: { readonly remote: string; readonly addresses: Addresses; readonly abortSignal: AbortSignal },
  ): Promise<Member> {
    const { remote, addresses, abortSignal } = at;
    const managers = issued.managers.length > 0 ? issued.managers : [remote];
    const raft = issued.role === "manager" ? { raft: newRaftIdentity() } : {};
    const identity: Identity = { ...issued, ...toAddressFields(addresses), managers, ...raft };
    const member = new Member(identity, this.#options, managers[0]);
    return await startMember(member, async () => {
      if (identity.role !== "manager") return;
      await member.startManager({ bootstrap: false });
      // Save the identity before joining Raft. After the join, quorum may depend on this manager's vote. If the manager
      // then crashed without a saved identity, the swarm could lose quorum.
      await member.save();
      await member.joinManagers(abortSignal).catch(async (error: unknown) => {
        // Leave Raft after a failed join, because the leader may already have added this manager. In a swarm that had
        // one manager, adding a second member that stays offline causes loss of quorum.
        await this.#leaveRaft(member, AbortSignal.timeout(leaveRaftTimeoutMs));
        throw error;
      });
    });
  }

  /**
   * Implements `--force-new-cluster` after permanent loss of quorum. This manager becomes the only manager, and
   * continues from its local copy of the cluster state.
   */
  async #recover(membership: Membership & { kind: "member" }, request: InitRequest): Promise<NodeId> {
    const { member } = membership;
    if (member.identity.role === "worker") throw new SkeinError("WORKER_ONLY", {});
    const { getPreviousAddresses, prepareRecovery, recover } = await import("./recover.ts");
    const addresses = await this.#chooseAddresses(request, getPreviousAddresses(member.identity, request));
    const recovery = await prepareRecovery(member, { request, addresses }, this.#options);
    if (this.#membership !== membership) throw new SkeinError("ALREADY_IN_SWARM", {});
    const done = recover(member, recovery, this.#options);
    this.#membership = { kind: "changing", done, abort: new AbortController() };
    // A failure here is fatal. The new identity is already on disk, so the restarted process continues the recovery.
    const recoveredMember = await done.catch((error: unknown) => this.#failFatally(error));
    this.#membership = { kind: "member", member: recoveredMember, ready: true };
    const { applySettings } = await import("./recovery-settings.ts");
    const manager = assertPresent(recoveredMember.manager, "the recovered manager");
    await applySettings(manager, recovery.settings, AbortSignal.timeout(times.requestMs));
    return member.identity.nodeId;
  }

  /** The other managers are not notified, because a locked manager cannot authenticate. */
  async #leaveLocked({ containers }: Membership & { kind: "locked" }): Promise<void> {
    await containers.leave();
    await this.#cleanUp(false);
  }

  async #leaveSwarm(member: Member, signal: AbortSignal): Promise<void> {
    await member.removeContainers();
    const isLastManager = member.manager?.raft.status().members.length === 1;
    if (member.identity.role === "manager") await this.#leaveRaft(member, signal);
    await member.stop();
    await this.#cleanUp(isLastManager);
  }

  async #cleanUp(keepsState: boolean): Promise<void> {
    const { log, stateDir, cleanUp, clock } = this.#options;
    await cleanUp();
    if (keepsState && (await hasRaftLog(stateDir)))
      log.warn("keeping the cluster state for seven days", { path: await keepLeftState(stateDir, clock.now()) });
    await removeState(stateDir);
    this.memory.clear();
    log.info("left the swarm");
  }

  /**
   * Removes this manager from Raft, which reduces the quorum size. The request fails if this is the only manager or if
   * there is no quorum. A failure is only logged.
   */
  async #leaveRaft(member: Member, signal: AbortSignal): Promise<void> {
    await member.leaveManagers(signal).catch((error: unknown) => {
      this.#options.log.warn("failed to notify the other managers before leaving", { error: getErrorMessage(error) });
    });
  }

  #requireNotInSwarm(): void {
    if (this.#membership.kind !== "outside") throw new SkeinError("ALREADY_IN_SWARM", {});
  }

  #chooseAddresses(
    { listenAddress, advertiseAddress, dataPathAddress }: InitRequest | JoinRequest | RestoreRequest,
    known: Partial<Pick<AddressRequest, "peer" | "defaults">>,
  ): Promise<Addresses> {
    const request = { listen: listenAddress, advertise: advertiseAddress, dataPath: dataPathAddress };
    return chooseAddresses({ ...request, defaults: this.#options.defaults, ...known });
  }
}

const firstLeaderTimeoutMs = 5_000;
const leaveRaftTimeoutMs = 5_000;

function buildLockedState(identity: LockedIdentity): Partial<SwarmState> {
  const { role, nodeId, clusterId, advertiseAddress, managers } = identity;
  return {
    error: new SkeinError("LOCKED", {}).message,
    role,
    nodeId,
    nodeAddress: getHost(advertiseAddress),
    clusterId,
    remoteManagers: managers.map((address) => ({ nodeId: "", address })),
  };
}

function listRemoteManagers(member: Member): SwarmState["remoteManagers"] {
  const { manager } = member;
  if (manager === undefined) return member.managerAddresses().map((address) => ({ nodeId: "", address }));
  return [...manager.store.state.nodes()].flatMap(({ id, manager: row }) =>
    row === undefined ? [] : [{ nodeId: id, address: row.address }],
  );
}
