import type { RemovalOutcome } from "../volume/move.ts";
import {
  initialMoveProgress,
  type MoveProgress,
  type OutsideDataReport,
  type SourceReport,
} from "../volume/move-protocol.ts";
import { outsideDataList } from "./outside-data.ts";
import { choice, count, flag, labels, list, objectSchema, readDocument, text } from "./schema.ts";

/* These functions validate the responses of nodes during a move. They throw BAD_REQUEST. */

export const inspectedVolumeFields = { labels, diskBytes: count, isEmpty: flag } as const;

export function parseSourceReport(json: unknown): SourceReport {
  const volume = objectSchema<SourceReport["volumes"][number]>(inspectedVolumeFields, {
    defaults: { labels: {}, diskBytes: 0 },
  });
  const defaults = { volumes: [], remappedRoot: "" };
  return readDocument(objectSchema<SourceReport>({ volumes: list(volume), remappedRoot: text }, { defaults }), json);
}

export function parseOutsideDataReport(json: unknown): OutsideDataReport {
  const defaults = { hasContainer: false, data: [] };
  return readDocument(
    objectSchema<OutsideDataReport>({ hasContainer: flag, data: outsideDataList }, { defaults }),
    json,
  );
}

export function parseFingerprints(json: unknown): readonly string[] {
  return parseStrings(json).map((fingerprint) => fingerprint.slice(0, 64));
}

export function parseStrings(json: unknown): readonly string[] {
  const schema = objectSchema<{ readonly all: readonly string[] }>({ all: list(text) }, { defaults: { all: [] } });
  return readDocument(schema, { all: json }).all;
}

export function parseRemovalOutcome(json: unknown): RemovalOutcome {
  const schema = objectSchema<{ readonly outcome: RemovalOutcome }>(
    { outcome: choice("absent", "modified", "unrelated") },
    { defaults: { outcome: "modified" } },
  );
  return readDocument(schema, { outcome: json }).outcome;
}

export function parseMoveProgress(json: unknown): MoveProgress {
  const fields = {
    bytes: count,
    pass: count,
    passBytes: count,
    passDoneBytes: count,
    deltaMs: count,
    fullPassMs: count,
  };
  return readDocument(objectSchema<MoveProgress>(fields, { defaults: initialMoveProgress }), json);
}
