import { withDeadline } from "../async.ts";
import type { SnapshotHeader } from "../transport/codec.ts";
import { publishSnapshot, readSnapshot, removeFile, type SnapshotFile, writeSnapshot } from "./file.ts";
import type { SnapshotStore } from "./frames.ts";
import { SnapshotReader } from "./reader.ts";
import { SnapshotReceiver } from "./receiver.ts";
import { type SnapshotSource, verifySnapshot } from "./verification.ts";

/**
 * Manages the snapshots of one member. It tracks the newest snapshot on disk. In addition, at most one snapshot is
 * being taken and at most one is being received.
 */
export class Snapshots {
  readonly store: SnapshotStore;
  readonly receiver: SnapshotReceiver;
  readonly #stopping: AbortSignal;
  /** Returns the number of older snapshots to keep. */
  readonly #getKeepCount: () => number;
  current: SnapshotFile | undefined;
  /** The key name of the snapshot that is being taken, if any. */
  #activeKeyName: string | undefined;

  constructor(
    store: SnapshotStore,
    current: SnapshotFile | undefined,
    stopping: AbortSignal,
    keep: () => number = () => 0,
  ) {
    this.#getKeepCount = keep;
    this.store = store;
    this.receiver = new SnapshotReceiver(store);
    this.current = current;
    this.#stopping = stopping;
  }

  get busy(): boolean {
    return this.#activeKeyName !== undefined;
  }

  /**
   * The names of the encryption keys that snapshots need. This includes the newest snapshot and any snapshot that is
   * being taken or received.
   */
  get keyNames(): readonly string[] {
    return [this.current?.keyName, this.#activeKeyName].flatMap((name) => name ?? []).concat(this.receiver.keyNames);
  }

  /**
   * Writes a snapshot of the current state. `source` is started synchronously, so that even a lazy generator captures
   * the state at the time of the call. Resolves with undefined if a newer snapshot was installed in the meantime.
   */
  take(header: SnapshotHeader, source: SnapshotSource): Promise<SnapshotFile | undefined> {
    this.#activeKeyName = this.store.keys.currentName;
    const chunks = startEagerly(() => source.snapshot(), this.#stopping);
    return this.#write(header, chunks, source).finally(() => {
      this.#activeKeyName = undefined;
    });
  }

  /** Renames a snapshot that was just written or received to its final name, and makes it the current snapshot. */
  async publish(file: SnapshotFile): Promise<SnapshotFile> {
    this.current = await publishSnapshot(this.store, file, this.#getKeepCount());
    return this.current;
  }

  /** Streams a snapshot in chunks. Throws if the member stops in the meantime. */
  read(file: SnapshotFile): AsyncIterable<Uint8Array> {
    return readSnapshot(this.store, file.path, this.#stopping);
  }

  /** Opens the newest snapshot, so that it can be sent. */
  async open(): Promise<SnapshotReader> {
    for (;;) {
      const file = this.current;
      if (file === undefined) throw new Error("no snapshot is available");
      try {
        return await SnapshotReader.open(this.store, file.path);
      } catch (error) {
        // Retry if a newer snapshot has just replaced this file.
        if (file === this.current) throw error;
      }
    }
  }

  async #write(
    header: SnapshotHeader,
    chunks: AsyncIterable<Uint8Array>,
    source: SnapshotSource,
  ): Promise<SnapshotFile | undefined> {
    const snapshotFile = await writeSnapshot(this.store, { header, chunks, name: "taken" });
    // Verify the snapshot before publishing it. Publishing removes the previous snapshot and allows the log to be
    // compacted, so data would be lost if the new snapshot were corrupt.
    await verifySnapshot(this.store, snapshotFile, { source, signal: this.#stopping });
    const index = this.current?.header.index ?? 0;
    // Discard the new snapshot if the current snapshot is newer, or has the same index and the same encryption key.
    if (index > header.index || (index === header.index && this.current?.keyName === snapshotFile.keyName)) {
      await removeFile(this.store, snapshotFile.path);
      return undefined;
    }
    return this.publish(snapshotFile);
  }
}

/**
 * Wraps `source` and requests its first chunk immediately. If the state machine hangs, the signal can still abort the
 * wait for a chunk.
 */
function startEagerly(source: () => AsyncIterable<Uint8Array>, signal: AbortSignal): AsyncIterable<Uint8Array> {
  let first: Promise<IteratorResult<Uint8Array>>;
  let iterator: AsyncIterator<Uint8Array> | undefined;
  try {
    iterator = source()[Symbol.asyncIterator]();
    first = iterator.next();
  } catch (error) {
    first = Promise.reject(error instanceof Error ? error : new Error(String(error)));
  }
  // The generator below awaits `first`. Prevent an unhandled rejection until then.
  first.catch(() => undefined);
  return (async function* (): AsyncGenerator<Uint8Array> {
    try {
      let step = await withDeadline(first, { signal });
      while (step.done !== true && iterator !== undefined) {
        yield step.value;
        step = await withDeadline(iterator.next(), { signal });
      }
    } finally {
      // Do not await `return`, because a hanging source would prevent the member from stopping.
      iterator?.return?.().catch(() => undefined);
    }
  })();
}
