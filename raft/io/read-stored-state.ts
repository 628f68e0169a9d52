import { join } from "node:path";
import { realFiles } from "./files.ts";
import { KeyRing } from "./keys.ts";
import { recoverLog } from "./log/recover.ts";
import { findNewestSnapshot, readSnapshot } from "./snapshot/file.ts";
import { combineLogAndSnapshot } from "./startup.ts";
import type { RaftOptions, RaftStatus } from "./types.ts";

/**
 * Loads the directory of a stopped member into an empty state machine, and returns the last entry. It applies the whole
 * log, because the member would commit that log if it became the leader.
 */
export async function readStoredState(
  options: Pick<RaftOptions, "directory" | "encryptionKey" | "olderKeys" | "stateMachine">,
): Promise<RaftStatus["lastEntry"]> {
  const { directory, stateMachine } = options;
  const keys = new KeyRing(options.encryptionKey, options.olderKeys);
  const store = { directory: join(directory, "snapshots"), files: realFiles, keys };
  const snapshot = await findNewestSnapshot(store);
  const keepFrom = snapshot?.header.index ?? 0;
  const recovered = await recoverLog({ directory, files: realFiles, keys, keepFrom, log: () => undefined });
  const { base, entries } = combineLogAndSnapshot(recovered, snapshot, { directory, keepEntries: 0 });
  if (snapshot !== undefined) await stateMachine.restore(readSnapshot(store, snapshot.path), keepFrom);
  stateMachine.apply(
    entries.flatMap((entry) =>
      entry.kind === "normal" && entry.data.byteLength > 0 && entry.index > keepFrom ? entry : [],
    ),
  );
  const { term, index } = entries.at(-1) ?? base;
  return { term, index };
}
