import type { Clock } from "../../../base/clock.ts";
import { countStreamedBytes } from "../../../base/io/streamed-bytes.ts";
import { wait } from "../../../base/io/wait.ts";
import { getField } from "../../../base/json.ts";
import { type ErrorCode, SkeinError } from "../../../model/shared/error.ts";
import { asId, type TaskId } from "../../../model/shared/id.ts";
import { advancePosition, type LogPosition } from "../../../model/shared/log-position.ts";
import type { LogOrigin, LogRecord } from "../backend.ts";
import { type ApiResponse, type Call, readBody } from "../call.ts";
import { convertLog, getLogFormat, getLogHeaders, type LogFormat } from "../convert/log.ts";
import { parseLenientBoolean } from "../http/query.ts";
import { chunkByLines } from "../http/streams.ts";
import type { LocalContext, LocalRoute } from "../local-route.ts";
import { decodeRecords, type RecordStreamInfo, recordsHeader, toRecordRequest } from "./record-stream.ts";

/**
 * The leader sends a heartbeat every second. A network partition does not close the connection, so missing heartbeats
 * are the only way to detect a partition.
 */
const heartbeatTimeoutMs = 8_000;
const reconnectDelayMs = 500;
/** Errors that mean that this node is no longer a manager. */
const permanentErrors: readonly ErrorCode[] = ["NOT_MANAGER", "WORKER_ONLY", "NOT_IN_SWARM"];

export function localLogRoutes(clock: Clock): readonly LocalRoute[] {
  return ["/services", "/tasks"].map((collection) => createFollowRoute(collection, clock));
}

/**
 * Serves `logs --follow` on the manager that the client is connected to, so that the stream survives a leader change.
 */
export function createFollowRoute(collection: string, clock: Clock): LocalRoute {
  return {
    method: "GET",
    path: `${collection}/:id/logs`,
    role: "view",
    handle: async (context, call) => {
      if (!parseLenientBoolean(call.query, "follow")) return context.cluster(call);
      const connection = await connect(context, toRecordRequest(call));
      const header = connection.response.headers[recordsHeader];
      if (header === undefined) return connection.response; // Only an error response lacks the header.
      const info = JSON.parse(header) as RecordStreamInfo; // The cast is safe because another manager wrote the header.
      const format = getLogFormat(call, info.isTerminal);
      const stream = new ResumableLogStream({ context, call, clock, collection, info, format });
      return { status: 200, headers: getLogHeaders(call, format), body: stream.read(connection) };
    },
  };
}

interface Connection {
  readonly response: ApiResponse;
  readonly close: () => void;
}

async function connect(context: LocalContext, call: Call): Promise<Connection> {
  const closed = new AbortController();
  const response = await context.cluster({ ...call, signal: AbortSignal.any([call.signal, closed.signal]) });
  return { response, close: () => closed.abort() };
}

/**
 * Yields the log records of a connection in batches. Ends when the connection closes or fails, or when heartbeats stop.
 */
async function* readRecords({ response: { body }, close }: Connection): AsyncGenerator<readonly LogRecord[]> {
  if (body instanceof Uint8Array) return;
  let timer = setTimeout(close, heartbeatTimeoutMs);
  try {
    for await (const lines of chunkByLines(body)) {
      // Pause the heartbeat timeout while waiting for a slow client.
      clearTimeout(timer);
      countStreamedBytes(4 * lines.length); // The records are copied about four times on their way to the client.
      yield decodeRecords(lines);
      timer = setTimeout(close, heartbeatTimeoutMs);
    }
  } catch {
    // Ignore the error. Regardless of why the connection ended, the caller sends a warning to the client and
    // reconnects.
  } finally {
    clearTimeout(timer);
    close();
  }
}

interface ResumableLogStreamOptions {
  readonly context: LocalContext;
  readonly call: Call;
  readonly clock: Clock;
  /** The path before the ID, such as "/services". */
  readonly collection: string;
  readonly info: RecordStreamInfo;
  readonly format: LogFormat;
}

