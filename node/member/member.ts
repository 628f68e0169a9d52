import { rm } from "node:fs/promises";
import type { Clock, Random } from "../../base/clock.ts";
import { getErrorMessage } from "../../base/error.ts";
import { waitCoalesced } from "../../base/io/coalesced-wait.ts";
import { wait } from "../../base/io/wait.ts";
import type { CommitListener, ForwardedRequest, ForwardedResponse } from "../../manager/api/backend.ts";
import type { Manager, ManagerOptions } from "../../manager/io/manager.ts";
import { getManagerAddresses } from "../../manager/io/membership/addresses.ts";
import { callLeader, type LeaderCallSettings } from "../../manager/io/rpc/calls.ts";
import { connectChannelSocket } from "../../manager/io/rpc/channel-socket.ts";
import type { Trust } from "../../manager/io/rpc/trust.ts";
import { parseManagerAddress } from "../../proto/leader-relay.ts";
import { managers as managersRpc } from "../../proto/rpc.ts";
import type { MemoryCredentials } from "../autolock/memory-credentials.ts";
import { Autolock } from "../autolock/reconciler.ts";
import { maintainSessionCertificate } from "../autolock/session-certificate.ts";
import type { IssuedIdentity } from "../certificates/enroll.ts";
import { CertificateManager } from "../certificates/manager.ts";
import type { Addresses } from "../host/address.ts";
import { type InterfaceAddress, listHostAddresses } from "../host/address-source.ts";
import { clampControlPlaneMss } from "../host/mss-clamp.ts";
import type { Logger } from "../log.ts";
import { type DiskLock, getStatePaths, hasRaftLog, type Identity } from "../state/identity.ts";
import { IdentityStore } from "../state/identity-store.ts";
import {
  keepStateOfPreviousVersion,
  recordStateFormat,
  removeExpiredKeptState,
  removeKeptState,
} from "../state/kept-state.ts";
import { removeExpiredLeftStates } from "../state/left-state.ts";
import { newRaftIdentity, withNewRaftKey } from "../state/raft-identity.ts";
import { moveWorkerDirectory, type WorkerStorage } from "../state/worker-directory.ts";
import { toAddressFields } from "../swarm/start-member.ts";
import { AddressMonitor } from "./address-monitor.ts";
import { AttachmentClient } from "./attachment-client.ts";
import { describeDiskFailure, diskRetryMs } from "./disk-failure.ts";
import { findEviction } from "./eviction.ts";
import { RoleReconciler } from "./role-reconciler.ts";
import {
  describeUnusableLog,
  formatRejoinMessage,
  removeExpiredLog,
  setRaftLogAside,
  storeIdentityWithLog,
} from "./unusable-log.ts";
import type { StartWorker, WorkerHandle } from "./worker-handle.ts";

export interface MemberOptions {
  readonly stateDir: string;
  readonly log: Logger;
  readonly clock: Clock;
  readonly random: Random;
  readonly startWorker: StartWorker;
  /** Handles a client request that a follower has forwarded. */
  readonly handle: (request: ForwardedRequest, signal: AbortSignal) => Promise<ForwardedResponse>;
  /** Called when a component has failed and the process must exit. */
  readonly onFatal: (error: unknown) => void;
  /** Called after this node's manager has applied a Raft entry. */
  readonly onCommit?: CommitListener;
  /** Called when a newer generation has replaced this manager, but does not accept the node. The node must leave. */
  readonly onEvicted?: (reason: string) => void;
  readonly memory: MemoryCredentials;
  /** The values of skeind's address flags. */
  readonly defaults?: { readonly advertise: string };
  /** Lets tests replace the host's addresses. */
  readonly listHostAddresses?: () => Promise<readonly InterfaceAddress[]>;
}

/** The timeout is long enough to cover a leader election, which takes a second or two. */
const leaderTimeoutMs = 15_000;
const oldLogCheckMs = 3_600_000;

