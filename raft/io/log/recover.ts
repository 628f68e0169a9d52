import { join } from "node:path";
import { DiskError } from "../errors.ts";
import { type FileLayer, readWhole } from "../files.ts";
import type { KeyRing } from "../keys.ts";
import type { Log } from "../types.ts";
import { LogReplay, type ReplayedLog, type Truncation } from "./replay.ts";

export interface RecoverOptions {
  readonly directory: string;
  readonly files: FileLayer;
  readonly keys: KeyRing;
  readonly keepFrom: number;
  readonly log: Log;
}

/** Replays the whole log and truncates a torn write at its end. New records go into a new segment. */
export async function recoverLog(options: RecoverOptions): Promise<ReplayedLog> {
  const { directory, files } = options;
  const names = (await files.list(directory)).filter((name) => /^log-\d{10}\.seg$/.test(name)).sort();
  const replay = new LogReplay(options);
  let reusableBuffer: Buffer = Buffer.alloc(0);
  for (const name of names) {
    const file = join(directory, name);
    const last = name === names.at(-1);
    const bytes = await readWhole(files, file, reusableBuffer).catch((error: unknown) => {
      throw new DiskError(`reading ${file}`, error);
    });
    const cut = replay.take({ file, sequence: Number(name.slice(4, 14)), bytes, last });
    // Retained entries point into this buffer, so reuse it only if there are none. Keeping the buffer in memory for a
    // short time is cheaper than copying each entry out of it.
    reusableBuffer = replay.isBufferInUse ? Buffer.alloc(0) : bytes;
    if (cut !== undefined) await truncateSegment(cut, file, options);
  }
  return replay.end();
}

async function truncateSegment(
  { offset, reason }: Truncation,
  file: string,
  { directory, files, log }: RecoverOptions,
): Promise<void> {
  if (reason !== undefined) log("warn", "truncated a torn write at the end of the log", { file, offset, why: reason });
  if (offset === 0) {
    await files.unlink(file);
    await files.syncDirectory(directory);
    return;
  }
  const descriptor = await files.open(file, "r+");
  try {
    await files.truncate(descriptor, offset);
    await files.fsync(descriptor);
  } finally {
    await files.close(descriptor);
  }
}
