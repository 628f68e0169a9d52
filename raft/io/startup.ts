import { join } from "node:path";
import { emptyConfigState } from "../core/config.ts";
import type { Entry, SavedState } from "../core/types.ts";
import { DamagedError, DiskFullError, NotLeaderError, OptionInvalidError } from "./errors.ts";
import { removeTemporaries } from "./files.ts";
import { DiskLog, type DiskLogOptions, type QueuedSave } from "./log/disk-log.ts";
import type { ReplayedLog } from "./log/replay.ts";
import { planForceNewCluster, type SurvivingMember } from "./membership/force-new-cluster.ts";
import { findNewestSnapshot, type SnapshotFile } from "./snapshot/file.ts";
import type { SnapshotStore } from "./snapshot/frames.ts";
import type { Member } from "./types.ts";

export interface LoadedStorage {
  readonly log: DiskLog;
  readonly saved: SavedState;
  readonly snapshot: SnapshotFile | undefined;
  readonly store: SnapshotStore;
}

export interface LoadOptions extends Omit<DiskLogOptions, "keepFrom"> {
  readonly self: SurvivingMember;
  readonly bootstrap: readonly Member[] | undefined;
  readonly keepEntries: number;
}

/** Loads a member's log and newest snapshot. When bootstrapping a new cluster, also writes the first entry. */
export async function load(options: LoadOptions): Promise<LoadedStorage> {
  const { files, keys } = options;
  const store = { directory: join(options.directory, "snapshots"), files, keys };
  await files.makeDirectory(store.directory);
  await removeTemporaries(files, store.directory);
  const snapshot = await findNewestSnapshot(store);
  const keepFrom = (snapshot?.header.index ?? 0) - options.keepEntries;
  const { log, recovered } = await DiskLog.open({ ...options, keepFrom });
  try {
    const saved = combineLogAndSnapshot(recovered, snapshot, options);
    const empty = saved.hard.term === 0 && saved.entries.length === 0 && snapshot === undefined;
    const shouldBootstrap = empty && options.bootstrap !== undefined;
    // Fail here if the disk is full. Otherwise startup would wait for disk space, and the caller would have no error to
    // report.
    if (shouldBootstrap && log.full)
      throw new DiskFullError(options.directory, new NotLeaderError({ id: 0, address: undefined }));
    const mark = findMissingSnapshotMark(recovered, saved);
    if (mark !== undefined) log.append({ ...emptySave, mark, done: () => undefined });
    const initialState = shouldBootstrap
      ? await bootstrapCluster(log, options.bootstrap, options.self.id)
      : await forceNewCluster(log, saved, options);
    return { log, store, snapshot, saved: initialState };
  } catch (error) {
    await log.close();
    throw error;
  }
}

/**
 * Combines the log with the newest snapshot. After a crash, the log may be ahead of the snapshot, or the snapshot may
 * be ahead of the log.
 */
export function combineLogAndSnapshot(
  recovered: Pick<ReplayedLog, "hard" | "entries" | "mark">,
  snapshot: Pick<SnapshotFile, "header"> | undefined,
  options: { readonly directory: string; readonly keepEntries: number },
): SavedState {
  const header = snapshot?.header ?? { index: 0, term: 0, config: emptyConfigState };
  const { base, entries } = selectRetainedEntries(recovered.entries, header, options);
  const lastIndex = base.index + entries.length;
  const lastTerm = entries.at(-1)?.term ?? base.term;
  const { hard } = recovered;
  const isSavedTermOutdated = hard.term < lastTerm;
  return {
    hard: {
      // If the member crashed before it saved the hard state, the last snapshot or entry may have a newer term than the
      // saved term. Use the newer term and clear the vote, because the member cannot have voted in that term yet.
      term: isSavedTermOutdated ? lastTerm : hard.term,
      vote: isSavedTermOutdated ? 0 : hard.vote,
      commit: Math.min(Math.max(hard.commit, header.index), lastIndex),
    },
    base,
    entries,
    applied: header.index,
    config: header.config,
    snapshot: snapshot?.header,
  };
}

