import { formatAge } from "../base/duration.ts";
import type { StandbyCopy } from "../model/api/standby-responses.ts";
import type { FailoverStarted, StandbyStatus } from "../model/api/volume-responses.ts";
import { parseStorageName } from "../model/shared/standby-storage.ts";
import type { Api } from "./api/api.ts";

/** Returns the state of a replica's standby copy, for `skein service explain` and the dashboard. */
export function describeStandby(status: StandbyStatus): string {
  const { Source, Target, Copy, IsSourceLost, PausedMs = 0, IntervalSeconds, Slowdown, Error: error } = status;
  if (Target === undefined) return error ?? "no standby copy is being refreshed";
  const withoutCopy =
    error !== undefined
      ? `${Target.Hostname} has no usable copy`
      : `the first copy to ${Target.Hostname} is not complete`;
  // After a failed refresh, the interval is only the time until the next attempt.
  const isRefreshed = Copy !== undefined && !IsSourceLost && Slowdown === undefined && error === Copy.TaskError;
  const parts = [
    Copy === undefined ? withoutCopy : `the copy on ${Target.Hostname} is ${formatAge(Copy.AgeSeconds * 1_000)} old`,
    ...(Copy?.MissedRestoreAt === undefined ? [] : [`it is from before the restore at ${Copy.MissedRestoreAt}`]),
    ...(IsSourceLost
      ? [
          `it cannot be refreshed, because the data on ${Source.Hostname} is ${status.IsVolumeOutdated ? "outdated" : "unavailable"}`,
        ]
      : []),
    ...(isRefreshed && IntervalSeconds !== undefined
      ? [`refreshed every ${formatAge(IntervalSeconds * 1_000)}${status.IsLive ? " without a pause" : ""}`]
      : []),
    ...(PausedMs > 0 ? [`the last refresh paused the task for ${(PausedMs / 1_000).toFixed(1)}s`] : []),
    ...(Slowdown === undefined ? [] : [Slowdown.Message]),
    ...(error === undefined ? [] : [error]),
    ...(status.RestorePointError === undefined ? [] : [status.RestorePointError]),
  ];
  return parts.join("; ");
}

/** Returns a line for each copy that is kept although the replica has continued with other data. */
export function describeKeptCopies({ ServiceName, Slot, KeptCopies = [] }: StandbyStatus): readonly string[] {
  return KeptCopies.map(
    ({ Hostname, Volume, CapturedAt }) =>
      `${Hostname} keeps a copy from ${CapturedAt}: to switch to it, run "skein service failover ${ServiceName} --slot ${Slot} --copy ${parseStorageName(Volume) ?? Volume}"`,
  );
}

/** A new node may have the hostname of a removed source. */
export function formatSource({ Source }: StandbyStatus): string {
  return Source.IsRemoved === true ? `the removed node ${Source.Hostname}` : Source.Hostname;
}

/** Returns the effect of a switch to a copy that the user has selected. */
export function describeSelection(status: StandbyStatus): string {
  const { ServiceName, Slot, Target, Copy, IsSourceLost, Obstacle } = status;
  if (Target === undefined || Copy === undefined || IsSourceLost || Obstacle !== undefined)
    return describeFailover(status);
  const copy = `the copy on ${Target.Hostname} from ${Copy.CapturedAt} (${formatAge(Copy.AgeSeconds * 1_000)} old)`;
  return `${ServiceName}.${Slot} stops, and switches to ${copy}. Its current data stays on ${formatSource(status)}, but is no longer used.`;
}

/** Returns the effect that a failover would have now. */
export function describeFailover(status: StandbyStatus): string {
  const { ServiceName, Slot, Source, Target, Copy, IsSourceLost } = status;
  const replica = `${ServiceName}.${Slot}`;
  if (Target === undefined || Copy === undefined) return `${replica} cannot fail over: ${describeStandby(status)}`;
  if (status.Obstacle !== undefined) return `${replica} cannot fail over: ${status.Obstacle}`;
  const warning = status.OmittedData === undefined ? "" : ` Warning: ${status.OmittedData}.`;
  if (!IsSourceLost)
    return `${replica} moves from ${Source.Hostname} to ${Target.Hostname}.${warning || " No data is lost."}`;
  const copy = `The standby copy on ${Target.Hostname} is from ${Copy.CapturedAt} (${formatAge(Copy.AgeSeconds * 1_000)} old)`;
  const restore =
    Copy.MissedRestoreAt === undefined
      ? ""
      : ` The copy is from before the restore at ${Copy.MissedRestoreAt}, so the failover undoes that restore.`;
  if (status.IsVolumeOutdated)
    return `The data of ${replica} on ${formatSource(status)} is outdated, and stays there as an old copy. ${copy}.${restore}${warning}`;
  const caution = status.IsVolumeMissing
    ? "If the volume's disk is only unmounted, mounting it loses nothing."
    : `If ${formatSource(status)} is down but powered on, the task may be accepting writes, and repairing the node loses nothing.`;
  return `The data of ${replica} on ${formatSource(status)} is unavailable. ${copy}, and later writes will be lost.${restore} ${caution}${warning}`;
}

/** Accepts a loss of data only if `status`, which the user has seen, announced that loss. */
export function startFailover(api: Api, status: StandbyStatus, selectedId?: string): Promise<FailoverStarted> {
  const query = { ...getFailoverQuery(status), ...(selectedId !== undefined && { copy: selectedId, replace: "true" }) };
  return api.post(getFailoverPath(status), { query }) as Promise<FailoverStarted>;
}

export function getFailoverPath({ ServiceID }: StandbyStatus): `/skein/v1/services/${string}/failover` {
  return `/skein/v1/services/${ServiceID}/failover`;
}

export function getFailoverQuery({ Slot, Copy, IsSourceLost }: StandbyStatus): Record<string, string> {
  return { slot: `${Slot}`, ...(IsSourceLost && Copy !== undefined && { copy: Copy.ID }) };
}

export function isOnNode({ NodeID, Hostname }: StandbyStatus["Source"], node: string | undefined): boolean {
  return node === undefined || node === Hostname || NodeID.startsWith(node);
}

/** Names the standby copies and kept copies that the node stores. */
export function describeStandbyCopies(copies: readonly StandbyCopy[], node: string): readonly string[] {
  return copies
    .filter((copy) => copy.Kind !== "snapshot" && isOnNode(copy, node))
    .map(({ Kind, Volumes }) => `the ${Kind} copy of volume ${Volumes.map(({ Name }) => Name).join(", ")}`);
}
