import { assert } from "../../core/assert.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import type { InstallSnapshot, Ready } from "../../core/types.ts";
import type { Applier } from "../driver/applier.ts";
import { DamagedError, DiskError } from "../errors.ts";
import { isNoSpace } from "../files.ts";
import { getRekeyAction } from "../key-rotation.ts";
import type { DiskLog } from "../log/disk-log.ts";
import { getCompactionIndex } from "../log/retention.ts";
import type { Members } from "../membership/members.ts";
import type { Settings } from "../settings.ts";
import type { Peers } from "../transport/peers.ts";
import type { LogLimits } from "../types.ts";
import type { IncomingTransfer } from "./receiver.ts";
import { SnapshotSender } from "./sender.ts";
import type { Snapshots } from "./storage.ts";
import { VerificationFailure } from "./verification.ts";

/** The driver components that snapshot handling depends on. */
export interface SnapshotManagerDependencies {
  readonly settings: Settings;
  readonly core: RaftCore;
  readonly disk: DiskLog;
  readonly snapshots: Snapshots;
  readonly members: Members;
  readonly applier: Applier;
  readonly peers: Peers;
  readonly stopping: AbortSignal;
  readonly isReachable: (id: number) => boolean;
  readonly input: (action: () => void) => void;
  /** Passes a message to the core, and performs the resulting actions. */
  readonly deliver: (message: InstallSnapshot) => void;
  readonly fail: (error: unknown) => void;
  readonly save: (ready: Ready, mark?: { readonly index: number; readonly term: number }) => void;
  readonly onInstalled: () => void;
}

/** A snapshot is taken once this many bytes have been applied, regardless of the number of entries. */
const snapshotThresholdBytes = 64 * 1024 * 1024;

/**
 * Maximum size of the entries kept for a member during a snapshot transfer. A member that falls further behind needs
 * another snapshot.
 */
const maxRetainedBytesWhileSending = 256 * 1024 * 1024;

/** The retry delay after a snapshot failed because the disk was full. */
const retryMs = 1_000;

interface OutgoingTransfer {
  readonly abort: AbortController;
  readonly ended: Promise<void>;
  /**
   * The index of the snapshot that is being sent. The log must keep all entries after this index until the transfer is
   * complete.
   */
  index: number | undefined;
}

/**
 * Takes, sends, receives and installs snapshots. Taking a snapshot and installing a snapshot never run concurrently.
 */
export class SnapshotManager {
  readonly #port: SnapshotManagerDependencies;
  readonly #sender: SnapshotSender;
  /**
   * The Ready batches that must wait until the current snapshot has been installed. Undefined if no snapshot is being
   * installed.
   */
  #deferredReadyBatches: Ready[] | undefined;
  #pendingWork: Promise<void> = Promise.resolve();
  readonly #outgoingTransfers = new Map<number, OutgoingTransfer>();
  /** After a disk-full error, no snapshot is taken before this time. */
  #retryAt = 0;
  /** After the state machine fails to produce a snapshot, no snapshot is taken until this index is applied. */
  #retryAtIndex = 0;
  #isRemovingSegments = false;
  /** True if the newest snapshot is corrupt and must be replaced. */
  #isCorrupt = false;

