import { checkInvariant } from "../invariant.ts";

/** Checks that no acknowledged write is lost, and that a read sees every write acknowledged before it started. */
export class AcknowledgementCheck {
  readonly #acknowledged = new Map<string, number>();
  /** The highest index of any acknowledged write. */
  highest = 0;

  recordAcknowledgement(id: number, value: string, index: number): void {
    checkInvariant(!this.#acknowledged.has(value), id, () => `${value} was acknowledged twice`);
    this.#acknowledged.set(value, index);
    this.highest = Math.max(this.highest, index);
  }

  /** Checks a completed read. `before` is the highest index that had been acknowledged when the read started. */
  checkRead(id: number, checkRead: { readonly point: number; readonly applied: number }, before: number): void {
    checkInvariant(
      checkRead.point >= before,
      id,
      () => `stale read: ${id} reads at index ${checkRead.point}, but index ${before} was already acknowledged`,
    );
    checkInvariant(
      checkRead.applied >= checkRead.point,
      id,
      () => `${id} reads at index ${checkRead.point}, but has only applied up to ${checkRead.applied}`,
    );
  }

  /** Checks at the end of the run that every acknowledged value is still stored at its original index. */
  checkNoneLost(valueAt: (index: number) => string | undefined): void {
    for (const [value, index] of this.#acknowledged) {
      checkInvariant(
        valueAt(index) === value,
        0,
        () => `acknowledged value ${value} is lost: index ${index} holds ${valueAt(index)}`,
      );
    }
  }
}
