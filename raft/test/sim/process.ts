import { isNonBindingMessage } from "../../core/election.ts";
import { RaftCore } from "../../core/raft-core.ts";
import type { ConfigChange, CoreOptions, Entry, Message, Ready, SavedState, SnapshotMark } from "../../core/types.ts";
import { slownessMax } from "../../io/settings.ts";
import type { SimContext } from "./context.ts";
import type { Disk, StoredSnapshot } from "./disk.ts";
import { electionTicks, lacksElectionGuards } from "./fault-profile.ts";
import { checkInvariant } from "./invariant.ts";
import type { SimLog } from "./log.ts";
import { type ReadRequest, Requests, type WriteRequest } from "./requests.ts";
import { emptyImage, StateMachine } from "./state-machine.ts";

/** The host resources that a process uses. */
export interface Machine {
  readonly id: number;
  readonly run: number;
  readonly context: SimContext;
  readonly disk: Disk;
  readonly log: SimLog;
  /** The local monotonic clock, in ticks. */
  readonly ticks: () => number;
  /**
   * Runs a callback after a delay. The callback is deferred while the process is paused, and dropped if the process has
   * crashed.
   */
  readonly after: (delayMs: number, run: () => void) => void;
}

interface PendingSave {
  readonly ready: Ready;
  /** The received snapshot, if the core has accepted it. */
  readonly received: StoredSnapshot | undefined;
  /**
   * For each acknowledgement in `messagesAfterSave`, the term of the last acknowledged entry. The terms are recorded in
   * advance, because the log may change before the acknowledgements are sent.
   */
  readonly lastTerms: readonly (number | undefined)[];
}

/**
 * One run of a member's process, from start to crash. This class drives the real RaftCore with the same sequence of
 * steps as the real Driver.
 */
export class Process {
  readonly core: RaftCore;
  readonly state: StateMachine;
  readonly id: number;
  readonly run: number;
  readonly #machine: Machine;
  readonly #context: SimContext;
  readonly #requests = new Requests();
  readonly #reads = new Map<number, ReadRequest & { readonly before: number }>();
  #confirmed: { readonly point: number; readonly read: ReadRequest & { readonly before: number } }[] = [];
  #lastRead = 0;
  /**
   * The ID of the last read that `canServeLeaseRead` requested. These IDs count down from 0, so they never collide with
   * the IDs of client reads.
   */
  #probeReadId = 0;
  #servedProbeRead = false;
  #appliedTo: number;
  #woken = false;
  #received: StoredSnapshot | undefined;
  /**
   * The Ready batches that are deferred until an earlier snapshot has been installed. Each batch is stored with its
   * received snapshot, if any.
   */
  #deferredSaves: PendingSave[] | undefined;
  readonly #sending = new Map<number, number>();
  #taking = false;

  constructor(machine: Machine, saved: SavedState) {
    const { id, run, context, disk } = machine;
    this.#machine = machine;
    this.#context = context;
    this.id = id;
    this.run = run;
    this.state = new StateMachine(disk.snapshot?.image ?? emptyImage);
    this.#appliedTo = saved.applied;
    this.core = new RaftCore(coreOptions(id, context), saved);
    context.checks.checkStart(this, saved);
    if (machine.log.full) this.core.setElectable(false);
    this.runIteration();
  }

  get disk(): Disk {
    return this.#machine.disk;
  }

