import { getErrorMessage } from "../../../base/error.ts";

/** A stored node or service that makes planning fail. The cause is either corrupt data or a bug. */
export interface FaultyRow {
  readonly table: "service" | "node";
  readonly id: string;
  readonly cause: unknown;
  /** True if planning will keep failing until the object is modified, so periodic retries are pointless. */
  readonly isLasting?: boolean;
}

/**
 * Thrown when corrupt objects or a bug make planning fail. The caller must discard the uncommitted changes and plan
 * again without those objects, so that the rest of the cluster keeps working.
 */
export class UnplannableError extends Error {
  override readonly name = "UnplannableError";
  /** Empty if the faulty objects could not be identified. */
  readonly faultyRows: readonly FaultyRow[];
  /**
   * True if the objects were already faulty before this planning cycle. In that case, the cycle's commands and status
   * reports are not the cause.
   */
  readonly isOld: boolean;

  constructor(faultyRows: readonly FaultyRow[], { cause, isOld = false }: { cause: unknown; isOld?: boolean }) {
    super(
      `failed to schedule ${faultyRows.map(({ table, id }) => `${table} ${id}`).join(", ") || "the cluster"}: ${getErrorMessage(cause)}`,
      {
        cause,
      },
    );
    this.faultyRows = faultyRows;
    this.isOld = isOld;
  }
}
