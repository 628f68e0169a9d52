import { DiskError } from "./errors.ts";
import { readSnapshot, removeFile, type SnapshotFile } from "./snapshot-file.ts";
import type { SnapshotStore } from "./snapshot-frames.ts";
import type { StateMachine } from "./types.ts";
import { patient } from "./waiting.ts";

export type SnapshotSource = Pick<StateMachine, "snapshot" | "verifySnapshot">;

/** A snapshot that was just written is damaged, or the state machine has rejected its content. */
export class VerificationFailure extends Error {}

/**
 * Reads an unpublished snapshot back: every frame's checksum is checked, and the state machine checks the content.
 * Rejects with VerificationFailure or DiskError, after removing the file.
 */
export async function verifySnapshot(
  store: SnapshotStore,
  { path, header }: SnapshotFile,
  { source, signal }: { readonly source: SnapshotSource; readonly signal: AbortSignal },
): Promise<void> {
  const pieces = readSnapshot(store, path, signal);
  // Has no `return`, so that the rest of the file is still checked if the state machine stops reading early.
  const chunks = { [Symbol.asyncIterator]: () => ({ next: () => pieces.next() }) };
  try {
    await patient(source.verifySnapshot?.(chunks, header.index) ?? Promise.resolve(), { signal });
    for await (const _ of chunks);
  } catch (error) {
    await pieces.return(undefined);
    await removeFile(store, path);
    throw error instanceof DiskError ? error : new VerificationFailure(String(error), { cause: error });
  }
}
