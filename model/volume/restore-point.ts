import type { Instant } from "../../base/clock.ts";
import type { NodeId } from "../shared/id.ts";
import { lastCopyRetentionMs } from "./standby.ts";

/*
 * Before a refresh replaces a standby copy, the copy's node may store it as a restore point in a local restic repository.
 * Only that node lists its restore points, so they outlast the standby, the service and a restore of the cluster state.
 */

/** `replacement` means that another standby has taken over, for example after a move. */
export type RestorePointReason = "hourly" | "restart" | "deletion" | "replacement";

/** The replica whose data a standby copy contains. */
export interface CopyOwner {
  readonly service: string;
  readonly stack?: string;
  readonly slot: number;
  readonly image: string;
  readonly isLive?: boolean;
  readonly mounts: readonly { readonly name: string; readonly path: string }[];
}

/** The leader's permission to store a restore point. */
export interface HistoryRequest {
  readonly owner: CopyOwner;
  readonly now: Instant;
  /** The refresh waits for the restore point, so the node gives up after this time. */
  readonly timeoutMs: number;
}

export interface RestorePoint extends Pick<CopyOwner, "stack" | "image" | "isLive"> {
  readonly id: string;
  readonly reason: RestorePointReason;
  readonly capturedAt: Instant;
  /** The start of the retention period. */
  readonly storedAt: Instant;
  readonly bytes: number;
  readonly parts: readonly { readonly name: string; readonly path: string; readonly snapshotId: string }[];
}

/** The repository of one replica on one node. */
export interface HistoryLocation {
  readonly nodeId: NodeId;
  readonly volume: string;
}

/** A node that restores a restore point of another node opens this channel, and reads the repository over HTTP. */
export const historyChannel = "restore-points";

export interface HistoryChannelRequest {
  readonly volume: string;
  /** The first segment of each request's path. Other processes on the reading node can connect to its local port. */
  readonly token: string;
}

/** Returns the name of the Docker volume that contains the replica's restore points. */
export function getHistoryVolume({ service, slot }: Pick<CopyOwner, "service" | "slot">): string {
  return `skein-history-${service}.${slot}`;
}

export function parseHistoryVolume(name: string): Pick<CopyOwner, "service" | "slot"> | undefined {
  const [, service, slot] = /^skein-history-([\w.-]+)\.(\d{1,9})$/.exec(name) ?? [];
  return service === undefined ? undefined : { service, slot: Number(slot) };
}

const hourMs = 3_600_000;
/** A crash loop adds a restore point with each refresh. */
export const maxEventPoints = 48;

export interface VolumeSize {
  readonly files: number;
  readonly bytes: number;
}

/** With fewer files, their number halves whenever a program removes its lock file and its journal. */
const minFileCount = 8;

export function hasLostHalf(before: VolumeSize, after: VolumeSize): boolean {
  return (
    (before.bytes > 0 && after.bytes <= before.bytes / 2) ||
    (before.files >= minFileCount && after.files <= before.files / 2)
  );
}

/** `points` are in the order in which they were stored, here and below. */
export function isHourlyPointDue(points: readonly RestorePoint[], capturedAt: Instant): boolean {
  const last = points.at(-1);
  // A negative difference means that the clock was set back.
  return last === undefined || Math.abs(capturedAt - last.capturedAt) >= hourMs;
}

/** The newest point lasts as long as an event's point, because the next point reuses its data. */
export function listExpiredPoints(points: readonly RestorePoint[], now: Instant): readonly RestorePoint[] {
  const getLifetimeMs = (point: RestorePoint): number =>
    point.reason === "hourly" && point !== points.at(-1) ? 24 * hourMs : lastCopyRetentionMs;
  return points.filter((point) => now - point.storedAt > getLifetimeMs(point));
}

export function findExcessPoint(points: readonly RestorePoint[]): RestorePoint | undefined {
  const events = points.filter(({ reason }) => reason !== "hourly");
  return events.length > maxEventPoints ? findDensestPoint(events.slice(0, -1)) : undefined;
}

/** Returns the point that gives way if the disk budget is exceeded. The newest point of each kind goes last. */
export function findLeastUsefulPoint(points: readonly RestorePoint[]): RestorePoint | undefined {
  const hourly = points.filter(({ reason }) => reason === "hourly");
  const events = points.filter(({ reason }) => reason !== "hourly");
  // An hourly point may already contain the result of the mistake that an event's point undoes.
  return (
    hourly.find((point) => point !== points.at(-1)) ?? findDensestPoint(events.slice(0, -1)) ?? hourly[0] ?? events[0]
  );
}

/** Thins out a series of events first, because its first point has the data from before it. Otherwise returns the oldest. */
function findDensestPoint(points: readonly RestorePoint[]): RestorePoint | undefined {
  const gaps = points.map(({ capturedAt }, index) =>
    Math.min(hourMs, Math.abs(capturedAt - (points[index - 1]?.capturedAt ?? Number.NEGATIVE_INFINITY))),
  );
  return points[gaps.indexOf(Math.min(...gaps))];
}

/** Returns how much disk space a replica's restore points may use. `availableBytes` includes the space that they use. */
export function getHistoryBudget(points: readonly RestorePoint[], availableBytes: number): number {
  return Math.min(Math.max(1024 ** 3, ...points.map(({ bytes }) => 4 * bytes)), availableBytes / 2);
}
