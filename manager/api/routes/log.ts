import { setImmediate } from "node:timers/promises";
import { getServingService } from "../../../model/release/hold.ts";
import { badRequest } from "../../../model/shared/error.ts";
import { createOutputRedactor } from "../../../model/task/redact-output.ts";
import type { Task } from "../../../model/task/task.ts";
import { getClusterView } from "../authz/cluster-view.ts";
import type { LogRecord, LogsRequest, ManagerBackend } from "../backend.ts";
import type { ApiResponse, Call, ClusterRoute } from "../call.ts";
import { convertLog, getLogFormat, getLogHeaders } from "../convert/log.ts";
import { parseLenientBoolean } from "../http/query.ts";
import { encodeRecords, parseResume, type RecordStreamInfo, recordsHeader } from "../logs/record-stream.ts";
import { findService, findTask } from "../rows.ts";

export function logRoutes(): readonly ClusterRoute[] {
  return [
    { method: "GET", path: "/services/:id/logs", role: "view", streams: true, handle: getServiceLogs },
    { method: "GET", path: "/tasks/:id/logs", role: "view", streams: true, handle: getTaskLogs },
  ];
}

async function getServiceLogs(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const options = parseLogOptions(call.query);
  const service = findService(manager.view(), call.params["id"] ?? "");
  const isTerminal = getServingService(service).spec.TaskTemplate.ContainerSpec.TTY === true;
  return streamLogs(manager, call, {
    request: { ...options, target: { kind: "service", id: service.id } },
    isTerminal,
  });
}

async function getTaskLogs(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const options = parseLogOptions(call.query);
  const task = findTask(manager.view(), call.params["id"] ?? "");
  const isTerminal = task.spec.ContainerSpec.TTY === true;
  const request = { ...options, target: { kind: "task", id: task.id } } as const;
  const source = parseLenientBoolean(call.query, "mask") ? withMaskedLogs(manager, task) : manager;
  return streamLogs(source, call, { request, isTerminal });
}

/** A deploy asks for masked lines, because its output goes into the log of a pipeline. */
function withMaskedLogs(manager: ManagerBackend, task: Task): Pick<ManagerBackend, "logs" | "now"> {
  const view = getClusterView(manager);
  const redact = createOutputRedactor(view, view.task(task.id) ?? task);
  return {
    now: () => manager.now(),
    async *logs(request, signal) {
      for await (const records of manager.logs(request, signal))
        yield records.map((record) =>
          record.kind === "line"
            ? { ...record, text: Buffer.from(redact(Buffer.from(record.text).toString())) }
            : record,
        );
    },
  };
}

/** Streams logs as resumable JSON records if another manager requested them, and otherwise in Docker's format. */
export function streamLogs(
  manager: Pick<ManagerBackend, "logs" | "now">,
  call: Call,
  logs: { request: LogsRequest; isTerminal: boolean },
): ApiResponse {
  const { request, isTerminal } = logs;
  if (request.follow && call.headers[recordsHeader] !== undefined) {
    const resume = parseResume(call, manager.now());
    const info: RecordStreamInfo = { id: request.target.id, isTerminal, startedAt: resume.startedAt };
    const headers = { "content-type": "application/x-ndjson", [recordsHeader]: JSON.stringify(info) };
    return {
      status: 200,
      headers,
      body: encodeBatches(
        () => manager.logs({ ...request, resume }, call.signal),
        (records) => encodeRecords(records, call),
      ),
    };
  }
  const format = getLogFormat(call, isTerminal);
  const body = encodeBatches(
    () => manager.logs(request, call.signal),
    (records) => convertLog(records, format),
  );
  return { status: 200, headers: getLogHeaders(call, format), body };
}

async function* encodeBatches(
  read: () => AsyncIterable<readonly LogRecord[]>,
  encode: (records: readonly LogRecord[]) => Uint8Array,
): AsyncGenerator<Uint8Array> {
  for await (const records of read()) {
    const bytes = encode(records);
    if (bytes.length > 0) yield bytes;
    // Otherwise a fast client would get the buffered lines of all tasks at once, which delays heartbeats.
    await setImmediate();
  }
}

export function parseLogOptions(query: URLSearchParams): Omit<LogsRequest, "target"> {
  const stdout = parseLenientBoolean(query, "stdout");
  const stderr = parseLenientBoolean(query, "stderr");
  if (!stdout && !stderr) throw badRequest("Bad parameters: you must choose at least one stream");
  const tail = parseTail(query);
  const follow = parseLenientBoolean(query, "follow");
  const until = parseLogTime(query, "until");
  if (follow && until !== "")
    throw badRequest('"until" cannot be combined with "follow": remove one of the two options');
  return {
    follow,
    stdout,
    stderr,
    tail,
    since: parseLogTime(query, "since"),
    ...(until !== "" && { until }),
  };
}

export function parseTail(query: URLSearchParams): string {
  const tail = query.get("tail") || "all";
  if (!/^(?:all|\d+)$/.test(tail)) throw badRequest('tail value must be a positive integer or "all"');
  return tail;
}

/**
 * Parses a time parameter. Returns "" if the parameter is missing or zero. Docker clients send zero to mean "no limit".
 */
export function parseLogTime(query: URLSearchParams, name: "since" | "until"): string {
  const time = query.get(name) ?? "";
  if (!/^(?:|\d+(?:\.\d{1,9})?)$/.test(time)) throw badRequest(`invalid value for "${name}": ${time}`);
  return /^0*(?:\.0*)?$/.test(time) ? "" : time;
}
