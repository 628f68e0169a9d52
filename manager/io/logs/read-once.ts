import { getNodeName } from "../../../model/node/description.ts";
import { parseSince, parseTimestampNanos, type TimestampedLogLine } from "../../../model/shared/log-position.ts";
import type { LogsRequest, LogTask } from "../../api/backend.ts";
import { getTargetTasks, hasLog, type LogReader, type LogStreamOutcome, type RelayPort } from "./log-source.ts";
import { LogMerger, type MergeInput } from "./merge.ts";

/** Docker's message. */
const incompleteLogWarning =
  "warning: incomplete log stream. some logs could not be retrieved for the following reasons";

/** The engine may write stdout and stderr lines slightly out of timestamp order. */
const reorderMarginNanos = 1_000_000_000n;

/** Reads the logs without `follow`. As in Swarm, all problems are reported together at the end, as an error. */
export function readLogsOnce(reader: LogReader, request: LogsRequest, port: RelayPort): void {
  const current = getTargetTasks(port.view(), request).filter(hasLog);
  const currentIds = new Set(current.map(({ id }) => id));
  const tasks = [...current, ...(request.archived ?? []).filter(({ id }) => !currentIds.has(id))];
  const problems = new Set<string>();
  const finish = (): void => {
    if (problems.size > 0)
      reader.records.push({ kind: "error", message: `${incompleteLogWarning}: ${[...problems].join(", ")}` });
    reader.close();
  };
  // Apply `until` on the leader, because the log request to a worker has no such field.
  const until = request.until === undefined ? undefined : parseSince(request.until);
  const open = (task: LogTask, input: MergeInput): (() => void) => {
    const onEnd = (end: LogStreamOutcome): void => {
      if (end.kind !== "complete") problems.add(end.message);
      input.end();
    };
    const onLine = (line: TimestampedLogLine): void => {
      const excessNanos = until === undefined ? 0n : parseTimestampNanos(line.timestamp) - until;
      if (excessNanos <= 0n) input.push(line);
      else if (excessNanos > reorderMarginNanos && source !== undefined) {
        reader.cancel(source);
        onEnd({ kind: "complete" });
      }
    };
    const source = reader.open(task, request, { onLine, onEnd, isFull: input.isFull });
    if (source === undefined)
      onEnd({ kind: "disconnected", message: `node ${getNodeName(port.view(), task.nodeId)} is not available` });
    return () => source?.resume();
  };
  const emit = (task: LogTask, line: TimestampedLogLine): void => reader.pushLine(task, line);
  if (request.isMerged === true || tasks.length === 0) {
    new LogMerger(tasks, { open, emit, onEnd: finish }).advance();
    return;
  }
  let openCount = tasks.length;
  const end = (): void => {
    openCount -= 1;
    if (openCount === 0) finish();
  };
  for (const task of tasks) open(task, { push: (line) => emit(task, line), isFull: () => false, end });
}
