import { randomBytes } from "node:crypto";
import { rm } from "node:fs/promises";
import type { Clock, Random } from "../../base/clock.ts";
import { getErrorMessage, SkeinError } from "../../base/error.ts";
import { asId, type ServiceId } from "../../base/id.ts";
import { abortable } from "../../base/io/abortable.ts";
import { CoalescedJob } from "../../base/io/coalesced-job.ts";
import { wait } from "../../base/io/wait.ts";
import type {
  Attachment,
  AttachmentRequest,
  CommitListener,
  ForwardedRequest,
  ForwardedResponse,
} from "../../manager/api/backend.ts";
import { getValidity, hasSameKey } from "../../manager/ca/io/validity.ts";
import { renewalRetryMs, type Validity } from "../../manager/ca/renewal.ts";
import type { Manager } from "../../manager/io/manager.ts";
import { managerAddresses } from "../../manager/io/manager-addresses.ts";
import { callLeader, type LeaderCallSettings } from "../../manager/io/rpc.ts";
import { Trust } from "../../manager/io/trust.ts";
import type { Cluster } from "../../model/cluster/cluster.ts";
import { getSigningRoot, getTrustedRoots } from "../../model/cluster/root-ca.ts";
import { getConnectedContainerId } from "../../model/labels/attachment.ts";
import type { Role } from "../../model/node/node.ts";
import type { PortConfig } from "../../model/service/spec.ts";
import type { AttachedTask, StandaloneContainer } from "../../model/task/attached-task.ts";
import { dispatcher, managers as managersRpc } from "../../proto/rpc.ts";
import type { MemoryCredentials } from "../autolock/memory-credentials.ts";
import { Autolock } from "../autolock/reconciler.ts";
import { maintainSessionCertificate } from "../autolock/session-certificate.ts";
import { detectClockSkew } from "../certificates/clock-skew.ts";
import { type IssuedIdentity, renew } from "../certificates/enroll.ts";
import { RenewalScheduler } from "../certificates/renewal.ts";
import { clampControlSegments } from "../host/mss-clamp.ts";
import type { Logger } from "../log.ts";
import {
  type DiskLock,
  hasRaftLog,
  type Identity,
  type RaftIdentity,
  statePaths,
  writeIdentity,
} from "../state/identity.ts";
import { moveWorkerDirectory, type WorkerStorage } from "../state/worker-directory.ts";
import type { StartWorker, WorkerHandle } from "./worker-handle.ts";

export interface MemberOptions {
  readonly stateDir: string;
  readonly log: Logger;
  readonly clock: Clock;
  readonly random: Random;
  readonly startWorker: StartWorker;
  /** Handles a client's request that a follower has forwarded. */
  readonly handle: (request: ForwardedRequest, signal: AbortSignal) => Promise<ForwardedResponse>;
  /** Called when a part has failed, so that the process must end. */
  readonly onFatal: (error: unknown) => void;
  /** Called after each entry that this node's manager has applied. */
  readonly onCommit?: CommitListener;
  readonly memory: MemoryCredentials;
}

/** An election takes a second or two. */
const leaderPatienceMs = 15_000;
const detachMs = 10_000;
const retryMs = 1_000;

/** This node as a member of a swarm: its certificate, its worker part and, on managers, its manager part. */
export class Member {
  readonly trust: Trust;
  readonly #options: MemberOptions;
  readonly #ended = new AbortController();
  readonly #leader: string | undefined;
  /** Serialises writes, because a renewal and a change of role may both write the file. */
  readonly #writer = new CoalescedJob(() => writeIdentity(this.#options.stateDir, this.#identity));
  readonly #renewal: RenewalScheduler;
  #identity: Identity;
  /** The unlock keys on disk. Those of the identity are newer while it is written. */
  #savedUnlockKeys: readonly string[];
  #validity: (Validity & { readonly certificate: string }) | undefined;
  #manager: Manager | undefined;
  /** Aborted when the manager part stops. */
  #managerEnded = new AbortController();
  #worker: WorkerHandle | undefined;
  #workerPlace: WorkerStorage | undefined;
  readonly #autolock: Autolock;
  #wanted: Role;
  /** The role that the leader has named since this node last asked for a certificate. */
  #news: Role | undefined;
  /** Raft has removed this manager. It can only join again with a new Raft id, whatever its role. */
  #isRemoved = false;
  /** Since this process started, the leader has confirmed that this manager is a member of Raft. */
  #hasJoined = false;
  #isChanging = false;
  /** Cancels the current attempt to join the managers, whose list of addresses has become outdated. */
  #joinAttempt = new AbortController();
  #roleWork: Promise<void> = Promise.resolve();
  /** Resolves when no certificate is being asked for. */
  #certifying: Promise<void> = Promise.resolve();

