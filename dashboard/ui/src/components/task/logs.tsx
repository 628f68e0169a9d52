import { memo, type ReactNode, useEffect, useMemo, useRef, useState } from "react";
import { ApiResponseError } from "../../data/api.ts";
import { followStream } from "../../data/follow.ts";
import { useCluster } from "../../data/live.ts";
import { followLogs, type LogLine } from "../../data/log-stream.ts";

/** The maximum number of lines kept in memory. */
const maxLines = 5_000;
const bottomThresholdPixels = 40;
const timeFormat = new Intl.DateTimeFormat(undefined, { timeStyle: "medium", hourCycle: "h23" });

/** Streams the merged logs of a service's tasks, or the logs of one task. */
export function Logs({ path }: { readonly path: string }): ReactNode {
  const { tables } = useCluster();
  const [lines, setLines] = useState<readonly LogLine[]>([]);
  const [problem, setProblem] = useState("");
  const [filterText, setFilterText] = useState("");
  const [isFollowing, setFollowing] = useState(true);
  const [hues] = useState(() => new Map<string, number>());
  const logRef = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const controller = new AbortController();
    setLines([]);
    setProblem("");
    // The latest timestamp of each task. It is used to skip duplicates, because a reopened stream repeats lines that
    // are already shown.
    const latestTimestamps = new Map<string, string>();
    const read = async (signal: AbortSignal): Promise<void> => {
      const previousTimestamps = new Map(latestTimestamps);
      /** The unresolved warnings from managers, keyed by node. Errors belong to no node, and use an empty key. */
      const problems = new Map<string, string>();
      for await (const part of followLogs(path, signal)) {
        const newLines = part.filter(
          ({ task, at, isWarning }) => !isWarning && at > (previousTimestamps.get(task) ?? ""),
        );
        for (const { task, at } of newLines)
          if (at >= (latestTimestamps.get(task) ?? "")) latestTimestamps.set(task, at);
        // Warnings and errors appear above the log, where they do not scroll out of sight.
        for (const line of part) trackProblem(problems, line);
        setProblem([...problems.values()].join(". "));
        if (newLines.length > 0) setLines((before) => [...before, ...newLines].sort(compareByTime).slice(-maxLines));
      }
    };
    void followStream(
      read,
      (error) => error instanceof ApiResponseError && setProblem(error.message),
      controller.signal,
    );
    return () => controller.abort();
  }, [path]);
  const visibleLines = useMemo(() => {
    const text = filterText.toLowerCase();
    return text === "" ? lines : lines.filter((line) => line.text.toLowerCase().includes(text));
  }, [lines, filterText]);
  // biome-ignore lint/correctness/useExhaustiveDependencies: Each new line scrolls the log, but not the page.
  useEffect(() => {
    if (isFollowing) logRef.current?.scrollTo(0, logRef.current.scrollHeight);
  }, [visibleLines, isFollowing]);
  const scrolledTo = useRef(0);
  // Stop auto-scrolling when the user scrolls up. Dropping or filtering lines also decreases the scroll position, but
  // leaves the view at the end of the log. Auto-scrolling continues in that case.
  const handleScroll = ({ scrollTop, scrollHeight, clientHeight }: HTMLElement): void => {
    if (scrollTop < scrolledTo.current && scrollHeight - scrollTop - clientHeight > bottomThresholdPixels)
      setFollowing(false);
    scrolledTo.current = scrollTop;
  };
  const getTaskLabel = (id: string): string => {
    const task = tables.task.get(id);
    return task === undefined ? id.slice(0, 6) : `${task.slot || tables.node.get(task.node ?? "")?.name}`;
  };
  const hasHostnames = visibleLines.some(({ task }) => tables.task.get(task)?.slot === 0);
  return (
    <section className="logs">
      <div className="tools">
        <input
          type="search"
          placeholder="Filter logs"
          aria-label="Filter logs"
          value={filterText}
          onChange={(event) => setFilterText(event.target.value)}
        />
        <label>
          <input type="checkbox" checked={isFollowing} onChange={(event) => setFollowing(event.target.checked)} />{" "}
          Follow
        </label>
        <span className="soft">{visibleLines.length} lines</span>
      </div>
      {problem !== "" && (
        <p className="error" role="alert">
          {problem}
        </p>
      )}
      <div
        ref={logRef}
        className={hasHostnames ? "lines of-nodes" : "lines"}
        role="log"
        aria-label="Log lines"
        // biome-ignore lint/a11y/noNoninteractiveTabindex: The log must be scrollable with the keyboard.
        tabIndex={0}
        onScroll={({ currentTarget }) => handleScroll(currentTarget)}
      >
        {visibleLines.map((line) => (
          <Line key={line.key} line={line} name={getTaskLabel(line.task)} hue={getTaskHue(hues, line.task)} />
        ))}
      </div>
    </section>
  );
}

interface LineProps {
  readonly line: LogLine;
  readonly name: string;
  readonly hue: number;
}

const Line = memo(function Line({ line, name, hue }: LineProps): ReactNode {
  const at = new Date(line.at);
  return (
    <div className={line.stream}>
      <time dateTime={line.at} title={at.toDateString()}>
        {at.getTime() > 0 && timeFormat.format(at)}
      </time>
      <b style={{ color: `light-dark(hsl(${hue} 70% 27%), hsl(${hue} 60% 70%))` }} title={name}>
        {name}
      </b>
      <span>{line.text}</span>
    </div>
  );
});

function trackProblem(problems: Map<string, string>, { node, at, text, isWarning, isResumed }: LogLine): void {
  if (isResumed) problems.delete(node);
  else if (isWarning || at === "") problems.set(node, text.replace(/^skein: warning: /, ""));
}

function compareByTime(left: LogLine, right: LogLine): number {
  return Number(left.at > right.at) - Number(left.at < right.at);
}

/**
 * Offsets each new task's hue by the golden angle (137.5°). This gives clearly different colors when there are only a
 * few tasks.
 */
function getTaskHue(hues: Map<string, number>, task: string): number {
  const hue = hues.get(task) ?? (210 + hues.size * 137.5) % 360;
  hues.set(task, hue);
  return hue;
}
