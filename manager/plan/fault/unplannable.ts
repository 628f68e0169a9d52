import { getErrorMessage } from "../../../base/error.ts";

/** A row for which planning fails, because of a bug or of what is in the row. */
export interface Culprit {
  readonly table: "service" | "node";
  readonly id: string;
  readonly cause: unknown;
  /** To try again is useless until the row changes. */
  readonly isLasting?: boolean;
}

/**
 * Thrown when rows cannot be planned. The draft is void then, and has to be planned again without these rows, so that
 * all others are served.
 */
export class UnplannableError extends Error {
  override readonly name = "UnplannableError";
  /** Empty if nobody knows which rows are to blame. */
  readonly culprits: readonly Culprit[];
  /** The rows were committed like this before this turn, so that none of its inputs is to blame. */
  readonly isOld: boolean;

  constructor(culprits: readonly Culprit[], { cause, isOld = false }: { cause: unknown; isOld?: boolean }) {
    super(
      `${culprits.map(({ table, id }) => `${table} ${id}`).join(", ") || "the cluster"} cannot be planned: ${getErrorMessage(cause)}`,
      {
        cause,
      },
    );
    this.culprits = culprits;
    this.isOld = isOld;
  }
}
