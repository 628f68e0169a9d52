/** A set of listeners. `add` returns a function that removes the listener. */
export class Listeners<Value> {
  readonly #listeners = new Set<(value: Value) => void>();

  add(listener: (value: Value) => void): () => void {
    // Wrap the function, so that adding it twice registers two listeners.
    const wrapper = (value: Value): void => listener(value);
    this.#listeners.add(wrapper);
    return () => this.#listeners.delete(wrapper);
  }

  emit(value: Value): void {
    for (const listener of [...this.#listeners]) listener(value);
  }
}
