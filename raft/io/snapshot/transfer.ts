import type * as grpc from "@grpc/grpc-js";
import type { raft } from "../../proto/gen/raft.js";
import { type WaitOptions, withDeadline } from "../async.ts";
import { headerToWire, toNumber } from "../transport/codec.ts";
import { createCallMetadata, dial, type Peer } from "../transport/dial.ts";
import { raftService } from "../transport/wire.ts";
import type { SnapshotReader } from "./reader.ts";

/**
 * Maximum number of unacknowledged bytes. This limits memory usage on the sender and the receiver. It also limits how
 * much data is sent again after a failed call.
 */
export const windowBytes = 4 * 1024 * 1024;
/**
 * The timeout for the first and the last response of a transfer. The receiver may need to verify a large partial file
 * at the start, and sync the file at the end.
 */
const responseTimeoutMs = 60_000;

export interface Transfer {
  readonly term: number;
  readonly snapshot: Pick<SnapshotReader, "header" | "id" | "totalBytes" | "digest" | "pieces">;
  /** Called with the number of bytes that the receiver has acknowledged. */
  readonly onProgress: (bytes: number) => void;
  readonly signal: AbortSignal;
  /** The attempt fails if the receiver makes no progress for this long. */
  readonly stallMs?: number;
}

type Call = grpc.ClientDuplexStream<raft.SnapshotPart.$Properties, raft.SnapshotProgress.$Shape>;

/**
 * Makes one attempt to send a snapshot, resuming at the end of the receiver's partial file. It uses a dedicated
 * connection, so that heartbeats do not queue behind megabytes of snapshot data.
 */
export async function sendSnapshot(peer: Peer, transfer: Transfer): Promise<void> {
  const client = dial(peer);
  const { path, requestSerialize, responseDeserialize } = raftService.install;
  const call: Call = client.makeBidiStreamRequest(
    path,
    requestSerialize,
    responseDeserialize,
    createCallMetadata(peer),
  );
  try {
    await runTransfer(call, transfer);
  } finally {
    call.cancel();
    client.close();
  }
}

async function runTransfer(
  call: Call,
  { term, snapshot, onProgress, signal, stallMs = 10_000 }: Transfer,
): Promise<void> {
  const { header, id, totalBytes, digest } = snapshot;
  const responses = new ProgressResponses(call, onProgress);
  call.write({ offer: { term, header: headerToWire(header), file: id, totalBytes } });
  await responses.until(() => responses.bytes !== undefined, { ms: responseTimeoutMs, signal });
  let offset = responses.bytes ?? 0;
  for await (const data of snapshot.pieces(offset)) {
    const fitsInSendWindow = (): boolean => offset + data.byteLength <= (responses.bytes ?? 0) + windowBytes;
    await responses.until(fitsInSendWindow, { ms: stallMs, signal });
    call.write({ chunk: { offset, data } });
    offset += data.byteLength;
  }
  call.write({ end: { digest } });
  call.end();
  await responses.until(() => responses.complete, { ms: responseTimeoutMs, signal });
}

/** Tracks the receiver's progress responses. */
class ProgressResponses {
  bytes: number | undefined;
  complete = false;
  #error: Error | undefined;
  #changed = Promise.withResolvers<void>();

  constructor(call: Call, onProgress: (bytes: number) => void) {
    call.on("data", (response: raft.SnapshotProgress.$Shape) => {
      this.bytes = toNumber(response.bytes);
      this.complete = response.complete ?? false;
      onProgress(this.bytes);
      this.#wake();
    });
    call.on("error", (error: Error) => this.#end(error));
    call.on("end", () => this.#end(new Error("the peer closed the call")));
  }

  /** Waits for the condition. Rejects if no response arrives within the timeout. */
  async until(condition: () => boolean, waitOptions: WaitOptions): Promise<void> {
    while (!condition()) {
      waitOptions.signal.throwIfAborted();
      if (this.#error !== undefined) throw this.#error;
      await withDeadline(this.#changed.promise, waitOptions);
    }
  }

  #end(error: Error): void {
    this.#error ??= error;
    this.#wake();
  }

  #wake(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }
}
