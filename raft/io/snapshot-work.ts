import { assert } from "../core/assert.ts";
import type { RaftCore } from "../core/raft-core.ts";
import type { InstallSnapshot, Ready } from "../core/types.ts";
import type { Applier } from "./applier.ts";
import type { DiskLog } from "./disk-log.ts";
import { DamagedError, DiskError } from "./errors.ts";
import { isNoSpace } from "./files.ts";
import { compactionIndex } from "./kept-entries.ts";
import type { Members } from "./members.ts";
import type { Peers } from "./peers.ts";
import { staleFiles } from "./rotation.ts";
import type { Settings } from "./settings.ts";
import type { Incoming } from "./snapshot-receiver.ts";
import { SnapshotSender } from "./snapshot-sender.ts";
import { VerificationFailure } from "./snapshot-verification.ts";
import type { Snapshots } from "./snapshots.ts";
import type { LogLimits } from "./types.ts";

/** What taking, sending and installing snapshots needs from the member. */
export interface SnapshotPort {
  readonly settings: Settings;
  readonly core: RaftCore;
  readonly disk: DiskLog;
  readonly snapshots: Snapshots;
  readonly members: Members;
  readonly applier: Applier;
  readonly peers: Peers;
  readonly stopping: AbortSignal;
  readonly heardFrom: (id: number) => boolean;
  readonly input: (take: () => void) => void;
  /** Gives a message to the core and carries out the effects. */
  readonly deliver: (message: InstallSnapshot) => void;
  readonly fail: (error: unknown) => void;
  readonly save: (ready: Ready, mark?: { readonly index: number; readonly term: number }) => void;
  readonly onInstalled: () => void;
}

/** A snapshot is due after this many applied bytes, even when few entries carried them. */
const snapshotBytes = 64 * 1024 * 1024;

/**
 * At most this many bytes of entries are kept for a member while it is being sent a snapshot. If it lacks more, it will
 * need another snapshot.
 */
const sendingBytesMax = 256 * 1024 * 1024;

/** How long to wait after the disk was too full for a snapshot. */
const retryMs = 1_000;

interface Sending {
  readonly abort: AbortController;
  readonly ended: Promise<void>;
  /** The index of the snapshot that is being sent. The entries after it must stay in the log until it has arrived. */
  index: number | undefined;
}

/** Takes, sends, receives and installs snapshots. Taking and installing happen one after the other. */
export class SnapshotWork {
  readonly #port: SnapshotPort;
  readonly #sender: SnapshotSender;
  /** The Readys that are saved only after the snapshot that is being installed; undefined when none is. */
  #held: Ready[] | undefined;
  #work: Promise<void> = Promise.resolve();
  readonly #sending = new Map<number, Sending>();
  /** After a full disk: no snapshot is taken before this time. */
  #retryAt = 0;
  /** After the state machine failed to give a snapshot: it is not asked again before this index is applied. */
  #retryAtIndex = 0;
  #removing = false;
  /** The newest snapshot is damaged, so another one is due. */
  #spoiled = false;

