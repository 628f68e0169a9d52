import type { Message } from "../../core/types.ts";
import type { DataFormat } from "../types.ts";

/** Tracks the data format that each peer has announced, and withholds the data that a peer cannot read. */
export class PeerFormats {
  readonly #own: DataFormat | undefined;
  readonly #announced = new Map<number, number>();

  constructor(own: DataFormat | undefined) {
    this.#own = own;
  }

  /** Returns true if `isOlder` has changed. */
  record(id: number, version: number): boolean {
    const wasOlder = this.isOlder(id);
    this.#announced.set(id, version);
    return wasOlder !== this.isOlder(id);
  }

  /** False for a peer that has not connected yet. */
  isOlder(id: number): boolean {
    return (this.#announced.get(id) ?? Number.POSITIVE_INFINITY) < (this.#own?.version ?? 1);
  }

  /** Returns the part of the message that its receiver can read. To Raft, the rest is a lost message. */
  restrict(message: Message): Message | undefined {
    const own = this.#own;
    const announced = this.#announced.get(message.to);
    const readable = announced ?? 1;
    if (own === undefined || readable >= own.version) return message;
    if (message.kind === "snapshot") return undefined;
    if (message.kind !== "append") return message;
    const count = message.entries.findIndex(
      (entry) => entry.kind === "normal" && entry.data.byteLength > 0 && own.getVersion(entry.data) > readable,
    );
    if (count < 0) return message;
    // A new peer announces its format with its reply. An older peer's reply would only trigger the same append again.
    return count === 0 && announced !== undefined
      ? undefined
      : { ...message, entries: message.entries.slice(0, count) };
  }
}
