import { join } from "node:path";
import { emptyConfigState } from "../core/config.ts";
import { OptionInvalidError } from "./errors.ts";
import { realFiles } from "./files.ts";
import { KeyRing } from "./keys.ts";
import { publishSnapshot, writeSnapshot } from "./snapshot/file.ts";
import { type SnapshotSource, verifySnapshot } from "./snapshot/verification.ts";
import type { RaftOptions } from "./types.ts";

/** The options of `importSnapshot`. Start the member with the same `id`, `address`, `directory` and key. */
export interface ImportOptions extends Pick<RaftOptions, "id" | "address" | "directory" | "encryptionKey" | "files"> {
  /** The log index that the imported state corresponds to. The log continues after this index. */
  readonly index: number;
  readonly stateMachine: SnapshotSource;
}

/**
 * Imports existing state, such as a backup, into an empty directory. `startRaft` then starts a new single-member
 * cluster with that state. Resolves once the state is durable.
 */
export async function importSnapshot(options: ImportOptions): Promise<void> {
  const { id, address, directory, index, stateMachine: source, files = realFiles } = options;
  if (!Number.isSafeInteger(index) || index < 1) {
    throw new OptionInvalidError({ option: "index", why: "must be a positive integer" });
  }
  await files.makeDirectory(directory);
  if ((await files.list(directory)).length > 0) {
    throw new OptionInvalidError({ option: "directory", why: "must be empty to import a snapshot" });
  }
  const store = { directory: join(directory, "snapshots"), files, keys: new KeyRing(options.encryptionKey) };
  await files.makeDirectory(store.directory);
  const header = { index, term: 1, config: { ...emptyConfigState, voters: [id] }, addresses: new Map([[id, address]]) };
  const snapshotFile = await writeSnapshot(store, { header, chunks: source.snapshot(), name: "imported" });
  await verifySnapshot(store, snapshotFile, { source, signal: new AbortController().signal });
  await publishSnapshot(store, snapshotFile);
  await files.syncDirectory(directory);
}
