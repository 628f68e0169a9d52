import { useEffect, useState } from "react";
import { getErrorMessage } from "../../../../../base/error.ts";
import { ApiResponseError } from "../../data/api.ts";
import { followStream } from "../../data/follow.ts";
import { compareByTime, isManagerMessage, type LogLine, type LogQuery, readLogs } from "../../data/log-stream.ts";

/** The maximum number of lines kept in memory. */
const maxLines = 5_000;
/** The number of lines per task that are loaded if no time range is selected. */
const defaultTailLines = 500;

export type LogSelection = Omit<LogQuery, "follow" | "tail">;

interface LogState {
  readonly lines: readonly LogLine[];
  /** Whether older lines may exist that match the filters but were not loaded. */
  readonly isTruncated: boolean;
  /** Whether a search, or a log that is not followed, is still being read. */
  readonly isLoading: boolean;
  readonly problem: string;
}

const initialState: LogState = { lines: [], isTruncated: false, isLoading: false, problem: "" };

/** Loads the newest log lines that match the selection, and follows the log if the selection allows it. */
export function useLogLines(selection: LogSelection | undefined): LogState {
  const [state, setState] = useState(initialState);
  useEffect(() => {
    const controller = new AbortController();
    const update = (change: (before: LogState) => Partial<LogState>): void => {
      if (!controller.signal.aborted) setState((before) => ({ ...before, ...change(before) }));
    };
    setState({ ...initialState, isLoading: selection !== undefined });
    if (selection === undefined) return undefined;
    // The engine applies `tail` to the whole log and not to the time range, so `tail` cannot be used if there is an end
    // time.
    const tail = selection.until === undefined ? (selection.since === undefined ? defaultTailLines : maxLines) : "all";
    const read = createReader(update);
    const showError = (error: unknown): void => update(() => ({ problem: getErrorMessage(error) }));
    const { signal } = controller;
    const load = async (): Promise<void> => {
      // A followed stream does not mark the end of the existing lines, so a search reads those lines first.
      if (selection.search || !canFollow(selection))
        await read({ ...selection, follow: false, tail }, signal).catch(showError);
      update(() => ({ isLoading: false }));
      if (!canFollow(selection) || signal.aborted) return;
      await followStream(
        (closed) => read({ ...selection, follow: true, tail }, closed),
        (error) => error instanceof ApiResponseError && showError(error),
        signal,
      );
    };
    void load();
    return () => controller.abort();
  }, [selection]);
  return state;
}

export function canFollow({ until, includesRemoved }: LogSelection): boolean {
  return until === undefined && includesRemoved !== true;
}

/** Returns a function that reads the log into the state. It can be called again after the stream has ended. */
function createReader(
  update: (change: (before: LogState) => Partial<LogState>) => void,
): (query: LogQuery, signal: AbortSignal) => Promise<void> {
  // The latest timestamp of each task. It is used to skip duplicates, because a reopened stream repeats lines that are
  // already shown.
  const latestTimestamps = new Map<string, string>();
  const lineCounts = new Map<string, number>();
  return async (query, signal) => {
    const previousTimestamps = new Map(latestTimestamps);
    /** The unresolved warnings from managers, keyed by node. Errors belong to no node, and use an empty key. */
    const problems = new Map<string, string>();
    for await (const part of readLogs(query, signal)) {
      const newLines = part.filter(
        (line) => !isManagerMessage(line) && line.at > (previousTimestamps.get(line.task) ?? ""),
      );
      for (const { task, at } of newLines) {
        if (at >= (latestTimestamps.get(task) ?? "")) latestTimestamps.set(task, at);
        lineCounts.set(task, (lineCounts.get(task) ?? 0) + 1);
      }
      // Collect warnings and errors so that they can be shown above the log, where they cannot scroll out of view.
      for (const line of part) trackProblem(problems, line);
      const problem = [...problems.values()].join(". ");
      const hasFilledTail = [...lineCounts.values()].some((count) => query.tail !== "all" && count >= query.tail);
      update(({ lines, isTruncated }) => ({
        problem,
        isTruncated: isTruncated || hasFilledTail || lines.length + newLines.length > maxLines,
        lines: newLines.length === 0 ? lines : [...lines, ...newLines].sort(compareByTime).slice(-maxLines),
      }));
    }
  };
}

function trackProblem(problems: Map<string, string>, line: LogLine): void {
  if (line.isResumed) problems.delete(line.node);
  else if (isManagerMessage(line))
    problems.set(
      line.task === "" && line.isWarning ? line.text : line.node,
      line.text.replace(/^skein: warning: /, ""),
    );
}