/**
 * Returns the marker for the snapshot if the log does not contain it yet. This happens if the member crashed between
 * publishing the snapshot and writing the marker. The marker must be added. Otherwise, the entries after the snapshot
 * would appear to follow older entries, and the next startup would reject or drop them.
 */
export function findMissingSnapshotMark(
  recovered: Pick<ReplayedLog, "entries" | "mark">,
  saved: SavedState,
): { readonly index: number; readonly term: number } | undefined {
  const { snapshot, entries } = saved;
  if (snapshot === undefined || entries.length > 0) return undefined;
  const isMarkInLog = recovered.entries.length === 0 && recovered.mark?.index === snapshot.index;
  return isMarkInLog ? undefined : { index: snapshot.index, term: snapshot.term };
}

const emptySave = { hard: undefined, mark: undefined, entries: [], mustSync: true } as const;

interface RetainedLog {
  readonly base: { readonly index: number; readonly term: number };
  readonly entries: readonly Entry[];
}

function selectRetainedEntries(
  entries: readonly Entry[],
  snapshot: { readonly index: number; readonly term: number },
  options: { readonly directory: string; readonly keepEntries: number },
): RetainedLog {
  const snapshotOnlyLog: RetainedLog = { base: { index: snapshot.index, term: snapshot.term }, entries: [] };
  const first = entries[0];
  if (first === undefined || (entries.at(-1)?.index ?? 0) < snapshot.index) return snapshotOnlyLog;
  if (first.index > snapshot.index + 1) {
    throw new DamagedError({
      file: options.directory,
      offset: 0,
      why: `a segment is missing: the log starts at entry ${first.index}, but the newest snapshot ends at ${snapshot.index}`,
    });
  }
  if (first.index === snapshot.index + 1) return { base: snapshotOnlyLog.base, entries };
  const entryAtSnapshot = entries[snapshot.index - first.index];
  // Entries that conflict with the snapshot were never committed.
  if (snapshot.index > 0 && entryAtSnapshot?.term !== snapshot.term) return snapshotOnlyLog;
  const baseOffset = Math.max(0, snapshot.index - options.keepEntries - first.index);
  const base = entries[baseOffset];
  if (base === undefined) return snapshotOnlyLog;
  return { base: { index: base.index, term: base.term }, entries: entries.slice(baseOffset + 1) };
}

/** Writes the first entry of a new cluster, which makes this member its only voter. */
async function bootstrapCluster(log: DiskLog, bootstrap: readonly Member[], self: number): Promise<SavedState> {
  const [firstMember] = bootstrap;
  if (bootstrap.length !== 1 || firstMember?.id !== self) {
    const why = "must list only this member; other members join the cluster afterwards";
    throw new OptionInvalidError({ option: "bootstrap", why });
  }
  const change = { kind: "add-voter", id: firstMember.id, address: firstMember.address } as const;
  const entry: Entry = { kind: "change", index: 1, term: 1, change: { transition: "auto", changes: [change] } };
  const hard = { term: 1, vote: 0, commit: 1 };
  await appendAndSync(log, { hard, entries: [entry] });
  const base = { index: 0, term: 0 };
  return { hard, base, entries: [entry], applied: 0, config: emptyConfigState, snapshot: undefined };
}

/** Forces a new single-member cluster after a loss of quorum. This happens only once (see `formerIds`). */
async function forceNewCluster(
  log: DiskLog,
  saved: SavedState,
  { self }: Pick<LoadOptions, "self">,
): Promise<SavedState> {
  const last = planForceNewCluster(saved, self);
  if (last === undefined) return saved;
  await appendAndSync(log, last);
  return { ...saved, hard: last.hard, entries: [...saved.entries, ...last.entries] };
}

function appendAndSync(log: DiskLog, save: Pick<QueuedSave, "hard" | "entries">): Promise<void> {
  return new Promise((resolve) => {
    log.append({ ...save, mark: undefined, mustSync: true, done: resolve });
  });
}
