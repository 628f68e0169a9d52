import { randomInt } from "node:crypto";
import { isNonBindingMessage } from "../../core/election.ts";
import { RaftCore } from "../../core/raft-core.ts";
import type { ConfigChange, Message, Ready } from "../../core/types.ts";
import type { raft } from "../../proto/gen/raft.js";
import { Listeners, Mutex, rejectInNextIteration } from "../async.ts";
import {
  ChangeInvalidError,
  ChangePendingError,
  DamagedError,
  DiskError,
  DiskFullError,
  LogOutdatedError,
  NotLeaderError,
  OutcomeUnknownError,
  ProposalTooLargeError,
  type RaftError,
  StoppedError,
} from "../errors.ts";
import { keysInUse, rotateKey } from "../key-rotation.ts";
import type { DiskLog } from "../log/disk-log.ts";
import {
  addMember,
  type MemberAddress,
  type MembershipDriver,
  removeMember,
  transferLeadership,
  updateMember,
} from "../membership/changes.ts";
import { changeMembers } from "../membership/joint-change.ts";
import { Members } from "../membership/members.ts";
import { RemovalNotifier } from "../membership/removal-notifier.ts";
import { applyBytesPerIteration, buildCoreOptions, pickElectionTimeout, type Settings } from "../settings.ts";
import { SnapshotManager } from "../snapshot/manager.ts";
import type { IncomingTransfer } from "../snapshot/receiver.ts";
import { Snapshots } from "../snapshot/storage.ts";
import type { LoadedStorage } from "../startup.ts";
import { fromWire } from "../transport/codec.ts";
import { ContactTracker } from "../transport/contact-tracker.ts";
import { DiskFullReports } from "../transport/disk-full-reports.ts";
import { PeerFormats } from "../transport/peer-formats.ts";
import { Peers } from "../transport/peers.ts";
import type { CallOptions, MembershipChange, MembershipOptions, RaftNode, RaftStatus, ReadOptions } from "../types.ts";
import { Applier } from "./applier.ts";
import { EntryArena } from "./entry-arena.ts";
import { FastElection } from "./fast-election.ts";
import { HungDiskDetector } from "./hung-disk.ts";
import { IterationWaiters } from "./iteration-waiters.ts";
import { ProposalQueue } from "./proposals.ts";
import { ReadQueue } from "./reads.ts";
import { IterationScheduler } from "./scheduler.ts";
import { Ticker } from "./ticker.ts";

/** Terms have 48 bits, which is enough for 250 million restarts. */
const maxSkippedTerms = 2 ** 20;

/**
 * Drives the RaftCore: feeds it ticks, messages and proposals, and performs the effects in the order that Ready
 * requires. Each iteration processes all input since the previous iteration, so that many proposals share one write,
 * one fdatasync and one message per follower.
 */
