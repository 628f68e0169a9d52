import type { AppliedEntry, StateMachine } from "../../io/types.ts";
import type { Request } from "./protocol.ts";

const chunkBytes = 64 * 1024;

/** The replicated state: registers and append-only lists. */
export class KeyValue implements StateMachine {
  #values = new Map<string, string>();

  /** Returns "" for a key without a value. */
  read(key: string): string {
    return this.#values.get(key) ?? "";
  }

  all(): readonly (readonly [string, string])[] {
    return [...this.#values].sort(([left], [right]) => (left < right ? -1 : 1));
  }

  apply(entries: readonly AppliedEntry[]): void {
    for (const { data } of entries) {
      // The cast is safe because `handleCommand` in member.ts proposed this JSON.
      const { kind, key, value } = JSON.parse(Buffer.from(data).toString()) as Extract<Request, { value: string }>;
      const before = this.read(key);
      this.#values.set(key, kind === "append" && before !== "" ? `${before},${value}` : value);
    }
  }

  async *snapshot(): AsyncGenerator<Uint8Array> {
    const bytes = Buffer.from(JSON.stringify([...this.#values]));
    for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes);
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const parts: Uint8Array[] = [];
    for await (const chunk of chunks) parts.push(chunk);
    // The cast is safe because `snapshot` above wrote this JSON.
    this.#values = new Map(JSON.parse(Buffer.concat(parts).toString()) as [string, string][]);
  }
}
