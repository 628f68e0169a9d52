import { asId, type TaskId } from "../../../base/id.ts";
import type { LogPosition, StreamPosition } from "../../../base/log-position.ts";
import { count, flag, list, objectSchema, readDocument, text } from "../../../model/parse/schema.ts";
import type { LogRecord, LogResume } from "../backend.ts";
import type { Call } from "../call.ts";
import { readJson } from "../http/body.ts";

/*
 * The resumable protocol for `logs --follow`. The manager that serves the client uses this protocol to read logs from
 * the leader, and selects it with a request header. The request carries the client's position in each log, and the
 * response has one JSON record per line.
 */

export const recordsHeader = "skein-log-records";

/** The value of `recordsHeader` in the response. */
export interface RecordStreamInfo {
  /** The full ID of the service or task. A name is not used, because it could later refer to a different service. */
  readonly id: string;
  readonly isTerminal: boolean;
  readonly startedAt: number;
}

interface ResumeBody {
  readonly startedAt: number;
  readonly isReconnect: boolean;
  readonly finished: readonly string[];
  readonly positions: readonly (LogPosition & { readonly taskId: string })[];
}

const maxTasks = 1_000_000;
const streamPosition = objectSchema<StreamPosition>(
  { timestamp: text, bytes: count },
  { defaults: { timestamp: "", bytes: 0 } },
);
const position = objectSchema<ResumeBody["positions"][number]>(
  { taskId: text, first: text, stdout: streamPosition, stderr: streamPosition },
  { defaults: { taskId: "", first: "" } },
);
const resumeBody = objectSchema<ResumeBody>(
  { startedAt: count, isReconnect: flag, finished: list(text, maxTasks), positions: list(position, maxTasks) },
  { defaults: { startedAt: 0, isReconnect: false, finished: [], positions: [] } },
);

/** Converts the call to a request for log records. `resume` is undefined for the first request. */
export function toRecordRequest(call: Call, resume?: LogResume): Call {
  const headers = { ...call.headers, [recordsHeader]: "1", "content-type": "application/json" };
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

export function encodeRecord(record: LogRecord): Uint8Array {
  const json = record.kind === "line" ? { ...record, text: Buffer.from(record.text).toString("base64") } : record;
  return Buffer.from(`${JSON.stringify(json)}\n`);
}

/** Decodes a chunk that contains only whole lines. */
export function decodeRecords(lines: Uint8Array): readonly LogRecord[] {
  return Buffer.from(lines)
    .toString("utf8")
    .split("\n")
    .slice(0, -1)
    .map((line) => {
      const record = JSON.parse(line) as LogRecord; // The cast is safe because another manager wrote the line.
      return record.kind === "line" ? { ...record, text: Buffer.from(String(record.text), "base64") } : record;
    });
}
