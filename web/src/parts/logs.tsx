import { type ReactNode, useEffect, useMemo, useRef, useState } from "react";
import { Refusal } from "../data/api.ts";
import { follow } from "../data/follow.ts";
import { useCluster } from "../data/live.ts";
import { followLogs, type LogLine } from "../data/log-stream.ts";

/** The newest lines that are kept. Whoever needs more reads a file. */
const linesMax = 5_000;

/** The merged output of a service's tasks, or of one task, as it comes. */
export function Logs({ path }: { readonly path: string }): ReactNode {
  const { tables } = useCluster();
  const [lines, setLines] = useState<readonly LogLine[]>([]);
  const [problem, setProblem] = useState("");
  const [wanted, setWanted] = useState("");
  const [isFollowing, setFollowing] = useState(true);
  const place = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const gone = new AbortController();
    setLines([]);
    setProblem("");
    // A stream that is opened again begins with lines that are there already.
    const latest = new Map<string, string>();
    const read = async (signal: AbortSignal): Promise<void> => {
      const known = new Map(latest);
      for await (const part of followLogs(path, signal)) {
        const more = part.filter(({ task, at }) => !known.has(task) || at > (known.get(task) ?? ""));
        for (const { task, at } of more) if (at >= (latest.get(task) ?? "")) latest.set(task, at);
        setProblem("");
        if (more.length > 0) setLines((before) => [...before, ...more].sort(byTime).slice(-linesMax));
      }
    };
    void follow(read, (error) => setProblem(error instanceof Refusal ? error.message : ""), gone.signal);
    return () => gone.abort();
  }, [path]);
  const shown = useMemo(() => {
    const text = wanted.toLowerCase();
    return text === "" ? lines : lines.filter((line) => line.text.toLowerCase().includes(text));
  }, [lines, wanted]);
  // biome-ignore lint/correctness/useExhaustiveDependencies: Every new line scrolls down, and the page around them stays.
  useEffect(() => {
    if (isFollowing) place.current?.scrollTo(0, place.current.scrollHeight);
  }, [shown, isFollowing]);
  const nameOf = (id: string): string => {
    const task = tables.task.get(id);
    return task === undefined ? id.slice(0, 6) : `${task.slot || tables.node.get(task.node ?? "")?.name}`;
  };
  return (
    <section className="logs">
      <div className="tools">
        <input
          type="search"
          placeholder="Find in these lines"
          aria-label="Find in these lines"
          value={wanted}
          onChange={(event) => setWanted(event.target.value)}
        />
        <label>
          <input type="checkbox" checked={isFollowing} onChange={(event) => setFollowing(event.target.checked)} />{" "}
          follow
        </label>
        <span className="soft">{shown.length} lines</span>
      </div>
      {problem !== "" && (
        <p className="error" role="alert">
          {problem}
        </p>
      )}
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: Whoever has no mouse scrolls with the keys. */}
      <div ref={place} className="lines" role="log" aria-label="Log lines" tabIndex={0}>
        {shown.map((line) => (
          <div key={line.key} className={line.stream}>
            <time dateTime={line.at}>{line.at.slice(11, 19)}</time>
            <b style={{ color: colorOf(line.task) }}>{nameOf(line.task)}</b>
            <span>{line.text}</span>
          </div>
        ))}
      </div>
    </section>
  );
}

function byTime(left: LogLine, right: LogLine): number {
  return Number(left.at > right.at) - Number(left.at < right.at);
}

/** A task's lines have one colour, that no other task near it is likely to have. */
function colorOf(id: string): string {
  let hash = 0;
  for (const letter of id) hash = ((hash + letter.charCodeAt(0)) * 137) % 360;
  return `light-dark(hsl(${hash} 70% 27%), hsl(${hash} 60% 70%))`;
}
