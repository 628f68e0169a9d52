import type { View } from "../../../../model/cluster/view.ts";
import { stackLabel } from "../../../../model/labels/affinity.ts";
import type { ArchivedLog, ArchiveFilter } from "../../../../model/logs/archive.ts";
import { logSearchLimits } from "../../../../model/logs/search.ts";
import { badRequest, SkeinError } from "../../../../model/shared/error.ts";
import { asId, type TaskId } from "../../../../model/shared/id.ts";
import { parseSince, parseTimestampNanos } from "../../../../model/shared/log-position.ts";
import { isCommand } from "../../../../model/task/role.ts";
import type { LogRecord, LogsRequest, ManagerBackend } from "../../../api/backend.ts";
import type { ApiResponse, Call, ClusterRoute } from "../../../api/call.ts";
import { parseLenientBoolean } from "../../../api/http/query.ts";
import { emptyLogOrigin } from "../../../api/logs/follow.ts";
import { parseLogOptions, streamLogs } from "../../../api/routes/log.ts";
import { findService, findTask, listVisibleServices } from "../../../api/rows.ts";
import { type Archives, listArchives } from "./archives.ts";
import { parseSearch } from "./query.ts";

/*
 * These routes extend Docker's log routes.
 */

type Kind = ArchiveFilter["kind"];
const kinds = ["stack", "service", "task"] as const;
export const searchCollections = kinds.map((kind) => `/skein/v1/${kind}s`);

export function searchRoutes(): readonly ClusterRoute[] {
  return kinds.map((kind) => ({
    method: "GET",
    path: `/skein/v1/${kind}s/:id/logs`,
    role: "view",
    streams: true,
    handle: (manager, call) => getLogs(manager, call, kind),
  }));
}

async function getLogs(manager: ManagerBackend, call: Call, kind: Kind): Promise<ApiResponse> {
  const options = { ...parseLogOptions(call.query), ...parseSearch(call.query) };
  const includesRemoved = parseLenientBoolean(call.query, "all");
  if (includesRemoved && options.follow)
    throw badRequest('"all" cannot be combined with "follow": remove one of the two options');
  if (options.search !== undefined && Number(options.tail) > logSearchLimits.tailMax)
    throw badRequest(`with "grep", "tail" must be "all" or at most ${logSearchLimits.tailMax}`);
  const key = call.params["id"] ?? "";
  const archives = includesRemoved
    ? await listArchives(manager, call, { kind, key: getArchiveKey(manager.view(), kind, key) })
    : { logs: [], warnings: [] };
  const target = findTarget(manager.view(), call, { kind, key, archives });
  const logs = archives.logs.filter((log) => isRequested(log, { ...options, target }));
  const archived = logs.map(({ taskId: id, serviceId, nodeId, from }) => ({ id, serviceId, nodeId, from }));
  const warnings = [...archives.warnings, ...logs.flatMap((log) => describeTruncation(log, options.since))];
  const read: ManagerBackend["logs"] = (request, signal) =>
    annotate(manager, manager.logs(request, signal), { logs, warnings });
  return streamLogs({ logs: read, now: () => manager.now() }, call, {
    request: { ...options, target, archived, isMerged: true },
    // A stack can have services with and without a TTY, so every line gets a frame.
    isTerminal: false,
  });
}

/** Archives are found by the service's name, so that they include earlier services with that name. */
function getArchiveKey(view: View, kind: Kind, key: string): string {
  return kind === "service" ? (ignoreNotFound(() => findService(view, key))?.spec.Name ?? key) : key;
}