/**
 * One client's log stream. Stores the client's position in each task's log, and resumes from those positions after a
 * leader change.
 */
class ResumableLogStream {
  readonly #options: ResumableLogStreamOptions;
  readonly #positions = new Map<TaskId, LogPosition>();
  readonly #finishedTaskIds = new Set<TaskId>();
  /**
   * The node, service and task IDs of the last log line. Warnings are sent with these IDs, because the docker CLI has
   * already cached their names. The CLI could not look up the names of other IDs while there is no leader.
   */
  #origin: LogOrigin | undefined;

  constructor(options: ResumableLogStreamOptions) {
    this.#options = options;
  }

  async *read(first: Connection): AsyncGenerator<Uint8Array> {
    const { call, info } = this.#options;
    for (let connection = first; ; ) {
      for await (const records of readRecords(connection)) yield* this.#render(records);
      if (call.signal.aborted || [...this.#finishedTaskIds].some((id) => id === info.id)) return;
      yield* this.#warn("lost the connection to the leader; logs will resume when a leader is available");
      const next = await this.#reconnect();
      if (typeof next === "string") {
        yield* this.#render([{ kind: "error", message: `failed to resume the log stream: ${next}` }]);
        return;
      }
      yield* this.#warn("reconnected to the leader; resuming logs", { isResumed: true });
      connection = next;
    }
  }

  /** Retries until a leader responds. Returns the reason if the stream cannot be resumed. */
  async #reconnect(): Promise<Connection | string> {
    const { context, call, collection, info } = this.#options;
    const path = `${collection}/${encodeURIComponent(info.id)}/logs`;
    const resume = {
      startedAt: info.startedAt,
      isReconnect: true,
      positions: this.#positions,
      finished: this.#finishedTaskIds,
    };
    const request = toRecordRequest({ ...call, path, url: `/v1.${call.minor}${path}?${call.query}` }, resume);
    for (;;) {
      await wait(reconnectDelayMs, call.signal);
      try {
        const connection = await connect(context, request);
        const { response } = connection;
        if (response.headers[recordsHeader] !== undefined) return connection;
        const message = getField(JSON.parse((await readBody(response)).toString("utf8")), "message");
        if (response.status < 500) return String(message);
      } catch (error) {
        if (error instanceof SkeinError && (error.http < 500 || permanentErrors.includes(error.code)))
          return error.clientText;
      }
    }
  }

  #warn(message: string, { isResumed = false } = {}): Generator<Uint8Array> {
    const { clock, format } = this.#options;
    // Skip the warning if no log line has been sent yet, because the warning would have no IDs. A client that requested
    // details rejects any line without valid node, service and task IDs.
    if (this.#origin === undefined && format.details) return this.#render([]);
    return this.#render([
      { kind: "warning", ...(this.#origin ?? emptyLogOrigin), at: clock.now(), message, isResumed },
    ]);
  }

  *#render(records: readonly LogRecord[]): Generator<Uint8Array> {
    for (const record of records) this.#trackPosition(record);
    const bytes = convertLog(records, this.#options.format);
    if (bytes.length > 0) yield bytes;
  }

  #trackPosition(record: LogRecord): void {
    if (record.kind === "line") {
      const { nodeId, serviceId, taskId } = record;
      if (this.#origin?.taskId !== taskId) this.#origin = { nodeId, serviceId, taskId };
      this.#positions.set(taskId, advancePosition(this.#positions.get(taskId), record));
    } else if (record.kind === "finished" || record.kind === "removed") {
      this.#positions.delete(record.taskId);
      if (record.kind === "finished") this.#finishedTaskIds.add(record.taskId);
      else this.#finishedTaskIds.delete(record.taskId);
    }
  }
}

export const emptyLogOrigin: LogOrigin = { nodeId: asId(""), serviceId: asId(""), taskId: asId("") };
