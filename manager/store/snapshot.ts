import { assert } from "../../base/assert.ts";
import type { Change, TableName } from "../../model/cluster/view.ts";
import type { Task } from "../../model/task/task.ts";
import { RowEncoder, serializeRow } from "./codec.ts";
import type { IndexedView } from "./reads.ts";
import { SnapshotDecoder } from "./snapshot-decoder.ts";
import { restoreState, type State } from "./state.ts";

const maxChunkBytes = 1_000_000;

/** Consumes the bytes of a snapshot in order. The chunks may be split at any point. */
export interface SnapshotSink {
  push(bytes: Uint8Array): void;
}

export interface CapturedSnapshot extends Iterable<Uint8Array> {
  /**
   * Returns a sink that decodes bytes as a restore would. Its `push` and `finish` throw unless the bytes decode to
   * exactly the captured rows.
   */
  verifier(): SnapshotSink & { finish(): void };
}

/**
 * Captures the whole state as chunks of at most 1 MB. A chunk is larger only if it holds a single larger row. Rows are
 * immutable, so it is enough to keep references to them. Encoding can then proceed while new entries are applied.
 */
export function captureSnapshot(state: State): CapturedSnapshot {
  const capturedRows = state.tableNames.flatMap((table) => getChanges(state, table));
  return { [Symbol.iterator]: () => encodeChunks(capturedRows), verifier: () => createVerifier(capturedRows) };
}

/** Rebuilds the state from a snapshot. `index` is the Raft index at which the snapshot was taken. */
export function restoreSnapshot(): SnapshotSink & { finish(index: number): State } {
  const rows: Change[] = [];
  const decoder = new SnapshotDecoder((change) => rows.push(change));
  return {
    push: (bytes) => decoder.push(bytes),
    finish(index) {
      decoder.finish();
      assert(
        rows.every((change) => (change.row?.meta.version ?? 0) <= index),
        "a snapshot must not contain objects that are newer than its Raft index",
      );
      return restoreState(rows, index);
    },
  };
}

/** Compares row by row, so that the verification never holds a second copy of the state. */
function createVerifier(capturedRows: readonly Change[]): SnapshotSink & { finish(): void } {
  let count = 0;
  const equalParts = new WeakMap<object, object>();
  const isSamePart = (decoded: object | undefined, original: object | undefined): boolean => {
    if (decoded === undefined || original === undefined) return decoded === original;
    // Compare each shared spec only once, because thousands of tasks can share one spec.
    if (equalParts.get(decoded) === original) return true;
    equalParts.set(decoded, original);
    return JSON.stringify(decoded) === JSON.stringify(original);
  };
  const isSame = (decoded: Change, original: Change | undefined): boolean => {
    if (decoded.table !== original?.table || decoded.id !== original.id) return false;
    if (serializeRow(decoded) !== serializeRow(original)) return false;
    if (decoded.table !== "task") return true;
    const [left, right] = [decoded.row as Task, original.row as Task]; // The casts are safe because snapshots contain no deletions.
    return isSamePart(left.spec, right.spec) && isSamePart(left.serviceLabels, right.serviceLabels);
  };
  const decoder = new SnapshotDecoder((change) => {
    if (!isSame(change, capturedRows[count]))
      throw new Error(`${change.table} ${change.id} differs from the cluster state`);
    count += 1;
  });
  return {
    push: (bytes) => decoder.push(bytes),
    finish() {
      decoder.finish();
      if (count < capturedRows.length)
        throw new Error(`the snapshot contains ${count} of ${capturedRows.length} objects`);
    },
  };
}

function getChanges(state: IndexedView, table: TableName): Change[] {
  const rows = [...state.all(table)];
  return rows.map((row) => ({ table, id: row.id, row }) as Change); // The cast is safe because the row comes from this table.
}

function* encodeChunks(capturedRows: readonly Change[]): Generator<Uint8Array> {
  let rowEncoder = new RowEncoder();
  for (const change of capturedRows) {
    if (rowEncoder.add(change, maxChunkBytes)) continue;
    yield rowEncoder.finish(0);
    rowEncoder = new RowEncoder();
    rowEncoder.add(change);
  }
  if (!rowEncoder.isEmpty) yield rowEncoder.finish(0);
}
