import type { Instant } from "../../base/clock.ts";
import { getRecreatedShare, getRemainingShare, type LargeEntry, selectLargeEntries } from "./large-entries.ts";
import { movedByLabel, type SourceReport } from "./move-protocol.ts";
import { lastCopyRetentionMs, type Standby } from "./standby.ts";
import { isOtherVolume, type VolumeIds } from "./volume-ids.ts";

/*
 * A wiped data volume looks the same as a spool whose last job is done. Refreshes and moves therefore continue when one
 * of several volumes becomes empty, but the standby copy that has the volume's files is kept.
 */

/** The signs by which the leader recognizes a wiped volume that has files again. Absent if unknown. */
export interface VolumeOrigin extends VolumeIds {
  readonly entries?: readonly LargeEntry[];
}

/** Returns the fields of a standby that describe the source of its new copy. */
export function recordOrigins(
  volumes: readonly (VolumeOrigin | undefined)[],
): Required<Pick<Standby, "directoryIds" | "randomIds" | "largeEntries">> {
  return {
    directoryIds: volumes.map((volume) => volume?.directoryId ?? ""),
    randomIds: volumes.map((volume) => volume?.randomId ?? ""),
    largeEntries: volumes.map((volume) => selectLargeEntries(volume?.entries)),
  };
}

/** A volume as its node describes it at the start of a refresh or a move. */
export type InspectedVolume = SourceReport["volumes"][number] & VolumeOrigin;

/** Whether the files at this container path, such as sockets, last only as long as a process. */
export function isRuntimeDirectory(path: string): boolean {
  return /^(\/var)?\/run(\/|$)|^\/tmp\/?$/.test(path);
}

/** A repair can take several attempts, whose copies would have no new data and would use up the second kept copy. */
const repairMs = 3_600_000;

function wasEmptyWithin({ emptyAt = {} }: Standby, name: string, ms: number, now: Instant): boolean {
  return Object.hasOwn(emptyAt, name) && now - (emptyAt[name] ?? 0) < ms;
}

/** Returns the volumes whose files in the standby copy must be kept if the source's volume becomes empty. */
export function listProtectedVolumes(
  standby: Standby,
  mounts: readonly { readonly name: string; readonly path: string }[],
  now: Instant,
): readonly string[] {
  const { filledVolumes = [], wipedOnce = [], restoredAt } = standby;
  // A restore keeps the data that it replaces.
  if (restoredAt !== undefined) return [];
  const isSpool = (name: string): boolean =>
    wasEmptyWithin(standby, name, wipedOnce.includes(name) ? repairMs : lastCopyRetentionMs, now);
  return mounts
    .filter(({ name, path }) => filledVolumes.includes(name) && !isRuntimeDirectory(path) && !isSpool(name))
    .map(({ name }) => name);
}

/** See `emptiedVolumes`, `wipedVolumes` and `shrunkVolumes` in `Standby`. */
export interface EmptiedEvent {
  readonly kind: "emptied";
  readonly names: readonly string[];
  readonly wipedNames?: readonly string[];
  readonly shrunkNames?: readonly string[];
}

/** Returns `wipedOnce` for the successor of a standby whose copy the event keeps. */
export function listWipedOnce(standby: Standby, event: EmptiedEvent, now: Instant): readonly string[] {
  const { names, wipedNames = [], shrunkNames = [] } = event;
  return [
    ...(standby.wipedOnce ?? []).filter((name) => !names.includes(name) || shrunkNames.includes(name)),
    ...wipedNames.filter((name) => !wasEmptyWithin(standby, name, lastCopyRetentionMs, now)),
  ];
}

interface Loss {
  readonly name: string;
  readonly loss: "emptied" | "wiped" | "shrunk";
}

interface InspectedSource {
  readonly mounts: readonly { readonly name: string; readonly path: string }[];
  readonly isDatabasePath: (path: string) => boolean;
  readonly names: readonly string[];
  /** In the same order as `names`. */
  readonly volumes: readonly InspectedVolume[];
}

/** Returns the event that keeps the standby's copy, if its source has lost a volume's files since the capture. */
export function detectLostFiles(standby: Standby, source: InspectedSource, now: Instant): EmptiedEvent | undefined {
  const { mounts, isDatabasePath } = source;
  const mayKeepShrunk = standby.shrunkAt === undefined || now - standby.shrunkAt >= lastCopyRetentionMs;
  const lost = listProtectedVolumes(standby, mounts, now).flatMap((name): readonly Loss[] => {
    const volume = source.volumes[source.names.indexOf(name)];
    if (volume === undefined || standby.emptiedVolumes?.includes(name)) return [];
    const isDatabase = mounts.some((mount) => mount.name === name && isDatabasePath(mount.path));
    const change = compareFiles(standby, name, volume, isDatabase);
    if (change === "recreated") return [{ name, loss: "wiped" }];
    if (volume.isEmpty === true) return [{ name, loss: isDatabase ? "wiped" : "emptied" }];
    return change === "shrunk" && mayKeepShrunk ? [{ name, loss: "shrunk" }] : [];
  });
  if (lost.length === 0) return undefined;
  const listNames = (kind: Loss["loss"]): readonly string[] =>
    lost.flatMap(({ name, loss }) => (loss === kind ? name : []));
  const names = lost.map(({ name }) => name);
  return { kind: "emptied", names, wipedNames: listNames("wiped"), shrunkNames: listNames("shrunk") };
}

/** The task can fill a wiped volume again before any refresh has found the volume empty. */
function compareFiles(
  standby: Standby,
  name: string,
  volume: InspectedVolume,
  isDatabase: boolean,
): "recreated" | "shrunk" | "same" {
  const index = standby.volumes.indexOf(name);
  const [directoryId, randomId] = [standby.directoryIds?.[index], standby.randomIds?.[index]];
  const ids = { ...(directoryId && { directoryId }), ...(randomId && { randomId }) };
  // A move back to the source also creates the volume again, but with its files.
  if (isOtherVolume(ids, volume)) return movedByLabel in volume.labels ? "same" : "recreated";
  const [before, after] = [standby.largeEntries?.[index] ?? [], volume.entries ?? []];
  // A known database creates no large directory again in normal use, and may share its volume with dumps or an old
  // version. It does create files again, for example when a table is truncated.
  const [minDirectoryShare, minFileShare] = isDatabase ? [0.05, 0.5] : [0.25, 0.25];
  if (getRecreatedShare(before, after, 0) >= minDirectoryShare) return "recreated";
  if (getRecreatedShare(before, after, 0.1) >= minFileShare) return "recreated";
  // A database in a subdirectory leaves the volume nonempty between the deletion and the next start.
  // Another volume may have been emptied, and have received new files since.
  if (getRemainingShare(before, after) < 0.1) return isDatabase ? "recreated" : "shrunk";
  // A file such as a Redis dump halves in normal use, but so does a small SQLite database that starts over.
  return getRecreatedShare(before, after, 0.5) >= 0.25 ? "shrunk" : "same";
}
