import type { raft } from "../proto/gen/raft.js";
import { headerFromWire, numberOf, type SnapshotHeader } from "./codec.ts";
import { partialPath, removeFile, removePartials, type SnapshotFile } from "./snapshot-file.ts";
import { pieceBytes, type SnapshotStore } from "./snapshot-frames.ts";
import { SnapshotWriter } from "./snapshot-writer.ts";
import { patient } from "./waiting.ts";

type Part = raft.SnapshotPart.$Shape;

/** A call in which a peer sends a snapshot. */
export interface Incoming {
  readonly parts: AsyncIterator<Part>;
  /** Tells the sender how many bytes have arrived: at first from where to go on, later that it may send more. */
  readonly progress: (bytes: number) => void;
  /** Fires when the call is over, or the member stops. */
  readonly signal: AbortSignal;
}

/** A snapshot that has arrived completely. The core has yet to say whether it needs it. */
export interface Received {
  readonly term: number;
  readonly file: SnapshotFile;
}

interface Offer {
  readonly term: number;
  readonly header: SnapshotHeader;
  readonly id: Buffer;
  readonly totalBytes: number;
}

/** When nothing arrives for this long, the sender counts as gone, and another one may send. */
const stallMs = 10_000;

/** Receives snapshots, one at a time. What a broken call has received stays on disk for the next call with the file. */
export class SnapshotReceiver {
  readonly #store: SnapshotStore;
  #active: { readonly term: number; readonly abort: AbortController; readonly ended: Promise<void> } | undefined;
  #received: { readonly file: SnapshotFile; readonly id: Buffer } | undefined;
  /** The snapshot that the core has accepted, until it is installed. */
  #claimed: SnapshotFile | undefined;
  /** The id of the snapshot that the core accepted last. */
  #claimedId: Buffer | undefined;
  #writer: SnapshotWriter | undefined;

  constructor(store: SnapshotStore) {
    this.#store = store;
  }

  /** Resolves once the whole snapshot is durable; with undefined if the core has already accepted that very file. */
  async receive(incoming: Incoming): Promise<Received | undefined> {
    const offer = offerOf(await patient(incoming.parts.next(), { ms: stallMs, signal: incoming.signal }));
    if (this.#claimedId?.equals(offer.id)) {
      incoming.progress(offer.totalBytes);
      return undefined;
    }
    await this.#waitForTurn(offer.term);
    const abort = new AbortController();
    const ended = Promise.withResolvers<void>();
    this.#active = { term: offer.term, abort, ended: ended.promise };
    try {
      const signal = AbortSignal.any([incoming.signal, abort.signal]);
      const file = await this.#take(offer, { ...incoming, signal });
      this.#received = { file, id: offer.id };
      return { term: offer.term, file };
    } finally {
      this.#active = undefined;
      ended.resolve();
    }
  }

  /** The core accepts the received snapshot. From here on, `discardReceived` does not remove it. */
  claim(index: number): SnapshotFile | undefined {
    const received = this.#received;
    if (received?.file.header.index !== index) return undefined;
    this.#received = undefined;
    this.#claimed = received.file;
    this.#claimedId = received.id;
    return received.file;
  }

  /** The accepted snapshot has its final name and is in the state machine. Now another one may be received. */
  installed(): void {
    this.#claimed = undefined;
  }

  /** Names of the keys of snapshots that are being received or installed. */
  get keyNames(): readonly string[] {
    const files = [this.#writer, this.#received?.file, this.#claimed];
    return files.flatMap((file) => file?.keyName ?? []);
  }

  /** Removes the received snapshot, unless the core has accepted it. */
  async discardReceived(): Promise<void> {
    const received = this.#received;
    this.#received = undefined;
    if (received !== undefined) await removeFile(this.#store, received.file.path);
  }

  /** Resolves when no snapshot is being received any more. */
  async idle(): Promise<void> {
    await this.#active?.ended;
  }

  /**
   * Ends the call that is under way, unless it comes from a later leader. The sender of the new call knows that the one
   * before is dead, even if this member has not noticed.
   */
  async #waitForTurn(term: number): Promise<void> {
    for (let active = this.#active; active !== undefined; active = this.#active) {
      if (term < active.term) throw new Error("a later leader is sending a snapshot");
      active.abort.abort(new Error("the sender began another call"));
      await active.ended;
    }
    if (this.#received ?? this.#claimed) throw new Error("another snapshot is being installed");
  }

  async #take(offer: Offer, incoming: Incoming): Promise<SnapshotFile> {
    const writer = await this.#open(offer);
    this.#writer = writer;
    try {
      incoming.progress(writer.bytes);
      for (;;) {
        const part = partOf(await patient(incoming.parts.next(), { ms: stallMs, signal: incoming.signal }));
        if (part.end) return await finish(this.#store, writer, { ...offer, digest: part.end.digest ?? noBytes });
        await writer.add(nextPiece(part, { at: writer.bytes, totalBytes: offer.totalBytes }));
        incoming.progress(writer.bytes);
      }
    } finally {
      this.#writer = undefined;
      // An incomplete file need not be durable: the next attempt checks its content before it adds anything.
      await writer.close();
    }
  }

  async #open(offer: Offer): Promise<SnapshotWriter> {
    const target = { header: offer.header, path: partialPath(this.#store, offer) };
    await removePartials(this.#store, target.path);
    const writer = await SnapshotWriter.reopen(this.#store, target);
    if (writer !== undefined && writer.bytes <= offer.totalBytes) return writer;
    await writer?.close();
    return SnapshotWriter.create(this.#store, target);
  }
}

async function finish(
  store: SnapshotStore,
  writer: SnapshotWriter,
  expected: { readonly totalBytes: number; readonly digest: Uint8Array },
): Promise<SnapshotFile> {
  const { header, path, bytes, keyName } = writer;
  if (bytes !== expected.totalBytes) throw new Error(`a snapshot ended after ${bytes} of ${expected.totalBytes} bytes`);
  if (!writer.digest().equals(expected.digest)) {
    await removeFile(store, path);
    throw new Error("a snapshot is not what was sent: the digests differ");
  }
  await writer.finish();
  return { header, path, keyName, bytes };
}

const noBytes = new Uint8Array(0);

function partOf(step: IteratorResult<Part>): Part {
  if (step.done === true) throw new Error("the call ended before the snapshot did");
  return step.value;
}

function offerOf(step: IteratorResult<Part>): Offer {
  const { offer } = partOf(step);
  if (!offer?.header || offer.file?.byteLength !== 16) throw new Error("a snapshot begins with its offer");
  return {
    term: numberOf(offer.term),
    header: headerFromWire(offer.header),
    id: Buffer.from(offer.file),
    totalBytes: numberOf(offer.totalBytes),
  };
}

/**
 * Returns the next piece. Throws unless it has the same offset and size as in the sender's file: otherwise it does not
 * belong to the file that was offered.
 */
function nextPiece(part: Part, expected: { readonly at: number; readonly totalBytes: number }): Uint8Array {
  const data = part.chunk?.data ?? noBytes;
  const bytes = Math.min(pieceBytes, expected.totalBytes - expected.at);
  if (!part.chunk || numberOf(part.chunk.offset) !== expected.at || data.byteLength !== bytes || bytes === 0) {
    throw new Error(`a snapshot does not go on at byte ${expected.at}`);
  }
  return data;
}