  /** `leader` is the address of the last known leader, if any. */
  constructor(identity: Identity, options: MemberOptions, leader?: string) {
    this.#identity = identity;
    this.#savedUnlockKeys = identity.lock?.unlockKeys ?? [];
    this.#leader = leader;
    this.#wanted = identity.role;
    this.#options = options;
    this.trust = new Trust({ certificate: identity.certificate, key: identity.key, root: identity.root });
    const { clock, random, log } = options;
    const { signal } = this.#ended;
    this.#autolock = new Autolock(this, log, signal);
    this.#renewal = new RenewalScheduler({
      identity: () => this.#identity,
      renew: () => this.#certify(() => this.#renew()),
      detectClockSkew: () => detectClockSkew(this.#others(), signal),
      clock,
      random,
      log,
      signal,
    });
  }

  /** Whether the certificate is not valid now: it has expired, or this machine's clock is wrong. */
  get isExpired(): boolean {
    const { certificate } = this.#identity;
    // Cached, because this is checked for every client request, and parsing a certificate takes long.
    if (this.#validity?.certificate !== certificate) this.#validity = { certificate, ...getValidity(certificate) };
    const now = this.#options.clock.now();
    return this.#validity.notAfter < now || now < this.#validity.notBefore;
  }

  /** For people: what a certificate that is not valid means, and what to do. */
  get expiryMessage(): string {
    const { notBefore, notAfter } = getValidity(this.#identity.certificate);
    const [from, to] = [notBefore, notAfter].map((time) => new Date(time).toISOString().slice(0, 10));
    const why = this.#renewal.lastError;
    const asks = "This node is requesting a new certificate from the managers";
    const text = `The node's certificate is expired or not yet valid (valid from ${from} to ${to}). ${asks}`;
    return why === undefined ? text : `${text}; the last attempt failed: ${why}`;
  }

  get identity(): Identity {
    return this.#identity;
  }

  /** Undefined on workers, and while the manager part starts. */
  get manager(): Manager | undefined {
    return this.#manager;
  }

  /** Starts the manager part. `bootstrap` makes it the only member of a new cluster. */
  async startManager({ bootstrap }: { readonly bootstrap: boolean }): Promise<Manager> {
    const { clock, random, log, handle, onFatal, stateDir } = this.#options;
    const { nodeId, clusterId, advertiseAddress, listenAddress, raft } = this.#identity;
    if (raft === undefined) throw new Error("the manager's identity has no Raft ID");
    // Imported here, because workers need neither Raft nor the store, nor the memory that they take.
    const { Manager } = await import("../../manager/io/manager.ts");
    const manager = await Manager.start({
      nodeId,
      clusterId,
      raftId: raft.id,
      formerRaftIds: raft.formerIds ?? [],
      raftKey: Buffer.from(raft.key, "base64"),
      olderRaftKeys: (raft.olderKeys ?? []).map((key) => Buffer.from(key, "base64")),
      unlockKeys: () => this.#savedUnlockKeys,
      listenAddress,
      onListening: (server) => clampControlSegments(server, advertiseAddress),
      address: advertiseAddress,
      directory: statePaths(stateDir).raft,
      bootstrap,
      trust: this.trust,
      clock,
      random,
      log: (level, message, fields) => log.write(level, message, fields),
      handle,
      onFatal,
      onRemoved: () => {
        this.#isRemoved = true;
        this.#wantRole(this.#wanted);
      },
    });
    this.#manager = manager;
    if (this.#options.onCommit !== undefined) manager.store.onCommit(this.#options.onCommit);
    this.#tellWorker(manager);
    this.#followRoots(manager);
    this.#maintainSessionCertificate(manager);
    if (this.#worker !== undefined) this.#autolock.follow(manager.store);
    return manager;
  }

  #maintainSessionCertificate({ store }: Manager): void {
    this.#managerEnded = new AbortController();
    const signal = AbortSignal.any([this.#ended.signal, this.#managerEnded.signal]);
    const { nodeId } = this.#identity;
    const options = { ...this.#options, nodeId, store, credentials: () => this.trust.credentials };
    this.#inBackground("issuing the session certificate", () => maintainSessionCertificate(options, signal));
  }

  /** Tells the worker part of a new leader. Raft knows it long before the worker part would notice that the old one is gone. */
  #tellWorker(manager: Manager): void {
    manager.raft.on("status", ({ leaderAddress }) => {
      if (leaderAddress !== undefined && manager === this.#manager) this.#worker?.switchLeader(leaderAddress);
    });
  }

  /**
   * Asks the leader to make this manager a member of Raft, or learns that it was removed. Changes nothing if it is a member already. Throws
   * SkeinError.
   */
  async joinManagers(signal: AbortSignal): Promise<void> {
    const { advertiseAddress, raft } = this.#identity;
    const returns = (this.#manager?.raft.status().members.length ?? 0) > 0;
    const request = { address: advertiseAddress, raftId: raft?.id ?? 0, returns };
    // This manager's own address comes last; it may itself be the leader.
    const addresses = [...new Set([...this.#others(), advertiseAddress])];
    const { removed } = await callLeader(managersRpc.join, request, { ...this.#leaderCall(signal), addresses });
    if (removed) this.#isRemoved = true;
    else this.#hasJoined = true;
  }

  /** Resolves when the current identity is on disk. */
  async save(): Promise<void> {
    await this.#writer.request();
  }

  /**
   * Locks this manager's secrets on disk with the first of the keys, or unlocks them for good if there is none. A call that failed can be
   * repeated.
   */
  async lockWith(lock: DiskLock, managers: readonly string[]): Promise<void> {
    const before = this.#identity;
    const begins = lock.unlockKeys.length > 0 && (before.lock?.unlockKeys ?? []).length === 0;
    // The keys that were on the disk in clear may have been copied. Raft gets a new one now, and the node with its next certificate.
    const raft = begins && before.raft ? { raft: withNewKey(before.raft) } : {};
    const exposedCertificate = begins ? before.certificate : before.lock?.exposedCertificate;
    const exposed = exposedCertificate === undefined ? {} : { exposedCertificate };
    this.#identity = { ...before, ...raft, managers, lock: { ...lock, ...exposed } };
    try {
      await this.save();
    } catch (error) {
      const { lock: _, ...rest } = this.#identity;
      this.#identity = {
        ...rest,
        ...(before.raft && { raft: before.raft }),
        ...(before.lock && { lock: before.lock }),
      };
      throw error;
    }
    this.#savedUnlockKeys = lock.unlockKeys;
    await this.#useRaftKey();
    if (this.#worker !== undefined && this.#workerPlace !== this.#wantedPlace()) {
      await this.#worker.stop();
      if (!this.#ended.signal.aborted) await this.#startWorker();
    }
    if (begins) this.#inBackground("replacing the certificate", () => this.#replaceExposed());
  }

  /** Resolves when this manager's disk is locked with that key. Throws UNAVAILABLE. */
  async waitUntilLocked(unlockKey: string, signal: AbortSignal): Promise<void> {
    await this.#autolock.waitUntilLocked(unlockKey, signal);
  }

  /** Starts all parts with the identity on disk. They run until `stop`. */
  async run(): Promise<void> {
    if (this.#identity.role === "manager" && this.#manager === undefined) {
      await this.#replaceLostMember();
      await this.startManager({ bootstrap: false });
    }
    await this.#startWorker();
    if (this.#manager !== undefined) this.#autolock.follow(this.#manager.store);
    // The log on disk may be outdated. Only the leader knows whether this manager is still a member of Raft, or has ever become one.
    this.#wantRole(this.#wanted);
    this.#inBackground("renewing the certificate", () => this.#renewal.run());
    this.#inBackground("replacing the certificate", () => this.#replaceExposed());
  }

  /** Addresses of managers to try, the most likely first. The worker part stores the addresses that leaders sent, across restarts. */
  managerAddresses(): readonly string[] {
    const rows =
      this.#manager === undefined ? [] : managerAddresses(this.#manager.store.state).map(({ address }) => address);
    const own = this.#manager === undefined ? [] : [this.#identity.advertiseAddress];
    return [...new Set([...own, ...rows, ...(this.#worker?.managers() ?? []), ...this.#identity.managers])];
  }

  /** Stores the address of a leader that this node did not know, and moves the worker's session to it. */
  async useLeader(address: string): Promise<void> {
    this.#ended.signal.throwIfAborted();
    this.#identity = { ...this.#identity, managers: [...new Set([address, ...this.#identity.managers])] };
    await this.save();
    this.#worker?.switchLeader(address);
    this.#joinAttempt.abort(new Error("the leader's address has changed"));
  }

  /** Gets addresses and names on the swarm's networks for a container that is started by hand on this node: see NodePort. */
  async attach(request: AttachmentRequest, signal: AbortSignal): Promise<Attachment> {
    await abortable(this.#autolock.idle(), signal); // It may be replacing the worker part.
    const worker = this.#worker;
    if (worker === undefined) throw new SkeinError("MANAGER_STARTING", {});
    const document = Buffer.from(JSON.stringify(request));
    const given = await callLeader(dispatcher.attach, { request: document }, this.#leaderCall(signal));
    const [id, taskId] = [asId<"service">(given.id ?? ""), asId<"task">(given.taskId ?? "")];
    try {
      const targets = request.Networks.map(({ Target }) => Target);
      const portCount = request.Phase === "start" ? (request.Bindings?.length ?? 0) : 0;
      const awaited = request.Id === undefined ? undefined : { targets, portCount };
      const { task, networking } = await worker.attachedTask(taskId, awaited, signal);
      // A leader of a former version takes every request for that of a new container.
      const isUnderstood =
        request.Id === undefined ? getConnectedContainerId(task.spec) === request.Container : request.Id === id;
      if (isUnderstood) return { id, taskId, networking };
      throw new SkeinError("NOT_IMPLEMENTED", {
        reason: "the leader runs an older version that cannot change a container's networks: upgrade the managers",
      });
    } catch (error) {
      if (id !== request.Id) await this.detach(id);
      throw error;
    }
  }

  async attachmentOf(container: StandaloneContainer, signal: AbortSignal): Promise<AttachedTask | undefined> {
    await abortable(this.#autolock.idle(), signal);
    return await this.#worker?.attachmentOf(container, signal);
  }

  async reportContainer(container: StandaloneContainer): Promise<void> {
    await this.#worker?.reportContainer(container);
  }

  hostPorts(): ReadonlyMap<string, readonly PortConfig[]> {
    return this.#worker?.hostPorts() ?? new Map();
  }

  /**
   * Releases those addresses and names. If no leader answers, the node reports later that the container does not exist, and the managers
   * release them.
   */
  async detach(id: ServiceId): Promise<void> {
    // Uses a timeout of its own, because the client that requested the attachment may have gone.
    await callLeader(dispatcher.detach, { id }, this.#leaderCall(AbortSignal.timeout(detachMs))).catch(
      (error: unknown) =>
        this.#options.log.info("failed to release network attachment; the managers will release it later", {
          error: getErrorMessage(error),
        }),
    );
  }

  /**
   * Stops this process's parts in reverse order. Containers and their traffic go on. With `handOver`, a leading manager first transfers its
   * leadership.
   */
  async stop({ handOver = false } = {}): Promise<void> {
    this.#ended.abort(new Error("the node is shutting down"));
    const worker = this.#worker;
    await worker?.stop(); // Before the leadership is transferred, so that the next leader knows as well that this node returns.
    await this.#roleWork;
    await this.#autolock.stop();
    if (this.#worker !== worker) await this.#worker?.stop(); // Autolock had just stopped it, and started another.
    if (handOver) await this.#manager?.handOver();
    await this.#manager?.stop();
    await this.#writer.idle(); // Whatever runs next may write or remove the same file.
  }

  /** Stops and removes this node's containers, for good. From now on the node's role no longer changes. */
  async removeContainers(): Promise<void> {
    this.#ended.abort(new Error("the node is leaving the swarm"));
    await this.#roleWork;
    await this.#autolock.stop();
    await this.#worker?.leave();
    this.#worker = undefined;
  }

  /** Tells the other managers that this one leaves, so that they do not wait for its vote. */
  async leaveManagers(signal: AbortSignal): Promise<void> {
    const settings = { ...this.#leaderCall(signal), addresses: this.#others(), patienceMs: 3_000 };
    await callLeader(managersRpc.leave, { raftId: this.#identity.raft?.id ?? 0 }, settings);
  }

  #leaderCall(signal: AbortSignal): LeaderCallSettings {
    const credentials = () => this.trust.channel();
    return { addresses: this.managerAddresses(), credentials, signal, patienceMs: leaderPatienceMs };
  }

  #others(): readonly string[] {
    const own = this.#identity.advertiseAddress;
    const known = this.managerAddresses().filter((address) => address !== own);
    return known.length === 0 ? [own] : known;
  }

  /** A member of Raft without its log no longer knows how it has voted, so this manager gets a new Raft id. */
  async #replaceLostMember(): Promise<void> {
    const { raft } = this.#identity;
    if (raft === undefined || (await hasRaftLog(this.#options.stateDir))) return;
    this.#options.log.warn("no Raft log found; joining the managers as a new Raft member");
    // The key is kept, so that the old log can still be read if it is found.
    this.#identity = { ...this.#identity, raft: { ...raft, id: newRaftIdentity().id } };
    await this.save();
  }

  async #startWorker(): Promise<void> {
    const { stateDir, log, startWorker } = this.#options;
    const place = this.#wantedPlace();
    await moveWorkerDirectory(stateDir, place, log);
    this.#workerPlace = place;
    this.#worker = await startWorker({
      identity: () => this.#identity,
      managers: () => this.managerAddresses(),
      leader: this.#manager?.raft.status().leaderAddress ?? this.#leader,
      credentials: () => this.trust.channel(),
      onDesiredRole: (role) => this.#wantRole(role),
      onRoots: (trust) => this.#renewal.setTrustedRoots(trust),
      onCertificateRejected: () => this.#renewal.onCertificateRejected(),
    });
  }

  #wantedPlace(): WorkerStorage {
    const { role, lock } = this.#identity;
    return role === "manager" && lock !== undefined && lock.unlockKeys.length > 0 ? "memory" : "disk";
  }

  /** Continues Raft's log with the key in the identity, which the next start will use. */
  async #useRaftKey(): Promise<void> {
    const { raft } = this.#identity;
    const running = this.#manager?.raft;
    if (raft === undefined || running === undefined) return;
    const key = Buffer.from(raft.key, "base64");
    const { nameOfKey } = await import("../../raft/io/keys.ts"); // Here, because workers load nothing of Raft.
    if (running.keysInUse()[0] !== nameOfKey(key)) await running.rotateKey(key);
  }

  #wantRole(role: Role): void {
    this.#wanted = role;
    this.#news = role;
    // The worker part knows the managers' addresses. Without it, there may be no manager to ask.
    if (this.#worker === undefined || this.#isSettled || this.#isChanging) return;
    this.#roleWork = this.#settle().catch((error: unknown) => this.#fatalUnlessEnded(error));
  }

  /** Whether the running parts match the role. They may not after a change of role that failed half-way. */
  get #isWhole(): boolean {
    return !this.#isRemoved && (this.#manager !== undefined) === (this.#identity.role === "manager");
  }

  get #isSettled(): boolean {
    const { role } = this.#identity;
    return this.#isWhole && this.#wanted === role && (role === "worker" || this.#hasJoined);
  }

  /**
   * Repeats attempts until this node has the wanted role, which may change meanwhile. An attempt that fails now, for example without a
   * quorum, may succeed later.
   */
  async #settle(): Promise<void> {
    this.#isChanging = true;
    try {
      while (!this.#isSettled) {
        const isJoining = this.#isWhole && this.#wanted === this.#identity.role;
        this.#joinAttempt = new AbortController();
        const signal = AbortSignal.any([this.#ended.signal, this.#joinAttempt.signal]);
        try {
          await (isJoining ? this.joinManagers(signal) : this.#certify(() => this.#changeRole()));
          continue;
        } catch (error) {
          this.#ended.signal.throwIfAborted();
          if (error instanceof SkeinError && error.code === "UNAUTHENTICATED") this.#renewal.onCertificateRejected();
          const what = isJoining ? "failed to join the managers; retrying" : "failed to change role; retrying";
          this.#options.log.warn(what, { wanted: this.#wanted, error: getErrorMessage(error) });
        }
        await wait(retryMs, this.#ended.signal);
      }
    } finally {
      this.#isChanging = false;
    }
  }

  async #changeRole(): Promise<void> {
    const { log } = this.#options;
    log.info("changing role", { from: this.#identity.role, to: this.#wanted });
    this.#news = undefined;
    const certified = await renew(this.trust, this.#others(), this.#ended.signal);
    // What the leader said meanwhile may be newer than the certificate. If it is not, the next certificate will show it.
    this.#wanted = this.#news ?? certified.role;
    // The wanted role was changed back meanwhile.
    if (certified.role === this.#identity.role && this.#isWhole) return;
    await (certified.role === "manager" ? this.#promote(certified) : this.#demote(certified));
    log.info("changed role", { role: this.#identity.role });
  }

  async #promote(certified: IssuedIdentity): Promise<void> {
    await this.#stopManager();
    await rm(statePaths(this.#options.stateDir).raft, { recursive: true, force: true });
    await this.#take({ ...certified, raft: newRaftIdentity() });
    await this.startManager({ bootstrap: false });
  }

  /** The leader issues a worker's certificate only after it has removed this node from Raft. */
  async #demote(certified: IssuedIdentity): Promise<void> {
    await this.#stopManager();
    await this.#take(certified);
    this.#options.memory.clear();
    const { lock, managers } = this.#identity;
    if (lock !== undefined) await this.lockWith({ ...lock, unlockKeys: [] }, managers);
    await rm(statePaths(this.#options.stateDir).raft, { recursive: true, force: true });
  }

  async #stopManager(): Promise<void> {
    const manager = this.#manager;
    this.#manager = undefined;
    this.#managerEnded.abort();
    await this.#autolock.stop();
    await manager?.stop();
    this.#isRemoved = false;
    this.#hasJoined = false;
  }

  /**
   * Asks for one certificate at a time. The managers remember a node's last two keys only, so that an older answer that is taken last would
   * leave it with a key that nobody knows once the certificate has expired or the root has changed.
   */
  async #certify(work: () => Promise<void>): Promise<void> {
    const done = this.#certifying.then(work);
    this.#certifying = done.catch(() => undefined);
    await done;
  }

  async #take(certified: IssuedIdentity & Pick<Identity, "raft">): Promise<void> {
    this.#ended.signal.throwIfAborted(); // Whatever runs next has the file to itself.
    const before = this.#identity;
    const { raft, ...rest } = before;
    const managers = certified.managers.length > 0 ? certified.managers : before.managers;
    const kept = certified.role === "manager" && raft !== undefined ? { raft } : {};
    this.#identity = { ...rest, ...kept, ...certified, managers };
    try {
      await this.save();
    } catch (error) {
      // Only what is on disk counts, so the change is undone. What lockWith() has changed meanwhile stays.
      const { lock, raft: current = raft } = this.#identity;
      const former = certified.raft === undefined ? current : raft;
      this.#identity = { ...rest, ...(former && { raft: former }), ...(lock && { lock }) };
      throw error;
    }
    const { certificate, key, root } = this.#identity;
    this.trust.renew({ certificate, key, root });
  }

  async #renew(): Promise<void> {
    if (this.isExpired) await this.#signOwn();
    await this.#take(await this.#sameRole());
  }

  /**
   * Makes a valid certificate for this manager in place of one that has expired. Without it, managers that were all away for long would
   * never accept each other again.
   */
  async #signOwn(): Promise<void> {
    const cluster = this.#manager?.store.state.cluster();
    const { nodeId, clusterId, role, key, certificate } = this.#identity;
    if (cluster === undefined || role !== "manager" || getSigningRoot(cluster).key === "") return;
    // A certificate by a wrong clock would hide what is wrong.
    const clocks = await detectClockSkew(this.#others(), this.#ended.signal);
    if (clocks !== undefined) throw new Error(clocks);
    const { signOwnCertificate: ownCertificate } = await import("../certificates/self-signing.ts");
    const former = { key, validity: getValidity(certificate) };
    const own = await ownCertificate({ nodeId, clusterId, role }, cluster, this.#options, former);
    await this.#take({ ...own, nodeId, clusterId, role, managers: [] });
    this.#options.log.warn("the manager's certificate was no longer valid; signed a replacement locally");
  }

  /** Renews the certificate, but keeps the role. If the role has changed, #settle() changes it and gets the new certificate. */
  async #sameRole(): Promise<IssuedIdentity> {
    const certified = await renew(this.trust, this.managerAddresses(), this.#ended.signal);
    if (certified.role === this.#identity.role) return certified;
    this.#wantRole(certified.role);
    throw new Error(`the node's role is changing to ${certified.role}`);
  }

  /** Managers know from their own rows which roots count, even if their worker part has no session. */
  #followRoots(manager: Manager): void {
    let known: Cluster | undefined;
    const look = (): void => {
      const cluster = manager.store.state.cluster();
      if (cluster === known || cluster?.rootMoveMs === undefined) return;
      known = cluster;
      this.#renewal.setTrustedRoots({ roots: getTrustedRoots(cluster), spreadMs: cluster.rootMoveMs });
    };
    manager.store.onCommit(look);
    look();
  }

  /** Renews the certificate at once if its key was on the disk in clear before the disk was locked. */
  async #replaceExposed(): Promise<void> {
    const isExposed = (): boolean => {
      const { lock, certificate } = this.#identity;
      return lock?.exposedCertificate !== undefined && hasSameKey(lock.exposedCertificate, certificate);
    };
    for (let failures = 0; isExposed(); failures += 1) {
      try {
        await this.#certify(async () => {
          if (isExposed()) await this.#take(await this.#sameRole());
        });
      } catch (error) {
        this.#ended.signal.throwIfAborted();
        this.#options.log.warn("failed to replace the certificate; retrying", { error: getErrorMessage(error) });
        await wait(renewalRetryMs(failures), this.#ended.signal);
      }
    }
  }

  #inBackground(what: string, work: () => Promise<void>): void {
    work().catch((error: unknown) => {
      if (!this.#ended.signal.aborted) this.#options.log.error(`${what} failed`, { error: getErrorMessage(error) });
      this.#fatalUnlessEnded(error);
    });
  }

  #fatalUnlessEnded(error: unknown): void {
    if (!this.#ended.signal.aborted) this.#options.onFatal(error);
  }
}

/** A new Raft id, which must never have been used before: 48 random bits. */
export function newRaftIdentity(): RaftIdentity {
  return { id: randomBytes(6).readUIntBE(0, 6) || 1, key: newRaftKey() };
}

/** The same member, whose log goes on with a new key. */
function withNewKey(raft: RaftIdentity): RaftIdentity {
  return { ...raft, key: newRaftKey(), olderKeys: [raft.key, ...(raft.olderKeys ?? [])].slice(0, raftKeysMax) };
}

/** Files with older keys are replaced within moments, so that more than one is hardly ever in use. */
const raftKeysMax = 4;

function newRaftKey(): string {
  return randomBytes(32).toString("base64");
}
