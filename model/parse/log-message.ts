import { type ArchivedLog, logArchiveLimits } from "../logs/archive.ts";
import { type DaemonLogReply, daemonLogLengthMax, daemonLogLinesMax } from "../logs/daemon-log.ts";
import { sanitizeText, sanitizeTimestamp } from "./node-message.ts";
import { boundedString, count, type Field, flag, list, objectSchema, readDocument, text } from "./schema.ts";

const name: Field<string> = { ...text, read: (value, path) => sanitizeText(text.read(value, path) ?? "") };
const timestamp: Field<string> = { ...text, read: (value, path) => sanitizeTimestamp(text.read(value, path) ?? "") };

const archivedLog = objectSchema<Omit<ArchivedLog, "taskId" | "serviceId"> & Record<"taskId" | "serviceId", string>>(
  {
    taskId: name,
    name,
    serviceId: name,
    serviceName: name,
    stack: name,
    previewId: name,
    from: timestamp,
    to: timestamp,
    isTruncated: flag,
  },
  { defaults: { taskId: "", name: "", serviceId: "", serviceName: "", stack: "", from: "", to: "" } },
);

export function parseArchivedLogs(json: unknown): readonly ArchivedLog[] {
  // The list also has the node's containers. The cast only marks two of the strings as IDs.
  return readDocument(list(archivedLog, 2 * logArchiveLimits.filesMax), json ?? []) as readonly ArchivedLog[];
}

export const daemonLogSchema = objectSchema(
  {
    /** JSON objects, oldest first. */
    lines: list(boundedString(daemonLogLengthMax), daemonLogLinesMax),
    cursor: count,
  },
  { defaults: { lines: [], cursor: 0 } },
);

export function parseDaemonLog(json: unknown): DaemonLogReply {
  return readDocument(daemonLogSchema, json);
}

/** The engine keeps 4,096 bytes of a health check's output. */
const healthOutput = objectSchema<{ readonly output: string }>(
  { output: boundedString(8_192) },
  { defaults: { output: "" } },
);

export function parseHealthOutput(json: unknown): string {
  return readDocument(healthOutput, json).output;
}
