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

interface LogTailProps {
  readonly task: string;
  /** Whether the user has asked for this log. Only then is the log of a removed task shown, which cannot be masked. */
  readonly isRequested?: boolean;
}

/** Shows a failed task's last log lines and health check output, with its secrets masked. */
export function LogTail({ task, isRequested = false }: LogTailProps): ReactNode {
  return (
    <>
      <LastLines key={task} task={task} isRequested={isRequested} />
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

function LastLines({ task, isRequested }: Required<LogTailProps>): ReactNode {
  const [tail, setTail] = useState<LogTailResult | "unmasked">();
  const [allowsUnmasked, setAllowsUnmasked] = useState(isRequested);
  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    void readTail(task, allowsUnmasked, signal).then((result) => signal.aborted || setTail(result));
    return () => controller.abort();
  }, [task, allowsUnmasked]);
  if (tail === undefined) return <p className="soft">Loading the log…</p>;
  if (tail === "unmasked")
    return (
      <p className="soft">
        The failed task was removed from the task history, so its secrets cannot be masked.{" "}
        <button type="button" className="small" onClick={() => setAllowsUnmasked(true)}>
          Show log
        </button>
      </p>
    );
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

async function readTail(
  task: string,
  allowsUnmasked: boolean,
  signal: AbortSignal,
  isRemoved = false,
): Promise<LogTailResult | "unmasked"> {
  let lines: readonly LogLine[] = [];
  try {
    const query = {
      path: `/tasks/${task}`,
      stream: "all",
      follow: false,
      tail: failureLogLines,
      includesRemoved: isRemoved,
      masksSecrets: !isRemoved,
    };
    for await (const batch of readLogs(query, signal)) lines = [...lines, ...batch];
    return { lines, isRemoved };
  } catch (error) {
    const isMissing = error instanceof ApiResponseError && error.status === 404;
    if (isMissing && !isRemoved) return allowsUnmasked ? readTail(task, true, signal, true) : "unmasked";
    if (isRemoved && error instanceof ApiResponseError)
      return { lines, error: "The log is no longer available, because the task was removed from the task history." };
    return { lines, error: `Failed to read the log: ${getErrorMessage(error)}` };
  }
}
