import { createCount, type RefreshCount } from "../volume/refresh-count.ts";
import type { RestorePoint } from "../volume/restore-point.ts";
import type {
  CaptureReport,
  InstallReport,
  PublishReport,
  StageReport,
  StorageReport,
} from "../volume/standby-protocol.ts";
import { inspectedVolumeFields } from "./move-message.ts";
import { boundedString, choice, count, flag, keepZero, list, objectSchema, readDocument, text } from "./schema.ts";
import { name as volumeName } from "./volume-message.ts";

/* These functions validate the responses of nodes about standby copies. They throw BAD_REQUEST. */

const captureId = boundedString(64);

const refreshCounts = list(
  objectSchema<RefreshCount>(
    { name: volumeName, decidedAt: count, number: count, at: count },
    { defaults: createCount("") },
  ),
  100,
);

export function parseRefreshCounts(json: unknown): readonly RefreshCount[] {
  const schema = objectSchema({ counts: refreshCounts }, { defaults: { counts: [] } });
  return readDocument(schema, { counts: json }).counts;
}

export const stageReportSchema = objectSchema(
  {
    /** One entry for each volume, in the same order as `names`. */
    volumes: list(objectSchema(inspectedVolumeFields, { defaults: { labels: {}, diskBytes: 0, isEmpty: false } })),
    /** See `SourceReport`. */
    remappedRoot: text,
    /** The ID of the last capture if the volumes have not changed since then. Otherwise empty. */
    unchangedSince: captureId,
    expectedPauseMs: keepZero(count),
  },
  { defaults: { volumes: [], remappedRoot: "", unchangedSince: "", expectedPauseMs: 0 } },
);

export function parseStageReport(json: unknown): StageReport {
  return readDocument(stageReportSchema, json);
}

export const captureReportSchema = objectSchema(
  {
    pausedMs: count,
    /** Empty on success. A failure is part of the report, because a failed capture has paused the task too. */
    error: text,
    /** Identifies the running containers that can write to the volumes, so it changes with each restart of the task. */
    writers: captureId,
  },
  { defaults: { pausedMs: 0, error: "" } },
);

export function parseCaptureReport(json: unknown): CaptureReport {
  return readDocument(captureReportSchema, json);
}

export const publishReportSchema = objectSchema(
  {
    /** The reason why the last restore point was not stored. */
    historyError: text,
    /** See `mayRefuse`. */
    isRefused: flag,
  },
  { defaults: {} },
);

/** A node of the previous version responds with null. */
export function parsePublishReport(json: unknown): PublishReport {
  return readDocument(publishReportSchema, json ?? {});
}

export function parseRestorePoints(json: unknown): readonly RestorePoint[] {
  const [id, long] = [boundedString(64), boundedString(4_096)];
  const part = objectSchema<RestorePoint["parts"][number]>(
    { name: long, path: long, snapshotId: id },
    { defaults: { name: "", path: "", snapshotId: "" } },
  );
  const reason = choice("hourly", "restart", "deletion", "replacement");
  const numbers = { capturedAt: count, storedAt: count, bytes: count };
  const point = objectSchema<RestorePoint>(
    { id, reason, ...numbers, stack: volumeName, image: long, isLive: flag, parts: list(part, 100) },
    { defaults: { id: "", reason: "hourly", capturedAt: 0, storedAt: 0, bytes: 0, image: "", parts: [] } },
  );
  const schema = objectSchema({ all: list(point, 1_000) }, { defaults: { all: [] } });
  return readDocument(schema, { all: json }).all;
}

export function parseCaptureId(json: unknown): string {
  const schema = objectSchema({ id: captureId }, { defaults: { id: "" } });
  return readDocument(schema, { id: json }).id;
}

export const installReportSchema = objectSchema(
  {
    /** The capture time of the installed buffer. */
    capturedAt: count,
    /** The volumes that now hold the node's old copies, including those that an interrupted attempt has renamed. */
    keptVolumes: list(text),
  },
  { defaults: { capturedAt: 0, keptVolumes: [] } },
);

export function parseInstallReport(json: unknown): InstallReport {
  return readDocument(installReportSchema, json);
}

const storedVolume = objectSchema({ name: volumeName, bytes: keepZero(count) }, { defaults: { name: "" } });
export const storedCopySchema = objectSchema(
  {
    capturedAt: count,
    volumes: list(storedVolume, 100),
    /** The stack label of the volumes. */
    stack: volumeName,
    /** See `Standby`. */
    refreshCounts,
  },
  { defaults: { capturedAt: 0, volumes: [] } },
);
export const storageReportSchema = objectSchema({ copy: storedCopySchema }, { defaults: {} });

export function parseStorageReport(json: unknown): StorageReport {
  return readDocument(storageReportSchema, json);
}
