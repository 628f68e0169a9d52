import { getErrorMessage } from "../../base/error.ts";

/**
 * Makes the items for workers one by one. If one cannot be made, because of what is in its row or because of a bug,
 * that is reported once for each row, and all other items are made.
 */
export class FaultGuard {
  readonly #onMistake: (error: Error) => void;
  readonly #said = new WeakSet<object>();

  constructor(onMistake: (error: Error) => void) {
    this.#onMistake = onMistake;
  }

  /** Undefined if `make` fails. */
  make<Piece>(row: { readonly id: string }, make: () => Piece): Piece | undefined {
    try {
      return make();
    } catch (error) {
      if (!this.#said.has(row)) {
        const message = `workers are not told all that concerns ${row.id}: ${getErrorMessage(error)}`;
        this.#onMistake(new Error(message, { cause: error }));
      }
      this.#said.add(row);
      return undefined;
    }
  }
}