export class Driver implements RaftNode {
  readonly settings: Settings;
  readonly #core: RaftCore;
  readonly #disk: DiskLog;
  readonly #snapshots: Snapshots;
  readonly #members: Members;
  readonly #peers: Peers;
  readonly #formats: PeerFormats;
  readonly #ticker: Ticker;
  readonly #applier: Applier;
  readonly #snapshotManager: SnapshotManager;
  readonly #proposals = new ProposalQueue();
  readonly #arena = new EntryArena();
  readonly #reads = new ReadQueue();
  readonly #statusListeners = new Listeners<RaftStatus>();
  readonly #removalNotifier: RemovalNotifier;
  readonly #waiters = new IterationWaiters();
  readonly #contacts: ContactTracker;
  readonly #diskFullReports: DiskFullReports;
  readonly #scheduler = new IterationScheduler(
    () => this.#run(),
    () => this.#proposals.pendingCount,
  );
  readonly #membership: MembershipDriver;
  readonly #memberChanges = new Mutex();
  readonly #fastElection = new FastElection();
  readonly #hungDisk = new HungDiskDetector();
  #isStopped = false;
  #hasSkippedTerms = false;
  /** Set after a fatal error that the process can survive by replacing or restarting this member. `stop` then closes the log. */
  #mustCloseDisk = false;
  readonly #stopController = new AbortController();
  readonly stopping: AbortSignal = this.#stopController.signal;

  constructor(settings: Settings, storage: LoadedStorage) {
    this.settings = settings;
    this.#removalNotifier = new RemovalNotifier(settings.id);
    this.#disk = storage.log;
    this.#contacts = new ContactTracker(settings.tickMs * settings.electionTicks);
    this.#diskFullReports = new DiskFullReports(5 * settings.tickMs * settings.electionTicks);
    const getSnapshotKeepCount = (): number => settings.logLimits?.()?.keepSnapshots ?? 0;
    this.#snapshots = new Snapshots(storage.store, storage.snapshot, this.#stopController.signal, getSnapshotKeepCount);
    this.#members = new Members(storage.snapshot?.header.addresses ?? new Map());
    this.#core = new RaftCore(buildCoreOptions(settings), storage.saved);
    this.#formats = new PeerFormats(settings.dataFormat);
    this.#peers = new Peers({
      self: { id: settings.id, address: settings.address, format: settings.dataFormat?.version },
      credentials: settings.channelCredentials,
      peerName: (id) => settings.peerName?.(id),
      slowness: () => this.#core.slowness,
      log: settings.log,
      onLost: (id) => this.#applyInput(() => this.#core.reportUnreachable(id)),
      onGone: (id) => this.#applyInput(() => this.#fastElection.onPeerExit(id, this.#core, settings.log)),
      onRemoved: () => this.#notifyRemoval(),
    });
    this.#peers.setMembers(this.#members.addresses);
    this.#applier = new Applier({
      core: this.#core,
      members: this.#members,
      proposals: this.#proposals,
      stateMachine: settings.stateMachine,
      onChange: (change, left) => this.#onChange(change, left),
    });
    this.#snapshotManager = new SnapshotManager({
      settings,
      core: this.#core,
      disk: this.#disk,
      snapshots: this.#snapshots,
      members: this.#members,
      applier: this.#applier,
      peers: this.#peers,
      stopping: this.#stopController.signal,
      isReachable: (id) => this.#contacts.hasRecentContact(id),
      input: (action) => this.#applyInput(action),
      deliver: (message) => {
        this.#contacts.record(message.from);
        this.#applyInput(() => this.#core.step(message));
        this.#run();
      },
      fail: (error) => this.fail(error),
      save: (ready, mark) => this.#save(ready, mark),
      onInstalled: () => this.#statusListeners.emit(this.status()),
    });
    this.#membership = this.#createMembershipDriver();
    this.#ticker = new Ticker({
      tickMs: settings.tickMs,
      tick: () => this.#applyInput(() => this.#tick()),
      getBatchSize: () => this.#core.ticksTogether,
    });
    // Apply the first batch of committed entries now, before any caller can read the state.
    this.#run();
    this.updateElectability();
  }

  status(): RaftStatus {
    const { id } = this.settings;
    const { role, leader } = this.#core.soft;
    const { term, commit } = this.#core.hard;
    const leaderAddress = leader === id ? this.settings.address : this.#peers.getAddress(leader);
    return {
      id,
      term,
      role,
      leaderId: leader,
      ...(leaderAddress === undefined ? {} : { leaderAddress }),
      commitIndex: commit,
      appliedIndex: this.#core.appliedIndex,
      lastEntry: { term: this.#core.termAt(this.#core.lastIndex) ?? 0, index: this.#core.lastIndex },
      members: this.#members.list(this.#core.config).map((listed) => {
        const fullDirectory = this.#getFullDirectory(listed.id);
        const member = {
          ...listed,
          ...(fullDirectory !== undefined && { fullDirectory }),
          ...(this.#formats.isOlder(listed.id) && { hasOlderFormat: true as const }),
        };
        if (role !== "leader") return member;
        return { ...member, reachable: member.id === id || this.#contacts.hasRecentContact(member.id) };
      }),
      ...(role === "leader" && { matchIndexes: this.#getMatchIndexes() }),
      diskFull: this.#disk.full,
      ...(this.#core.conflict && { conflict: this.#core.conflict }),
    };
  }

  #getMatchIndexes(): Readonly<Record<number, number>> {
    const indexes: Record<number, number> = {};
    for (const [id, { state, match }] of this.#core.progress) if (state !== "snapshot") indexes[id] = match;
    return indexes;
  }

  propose(data: Uint8Array, options?: CallOptions): Promise<number> {
    if (this.#isStopped) return rejectInNextIteration(new StoppedError());
    if (this.#disk.full || this.#core.soft.role !== "leader") return rejectInNextIteration(this.#createRejection());
    const limit = this.settings.maxProposalBytes;
    if (data.byteLength > limit)
      return rejectInNextIteration(new ProposalTooLargeError({ bytes: data.byteLength, limit }));
    const proposalResult = this.#proposals.add(this.#arena.store(data), options?.signal);
    this.#scheduler.scheduleSoon();
    return proposalResult;
  }

  readIndex(options?: ReadOptions): Promise<number> {
    if (this.#isStopped) return rejectInNextIteration(new StoppedError());
    if (this.#core.soft.role !== "leader") return rejectInNextIteration(this.#createNotLeaderError());
    const { reader } = options ?? {};
    const index = reader && this.#core.readIndexFor(reader.id, reader.term);
    if (index !== undefined) return Promise.resolve(index);
    this.#scheduler.scheduleNext();
    return this.#reads.add(options?.consistency ?? "quorum", options?.signal);
  }

  applied(index: number, options?: CallOptions): Promise<void> {
    return this.#waiters.until(() => this.#core.appliedIndex >= index, options?.signal);
  }

  addMember(member: MemberAddress, options?: MembershipOptions): Promise<void> {
    return addMember(this.#membership, member, options);
  }

  removeMember(id: number, options?: CallOptions): Promise<void> {
    return removeMember(this.#membership, id, options?.signal);
  }

  updateMember(member: MemberAddress, options?: CallOptions): Promise<void> {
    return updateMember(this.#membership, member, options?.signal);
  }

  changeMembers(changes: readonly MembershipChange[], options?: MembershipOptions): Promise<void> {
    return changeMembers(this.#membership, changes, options);
  }

  transferLeadership(to?: number, options?: CallOptions): Promise<void> {
    return transferLeadership(this.#membership, to, options?.signal);
  }

  async rotateKey(key: Uint8Array, options?: CallOptions): Promise<void> {
    if (this.#isStopped) throw new StoppedError();
    await rotateKey({ disk: this.#disk, snapshots: this.#snapshots }, key, options?.signal);
    this.#scheduler.scheduleNext();
  }

  keysInUse(): readonly string[] {
    return keysInUse({ disk: this.#disk, snapshots: this.#snapshots });
  }

  on(event: "status", listener: (status: RaftStatus) => void): () => void;
  on(event: "removed", listener: () => void): () => void;
  on(event: "status" | "removed", listener: (status: RaftStatus) => void): () => void {
    if (event === "status") return this.#statusListeners.add(listener);
    return this.#removalNotifier.listen(() => listener(this.status()));
  }

  async stop(): Promise<void> {
    if (this.#isStopped && !this.#mustCloseDisk) return;
    const hasFailed = this.#mustCloseDisk;
    this.#mustCloseDisk = false;
    if (!this.#isStopped) this.#halt(new StoppedError());
    await this.#snapshotManager.idle();
    await this.#disk.close().catch((error: unknown) => {
      // `onFatal` has already reported the failure, and a failed disk also rejects the last writes.
      if (!hasFailed) throw error;
    });
  }

  /**
   * Updates whether this member may become leader. Called when free disk space changes or this member is removed. A
   * member with a full disk must not become leader, because it would block all commits. A removed member must not
   * campaign either, because it could win the votes of members that have not seen the removal.
   */
  updateElectability(): void {
    const { full } = this.#disk;
    const isElectable = !full && !this.#removalNotifier.isNotified;
    this.#applyInput(() => {
      this.#core.setElectable(isElectable);
      // A sole voter campaigns immediately, because there is no other leader to wait for.
      if (isElectable && this.#core.config.voters.join() === String(this.settings.id)) this.#core.campaign();
    });
    if (full) this.#proposals.rejectQueued(this.#createRejection());
    this.#statusListeners.emit(this.status());
  }

  /** Processes a batch of messages from a peer's stream. */
  receive(from: number, batch: raft.Batch.$Shape): void {
    if (this.#isStopped) return;
    this.#contacts.record(from);
    for (const wire of batch.messages ?? []) {
      const message = fromWire(wire, { from, to: this.settings.id });
      if (message !== undefined)
        this.#runGuarded(() => this.#core.step(this.#arena.storeEntries(message), this.#now()));
      if (this.#diskFullReports.record(from, wire.fullDirectory ?? "")) this.#statusListeners.emit(this.status());
    }
    this.#scheduler.scheduleSoon();
  }

  /** Records the address and the data format that a peer advertises. */
  hint(from: number, address: string, format: number): void {
    this.#peers.hint(from, address);
    if (this.#formats.record(from, format)) this.#statusListeners.emit(this.status());
  }

  receiveSnapshot(from: number, incoming: IncomingTransfer): Promise<void> {
    return this.#snapshotManager.receive(from, incoming);
  }

  /**
   * Returns true if the member `id` was removed from the cluster while it was offline. Called when that member requests
   * votes. Only a leader returns true, and only after a quorum has confirmed its leadership. A stale leader could
   * mistake a newly added member for a removed member.
   */
  async isRemovedMember(id: number): Promise<boolean> {
    const isUnknownToLeader = (): boolean => this.#core.soft.role === "leader" && !this.#core.progress.has(id);
    if (!isUnknownToLeader()) return false;
    await this.readIndex();
    return isUnknownToLeader();
  }

  #tick(): void {
    const { settings } = this;
    this.#core.tick(pickElectionTimeout(settings), this.#now());
    if (!this.#hungDisk.tick(this.#core, settings.electionTicks)) return;
    settings.log("error", "stepping down because a write to the log hangs", { directory: settings.directory });
    this.#core.stepDown();
  }

  #applyInput(action: () => void): void {
    this.#runGuarded(action);
    this.#scheduler.scheduleNext();
  }

  #runGuarded(action: () => void): void {
    if (this.#isStopped) return;
    try {
      action();
      if (this.#core.hasLostEntries) throw new LogOutdatedError(this.settings.directory);
    } catch (error) {
      this.fail(error);
    }
  }

  /** Runs one iteration: passes all pending input to the core and performs the effects. */
  #run(): void {
    if (this.#isStopped) return;
    try {
      this.#submit();
      let appliedBytes = 0;
      while (this.#core.hasReady() && appliedBytes < applyBytesPerIteration && !this.#isStopped) {
        appliedBytes += this.#processReady(this.#core.ready());
        this.#submit();
      }
      this.#peers.flush();
      this.#hasSkippedTerms ||= this.#core.skipTerms(randomInt(maxSkippedTerms));
      if (this.#core.hasReady()) this.#scheduler.scheduleNext();
      this.#snapshotManager.takeIfDue();
      if (this.#removalNotifier.isDue && this.#core.soft.role !== "leader") this.#notifyRemoval();
    } catch (error) {
      this.fail(error);
    }
    this.#waiters.notify();
  }

  #submit(): void {
    this.#reads.submit(
      (id, consistency) => this.#core.read(id, consistency === "lease" ? { lease: true, now: this.#now() } : undefined),
      () => this.#createNotLeaderError(),
    );
    this.#submitProposals();
  }

  /** Submits queued proposals until the core stops accepting them. */
  #submitProposals(): void {
    while (this.#proposals.hasQueued) {
      const batch = this.#proposals.nextBatch();
      if (batch.length === 0) return;
      const result = this.#core.propose(batch);
      if (result.kind === "appended") {
        this.#proposals.markAppended(batch.length, result.firstIndex, this.#core.hard.term);
        continue;
      }
      switch (result.refusal) {
        case "transferring":
        case "full":
          // The batch stays in the bounded queue until the core accepts it or the leader changes.
          return;
        case "change-pending":
          this.#proposals.rejectBatch(batch.length, new ChangePendingError(result.detail));
          break;
        case "invalid":
          this.#proposals.rejectBatch(batch.length, new ChangeInvalidError(result.detail));
          break;
        default:
          this.#proposals.rejectQueued(this.#createRejection());
      }
    }
  }

  /**
   * Performs the effects of a Ready, and returns the number of bytes applied. Messages are sent first, so that
   * followers write to disk in parallel with this member.
   */
  #processReady(ready: Ready): number {
    for (const message of ready.messages) this.#send(message);
    this.#peers.flush();
    this.#snapshotManager.save(ready);
    const bytes = this.#applier.apply(ready.committed);
    for (const { id, index } of ready.reads) this.#reads.markConfirmed(id, index);
    this.#reads.markApplied(this.#core.appliedIndex);
    if (ready.soft !== undefined) {
      this.settings.log("info", "role or leader changed", { ...ready.soft, term: this.#core.hard.term });
      if (ready.soft.role !== "leader") {
        // The next leader may still commit entries that this member appended.
        this.#proposals.rejectAppended(new OutcomeUnknownError("leadership was lost before the entry was committed"));
        this.#proposals.rejectQueued(this.#createRejection());
        this.#reads.rejectAll(this.#createNotLeaderError());
        this.#snapshotManager.stopSending();
      }
      this.#statusListeners.emit(this.status());
    }
    return bytes;
  }

  #save(ready: Ready, mark?: { readonly index: number; readonly term: number }): void {
    const { hard, entries, mustSync, sequence, messagesAfterSave } = ready;
    // Send pre-vote responses before writing to disk, so that a large write does not delay an election.
    for (const message of messagesAfterSave) if (isNonBindingMessage(message)) this.#send(message);
    this.#peers.flush();
    const done = (): void => {
      for (const message of messagesAfterSave) if (!isNonBindingMessage(message)) this.#send(message);
      this.#runGuarded(() => this.#core.saved(sequence));
      this.#scheduler.scheduleSoon();
    };
    const save = { hard, mark, entries, mustSync, done };
    const isWriteAwaited = mustSync || mark !== undefined || ready.promises.length > 0;
    const shouldSendBeforeWriting = ready.messages.length > 0 && this.#scheduler.hasAtMostOnePending;
    this.#disk.append(save, isWriteAwaited ? (shouldSendBeforeWriting ? "after-sending" : "now") : "with-next");
  }

  #send(whole: Message): void {
    const message = this.#formats.restrict(whole);
    if (message === undefined) {
      // The core sends nothing else to the member until it has the result of a snapshot.
      if (whole.kind === "snapshot")
        setImmediate(() => this.#applyInput(() => this.#core.reportSnapshot(whole.to, false)));
      return;
    }
    if (message.kind === "snapshot") this.#snapshotManager.send(message.to, message.term);
    else this.#peers.send(this.#disk.full ? { ...message, fullDirectory: this.settings.directory } : message);
  }

  #getFullDirectory(id: number): string | undefined {
    if (id !== this.settings.id) return this.#diskFullReports.getDirectory(id);
    return this.#disk.full ? this.settings.directory : undefined;
  }

  #onChange(change: ConfigChange, left: readonly number[]): void {
    const joinedIds = change.changes.flatMap(({ kind, id }) => (kind === "remove" ? [] : [id]));
    for (const id of joinedIds) this.#contacts.add(id);
    for (const id of left) this.#contacts.remove(id);
    this.#peers.setMembers(this.#members.addresses);
    this.#statusListeners.emit(this.status());
    this.#removalNotifier.onConfigChange(joinedIds, left);
  }

  #notifyRemoval(): void {
    if (this.#isStopped || !this.#removalNotifier.notify()) return;
    this.settings.log("warn", "this member was removed from the cluster", { id: this.settings.id });
    this.updateElectability();
  }

  #createMembershipDriver(): MembershipDriver {
    return {
      core: this.#core,
      self: this.settings.id,
      members: () => this.#members.list(this.#core.config),
      propose: (change, signal) => {
        this.#scheduler.scheduleNext();
        return this.#proposals.addChange(change, signal);
      },
      until: (condition, signal) => {
        this.#scheduler.scheduleNext();
        return this.#waiters.until(condition, signal);
      },
      exclusive: (work) =>
        this.#memberChanges.run(async () => {
          if (this.#isStopped) throw new StoppedError();
          await work();
        }),
      createRejection: () => this.#createRejection(),
      // A member with a full disk cannot become leader.
      isReachable: (id) => this.#contacts.hasRecentContact(id) && this.#getFullDirectory(id) === undefined,
    };
  }

  #createNotLeaderError(): NotLeaderError {
    const id = this.#core.soft.leader;
    return new NotLeaderError({ id, address: this.#peers.getAddress(id) });
  }

  /** Creates the error that explains why this member cannot accept proposals. */
  #createRejection(): RaftError {
    const leader = this.#createNotLeaderError();
    return this.#disk.full ? new DiskFullError(this.settings.directory, leader) : leader;
  }

  /** Returns the monotonic time in ticks. This time keeps advancing even when the Ticker drops ticks. */
  #now(): number {
    return performance.now() / this.settings.tickMs;
  }

  /** Stops this member after an unrecoverable error, and calls `onFatal`. */
  fail(error: unknown): void {
    if (this.#isStopped) return;
    const cause = error instanceof Error ? error : new Error(String(error));
    this.settings.log("error", "stopping this member after a fatal error", {
      id: this.settings.id,
      error: cause.message,
    });
    this.#halt(new OutcomeUnknownError(cause.message));
    this.#mustCloseDisk = [LogOutdatedError, DamagedError, DiskError].some((kind) => cause instanceof kind);
    this.settings.onFatal(cause);
  }

  #halt(error: Error): void {
    this.#isStopped = true;
    this.#ticker.stop();
    this.#scheduler.stop();
    this.#peers.close();
    this.#proposals.rejectAppended(new OutcomeUnknownError("this member stopped"));
    this.#proposals.rejectQueued(error);
    this.#reads.rejectAll(error);
    this.#waiters.close();
    // Aborting closes the incoming peer streams with the "not running" status. If this member was the leader, that
    // status lets the peers start an election immediately.
    this.#stopController.abort(new StoppedError());
  }
}
