import { pathEncoding } from "./file-list.ts";

const batchSize = 500;

/** Stores paths outside the JavaScript heap, in the form in which `xargs --null` and `rsync --from0` read them. */
export class PathList {
  readonly #batches: Buffer[] = [];
  #pending: string[] = [];

  get isEmpty(): boolean {
    return this.#batches.length === 0 && this.#pending.length === 0;
  }

  add(path: string): void {
    if (this.#pending.push(path) === batchSize) this.#pack();
  }

  addAll(other: PathList): void {
    this.#pack();
    for (const batch of other.encode()) this.#batches.push(batch);
  }

  /** Returns the paths, each followed by a NUL byte. */
  encode(): readonly Buffer[] {
    this.#pack();
    return this.#batches;
  }

  *[Symbol.iterator](): Generator<string> {
    for (const batch of this.encode()) yield* batch.toString(pathEncoding, 0, batch.length - 1).split("\0");
  }

  #pack(): void {
    if (this.#pending.length === 0) return;
    this.#batches.push(Buffer.from(`${this.#pending.join("\0")}\0`, pathEncoding));
    this.#pending = [];
  }
}
