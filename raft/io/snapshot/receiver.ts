import type { raft } from "../../proto/gen/raft.js";
import { withDeadline } from "../async.ts";
import { headerFromWire, type SnapshotHeader, toNumber } from "../transport/codec.ts";
import { getPartialSnapshotPath, removeFile, removePartialFiles, type SnapshotFile } from "./file.ts";
import { type SnapshotStore, snapshotChunkBytes } from "./frames.ts";
import { SnapshotWriter } from "./writer.ts";

type Part = raft.SnapshotPart.$Shape;

/** An incoming snapshot transfer. */
export interface IncomingTransfer {
  readonly parts: AsyncIterator<Part>;
  /**
   * Reports the received byte count to the sender. The first report sets the offset at which the transfer resumes, and
   * later reports allow the sender to send more data.
   */
  readonly progress: (bytes: number) => void;
  /** Aborts when the call closes or the member stops. */
  readonly signal: AbortSignal;
}

/** A fully received snapshot that the core has not yet accepted or rejected. */
export interface ReceivedSnapshot {
  readonly term: number;
  readonly file: SnapshotFile;
}

interface SnapshotOffer {
  readonly term: number;
  readonly header: SnapshotHeader;
  readonly id: Buffer;
  readonly totalBytes: number;
}

/** If no data arrives for this long, the transfer fails. Another sender may then start a transfer. */
const stallTimeoutMs = 10_000;

/**
 * Receives one snapshot at a time. Data from an interrupted transfer stays on disk, so that the transfer can resume.
 */
export class SnapshotReceiver {
  readonly #store: SnapshotStore;
  #activeTransfer:
    | { readonly term: number; readonly abort: AbortController; readonly ended: Promise<void> }
    | undefined;
  #receivedSnapshot: { readonly file: SnapshotFile; readonly id: Buffer } | undefined;
  /** The snapshot that the core has accepted. This field is cleared once the snapshot is installed. */
  #claimedFile: SnapshotFile | undefined;
  /** The ID of the snapshot that the core accepted most recently. */
  #claimedId: Buffer | undefined;
  #writer: SnapshotWriter | undefined;

  constructor(store: SnapshotStore) {
    this.#store = store;
  }

  /**
   * Resolves once the whole snapshot is durable. Resolves with undefined if the core has already accepted this file.
   */
  async receive(incoming: IncomingTransfer): Promise<ReceivedSnapshot | undefined> {
    const offer = parseOffer(
      await withDeadline(incoming.parts.next(), { ms: stallTimeoutMs, signal: incoming.signal }),
    );
    if (this.#claimedId?.equals(offer.id)) {
      incoming.progress(offer.totalBytes);
      return undefined;
    }
    await this.#preemptActiveTransfer(offer.term);
    const abort = new AbortController();
    const ended = Promise.withResolvers<void>();
    this.#activeTransfer = { term: offer.term, abort, ended: ended.promise };
    try {
      const signal = AbortSignal.any([incoming.signal, abort.signal]);
      const file = await this.#receiveChunks(offer, { ...incoming, signal });
      this.#receivedSnapshot = { file, id: offer.id };
      return { term: offer.term, file };
    } finally {
      this.#activeTransfer = undefined;
      ended.resolve();
    }
  }

  /** Marks the received snapshot as accepted by the core, so that `discardReceived` does not remove it. */
  claim(index: number): SnapshotFile | undefined {
    const received = this.#receivedSnapshot;
    if (received?.file.header.index !== index) return undefined;
    this.#receivedSnapshot = undefined;
    this.#claimedFile = received.file;
    this.#claimedId = received.id;
    return received.file;
  }

  /** Called once the accepted snapshot has been published and restored. The next snapshot can then be received. */
  markInstalled(): void {
    this.#claimedFile = undefined;
  }