  tick(): void {
    const { profile, random } = this.#context;
    const randomizedTimeout = electionTicks + 1 + random.below(profile.electionTimeoutSpread);
    this.input(() => this.core.tick(randomizedTimeout, this.#machine.ticks()));
  }

  receive(message: Message): void {
    this.input(() => this.core.step(message, this.#machine.ticks()));
  }

  /** Handles a fully received snapshot. The core decides whether to install it. */
  receiveSnapshot(message: Message, snapshot: StoredSnapshot): void {
    this.#received = snapshot;
    this.#callCore(() => this.core.step(message));
    this.runIteration();
    this.#received = undefined;
  }

  write(request: WriteRequest): void {
    if (this.core.soft.role !== "leader") {
      request.respond("fail", 0);
      return;
    }
    this.#requests.add(request);
    this.#wake();
  }

  read(request: ReadRequest): void {
    this.#lastRead += 1;
    const id = this.#lastRead;
    this.#reads.set(id, { ...request, before: this.#context.checks.acknowledgements.highest });
    let leads = false;
    this.#callCore(() => {
      leads = this.core.read(id, request.lease ? { lease: true, now: this.#machine.ticks() } : undefined);
    });
    if (!leads) {
      this.#reads.delete(id);
      request.respond("fail", undefined);
      return;
    }
    if (!request.lease) {
      this.#wake();
      return;
    }
    this.runIteration();
    if (!this.#reads.has(id) && this.core.config.voters.length > 1) this.#context.counts.leaseReads += 1;
  }

  /** Returns true if this process would serve a lease read right now, without contacting other members. */
  canServeLeaseRead(): boolean {
    this.#probeReadId -= 1;
    this.#servedProbeRead = false;
    this.#callCore(() => this.core.read(this.#probeReadId, { lease: true, now: this.#machine.ticks() }));
    this.runIteration();
    return this.#servedProbeRead && this.core.config.voters.length > 1;
  }

  /** Calls the core, and schedules an iteration to perform the resulting actions. */
  input(action: () => void): void {
    this.#callCore(action);
    this.#wake();
  }

  /** Called when the process is killed. All pending calls complete with an unknown outcome. */
  handleCrash(): void {
    this.#requests.abandonAll();
    for (const read of this.#reads.values()) read.respond("unknown", undefined);
    for (const { read } of this.#confirmed) read.respond("unknown", undefined);
  }

  diskFull(): void {
    if (this.core.soft.role === "leader") this.#context.counts.stepDowns += 1;
    this.input(() => this.core.setElectable(false));
  }

  diskHasSpace(): void {
    this.input(() => this.core.setElectable(true));
  }

  /** Runs one iteration: submits queued requests to the core and performs all effects. */
  runIteration(): void {
    this.#submit();
    while (this.core.hasReady()) {
      this.#processReady(this.core.ready());
      this.#submit();
    }
    this.takeSnapshotIfDue(this.#context.profile.snapshotEntries);
  }

  takeSnapshotIfDue(entries: number): void {
    const { core, disk } = this;
    const index = core.appliedIndex;
    const term = core.termAt(index);
    const last = disk.snapshot?.mark.index ?? 0;
    if (
      index - last < entries ||
      index <= last ||
      this.#taking ||
      this.#deferredSaves !== undefined ||
      term === undefined
    )
      return;
    const snapshot = { mark: { index, term, config: core.config }, image: this.state.image() };
    this.#taking = true;
    this.#machine.after(disk.drawSyncMs(this.#context.random), () => {
      this.#taking = false;
      if ((disk.snapshot?.mark.index ?? 0) < index) this.#publishSnapshot(snapshot);
    });
  }

  #publishSnapshot(snapshot: StoredSnapshot): void {
    const { profile, counts } = this.#context;
    const { index } = snapshot.mark;
    this.disk.snapshot = snapshot;
    this.#context.note("took a snapshot at", this.id, index);
    this.#context.checks.checkSnapshot(this.id, snapshot.mark);
    counts.snapshotsTaken += 1;
    const compactTo = Math.max(0, Math.min(index - profile.keepEntries, ...this.#sending.values()));
    this.#callCore(() => {
      this.core.snapshotTaken(snapshot.mark);
      this.core.compact(compactTo);
    });
    this.#machine.log.compact(compactTo);
    this.#wake();
  }

  /** Calls the core and then checks the invariants. */
  #callCore(action: () => void): void {
    action();
    this.#context.checks.observe(this);
  }

  #wake(): void {
    if (this.#woken) return;
    const { random } = this.#context;
    // Run immediately, or after a few milliseconds along with other input, as in a busy event loop.
    if (random.chance(0.6)) {
      this.runIteration();
      return;
    }
    this.#woken = true;
    this.#machine.after(1 + random.below(3), () => {
      this.#woken = false;
      this.runIteration();
    });
  }

  #submit(): void {
    for (let next = this.#requests.first; next !== undefined; next = this.#requests.first) {
      const { proposal } = next;
      const result = this.core.propose([proposal]);
      this.#context.checks.observe(this);
      if (result.kind === "appended") {
        this.#requests.markAppended(result.firstIndex, this.core.hard.term);
        continue;
      }
      // The request stays queued until the core accepts it or the leader changes.
      if (result.refusal === "transferring" || result.refusal === "full") return;
      if (result.refusal === "not-leader" || result.refusal === "not-member") this.#requests.rejectQueued();
      else this.#requests.rejectFirst();
    }
  }

  #processReady(ready: Ready): void {
    this.#context.checks.checkAppend(this, ready.entries);
    for (const message of ready.messages) this.#send(message, undefined);
    this.#saveInOrder({
      ready,
      received: ready.snapshot === undefined ? undefined : this.#received,
      lastTerms: ready.messagesAfterSave.map((message) =>
        message.kind === "append-reply" ? this.core.termAt(message.index) : undefined,
      ),
    });
    if (ready.committed.length > 0) this.#apply(ready.committed);
    for (const { id, index } of ready.reads) this.#confirm(id, index);
    this.#completeReads();
    if (ready.soft === undefined) return;
    this.#context.note(ready.soft.role, this.id, ready.soft.leader);
    if (ready.soft.role === "leader") return;
    this.#requests.handleLeadershipLoss();
    for (const read of this.#reads.values()) read.respond("fail", undefined);
    for (const { read } of this.#confirmed) read.respond("fail", undefined);
    this.#reads.clear();
    this.#confirmed = [];
  }

  #saveInOrder(saving: PendingSave): void {
    const { ready } = saving;
    if (this.#deferredSaves !== undefined) this.#deferredSaves.push(saving);
    else if (ready.snapshot !== undefined) this.#install(saving, ready.snapshot);
    else this.#save(saving, undefined);
  }

  #save({ ready, lastTerms }: PendingSave, mark: SnapshotMark | undefined): void {
    const { hard, entries, mustSync, sequence, messagesAfterSave } = ready;
    for (const message of messagesAfterSave) if (isNonBindingMessage(message)) this.#send(message, undefined);
    const done = (): void => {
      for (const [at, message] of messagesAfterSave.entries()) {
        if (!isNonBindingMessage(message)) this.#send(message, lastTerms[at]);
      }
      this.input(() => this.core.saved(sequence));
    };
    this.#machine.log.append({ hard, mark, entries, mustSync, done });
  }

  /** Stores and restores a received snapshot. Later Ready batches are deferred until that is complete. */
  #install(saving: PendingSave, mark: SnapshotMark): void {
    const { received } = saving;
    checkInvariant(
      received?.mark.index === mark.index,
      this.id,
      () => "a snapshot must be fully received before the Raft core accepts it",
    );
    this.#deferredSaves = [];
    this.#machine.after(this.disk.drawSyncMs(this.#context.random), () => {
      this.disk.snapshot = received;
      this.state.restore(received.image);
      this.#appliedTo = mark.index;
      this.#context.note("installed a snapshot at", this.id, mark.index);
      this.#context.counts.snapshotsInstalled += 1;
      this.#context.checks.checkSnapshot(this.id, mark);
      const deferredSaves = this.#deferredSaves ?? [];
      this.#deferredSaves = undefined;
      this.#save(saving, mark);
      for (const later of deferredSaves) this.#saveInOrder(later);
      this.#machine.log.compact(mark.index);
    });
  }

  #apply(committed: readonly Entry[]): void {
    const { checks } = this.#context;
    for (const entry of committed) {
      checkInvariant(
        entry.index === this.#appliedTo + 1,
        this.id,
        () => `applies ${entry.index} after ${this.#appliedTo}`,
      );
      this.#appliedTo = entry.index;
      checks.checkApply(this, entry);
      if (entry.kind === "change") this.#applyChange(entry.index, entry.change);
      else if (entry.data.byteLength > 0) this.state.apply(entry.index, entry.data);
    }
    this.#callCore(() => this.core.applied(committed));
    for (const entry of committed) {
      const request = this.#requests.markApplied(entry.index, entry.term);
      if (request === undefined) continue;
      if (request.value !== "") checks.acknowledgements.recordAcknowledgement(this.id, request.value, entry.index);
      request.respond("ok", entry.index);
    }
  }

  #applyChange(index: number, change: ConfigChange): void {
    const { checks } = this.#context;
    this.#callCore(() => checks.configs.checkApply(this.id, index, this.core.applyChange(change)));
    if (this.core.soft.role === "leader" && !this.core.config.voters.includes(this.id)) {
      this.#context.counts.leadersRemoved += 1;
    }
  }

  #confirm(id: number, point: number): void {
    if (id === this.#probeReadId) this.#servedProbeRead = true;
    const read = this.#reads.get(id);
    if (read === undefined) return;
    this.#reads.delete(id);
    this.#confirmed.push({ point, read });
  }

  #completeReads(): void {
    if (this.#confirmed.length === 0) return;
    const applied = this.core.appliedIndex;
    const due = this.#confirmed.filter(({ point }) => point <= applied);
    this.#confirmed = this.#confirmed.filter(({ point }) => point > applied);
    for (const { point, read } of due) {
      this.#context.checks.acknowledgements.checkRead(this.id, { point, applied: this.#appliedTo }, read.before);
      if (!read.lease) this.#context.counts.quorumReads += 1;
      read.respond("ok", this.state.read(read.key));
    }
  }

  #send(message: Message, lastTerm: number | undefined): void {
    this.#context.checks.promises.checkSend(message, this.disk, lastTerm);
    if (message.kind === "snapshot") this.#sendSnapshot(message);
    else this.#context.send(message);
  }

  /** Sends this member's newest snapshot, which may be newer than the snapshot that the core requested. */
  #sendSnapshot(message: Message & { readonly kind: "snapshot" }): void {
    const { snapshot } = this.disk;
    if (snapshot === undefined) return;
    const { to } = message;
    this.#sending.set(to, snapshot.mark.index);
    this.#context.sendSnapshot({
      message: { ...message, snapshot: snapshot.mark },
      snapshot,
      ended: (delivered) =>
        this.#machine.after(1, () => {
          this.#sending.delete(to);
          this.input(() => this.core.reportSnapshot(to, delivered));
        }),
    });
  }
}

/**
 * Returns the core options for a member. After all faults are repaired, pre-vote and check-quorum are always enabled,
 * because the cluster might not converge without them. A member would ignore a stale leader, and would announce its
 * higher term only in its vote requests. If these requests reached only non-members, the member could ignore the leader
 * forever. That would be safe, but the member would never catch up.
 */
function coreOptions(id: number, { profile, faultsEnabled }: SimContext): CoreOptions {
  const forceElectionGuards = !faultsEnabled && lacksElectionGuards(profile);
  return {
    id,
    electionTicks,
    heartbeatTicks: 1,
    slownessMax,
    preVote: profile.preVote || forceElectionGuards,
    checkQuorum: profile.checkQuorum || forceElectionGuards,
    usesFastestReadQuorum: true,
    leaseTicks: profile.leaseMembers.includes(id) ? profile.leaseTicks : 0,
    stepDownOnRemoval: "after-handover",
    checkChanges: true,
    applyUnsaved: false,
    maxMessageBytes: profile.messageBytes,
    maxInflight: profile.inflight,
    maxInflightBytes: 4_000,
    maxUncommittedBytes: 8_000,
    maxProposalBytes: 2_000,
    maxApplyBytes: 1_000,
  };
}
