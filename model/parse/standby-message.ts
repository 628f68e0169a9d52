import type { VolumeOrigin } from "../volume/emptied-volumes.ts";
import { createCount, type RefreshCount } from "../volume/refresh-count.ts";
import type {
  CaptureReport,
  InstallReport,
  StageReport,
  StorageReport,
  StoredCopy,
} from "../volume/standby-protocol.ts";
import { inspectedVolumeFields } from "./move-message.ts";
import { boundedString, count, keepZero, list, objectSchema, readDocument, text } from "./schema.ts";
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
  const volumes = list(
    objectSchema<Pick<VolumeOrigin, "entries">>({ entries: inspectedVolumeFields.entries }, { defaults: {} }),
  );
  return readDocument(objectSchema<CaptureReport>({ pausedMs: count, error: text, volumes }, { defaults }), json);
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
