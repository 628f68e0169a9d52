import { createCount, type RefreshCount } from "../volume/refresh-count.ts";
import type { RestorePoint } from "../volume/restore-point.ts";
import type {
  CaptureReport,
  InstallReport,
  PublishReport,
  StageReport,
  StorageReport,
  StoredCopy,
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
  const schema = objectSchema<{ readonly counts: readonly RefreshCount[] }>(
    { counts: refreshCounts },
    { defaults: { counts: [] } },
  );
  return readDocument(schema, { counts: json }).counts;
}

export function parseStageReport(json: unknown): StageReport {
  const volume = objectSchema<StageReport["volumes"][number]>(inspectedVolumeFields, {
    defaults: { labels: {}, diskBytes: 0, isEmpty: false },
  });
  const fields = {
    volumes: list(volume),
    remappedRoot: text,
    unchangedSince: captureId,
    expectedPauseMs: keepZero(count),
  };
  const defaults = { volumes: [], remappedRoot: "", unchangedSince: "", expectedPauseMs: 0 };
  return readDocument(objectSchema<StageReport>(fields, { defaults }), json);
}

export function parseCaptureReport(json: unknown): CaptureReport {
  const defaults = { pausedMs: 0, error: "" };
  const fields = { pausedMs: count, error: text, writers: captureId };
  return readDocument(objectSchema<CaptureReport>(fields, { defaults }), json);
}

/** A node of the previous version responds with null. */
export function parsePublishReport(json: unknown): PublishReport {
  const schema = objectSchema<PublishReport>({ historyError: text, isRefused: flag }, { defaults: {} });
  return readDocument(schema, json ?? {});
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
  const schema = objectSchema<{ readonly all: readonly RestorePoint[] }>(
    { all: list(point, 1_000) },
    { defaults: { all: [] } },
  );
  return readDocument(schema, { all: json }).all;
}

export function parseCaptureId(json: unknown): string {
  const schema = objectSchema<{ readonly id: string }>({ id: captureId }, { defaults: { id: "" } });
  return readDocument(schema, { id: json }).id;
}

export function parseInstallReport(json: unknown): InstallReport {
  const defaults = { capturedAt: 0, keptVolumes: [] };
  return readDocument(objectSchema<InstallReport>({ capturedAt: count, keptVolumes: list(text) }, { defaults }), json);
}

export function parseStorageReport(json: unknown): StorageReport {
  const volume = objectSchema<StoredCopy["volumes"][number]>(
    { name: volumeName, bytes: keepZero(count) },
    { defaults: { name: "" } },
  );
  const copy = objectSchema<StoredCopy>(
    { capturedAt: count, volumes: list(volume, 100), stack: volumeName, refreshCounts },
    { defaults: { capturedAt: 0, volumes: [] } },
  );
  return readDocument(objectSchema<StorageReport>({ copy }, { defaults: {} }), json);
}
