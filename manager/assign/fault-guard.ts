import { getErrorMessage } from "../../base/error.ts";

/**
 * Isolates failures while building assignment items. If an item cannot be built because of a corrupt row or a bug, the
 * error is reported once per row and all other items are still built.
 */
export class FaultGuard {
  readonly #onInternalError: (error: Error) => void;
  readonly #reported = new WeakSet<object>();

  constructor(onInternalError: (error: Error) => void) {
    this.#onInternalError = onInternalError;
  }

  /** Returns undefined if the callback throws. */
  make<Piece>(row: { readonly id: string }, make: () => Piece): Piece | undefined {
    try {
      return make();
    } catch (error) {
      if (!this.#reported.has(row)) {
        const message = `failed to build assignments for ${row.id}: ${getErrorMessage(error)}`;
        this.#onInternalError(new Error(message, { cause: error }));
      }
      this.#reported.add(row);
      return undefined;
    }
  }
}
