import { withDeadline } from "../async.ts";
import { DiskError } from "../errors.ts";
import type { StateMachine } from "../types.ts";
import { readSnapshot, removeFile, type SnapshotFile } from "./file.ts";
import type { SnapshotStore } from "./frames.ts";

export type SnapshotSource = Pick<StateMachine, "snapshot" | "verifySnapshot">;

/** Thrown if a newly written snapshot is corrupt or the state machine rejects its content. */
export class VerificationFailure extends Error {}

/**
 * Verifies an unpublished snapshot by checking every frame's checksum and passing the content to the state machine. On
 * failure, removes the file and rejects with VerificationFailure or DiskError.
 */
export async function verifySnapshot(
  store: SnapshotStore,
  { path, header }: SnapshotFile,
  { source, signal }: { readonly source: SnapshotSource; readonly signal: AbortSignal },
): Promise<void> {
  const pieces = readSnapshot(store, path, signal);
  // This iterator has no `return` method, so the state machine cannot close it. That way, the rest of the file can
  // still be verified if the state machine stops reading early.
  const chunks = { [Symbol.asyncIterator]: () => ({ next: () => pieces.next() }) };
  try {
    await withDeadline(source.verifySnapshot?.(chunks, header.index) ?? Promise.resolve(), { signal });
    for await (const _ of chunks);
  } catch (error) {
    await pieces.return(undefined);
    await removeFile(store, path);
    throw error instanceof DiskError ? error : new VerificationFailure(String(error), { cause: error });
  }
}
