import { type ReactNode, useEffect, useState } from "react";
import { Link } from "wouter";
import { getErrorMessage } from "../../../../../base/error.ts";
import { failureLogLines } from "../../../../../model/shared/failure-log.ts";
import { ApiResponseError } from "../../data/api.ts";
import { type LogLine, readLogs } from "../../data/log-stream.ts";
import { useFetch } from "../../data/use-fetch.ts";
import "./log-tail.css";

interface LogTailResult {
  readonly lines: readonly LogLine[];
  readonly error?: string;
  readonly isRemoved?: boolean;
}

/** Shows a failed task's last log lines and health check output. They are fetched with the user's own permissions. */
export function LogTail({ task }: { readonly task: string }): ReactNode {
  return (
    <>
      <LastLines task={task} />
      <HealthOutput task={task} />
    </>
  );
}

export function HealthOutput({ task }: { readonly task: string }): ReactNode {
  const { data, error, isNotFound } = useFetch(`/skein/v1/tasks/${task}/health`);
  if (error !== "" && isNotFound !== true)
    return <p className="soft">Failed to read the health check output: {error}</p>;
  if (!data?.Output) return undefined;
  return (
    <figure className="log-tail">
      <figcaption className="soft">Output of the failed health check</figcaption>
      <pre>{data.Output}</pre>
    </figure>
  );
}

function LastLines({ task }: { readonly task: string }): ReactNode {
  const [tail, setTail] = useState<LogTailResult>();
  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    void readTail(task, signal).then((result) => signal.aborted || setTail(result));
    return () => controller.abort();
  }, [task]);
  if (tail === undefined) return <p className="soft">Loading the log…</p>;
  if (tail.error !== undefined) return <p className="soft">{tail.error}</p>;
  if (tail.lines.length === 0) return <p className="soft">The failed task did not write any log lines.</p>;
  return (
    <figure className="log-tail">
      <figcaption className="soft">
        Last log lines of the failed task
        {tail.isRemoved !== true && <Link href={`/tasks/${task}/logs`}>View the full log</Link>}
      </figcaption>
      <pre>{tail.lines.map(({ text }) => text).join("\n")}</pre>
    </figure>
  );
}

async function readTail(task: string, signal: AbortSignal, isRemoved = false): Promise<LogTailResult> {
  let lines: readonly LogLine[] = [];
  try {
    const query = {
      path: `/tasks/${task}`,
      stream: "all",
      follow: false,
      tail: failureLogLines,
      includesRemoved: isRemoved,
    };
    for await (const batch of readLogs(query, signal)) lines = [...lines, ...batch];
    return { lines, isRemoved };
  } catch (error) {
    const isMissing = error instanceof ApiResponseError && error.status === 404;
    if (isMissing && !isRemoved) return readTail(task, signal, true);
    if (isRemoved && error instanceof ApiResponseError)
      return { lines, error: "The log is no longer available, because the task was removed from the task history." };
    return { lines, error: `Failed to read the log: ${getErrorMessage(error)}` };
  }
}
