import { SkeinError } from "../../base/error.ts";
import type { Answer, Call, ClusterRoute } from "./call.ts";
import { convertLog, logFormatOf, logHeaders } from "./convert-log.ts";
import { laxFlag } from "./http/query.ts";
import { encodeRecord, parseResume, type RecordStreamInfo, recordsHeader } from "./logs/record-stream.ts";
import type { LogRecord, LogsRequest, ManagerPort } from "./port.ts";
import { findService, findTask } from "./rows.ts";

export function logRoutes(): readonly ClusterRoute[] {
  return [
    { method: "GET", path: "/services/:id/logs", streams: true, handle: serviceLogs },
    { method: "GET", path: "/tasks/:id/logs", streams: true, handle: taskLogs },
  ];
}

async function serviceLogs(manager: ManagerPort, call: Call): Promise<Answer> {
  const wanted = selection(call.query);
  const service = findService(manager.view(), call.params["id"] ?? "");
  const isTerminal = service.spec.TaskTemplate.ContainerSpec.TTY === true;
  return stream(manager, call, { request: { ...wanted, target: { kind: "service", id: service.id } }, isTerminal });
}

async function taskLogs(manager: ManagerPort, call: Call): Promise<Answer> {
  const wanted = selection(call.query);
  const task = findTask(manager.view(), call.params["id"] ?? "");
  const isTerminal = task.spec.ContainerSpec.TTY === true;
  return stream(manager, call, { request: { ...wanted, target: { kind: "task", id: task.id } }, isTerminal });
}

/** Responds with records to a manager that can resume the stream, and otherwise in Docker's format. */
function stream(manager: ManagerPort, call: Call, logs: { request: LogsRequest; isTerminal: boolean }): Answer {
  const { request, isTerminal } = logs;
  if (request.follow && call.headers[recordsHeader] !== undefined) {
    const resume = parseResume(call, manager.now());
    const info: RecordStreamInfo = { id: request.target.id, isTerminal, startedAt: resume.startedAt };
    const headers = { "content-type": "application/x-ndjson", [recordsHeader]: JSON.stringify(info) };
    return {
      status: 200,
      headers,
      body: encoded(() => manager.logs({ ...request, resume }, call.signal), encodeRecord),
    };
  }
  const format = logFormatOf(call, isTerminal);
  const body = encoded(
    () => manager.logs(request, call.signal),
    (record) => convertLog(record, format),
  );
  return { status: 200, headers: logHeaders(call, format), body };
}

async function* encoded(
  read: () => AsyncIterable<LogRecord>,
  encode: (record: LogRecord) => Uint8Array,
): AsyncGenerator<Uint8Array> {
  for await (const record of read()) {
    const bytes = encode(record);
    if (bytes.length > 0) yield bytes;
  }
}

function selection(query: URLSearchParams): Omit<LogsRequest, "target"> {
  const stdout = laxFlag(query, "stdout");
  const stderr = laxFlag(query, "stderr");
  if (!stdout && !stderr) throw refuse("Bad parameters: you must choose at least one stream");
  const tail = query.get("tail") ?? "";
  if (!/^(?:|all|\d+)$/.test(tail)) throw refuse('tail value must be a positive integer or "all"');
  const since = query.get("since") ?? "";
  if (!/^(?:|\d+(?:\.\d{1,9})?)$/.test(since)) throw refuse(`invalid value for "since": ${since}`);
  const isNone = /^0*(?:\.0*)?$/.test(since);
  return {
    follow: laxFlag(query, "follow"),
    stdout,
    stderr,
    tail: tail === "" ? "all" : tail,
    since: isNone ? "" : since,
  };
}

function refuse(reason: string): SkeinError {
  return new SkeinError("BAD_REQUEST", { reason });
}