/**
 * This node's membership in a swarm. Starts and stops the worker component and, if the node has the manager role, the
 * manager component.
 */
export class Member {
  readonly certificates: CertificateManager;
  readonly attachments: AttachmentClient;
  readonly addresses: AddressMonitor;
  readonly #options: MemberOptions;
  readonly #identity: IdentityStore;
  readonly #roles: RoleReconciler;
  readonly #autolock: Autolock;
  readonly #initialLeader: string | undefined;
  readonly #stopped = new AbortController();
  #manager: Manager | undefined;
  #managerStopped = new AbortController();
  #worker: WorkerHandle | undefined;
  #workerStorage: WorkerStorage | undefined;
  #rejoinMessage: string | undefined;
  /** Set while the manager is stopped because of a disk error. The promise resolves when that state ends. */
  #diskFailure: { readonly message: string; readonly ended: Promise<void> } | undefined;
  #formatWrite: Promise<void> = Promise.resolve();

  /** `leader` is the address of the last known leader, if any. */
  constructor(identity: Identity, options: MemberOptions, leader?: string) {
    const { stateDir, clock, random, log } = options;
    const { signal } = this.#stopped;
    this.#options = options;
    this.#initialLeader = leader;
    this.#identity = new IdentityStore(stateDir, identity);
    this.#autolock = new Autolock(this, log, signal);
    this.certificates = new CertificateManager({
      identity: this.#identity,
      managers: () => this.managerAddresses(),
      otherManagers: () => this.#otherManagers(),
      route: (address) => this.#manager?.route(address) ?? address,
      cluster: () => this.#manager?.store.state.cluster(),
      onRoleChanged: (role) => this.#roles.reconcile(role),
      clock,
      random,
      log,
      signal,
    });
    // The worker may be backing off, because its manager has rejected the previous certificate.
    this.trust.onRenewed(() => {
      const leaderAddress = this.#manager?.raft.status().leaderAddress;
      if (leaderAddress !== undefined) this.#worker?.switchLeader(leaderAddress);
    });
    this.#roles = new RoleReconciler(identity.role, {
      certificates: this.certificates,
      // A manager that waits for its disk must not be promoted again, because a promotion deletes its log.
      currentRole: () => ({
        role: this.identity.role,
        isManagerRunning: this.#manager !== undefined || this.#diskFailure !== undefined,
      }),
      isWorkerRunning: () => this.#worker !== undefined,
      joinRaft: async (attempt) => {
        await this.#diskFailure?.ended;
        if (this.#manager !== undefined) await this.joinManagers(attempt);
      },
      promote: (issued) => this.#promote(issued),
      demote: (issued) => this.#demote(issued),
      onFatal: (error) => this.#failUnlessStopped(error),
      log,
      signal,
    });
    this.addresses = new AddressMonitor({
      identity: this.#identity,
      listHostAddresses: options.listHostAddresses ?? listHostAddresses,
      preferred: options.defaults?.advertise ?? "",
      isOnlyNode: () => this.#isOnlyNode(),
      moveTo: (addresses) => this.certificates.runExclusive(() => this.#moveTo(addresses)),
      log,
      signal,
    });
    this.attachments = new AttachmentClient({
      worker: () => this.#worker,
      waitForWorkerRestart: () => this.#autolock.idle(),
      leaderCall: (request) => this.#getLeaderCallSettings(request),
      log,
    });
  }

  get identity(): Identity {
    return this.#identity.current;
  }

  get trust(): Trust {
    return this.certificates.trust;
  }

  keepBlobCopy(source: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    return this.#worker?.keepBlobCopy(source) ?? source;
  }

  /** Undefined while the worker is restarting. */
  get worker(): Pick<WorkerHandle, "leader" | "usedVolumes"> | undefined {
    return this.#worker;
  }

