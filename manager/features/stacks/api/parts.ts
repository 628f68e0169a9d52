import { randomUUID } from "node:crypto";
import { SkeinError } from "../../../../base/error.ts";
import type { ComponentPort } from "../../../api/backend.ts";
import type { ParsedContent } from "./parse.ts";

const lifetimeMs = 600_000;
const totalBytesMax = 512 * 1024 * 1024;
/** Also limits the number of parts. */
const partBytesMin = 1024 * 1024;

interface Part {
  /** The stack and the user. */
  readonly owner: string;
  readonly content: ParsedContent;
  readonly bytes: number;
}

/** Holds the parts of large requests in the leader's memory, so that a rejected deploy has stored nothing. */
class PartStore {
  readonly #parts = new Map<string, Part>();

  constructor({ signal }: ComponentPort) {
    signal.addEventListener("abort", () => this.#parts.clear());
  }

  add(part: Part): string {
    const total = [part, ...this.#parts.values()].reduce((sum, { bytes }) => sum + Math.max(bytes, partBytesMin), 0);
    if (total > totalBytesMax)
      throw new SkeinError("BUSY", { queue: "the buffer for large stacks", limit: `${totalBytesMax} bytes` });
    const id = randomUUID();
    this.#parts.set(id, part);
    this.#expire(id);
    return id;
  }

  /** Each part serves one request. */
  take(owner: string, id: string): ParsedContent {
    const part = this.#parts.get(id);
    if (part?.owner !== owner)
      throw new SkeinError("CONFLICT", { reason: `Parts: the leader does not have part ${id}: send the parts again` });
    this.#parts.delete(id);
    return part.content;
  }

  #expire(id: string): void {
    setTimeout(() => this.#parts.delete(id), lifetimeMs).unref();
  }
}

export function createPartStore(port: ComponentPort): PartStore {
  return new PartStore(port);
}
