import { getErrorMessage } from "../../base/error.ts";

/**
 * Isolates failures while building assignment items. If an item cannot be built because of a corrupt row or a bug, the
 * error is reported once per row and all other items are still built.
 */
export class FaultGuard {
  readonly #onMistake: (error: Error) => void;
  readonly #said = new WeakSet<object>();

  constructor(onMistake: (error: Error) => void) {
    this.#onMistake = onMistake;
  }

  /** Returns undefined if the callback throws. */
  make<Piece>(row: { readonly id: string }, make: () => Piece): Piece | undefined {
    try {
      return make();
    } catch (error) {
      if (!this.#said.has(row)) {
        const message = `failed to build assignments for ${row.id}: ${getErrorMessage(error)}`;
        this.#onMistake(new Error(message, { cause: error }));
      }
      this.#said.add(row);
      return undefined;
    }
  }
}