  constructor(port: SnapshotPort) {
    this.#port = port;
    const { snapshots, peers, settings } = port;
    this.#sender = new SnapshotSender({
      peer: (id) => peers.peer(id),
      open: () => snapshots.open(),
      log: settings.log,
    });
  }

  /** Resolves when no snapshot is being received, sent, taken or installed, which is soon once the member stops. */
  async idle(): Promise<void> {
    await this.#port.snapshots.receiver.idle();
    await Promise.all([...this.#sending.values()].map(({ ended }) => ended));
    await this.#work;
  }

  /** Saves Readys in order. One with a snapshot must wait until that is published and in the state machine. */
  save(ready: Ready): void {
    if (ready.snapshot !== undefined) this.#install(ready, ready.snapshot);
    else if (this.#held !== undefined) this.#held.push(ready);
    else this.#port.save(ready);
  }

  /** Sends this member's newest snapshot to another member. It may be newer than the one that the core named. */
  send(to: number, term: number): void {
    this.#sending.get(to)?.abort.abort(new Error("the snapshot is asked for anew"));
    const { core, settings, input, stopping } = this.#port;
    const abort = new AbortController();
    const onStart = (index: number): void => {
      sending.index = index;
      settings.log("info", "sending a snapshot", { to, index });
    };
    const signal = AbortSignal.any([abort.signal, stopping]);
    const ended = this.#sender.send(to, { term, onStart, signal }).then(
      () => true,
      (error: unknown) => {
        this.#spoiled ||= error instanceof DamagedError;
        const level = this.#spoiled ? "error" : "warn";
        if (!signal.aborted) settings.log(level, "could not deliver a snapshot", { to, error: String(error) });
        return false;
      },
    );
    const sending: Sending = {
      abort,
      index: undefined,
      ended: ended.then((delivered) => {
        // Another call of `send` has replaced this one, so the core does not wait for this one any more.
        if (this.#sending.get(to) !== sending) return;
        this.#sending.delete(to);
        input(() => core.reportSnapshot(to, delivered));
      }),
    };
    this.#sending.set(to, sending);
  }

  /** Called when this member stops leading, because only the leader sends snapshots. */
  stopSending(): void {
    for (const { abort } of this.#sending.values()) abort.abort(new Error("this member does not lead any more"));
  }

  /** Receives a snapshot from the leader. Resolves once it is on disk and the core has received it. */
  async receive(from: number, incoming: Incoming): Promise<void> {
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
    // If the core needs the snapshot, it has accepted it by now, and this removes nothing.
    await receiver.discardReceived();
  }

  /** Takes a snapshot when one is due, and then removes the entries that no member is likely to need. */
  takeIfDue(): void {
    const { core, snapshots } = this.#port;
    if (snapshots.busy || this.#held !== undefined || performance.now() < this.#retryAt) return;
    const index = core.appliedIndex;
    const stale = staleFiles(this.#port, index);
    if (stale === "remove") this.#removeStale();
    if (index >= this.#retryAtIndex && (stale === "replace" || this.#isDue(index))) this.#take(index);
  }

  get #limits(): LogLimits {
    const { settings } = this.#port;
    return settings.logLimits?.() ?? settings;
  }

  #isDue(index: number): boolean {
    const { snapshots, applier } = this.#port;
    const last = snapshots.current?.header.index ?? 0;
    // A larger state waits for more bytes. Otherwise the cost of each write would grow with the size of the state.
    const large = applier.bytesSinceSnapshot >= Math.max(snapshotBytes, snapshots.current?.bytes ?? 0);
    return index - last >= this.#limits.snapshotEntries || ((large || this.#spoiled) && index > last);
  }

  #take(index: number): void {
    const { settings, core, snapshots, applier, members, disk, stopping } = this.#port;
    const bytes = applier.bytesSinceSnapshot;
    applier.bytesSinceSnapshot = 0;
    this.#spoiled = false;
    const header = { index, term: core.termAt(index) ?? 0, config: core.config, addresses: members.addresses };
    const taking = snapshots.take(header, settings.stateMachine);
    // The queued work below handles a failure when its turn comes. Until then the failure must not count as unhandled.
    taking.catch(() => undefined);
    this.#queue(async () => {
      const taken = await taking.catch((error: unknown) => {
        if (error instanceof DiskError) throw error;
        applier.bytesSinceSnapshot += bytes;
        if (!stopping.aborted) this.#couldNotTake(index, error);
        return undefined;
      });
      if (taken === undefined || stopping.aborted) return;
      core.snapshotTaken(header);
      const compactTo = this.#compactionIndex(index);
      core.compact(compactTo);
      await disk.compact(compactTo);
      settings.log("info", "took a snapshot", { index });
    });
  }

  /** Plans another attempt. There is no harm in a later one, because the log still has all entries. */
  #couldNotTake(index: number, error: unknown): void {
    const { settings } = this.#port;
    if (isNoSpace(error)) {
      this.#retryAt = performance.now() + retryMs;
      settings.log("warn", "no space for a snapshot; it will be tried again", { index });
    } else {
      this.#retryAtIndex = index + Math.ceil(this.#limits.snapshotEntries / 10);
      const message =
        error instanceof VerificationFailure
          ? "a new snapshot failed verification; the log is kept, and another snapshot will be taken"
          : "the state machine gave no snapshot; it will be asked again";
      settings.log("error", message, { index, error: String(error) });
    }
  }

  /**
   * Removes files of the log that need an older key, even if they hold entries that a slow member may ask for: those
   * are still in memory.
   */
  #removeStale(): void {
    const { disk } = this.#port;
    if (this.#removing) return;
    this.#removing = true;
    this.#queue(async () => {
      await disk.compact(disk.olderKeysUpTo ?? 0);
      this.#removing = false;
    });
  }

  #compactionIndex(snapshotIndex: number): number {
    const { core, settings, heardFrom } = this.#port;
    const { keepEntries } = this.#limits;
    const { keepBytes } = settings;
    // Members that are being sent a snapshot, or cannot be reached, lack more entries than the log could give them.
    const served = [...core.progress].filter(
      ([id, { state }]) => id !== settings.id && state !== "snapshot" && heardFrom(id),
    );
    const matches = core.soft.role === "leader" ? served.map(([, { match }]) => match) : [];
    const sent = [...this.#sending.values()].flatMap(({ index }) => index ?? []);
    const log = { snapshotIndex, keepEntries, entries: core.entriesFrom(core.firstIndex) };
    return Math.min(
      compactionIndex({ ...log, keepBytes, matches }),
      compactionIndex({ ...log, keepBytes: sendingBytesMax, matches: sent }),
    );
  }

  #install(ready: Ready, mark: { readonly index: number; readonly term: number }): void {
    const { snapshots, settings, members, peers, disk, stopping } = this.#port;
    this.#held = [];
    const claimed = this.#port.snapshots.receiver.claim(mark.index);
    assert(claimed !== undefined, "the core takes only snapshots that were received");
    this.#queue(async () => {
      const file = await snapshots.publish(claimed);
      await settings.stateMachine.restore(snapshots.read(file), mark.index);
      if (stopping.aborted) return;
      members.replace(file.header.addresses);
      peers.setMembers(members.addresses);
      const held = this.#held ?? [];
      this.#held = undefined;
      snapshots.receiver.installed();
      this.#port.save(ready, mark);
      for (const later of held) this.#port.save(later);
      await disk.compact(mark.index);
      settings.log("info", "installed a snapshot", { index: mark.index });
      this.#port.onInstalled();
    });
  }

  #queue(work: () => Promise<void>): void {
    this.#work = this.#work.then(work).catch((error: unknown) => this.#port.fail(error));
  }
}