function findTarget(
  view: View,
  call: Call,
  { kind, key, archives }: ArchiveFilter & { readonly archives: Archives },
): LogsRequest["target"] {
  if (kind === "stack")
    return findStack(view, {
      stack: key,
      requested: (call.query.get("services") ?? "").split(",").filter((name) => name !== ""),
      archives,
    });
  const { logs } = archives;
  if (kind === "service") {
    const service = ignoreNotFound(() => findService(view, key));
    if (service === undefined && logs.length === 0) throw createNotFoundError(kind, key, archives);
    // The ID in an archive is not used, because it comes from a node and could name another stack's service.
    return { kind, id: service?.id ?? asId("") };
  }
  const task = ignoreNotFound(() => findTask(view, key));
  if (task === undefined && logs.length === 0) throw createNotFoundError(kind, key, archives);
  if (task === undefined && logs.length > 1)
    throw new SkeinError("AMBIGUOUS", { kind, name: key, matches: String(logs.length) });
  return { kind, id: task?.id ?? asId("") };
}

interface StackQuery {
  readonly stack: string;
  /** Service names, with or without the stack's prefix. */
  readonly requested: readonly string[];
  readonly archives: Archives;
}

/** The view and the archives contain only what the caller may see, so another user's stack is not found. */
function findStack(view: View, { stack, requested, archives }: StackQuery): LogsRequest["target"] {
  const services = listVisibleServices(view).filter(({ spec }) => spec.Labels[stackLabel] === stack);
  const names = new Set([...services.map(({ spec }) => spec.Name), ...archives.logs.map((log) => log.serviceName)]);
  if (names.size === 0 || stack === "") throw createNotFoundError("stack", stack, archives);
  const serviceNames = requested.map((name) => {
    const found = [`${stack}_${name}`, name].find((candidate) => names.has(candidate));
    if (found === undefined) throw createNotFoundError("service", `${stack}_${name}`, archives);
    return found;
  });
  return { kind: "stack", id: stack, ...(serviceNames.length > 0 && { serviceNames }) };
}

function isRequested(log: ArchivedLog, { target, since, until }: LogsRequest): boolean {
  if (target.kind === "task" && target.id !== "") return log.taskId === target.id;
  if (target.kind === "stack" && target.serviceNames?.includes(log.serviceName) === false) return false;
  const isTooNew = until !== undefined && parseTimestampNanos(log.from) > parseSince(until);
  return !isTooNew && parseTimestampNanos(log.to) >= parseSince(since);
}

function describeTruncation({ isTruncated, name, taskId, from }: ArchivedLog, since: string): readonly string[] {
  if (isTruncated !== true || parseSince(since) >= parseTimestampNanos(from)) return [];
  return [`only the end of the log of ${name}.${taskId} was saved: the lines before ${from} are missing`];
}

function createNotFoundError(kind: Kind, name: string, { warnings }: Archives): SkeinError {
  if (warnings.length === 0) return new SkeinError("NOT_FOUND", { kind, name });
  return new SkeinError("PRECONDITION", { reason: `found no logs of ${kind} ${name}, but ${warnings.join("; ")}` });
}

function ignoreNotFound<Row>(find: () => Row): Row | undefined {
  try {
    return find();
  } catch (error) {
    if (error instanceof SkeinError && error.code === "NOT_FOUND") return undefined;
    throw error;
  }
}

/** Sends the warnings first, and adds the task's name to each line, because clients cannot look up a removed task. */
async function* annotate(
  manager: ManagerBackend,
  batches: AsyncIterable<readonly LogRecord[]>,
  { logs, warnings }: Archives,
): AsyncGenerator<readonly LogRecord[]> {
  yield warnings.map((message) => ({ kind: "warning", ...emptyLogOrigin, at: manager.now(), message }));
  const names = new Map<TaskId, string>(logs.map(({ taskId, name }) => [taskId, name]));
  const getName = (id: TaskId): string => {
    const task = manager.view().task(id);
    const name = task === undefined ? "" : `${task.serviceName}.${isCommand(task) ? task.role.kind : task.slot}`;
    names.set(id, name);
    return name;
  };
  const addName = (record: LogRecord): LogRecord => {
    if (record.kind === "removed") names.delete(record.taskId);
    if (record.kind !== "line") return record;
    const { kind, nodeId, serviceId, taskId, stream, timestamp, text } = record;
    return { kind, nodeId, serviceId, taskId, stream, timestamp, text, name: names.get(taskId) ?? getName(taskId) };
  };
  for await (const records of batches) yield records.map(addName);
}
