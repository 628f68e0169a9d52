import { randomUUID } from "node:crypto";
import { totalmem } from "node:os";
import { sum } from "../../../../base/collections.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import { splitPreviewStack } from "../../../../model/shared/preview.ts";
import type { ComponentPort } from "../../../api/backend.ts";

const lifetimeMs = 600_000;
const mebibyte = 1024 * 1024;
/** Also limits the number of parts. */
const partBytesMin = mebibyte;

interface Owner {
  readonly stack: string;
  readonly user: string;
}

interface Upload extends Owner {
  /** Chosen by the client, and equal for all parts of one attempt. */
  readonly uploadId?: string;
}

interface Part extends Upload {
  readonly id: string;
  /** Parsed JSON would take several times as much memory. */
  readonly body: Uint8Array;
  isInUse: boolean;
}

interface Memory {
  readonly totalBytes: number;
  /** The memory that would be available if the buffer were empty. */
  readonly availableBytes: number;
}

/**
 * Returns the size of the buffer. A deploy needs the size of its parts at least once more, so a deploy above half of the
 * available memory could not succeed.
 */
export function getBufferBytes({ totalBytes, availableBytes }: Memory): number {
  const bytes = Math.max(totalBytes / 16, availableBytes / 2);
  return Math.min(512, Math.max(32, Math.floor(bytes / mebibyte))) * mebibyte;
}

/**
 * Holds the parts of large requests in the leader's memory, so that a rejected deploy has stored nothing. A stack may fill
 * the whole buffer, but it loses parts when another stack needs its equal share.
 */
export class PartStore {
  readonly #parts = new Map<string, Part>();
  readonly #getBytesMax: (heldBytes: number) => number;

  constructor(getBytesMax: (heldBytes: number) => number, signal: AbortSignal) {
    this.#getBytesMax = getBytesMax;
    signal.addEventListener("abort", () => this.#parts.clear());
  }

  add(upload: Upload, body: Uint8Array): string {
    const part = { ...upload, id: randomUUID(), body, isInUse: false };
    for (const { id } of this.#selectEvictions(part)) this.#parts.delete(id);
    this.#parts.set(part.id, part);
    this.#expire(part.id);
    return part.id;
  }

  /** Each part serves one request, and counts against the limit until that request ends. */
  async use<Result>(
    { stack, user }: Owner,
    ids: readonly string[],
    work: (bodies: readonly Uint8Array[]) => Promise<Result>,
  ): Promise<Result> {
    const parts = [...new Set(ids)]
      .flatMap((id) => this.#parts.get(id) ?? [])
      .filter((part) => part.stack === stack && part.user === user && !part.isInUse);
    try {
      const missing = ids.find((id, index) => parts[index]?.id !== id);
      if (missing !== undefined)
        throw new SkeinError("CONFLICT", {
          reason: `Parts: the leader does not have part ${missing}: send the parts again`,
        });
      for (const part of parts) part.isInUse = true;
      return await work(parts.map(({ body }) => body));
    } finally {
      for (const { id } of parts) this.#parts.delete(id);
    }
  }

  /** Returns the parts that must make room for the new part. Throws if its stack would exceed its own share. */
  #selectEvictions(added: Part): readonly Part[] {
    const all = [...this.#parts.values(), added];
    const stacks = Map.groupBy(all, getShareName);
    const bytesMax = this.#getBytesMax(sum(all.map(({ body }) => body.length)));
    const share = bytesMax / stacks.size;
    let excess = countBytes(all) - bytesMax;
    const evicted: Part[] = [];
    /** Returns whether the remaining parts fit into their share. */
    const shrink = (parts: readonly Part[], candidates: readonly Part[]): boolean => {
      let surplus = countBytes(parts) - share;
      for (const part of candidates.filter(({ isInUse }) => !isInUse)) {
        if (excess <= 0 || surplus <= 0) break;
        evicted.push(part);
        excess -= countBytes([part]);
        surplus -= countBytes([part]);
      }
      return surplus <= 0;
    };
    const own = stacks.get(getShareName(added)) ?? [];
    if (shrink(own, listReplaceableParts(own, added)))
      for (const parts of stacks.values()) if (parts !== own) shrink(parts, parts);
    if (excess <= 0) return evicted;
    throw new SkeinError("BUSY", {
      queue: `the leader's buffer for the large deploys of stack ${added.stack}`,
      limit: `${Math.floor(share / mebibyte)} MiB; create large configs and secrets separately, and declare them as external`,
    });
  }

  #expire(id: string): void {
    setTimeout(() => this.#parts.delete(id), lifetimeMs).unref();
  }
}

/** Previews use their parent's share, because a user can invent any number of their names. */
function getShareName({ stack }: Owner): string {
  return splitPreviewStack(stack)?.parent ?? stack;
}

/**
 * Returns the parts in its own share that a new part may replace. The leader cannot tell whether a client has given up,
 * so a newer upload takes precedence over older uploads. However, a stack always takes precedence over its previews.
 */
function listReplaceableParts(parts: readonly Part[], added: Part): readonly Part[] {
  const isPreview = ({ stack }: Part): boolean => splitPreviewStack(stack) !== undefined;
  const start = parts.findIndex(
    ({ stack, user, uploadId }) => stack === added.stack && user === added.user && uploadId === added.uploadId,
  );
  return parts.filter((part, index) => (isPreview(part) === isPreview(added) ? index < start : isPreview(part)));
}

function countBytes(parts: readonly Part[]): number {
  return sum(parts.map(({ body }) => Math.max(body.length, partBytesMin)));
}

export function createPartStore({ signal }: ComponentPort): PartStore {
  // The limit of a control group is zero if there is none.
  const totalBytes = Math.min(totalmem(), process.constrainedMemory() || totalmem());
  return new PartStore(
    (heldBytes) => getBufferBytes({ totalBytes, availableBytes: process.availableMemory() + heldBytes }),
    signal,
  );
}
