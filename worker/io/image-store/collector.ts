import type { Clock, MonotonicTime } from "../../../base/clock.ts";
import type { BlobStore } from "./blob-store.ts";

/**
 * How long a blob is kept after it was written or was last assigned to this node. This gives the leader time to assign
 * a new blob, and lets other nodes finish downloading it.
 */
export const gracePeriodMs = 5 * 60_000;

/** Deletes the blobs that the leader no longer assigns to this node. */
export class BlobCollector {
  /** The total size of all blobs after the last garbage collection. */
  bytes = 0;
  readonly #clock: Pick<Clock, "monotonic">;
  /**
   * The digests of the blobs that are assigned to this node. Undefined while the assignments are unknown, in which case
   * nothing is deleted.
   */
  #assignedDigests: ReadonlySet<string> | undefined;
  /**
   * The unassigned blobs that are waiting for their grace period to expire. `isNew` marks a blob that has not been
   * assigned since it was written.
   */
  readonly #unassignedBlobs = new Map<string, { readonly since: MonotonicTime; readonly isNew: boolean }>();

  constructor(clock: Pick<Clock, "monotonic">) {
    this.#clock = clock;
  }

  setAssigned(digests: ReadonlySet<string> | undefined): void {
    this.#assignedDigests = digests;
    if (digests === undefined) this.#unassignedBlobs.clear();
    for (const digest of digests ?? []) this.#unassignedBlobs.delete(digest);
  }

  recordWrite(digest: string): void {
    this.#unassignedBlobs.set(digest, { since: this.#clock.monotonic(), isNew: true });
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
    if (this.#assignedDigests === undefined) return false;
    const now = this.#clock.monotonic();
    const { since, isNew } = this.#unassignedBlobs.get(digest) ?? { since: now, isNew: false };
    const isAssigned = this.#assignedDigests.has(digest);
    const isExpired = !isAssigned && (now - since >= gracePeriodMs || (isDiskFull && !isNew));
    if (isAssigned || isExpired) this.#unassignedBlobs.delete(digest);
    else this.#unassignedBlobs.set(digest, { since, isNew });
    return isExpired;
  }
}