  /** The names of the encryption keys used by snapshots that are being received or installed. */
  get keyNames(): readonly string[] {
    const files = [this.#writer, this.#receivedSnapshot?.file, this.#claimedFile];
    return files.flatMap((file) => file?.keyName ?? []);
  }

  /** Removes the received snapshot, unless the core has accepted it. */
  async discardReceived(): Promise<void> {
    const received = this.#receivedSnapshot;
    this.#receivedSnapshot = undefined;
    if (received !== undefined) await removeFile(this.#store, received.file.path);
  }

  /** Resolves when no transfer is in progress. */
  async idle(): Promise<void> {
    await this.#activeTransfer?.ended;
  }

  /**
   * Aborts the active transfer so that a new transfer can start, unless the active transfer belongs to a later term.
   * Aborting is safe: a new transfer implies that the previous transfer has failed, even if this member has not
   * detected the failure yet.
   */
  async #preemptActiveTransfer(term: number): Promise<void> {
    for (let active = this.#activeTransfer; active !== undefined; active = this.#activeTransfer) {
      if (term < active.term) throw new Error("a leader with a higher term is already sending a snapshot");
      active.abort.abort(new Error("superseded by a new snapshot transfer"));
      await active.ended;
    }
    if (this.#receivedSnapshot ?? this.#claimedFile) throw new Error("another snapshot is being installed");
  }

  async #receiveChunks(offer: SnapshotOffer, incoming: IncomingTransfer): Promise<SnapshotFile> {
    const writer = await this.#openWriter(offer);
    this.#writer = writer;
    try {
      incoming.progress(writer.bytes);
      for (;;) {
        const part = requirePart(
          await withDeadline(incoming.parts.next(), { ms: stallTimeoutMs, signal: incoming.signal }),
        );
        if (part.end) return await finish(this.#store, writer, { ...offer, digest: part.end.digest ?? noBytes });
        await writer.add(validateChunk(part, { at: writer.bytes, totalBytes: offer.totalBytes }));
        incoming.progress(writer.bytes);
      }
    } finally {
      this.#writer = undefined;
      // A partial file does not need a sync, because the next attempt verifies it before appending.
      await writer.close();
    }
  }

  async #openWriter(offer: SnapshotOffer): Promise<SnapshotWriter> {
    const target = { header: offer.header, path: getPartialSnapshotPath(this.#store, offer) };
    await removePartialFiles(this.#store, target.path);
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
  if (bytes !== expected.totalBytes)
    throw new Error(`snapshot is truncated: received ${bytes} of ${expected.totalBytes} bytes`);
  if (!writer.digest().equals(expected.digest)) {
    await removeFile(store, path);
    throw new Error("snapshot digest mismatch");
  }
  await writer.finish();
  return { header, path, keyName, bytes };
}

const noBytes = new Uint8Array(0);

function requirePart(step: IteratorResult<Part>): Part {
  if (step.done === true) throw new Error("the call closed before the snapshot was complete");
  return step.value;
}

function parseOffer(step: IteratorResult<Part>): SnapshotOffer {
  const { offer } = requirePart(step);
  if (!offer?.header || offer.file?.byteLength !== 16)
    throw new Error("the first message of a snapshot transfer must be a valid offer");
  return {
    term: toNumber(offer.term),
    header: headerFromWire(offer.header),
    id: Buffer.from(offer.file),
    totalBytes: toNumber(offer.totalBytes),
  };
}

/**
 * Returns the chunk from a received message. Throws if the chunk's offset or size does not match the file that the
 * sender announced.
 */
function validateChunk(part: Part, expected: { readonly at: number; readonly totalBytes: number }): Uint8Array {
  const data = part.chunk?.data ?? noBytes;
  const bytes = Math.min(snapshotChunkBytes, expected.totalBytes - expected.at);
  if (!part.chunk || toNumber(part.chunk.offset) !== expected.at || data.byteLength !== bytes || bytes === 0) {
    throw new Error(`invalid snapshot chunk at byte ${expected.at}`);
  }
  return data;
}