  /** Undefined on workers, and while the manager is starting. */
  get manager(): Manager | undefined {
    return this.#manager;
  }

  /** Explains why the manager is not running, while it waits for its disk, or to replace an unusable Raft log. */
  get rejoinMessage(): string | undefined {
    return this.#rejoinMessage ?? this.#diskFailure?.message;
  }

  /** Writes the identity to disk. */
  async save(): Promise<void> {
    await this.#identity.update((identity) => identity);
  }

  /** Starts all components. The identity must already be on disk. */
  async run(): Promise<void> {
    if (this.identity.role === "manager" && this.#manager === undefined) {
      await this.#replaceRaftIdIfLogMissing();
      await keepStateOfPreviousVersion(this.#options.stateDir);
      await this.startManager({ bootstrap: false, waitsForAddress: true }).catch((error: unknown) => {
        if (!this.#rejoinIfLogUnusable(error) && !this.#restartIfDiskFailed(error)) throw error;
      });
    }
    // Check before the worker starts, so that a single server's tasks start on its new address.
    await this.addresses.check();
    await this.#startWorker();
    if (this.#manager !== undefined) this.#autolock.follow(this.#manager.store);
    this.#roles.reconcile();
    this.#joinNewerGeneration();
    this.#runInBackground("delete the old Raft log", () => this.#expireOldLog());
    this.#runInBackground("check the addresses", () => this.addresses.run());
    this.#runInBackground("renew the certificate", () => this.certificates.renewal.run());
    this.#runInBackground("replace the certificate", () => this.certificates.replaceExposedKey());
  }

  /**
   * Stops the components in reverse order. Containers keep running and keep receiving traffic. If `handOver` is set and
   * this node is the leader, the node first transfers leadership.
   */
  async stop({ handOver = false } = {}): Promise<void> {
    this.#stopped.abort(new Error("the node is shutting down"));
    await this.addresses.idle();
    const worker = this.#worker;
    // Stop the worker before transferring leadership, so that the current leader and the next leader both treat this
    // node as restarting.
    await worker?.stop();
    await this.#diskFailure?.ended;
    await this.#roles.idle();
    await this.#autolock.stop();
    if (this.#worker !== worker) await this.#worker?.stop(); // A concurrent autolock change may have restarted the worker. In that case, stop the new worker instance too.
    if (handOver) await this.#manager?.transferLeadership();
    await this.#manager?.stop();
    await this.#formatWrite;
    // Wait for pending identity writes, because the caller may write or remove the identity file next.
    await this.#identity.idle();
  }

  /** Permanently stops and removes this node's containers. After this call, the node no longer changes its role. */
  async removeContainers(): Promise<void> {
    this.#stopped.abort(new Error("the node is leaving the swarm"));
    await this.addresses.idle();
    await this.#roles.idle();
    await this.#autolock.stop();
    await this.#worker?.leave();
    this.#worker = undefined;
  }

  /** Starts the manager. If `bootstrap` is set, the manager becomes the only member of a new cluster. */
  async startManager({
    bootstrap,
    waitsForAddress = false,
  }: Pick<ManagerOptions, "bootstrap" | "waitsForAddress">): Promise<Manager> {
    const { clock, random, log, handle, onFatal, onCommit, stateDir } = this.#options;
    const { nodeId, clusterId, advertiseAddress, listenAddress, raft } = this.identity;
    if (raft === undefined) throw new Error("the manager's identity has no Raft ID");
    // Imported lazily, so that workers do not spend memory on Raft and the store.
    const { Manager } = await import("../../manager/io/manager.ts");
    const manager = await Manager.start({
      nodeId,
      clusterId,
      raftId: raft.id,
      formerRaftIds: raft.formerIds ?? [],
      raftKey: Buffer.from(raft.key, "base64"),
      olderRaftKeys: (raft.olderKeys ?? []).map((key) => Buffer.from(key, "base64")),
      unlockKeys: () => this.identity.lock?.unlockKeys ?? [],
      listenAddress,
      waitsForAddress,
      onListening: (server) => clampControlPlaneMss(server, advertiseAddress),
      address: advertiseAddress,
      directory: getStatePaths(stateDir).raft,
      quorumAlertPath: getStatePaths(stateDir).quorumAlert,
      bootstrap,
      trust: this.trust,
      clock,
      random,
      log: (level, message, fields) => log.write(level, message, fields),
      handle,
      onFatal: (error) => {
        if (!this.#rejoinIfLogUnusable(error) && !this.#restartIfDiskFailed(error)) onFatal(error);
      },
      onRemoved: () => {
        this.#roles.record({ kind: "removedFromRaft" });
        this.#roles.reconcile();
      },
      replacedBy: raft.replacedBy,
      onReplaced: (address) => this.#runInBackground("step down", () => this.#stepDown(address, raft.id)),
    });
    this.#manager = manager;
    this.#trackStateFormat(manager);
    if (onCommit !== undefined) manager.store.onCommit(onCommit);
    // Pass leader changes from Raft to the worker, because Raft detects a new leader long before the worker would
    // notice that the old leader is down.
    manager.raft.on("status", ({ leaderAddress }) => {
      const isCurrent = manager === this.#manager && this.identity.raft?.replacedBy === undefined;
      if (leaderAddress !== undefined && isCurrent) this.#worker?.switchLeader(leaderAddress);
    });
    this.certificates.watchRootCas(manager.store);
    this.#maintainSessionCertificate(manager);
    if (this.#worker !== undefined) this.#autolock.follow(manager.store);
    await this.#formatWrite;
    return manager;
  }

  /**
   * Asks the leader to add this manager to the Raft cluster, and records whether the manager has joined or was removed.
   * Changes nothing if the manager is already a member. Throws SkeinError.
   */
  async joinManagers(signal: AbortSignal): Promise<void> {
    const { advertiseAddress, raft } = this.identity;
    const isRejoining = (this.#manager?.raft.status().members.length ?? 0) > 0;
    const request = { address: advertiseAddress, raftId: raft?.id ?? 0, returns: isRejoining };
    // Add this manager's own address at the end, because this manager may be the leader.
    const addresses = [...new Set([...this.#otherManagers(), advertiseAddress])];
    const { removed } = await callLeader(managersRpc.join, request, {
      ...this.#getLeaderCallSettings(signal),
      addresses,
    });
    this.#roles.record({ kind: removed ? "removedFromRaft" : "joinedRaft" });
  }

  /** Requests the reasons why this node's join is incomplete. Throws SkeinError. */
  async listJoinObstacles(): Promise<readonly string[]> {
    const settings = this.#getLeaderCallSettings(this.#stopped.signal);
    return (await callLeader(managersRpc.checkJoin, {}, settings)).waitingFor ?? [];
  }

  /** Asks the leader to remove this manager from Raft, so that quorum no longer depends on this manager's vote. */
  async leaveManagers(signal: AbortSignal): Promise<void> {
    const settings = { ...this.#getLeaderCallSettings(signal), addresses: this.#otherManagers(), leaderWaitMs: 3_000 };
    await callLeader(managersRpc.leave, { raftId: this.identity.raft?.id ?? 0 }, settings);
  }

  /**
   * Returns the manager addresses to try, with the most promising address first. The list includes the addresses that
   * the worker has received from leaders. The worker keeps those addresses across restarts.
   */
  managerAddresses(): readonly string[] {
    const { advertiseAddress, managers, raft } = this.identity;
    if (raft?.replacedBy !== undefined) return [...new Set([this.#worker?.leader() ?? raft.replacedBy, ...managers])];
    const state = this.#manager?.store.state;
    const local =
      state === undefined ? [] : [advertiseAddress, ...getManagerAddresses(state).map(({ address }) => address)];
    return [...new Set([...local, ...(this.#worker?.managers() ?? []), ...managers])];
  }

  /** Stores the address of a new leader, and moves the worker's session to that leader. */
  async useLeader(address: string): Promise<void> {
    this.#stopped.signal.throwIfAborted();
    await this.#identity.update((identity) => ({
      ...identity,
      managers: [...new Set([address, ...identity.managers])],
    }));
    this.#worker?.switchLeader(address);
    this.#roles.restartJoin();
  }

  /**
   * Encrypts this manager's secrets on disk with the first unlock key. Without an unlock key, the secrets are stored
   * unencrypted. A failed call can be retried.
   */
  async lockWith(lock: DiskLock, managers: readonly string[]): Promise<void> {
    let isEnablingAutolock = false;
    await this.#identity.update((identity) => {
      isEnablingAutolock = lock.unlockKeys.length > 0 && !hasUnlockKey(identity);
      // When autolock is turned on, replace the keys that were stored unencrypted, because someone may have copied
      // them. The Raft log key is replaced now. The node's private key is replaced when the next certificate is issued.
      const raft = isEnablingAutolock && identity.raft ? { raft: withNewRaftKey(identity.raft) } : {};
      const exposedCertificate = isEnablingAutolock ? identity.certificate : identity.lock?.exposedCertificate;
      const exposedCertificateField = exposedCertificate === undefined ? {} : { exposedCertificate };
      return { ...identity, ...raft, managers, lock: { ...lock, ...exposedCertificateField } };
    });
    await this.#applyRaftKey();
    // The old log is encrypted with a key that was stored in plaintext.
    if (isEnablingAutolock) {
      await rm(getStatePaths(this.#options.stateDir).oldRaft, { recursive: true, force: true });
      await removeKeptState(this.#options.stateDir);
    }
    if (this.#worker !== undefined && this.#workerStorage !== this.#desiredWorkerStorage()) {
      await this.#worker.stop();
      if (!this.#stopped.signal.aborted) await this.#startWorker();
    }
    if (isEnablingAutolock)
      this.#runInBackground("replace the certificate", () => this.certificates.replaceExposedKey());
  }

  /**
   * Resolves when this manager's state on disk is encrypted with the unlock key. Throws UNAVAILABLE if the encryption
   * fails.
   */
  async waitUntilLocked(unlockKey: string, signal: AbortSignal): Promise<void> {
    await this.#autolock.waitUntilLocked(unlockKey, signal);
  }

  async #stepDown(address: string, raftId: number): Promise<void> {
    const { raft: before } = this.identity;
    if (before?.id === raftId && before.replacedBy === undefined)
      await storeIdentityWithLog(this.#options.stateDir).catch((error: unknown) =>
        this.#options.log.warn("failed to keep the keys of the replaced Raft log", { reason: getErrorMessage(error) }),
      );
    await this.#identity.update((identity) => {
      const { raft } = identity;
      // A role change may have replaced the Raft member in the meantime.
      return raft?.id === raftId
        ? { ...identity, managers: [address], raft: { ...raft, replacedBy: address } }
        : identity;
    });
    this.#joinNewerGeneration();
  }

  /** The newer generation decides about this node's tasks and role. The role change discards the outdated Raft log. */
  #joinNewerGeneration(): void {
    const address = this.identity.raft?.replacedBy;
    if (address === undefined || this.#worker === undefined) return;
    this.#worker.switchLeader(address);
    this.#roles.record({ kind: "removedFromRaft" });
    this.#roles.restartJoin();
    this.#roles.reconcile();
    this.#runInBackground("join the recovered cluster", async () => {
      const reason = await findEviction(this, this.#stopped.signal);
      if (reason !== undefined) this.#options.onEvicted?.(reason);
    });
  }

  async #isOnlyNode(): Promise<boolean> {
    const manager = this.#manager;
    if (manager?.raft.status().members.length !== 1) return false;
    // The state is complete only after the manager has elected itself. The next check retries after a failure.
    const access = await manager.access(this.#stopped.signal).catch(() => undefined);
    return access?.kind === "leader" && manager.store.state.count("node") === 1;
  }

  /** Restarts the running components with new addresses. Containers keep running. */
  async #moveTo(addresses: Addresses): Promise<void> {
    this.#stopped.signal.throwIfAborted();
    await this.#identity.update((identity) => ({
      ...identity,
      ...toAddressFields(addresses),
      managers: identity.managers.map((known) => (known === identity.advertiseAddress ? addresses.advertise : known)),
    }));
    try {
      await this.#autolock.stop();
      const worker = this.#worker;
      this.#worker = undefined;
      await worker?.stop();
      if (this.#manager !== undefined) {
        await this.#manager.transferLeadership();
        await this.#stopManager();
        await this.startManager({ bootstrap: false, waitsForAddress: true });
      }
      if (worker === undefined) return;
      await this.#startWorker();
      if (this.#manager !== undefined) this.#autolock.follow(this.#manager.store);
      this.#roles.reconcile();
    } catch (error) {
      // The new addresses are on disk, so the restarted process uses them.
      this.#failUnlessStopped(error);
      throw error;
    }
  }

  /** Stops the manager if the error means that its log cannot be used. The role reconciler then promotes the node again. */
  #rejoinIfLogUnusable(error: unknown): boolean {
    const cause = describeUnusableLog(error);
    if (cause === undefined) return false;
    this.#rejoinMessage = formatRejoinMessage(cause);
    this.#options.log.error(this.#rejoinMessage);
    this.#runInBackground("stop the manager", async () => {
      await this.certificates.runExclusive(() => this.#stopManager());
      this.#roles.restartJoin();
      this.#roles.reconcile();
    });
    return true;
  }

  /** Stops only the manager after a disk error, so that the worker keeps following the leader. */
  #restartIfDiskFailed(error: unknown): boolean {
    const message = describeDiskFailure(error);
    if (message === undefined) return false;
    if (this.#diskFailure === undefined) this.#options.log.error(message);
    const ended =
      this.#diskFailure?.ended ?? this.#restartManager().catch((failure: unknown) => this.#failUnlessStopped(failure));
    this.#diskFailure = { message, ended };
    return true;
  }

  /** Restarts the manager until a start meets no new disk error. Each start reads the log from the disk again. */
  async #restartManager(): Promise<void> {
    const { log } = this.#options;
    const stop = (): Promise<void> =>
      this.#stopManager().catch((error: unknown) =>
        log.warn("failed to close the Raft log", { reason: getErrorMessage(error) }),
      );
    const start = async (): Promise<void> => {
      await stop(); // The error may have occurred during a start that had not finished.
      if (this.identity.role !== "manager") return;
      await this.#replaceRaftIdIfLogMissing();
      await this.startManager({ bootstrap: false, waitsForAddress: true });
    };
    for (;;) {
      await this.certificates.runExclusive(stop);
      await wait(diskRetryMs, this.#stopped.signal);
      const handled = this.#diskFailure;
      // A failing disk causes many kinds of errors, and none of them may end the worker.
      const needsRetry = await this.certificates.runExclusive(start).then(
        () => handled !== this.#diskFailure,
        (error: unknown) => {
          log.debug("failed to restart the manager", { reason: getErrorMessage(error) });
          return !this.#rejoinIfLogUnusable(error);
        },
      );
      if (!needsRetry) break;
    }
    this.#diskFailure = undefined;
    log.info("the disk of the Raft log works again");
    this.#roles.reconcile();
  }

  async #promote(issued: IssuedIdentity): Promise<void> {
    const { stateDir, log } = this.#options;
    const { raft } = this.identity;
    await this.#stopManager();
    if (this.#rejoinMessage !== undefined) {
      const oldLog = await setRaftLogAside(stateDir);
      this.#rejoinMessage = undefined;
      log.warn("rejoining the managers as a new Raft member", { oldLog });
    }
    await this.#keepReplacedLog();
    await this.#removeRaftLog();
    // Keep the previous key, so that an old log can still be read.
    const keys = raft === undefined ? {} : { olderKeys: withNewRaftKey(raft).olderKeys ?? [] };
    await this.certificates.install(issued, { ...newRaftIdentity(), ...keys });
    await this.startManager({ bootstrap: false });
  }

  /** The leader issues a worker certificate only after it has removed this node from Raft. */
  async #demote(issued: IssuedIdentity): Promise<void> {
    const isReplaced = this.identity.raft?.replacedBy !== undefined;
    await this.#stopManager();
    await this.#keepReplacedLog();
    await this.certificates.install(issued);
    this.#options.memory.clear();
    const { lock, managers } = this.identity;
    if (lock !== undefined) await this.lockWith({ ...lock, unlockKeys: [] }, managers);
    await this.#removeRaftLog();
    if (!isReplaced) await rm(getStatePaths(this.#options.stateDir).oldRaft, { recursive: true, force: true });
    this.#rejoinMessage = undefined;
  }

  /** The recovery that has replaced this manager may be a mistake, and its state may be much older. */
  async #keepReplacedLog(): Promise<void> {
    const { stateDir, log } = this.#options;
    if (this.identity.raft?.replacedBy === undefined || !(await hasRaftLog(stateDir))) return;
    log.warn("keeping the Raft log of the replaced cluster", { oldLog: await setRaftLogAside(stateDir) });
  }

  async #expireOldLog(): Promise<void> {
    const { stateDir, clock, log } = this.#options;
    const warn = (error: unknown) => log.warn("failed to delete the old Raft log", { reason: getErrorMessage(error) });
    for (; ; await waitCoalesced(oldLogCheckMs, this.#stopped.signal)) {
      if (this.identity.role === "worker" && (await removeExpiredLog(stateDir, clock.now()).catch(warn)) === true)
        log.info("deleted the Raft log of the replaced cluster");
      if ((await removeExpiredKeptState(stateDir, clock.now()).catch(warn)) === true)
        log.info("deleted the cluster state from before the upgrade");
      await removeExpiredLeftStates(stateDir, clock.now()).catch(warn);
    }
  }

  #trackStateFormat({ store }: Manager): void {
    const { stateDir, log } = this.#options;
    let recorded = 0;
    const check = (): void => {
      const format = store.state.cluster()?.format ?? 1;
      if (format <= recorded) return;
      recorded = format;
      this.#formatWrite = this.#formatWrite
        .then(() => recordStateFormat(stateDir, format))
        .catch((error: unknown) => log.warn("failed to record the state's format", { reason: getErrorMessage(error) }));
    };
    store.onCommit(check);
    check();
  }

  async #stopManager(): Promise<void> {
    const manager = this.#manager;
    this.#manager = undefined;
    this.#managerStopped.abort();
    await this.#autolock.stop();
    await manager?.stop();
    await this.#formatWrite;
    this.#roles.record({ kind: "managerStopped" });
  }

  async #removeRaftLog(): Promise<void> {
    await rm(getStatePaths(this.#options.stateDir).raft, { recursive: true, force: true });
  }

  /**
   * Assigns a new Raft ID if the Raft log is missing. A member that has lost its log has also lost its record of votes,
   * so it must not reuse its ID.
   */
  async #replaceRaftIdIfLogMissing(): Promise<void> {
    const { raft } = this.identity;
    if (raft === undefined || (await hasRaftLog(this.#options.stateDir))) return;
    this.#options.log.warn("no Raft log found; joining the managers as a new Raft member");
    // Keep the encryption key, so that the old Raft log can still be read if it is recovered.
    await this.#identity.update((identity) => ({ ...identity, raft: { ...raft, id: newRaftIdentity().id } }));
  }

  /**
   * Switches the open Raft log to the encryption key that is stored in the identity. This is necessary because the next
   * start uses that key to read the log.
   */
  async #applyRaftKey(): Promise<void> {
    const { raft } = this.identity;
    const raftNode = this.#manager?.raft;
    if (raft === undefined || raftNode === undefined) return;
    const key = Buffer.from(raft.key, "base64");
    const { nameOfKey } = await import("../../raft/io/keys.ts"); // Imported lazily, so that workers do not load Raft.
    if (raftNode.keysInUse()[0] !== nameOfKey(key)) await raftNode.rotateKey(key);
  }

  #maintainSessionCertificate({ store }: Manager): void {
    this.#managerStopped = new AbortController();
    const signal = AbortSignal.any([this.#stopped.signal, this.#managerStopped.signal]);
    const { nodeId } = this.identity;
    const options = { ...this.#options, nodeId, store, credentials: () => this.trust.credentials };
    this.#runInBackground("issue the session certificate", () => maintainSessionCertificate(options, signal));
  }

  async #startWorker(): Promise<void> {
    const { stateDir, log, startWorker } = this.#options;
    const storage = this.#desiredWorkerStorage();
    await moveWorkerDirectory(stateDir, storage, log);
    this.#workerStorage = storage;
    this.#worker = await startWorker({
      identity: () => this.identity,
      missingAddresses: () => this.addresses.missing,
      managers: () => this.managerAddresses(),
      leader: this.#manager?.raft.status().leaderAddress ?? this.#initialLeader,
      credentials: () => this.trust.channel(),
      connectChannel: (address) => connectChannelSocket(this.trust.route(address), this.trust.credentials),
      readMemoryOnlyItems: this.#manager?.readMemoryOnlyItems.bind(this.#manager),
      onDesiredRole: (role) => this.#roles.reconcile(role),
      onRoots: (trust) => this.certificates.renewal.setTrustedRoots(trust),
      onCertificateRejected: () => this.certificates.renewal.onCertificateRejected(),
      // A leader cannot act on this fault, and Raft would need several more seconds to detect it.
      onStateDiskHang: () => void this.#manager?.transferLeadership(),
    });
  }

  #desiredWorkerStorage(): WorkerStorage {
    return this.identity.role === "manager" && hasUnlockKey(this.identity) ? "memory" : "disk";
  }

  #getLeaderCallSettings(signal: AbortSignal): LeaderCallSettings {
    const credentials = () => this.trust.channel();
    // If the worker reaches the leader only through a follower, other calls need that route too.
    const leader = this.#worker?.leader() ?? "";
    const addresses = [
      ...(parseManagerAddress(leader).relay === undefined ? [] : [leader]),
      ...this.managerAddresses(),
    ];
    return { addresses, credentials, signal, leaderWaitMs: leaderTimeoutMs };
  }

  /** Returns the addresses of the other managers, or this node's own address if no other manager is known. */
  #otherManagers(): readonly string[] {
    const { advertiseAddress } = this.identity;
    const addresses = this.managerAddresses().filter((address) => address !== advertiseAddress);
    return addresses.length === 0 ? [advertiseAddress] : addresses;
  }

  #runInBackground(operation: string, work: () => Promise<void>): void {
    work().catch((error: unknown) => {
      if (this.#stopped.signal.aborted) return;
      this.#options.log.error(`failed to ${operation}`, { error: getErrorMessage(error) });
      this.#options.onFatal(error);
    });
  }

  #failUnlessStopped(error: unknown): void {
    if (!this.#stopped.signal.aborted) this.#options.onFatal(error);
  }
}

function hasUnlockKey({ lock }: Identity): boolean {
  return lock !== undefined && lock.unlockKeys.length > 0;
}
