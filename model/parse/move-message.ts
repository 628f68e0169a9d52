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

export const sourceReportSchema = objectSchema(
  {
    /** One entry for each volume, in the same order as `names`. */
    volumes: list(objectSchema(inspectedVolumeFields, { defaults: { labels: {}, diskBytes: 0 } })),
    /** If the Docker Engine uses userns-remap, the host "UID:GID" of the containers' root user. Otherwise empty. */
    remappedRoot: text,
  },
  { defaults: { volumes: [], remappedRoot: "" } },
);

export function parseSourceReport(json: unknown): SourceReport {
  return readDocument(sourceReportSchema, json);
}

export const outsideDataReportSchema = objectSchema(
  {
    /** False if the service has no container whose mounts the node could inspect. */
    hasContainer: flag,
    data: outsideDataList,
  },
  { defaults: { hasContainer: false, data: [] } },
);

export function parseOutsideDataReport(json: unknown): OutsideDataReport {
  return readDocument(outsideDataReportSchema, json);
}

export function parseFingerprints(json: unknown): readonly string[] {
  return parseStrings(json).map((fingerprint) => fingerprint.slice(0, 64));
}

export function parseStrings(json: unknown): readonly string[] {
  const schema = objectSchema({ all: list(text) }, { defaults: { all: [] } });
  return readDocument(schema, { all: json }).all;
}

export function parseRemovalOutcome(json: unknown): RemovalOutcome {
  const schema = objectSchema<{ readonly outcome: RemovalOutcome }>(
    { outcome: choice("absent", "modified", "unrelated") },
    { defaults: { outcome: "modified" } },
  );
  return readDocument(schema, { outcome: json }).outcome;
}

export const moveProgressSchema = objectSchema(
  {
    /** The total size of the files. */
    bytes: count,
    /** The number of the current pass, starting at 1. It is 0 before the first pass. */
    pass: count,
    /** The total size of the files that the current pass has to compare or send. */
    passBytes: count,
    /** How much of `passBytes` has been processed so far. */
    passDoneBytes: count,
    /**
     * The duration of the last incremental pass, or 0 if there has been no such pass. It serves as an estimate for the
     * duration of the final pass.
     */
    deltaMs: count,
    /**
     * The duration of the longest pass over all files, or 0. The final pass takes about as long if the task changes every
     * file while it stops, because both nodes read a changed file in full.
     */
    fullPassMs: count,
  },
  { defaults: initialMoveProgress },
);

export function parseMoveProgress(json: unknown): MoveProgress {
  return readDocument(moveProgressSchema, json);
}
