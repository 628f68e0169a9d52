import type { Clock, MonotonicTime } from "../../../base/clock.ts";
import type { BlobStore } from "./blob-store.ts";

/**
 * How long a blob is kept after it was written or was last assigned to this node. This gives the leader time to assign
 * a new blob, and lets other nodes finish downloading it.
 */
export const graceMs = 5 * 60_000;

/** Deletes the blobs that the leader no longer assigns to this node. */
export class BlobCollector {
  /** The total size of all blobs after the last garbage collection. */
  bytes = 0;
  readonly #clock: Pick<Clock, "monotonic">;
  /**
   * The digests of the blobs that are assigned to this node. Undefined while the assignments are unknown, in which case
   * nothing is deleted.
   */
  #assigned: ReadonlySet<string> | undefined;
  /**
   * The unassigned blobs that are waiting for their grace period to expire. `isNew` marks a blob that has not been
   * assigned since it was written.
   */
  readonly #unassigned = new Map<string, { readonly since: MonotonicTime; readonly isNew: boolean }>();

  constructor(clock: Pick<Clock, "monotonic">) {
    this.#clock = clock;
  }

  setAssigned(digests: ReadonlySet<string> | undefined): void {
    this.#assigned = digests;
    if (digests === undefined) this.#unassigned.clear();
    for (const digest of digests ?? []) this.#unassigned.delete(digest);
  }

  recordWrite(digest: string): void {
    this.#unassigned.set(digest, { since: this.#clock.monotonic(), isNew: true });
  }

  /**
   * Deletes the unassigned blobs whose grace period has expired. If `isDiskFull` is set, only newly written blobs get a
   * grace period.
   */
  async collect(store: Pick<BlobStore, "list" | "removeIf">, { isDiskFull = false } = {}): Promise<void> {
    let bytes = 0;
    for (const { digest, size } of await store.list()) {
      if (await store.removeIf(digest, () => this.#expire(digest, isDiskFull))) continue;
      bytes += size;
    }
    this.bytes = bytes;
  }

  /** Starts or ends the blob's grace period, and returns whether the blob must be deleted. */
  #expire(digest: string, isDiskFull: boolean): boolean {
    if (this.#assigned === undefined) return false;
    const now = this.#clock.monotonic();
    const { since, isNew } = this.#unassigned.get(digest) ?? { since: now, isNew: false };
    const isAssigned = this.#assigned.has(digest);
    const isExpired = !isAssigned && (now - since >= graceMs || (isDiskFull && !isNew));
    if (isAssigned || isExpired) this.#unassigned.delete(digest);
    else this.#unassigned.set(digest, { since, isNew });
    return isExpired;
  }
}
