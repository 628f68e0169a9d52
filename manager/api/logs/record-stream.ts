import { count, flag, list, objectSchema, readDocument, text } from "../../../model/parse/schema.ts";
import { asId, type TaskId } from "../../../model/shared/id.ts";
import type { StreamPosition } from "../../../model/shared/log-position.ts";
import type { LogRecord, LogResume } from "../backend.ts";
import type { Call } from "../call.ts";
import { readJson } from "../http/body.ts";

/*
 * The resumable protocol for `logs --follow`. The manager that serves the client uses this protocol to read logs from
 * the leader, and selects it with a request header. The request carries the client's position in each log, and the
 * response has one JSON record per line.
 */

export const recordsHeader = "skein-log-records";
/** With this value of `recordsHeader`, the request also accepts `LineGroup` records. */
const groupedLines = "grouped";

type LineRecord = Extract<LogRecord, { readonly kind: "line" }>;

/** Consecutive lines of one task. A record for each line would take several times as long to encode and decode. */
interface LineGroup extends Omit<LineRecord, "kind" | "stream" | "timestamp" | "text"> {
  readonly kind: "lines";
  readonly streams: readonly LineRecord["stream"][];
  readonly timestamps: readonly string[];
  readonly lengths: readonly number[];
  /** The text of all lines, in base64. */
  readonly text: string;
}

/** The value of `recordsHeader` in the response. */
export interface RecordStreamInfo {
  /** The full ID of the service or task. A name is not used, because it could later refer to a different service. */
  readonly id: string;
  readonly isTerminal: boolean;
  readonly startedAt: number;
}

const maxTasks = 1_000_000;
const streamPosition = objectSchema<StreamPosition>(
  { timestamp: text, bytes: count },
  { defaults: { timestamp: "", bytes: 0 } },
);
const position = objectSchema(
  { taskId: text, first: text, stdout: streamPosition, stderr: streamPosition },
  { defaults: { taskId: "", first: "" } },
);
const resumeBody = objectSchema(
  { startedAt: count, isReconnect: flag, finished: list(text, maxTasks), positions: list(position, maxTasks) },
  { defaults: { startedAt: 0, isReconnect: false, finished: [], positions: [] } },
);

/** Converts the call to a request for log records. `resume` is undefined for the first request. */
export function toRecordRequest(call: Call, resume?: LogResume): Call {
  const headers = { ...call.headers, [recordsHeader]: groupedLines, "content-type": "application/json" };
  const positions = [...(resume?.positions ?? [])].map(([taskId, known]) => ({ taskId, ...known }));
  const body = resume === undefined ? {} : { ...resume, finished: [...resume.finished], positions };
  return { ...call, headers, body: Buffer.from(JSON.stringify(body)) };
}

/**
 * Parses the resume state in a request for log records. For a client's first request, the start time is `now`. Throws
 * BAD_REQUEST.
 */
export function parseResume(call: Call, now: number): LogResume {
  const { startedAt, isReconnect, finished, positions } = readDocument(resumeBody, readJson(call));
  return {
    startedAt: isReconnect ? startedAt : Math.floor(now),
    isReconnect,
    finished: new Set(finished.map((id): TaskId => asId(id))),
    positions: new Map(positions.map(({ taskId, ...known }) => [asId<"task">(taskId), known])),
  };
}

export function encodeRecords(records: readonly LogRecord[], { headers }: Pick<Call, "headers">): Uint8Array {
  const acceptsGroups = headers[recordsHeader] === groupedLines;
  const encoded: object[] = [];
  let lines: LineRecord[] = [];
  const closeGroup = (): void => {
    if (lines[0] !== undefined) encoded.push(toLineGroup(lines[0], lines));
    lines = [];
  };
  for (const record of records) {
    if (record.kind !== "line" || record.taskId !== lines[0]?.taskId) closeGroup();
    if (record.kind !== "line") encoded.push(record);
    else if (acceptsGroups) lines.push(record);
    else encoded.push({ ...record, text: Buffer.from(record.text).toString("base64") });
  }
  closeGroup();
  return Buffer.from(encoded.map((record) => `${JSON.stringify(record)}\n`).join(""));
}

function toLineGroup({ nodeId, serviceId, taskId, name = "" }: LineRecord, lines: readonly LineRecord[]): LineGroup {
  return {
    kind: "lines",
    ...{ nodeId, serviceId, taskId, name },
    streams: lines.map(({ stream }) => stream),
    timestamps: lines.map(({ timestamp }) => timestamp),
    lengths: lines.map(({ text }) => text.length),
    text: Buffer.concat(lines.map(({ text }) => text)).toString("base64"),
  };
}

/** Decodes a chunk that contains only whole lines. */
export function decodeRecords(chunk: Uint8Array): readonly LogRecord[] {
  const records: LogRecord[] = [];
  for (const line of Buffer.from(chunk).toString("utf8").split("\n").slice(0, -1)) {
    const record = JSON.parse(line) as LogRecord | LineGroup; // The cast is safe because another manager wrote the line.
    if (record.kind === "lines") records.push(...splitLineGroup(record));
    else
      records.push(record.kind === "line" ? { ...record, text: Buffer.from(String(record.text), "base64") } : record);
  }
  return records;
}

function splitLineGroup({ nodeId, serviceId, taskId, name = "", ...group }: LineGroup): readonly LineRecord[] {
  const { buffer, byteOffset } = Buffer.from(group.text, "base64");
  let offset = byteOffset;
  return group.lengths.map((length, index) => {
    const [stream, timestamp] = [group.streams[index] ?? "stdout", group.timestamps[index] ?? ""];
    const text = new Uint8Array(buffer, offset, length);
    offset += length;
    return { kind: "line", nodeId, serviceId, taskId, stream, timestamp, text, name };
  });
}
