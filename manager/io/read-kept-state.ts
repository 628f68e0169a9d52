import type { Instant } from "../../base/clock.ts";
import type { TableName } from "../../model/cluster/view.ts";
import { readStoredState } from "../../raft/io/read-stored-state.ts";
import type { RaftOptions } from "../../raft/io/types.ts";
import type { KeptState } from "../api/backend.ts";
import { createDraft } from "../store/draft.ts";
import { indexes } from "../store/index.ts";
import { migrateState } from "../store/migration/state.ts";
import type { State } from "../store/state.ts";
import { Store } from "./store.ts";

/** Loads the Raft files of the previous version, and migrates the state, so that it compares with the current state. */
export async function loadKeptState(
  files: Pick<RaftOptions, "directory" | "encryptionKey" | "olderKeys">,
  keptAt: Instant,
): Promise<KeptState> {
  const store = new Store();
  const lastEntry = await readStoredState({ ...files, stateMachine: store });
  const view = createDraft(store.state);
  migrateState(view, Math.floor(keptAt));
  return { view, lastEntry, keptAt, writtenAt: getLastWriteTime(store.state) };
}

function getLastWriteTime(state: State): Instant {
  const rows = (Object.keys(indexes) as TableName[]).flatMap((table) => [...state.all(table)]); // The keys are tables.
  return rows.reduce((last, { meta }) => Math.max(last, meta.updatedAt), 0);
}