  constructor(port: SnapshotManagerDependencies) {
    this.#port = port;
    const { snapshots, peers, settings } = port;
    this.#sender = new SnapshotSender({
      peer: (id) => peers.peer(id),
      open: () => snapshots.open(),
      log: settings.log,
    });
  }

  /**
   * Resolves when no snapshot is being received, sent, taken or installed. If the member has stopped, the promise
   * resolves promptly.
   */
  async idle(): Promise<void> {
    await this.#port.snapshots.receiver.idle();
    await Promise.all([...this.#outgoingTransfers.values()].map(({ ended }) => ended));
    await this.#pendingWork;
  }

  /**
   * Writes Ready batches to the log in order. If a batch contains a snapshot, the snapshot is published and restored
   * before the batch is written.
   */
  save(ready: Ready): void {
    if (ready.snapshot !== undefined) this.#installSnapshot(ready, ready.snapshot);
    else if (this.#deferredReadyBatches !== undefined) this.#deferredReadyBatches.push(ready);
    else this.#port.save(ready);
  }

  /** Sends the newest snapshot to a member, even if the core requested an older snapshot. */
  send(to: number, term: number): void {
    this.#outgoingTransfers.get(to)?.abort.abort(new Error("superseded by a new snapshot request"));
    const { core, settings, input, stopping } = this.#port;
    const abort = new AbortController();
    const onStart = (index: number): void => {
      outgoingTransfer.index = index;
      settings.log("info", "sending a snapshot", { to, index });
    };
    const signal = AbortSignal.any([abort.signal, stopping]);
    const ended = this.#sender.send(to, { term, onStart, signal }).then(
      () => true,
      (error: unknown) => {
        this.#isCorrupt ||= error instanceof DamagedError;
        const level = this.#isCorrupt ? "error" : "warn";
        if (!signal.aborted) settings.log(level, "failed to send a snapshot", { to, error: String(error) });
        return false;
      },
    );
    const outgoingTransfer: OutgoingTransfer = {
      abort,
      index: undefined,
      ended: ended.then((delivered) => {
        // A later `send` call has replaced this transfer, so the core no longer expects its result.
        if (this.#outgoingTransfers.get(to) !== outgoingTransfer) return;
        this.#outgoingTransfers.delete(to);
        input(() => core.reportSnapshot(to, delivered));
      }),
    };
    this.#outgoingTransfers.set(to, outgoingTransfer);
  }

  /** Aborts all transfers. Called when this member loses leadership, because only the leader sends snapshots. */
  stopSending(): void {
    for (const { abort } of this.#outgoingTransfers.values())
      abort.abort(new Error("this member is no longer the leader"));
  }

  /** Receives a snapshot from the leader. Resolves once the snapshot is on disk and has been passed to the core. */
  async receive(from: number, incoming: IncomingTransfer): Promise<void> {
    const { settings, stopping, deliver } = this.#port;
    const signal = AbortSignal.any([incoming.signal, stopping]);
    const { receiver } = this.#port.snapshots;
    const received = await receiver.receive({ ...incoming, signal }).catch((error: unknown) => {
      if (error instanceof DiskError) this.#port.fail(error);
      throw error;
    });
    if (received === undefined) return;
    const { term, file } = received;
    settings.log("info", "received a snapshot", { from, index: file.header.index });
    if (!stopping.aborted) deliver({ kind: "snapshot", from, to: settings.id, term, snapshot: file.header });
    // Remove the received file, unless the core has accepted the snapshot.
    await receiver.discardReceived();
  }

  /** Takes a snapshot if one is due. Then removes the log entries that no member is likely to need. */
  takeIfDue(): void {
    const { core, snapshots } = this.#port;
    if (snapshots.busy || this.#deferredReadyBatches !== undefined || performance.now() < this.#retryAt) return;
    const index = core.appliedIndex;
    const rekeyAction = getRekeyAction(this.#port, index);
    if (rekeyAction === "remove") this.#removeSegmentsWithOldKeys();
    if (index >= this.#retryAtIndex && (rekeyAction === "replace" || this.#isSnapshotDue(index)))
      this.#takeSnapshot(index);
  }

  get #limits(): LogLimits {
    const { settings } = this.#port;
    return settings.logLimits?.() ?? settings;
  }

  #isSnapshotDue(index: number): boolean {
    const { snapshots, applier } = this.#port;
    const last = snapshots.current?.header.index ?? 0;
    // The threshold grows with the snapshot size, so that larger snapshots are taken less often. With a fixed
    // threshold, the average snapshot cost per write would keep rising as the state grows.
    const exceedsSizeThreshold =
      applier.bytesSinceSnapshot >= Math.max(snapshotThresholdBytes, snapshots.current?.bytes ?? 0);
    return index - last >= this.#limits.snapshotEntries || ((exceedsSizeThreshold || this.#isCorrupt) && index > last);
  }

  #takeSnapshot(index: number): void {
    const { settings, core, snapshots, applier, members, disk, stopping } = this.#port;
    const bytes = applier.bytesSinceSnapshot;
    applier.bytesSinceSnapshot = 0;
    this.#isCorrupt = false;
    const header = { index, term: core.termAt(index) ?? 0, config: core.config, addresses: members.addresses };
    const pendingSnapshot = snapshots.take(header, settings.stateMachine);
    // Prevent an unhandled rejection. If the snapshot fails, the task that is queued below handles the error later.
    pendingSnapshot.catch(() => undefined);
    this.#queue(async () => {
      const takenSnapshot = await pendingSnapshot.catch((error: unknown) => {
        if (error instanceof DiskError) throw error;
        applier.bytesSinceSnapshot += bytes;
        if (!stopping.aborted) this.#scheduleRetry(index, error);
        return undefined;
      });
      if (takenSnapshot === undefined || stopping.aborted) return;
      core.snapshotTaken(header);
      const compactionIndex = this.#getCompactionIndex(index);
      core.compact(compactionIndex);
      await disk.compact(compactionIndex);
      settings.log("info", "took a snapshot", { index });
    });
  }

  /**
   * Schedules a retry after a failed attempt to take a snapshot. The delay is harmless, because the log still has all
   * entries.
   */
  #scheduleRetry(index: number, error: unknown): void {
    const { settings } = this.#port;
    if (isNoSpace(error)) {
      this.#retryAt = performance.now() + retryMs;
      settings.log("warn", "failed to take a snapshot: no space left on device; will retry", { index });
    } else {
      this.#retryAtIndex = index + Math.ceil(this.#limits.snapshotEntries / 10);
      const message =
        error instanceof VerificationFailure
          ? "a new snapshot failed verification; keeping the log and retrying later"
          : "the state machine failed to produce a snapshot; will retry";
      settings.log("error", message, { index, error: String(error) });
    }
  }

  /**
   * Removes log segments that use an older encryption key. This is safe even if a slow member still needs their
   * entries, because the entries remain in memory.
   */
  #removeSegmentsWithOldKeys(): void {
    const { disk } = this.#port;
    if (this.#isRemovingSegments) return;
    this.#isRemovingSegments = true;
    this.#queue(async () => {
      await disk.compact(disk.lastIndexWithOlderKey ?? 0);
      this.#isRemovingSegments = false;
    });
  }

  #getCompactionIndex(snapshotIndex: number): number {
    const { core, settings, isReachable } = this.#port;
    const { keepEntries } = this.#limits;
    const { keepBytes } = settings;
    // Skip members that are unreachable or are receiving a snapshot, because keeping entries would not help them catch
    // up.
    const reachablePeers = [...core.progress].filter(
      ([id, { state }]) => id !== settings.id && state !== "snapshot" && isReachable(id),
    );
    const matches = core.soft.role === "leader" ? reachablePeers.map(([, { match }]) => match) : [];
    const sentIndexes = [...this.#outgoingTransfers.values()].flatMap(({ index }) => index ?? []);
    const log = { snapshotIndex, keepEntries, entries: core.entriesFrom(core.firstIndex) };
    return Math.min(
      getCompactionIndex({ ...log, keepBytes, matches }),
      getCompactionIndex({ ...log, keepBytes: maxRetainedBytesWhileSending, matches: sentIndexes }),
    );
  }

  #installSnapshot(ready: Ready, mark: { readonly index: number; readonly term: number }): void {
    const { snapshots, settings, members, peers, disk, stopping } = this.#port;
    this.#deferredReadyBatches = [];
    const claimedFile = this.#port.snapshots.receiver.claim(mark.index);
    assert(claimedFile !== undefined, "a snapshot must be fully received before the Raft core accepts it");
    this.#queue(async () => {
      const file = await snapshots.publish(claimedFile);
      await settings.stateMachine.restore(snapshots.read(file), mark.index);
      if (stopping.aborted) return;
      members.replace(file.header.addresses);
      peers.setMembers(members.addresses);
      const deferredReadyBatches = this.#deferredReadyBatches ?? [];
      this.#deferredReadyBatches = undefined;
      snapshots.receiver.markInstalled();
      this.#port.save(ready, mark);
      for (const deferredReady of deferredReadyBatches) this.#port.save(deferredReady);
      await disk.compact(mark.index);
      settings.log("info", "installed a snapshot", { index: mark.index });
      this.#port.onInstalled();
    });
  }

  #queue(work: () => Promise<void>): void {
    this.#pendingWork = this.#pendingWork.then(work).catch((error: unknown) => this.#port.fail(error));
  }
}
