import { Play } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { JobRun } from "../../../../../model/api/responses.ts";
import { callApi } from "../../data/api.ts";
import { getTasksVersion } from "../../data/derive.ts";
import { useClusterSelector } from "../../data/live.ts";
import { type FetchState, useFetch } from "../../data/use-fetch.ts";
import { Action } from "../action.tsx";
import { Badge, LoadingOrError, RelativeTime, type Tone } from "../common.tsx";
import { formatDateTime, formatTimeSpan } from "../format.ts";
import { Table } from "../table.tsx";

const tones: Readonly<Record<string, Tone>> = { complete: "good", running: "busy", retrying: "bad", failed: "bad" };
const columns = {
  Scheduled: "15rem",
  Outcome: "8rem",
  Duration: "6rem",
  "Exit code": "6rem",
  Reason: "1fr",
  Output: "7rem",
};

interface RunsProps {
  readonly id: string;
  readonly version: string | number;
}

/** Fetches a job's runs, newest first. */
function useRuns({ id, version }: RunsProps): FetchState<readonly JobRun[]> {
  // A retry changes only the job's tasks.
  const tasksVersion = useClusterSelector(({ tables }) =>
    getTasksVersion([...tables.task.values()].filter(({ service }) => service === id)),
  );
  const { data, error } = useFetch(`/skein/v1/services/${id}/runs`, `${version} ${tasksVersion}`);
  return { data: data?.toSorted((left, right) => Date.parse(right.Due) - Date.parse(left.Due)), error };
}

/** Lists the recent runs of a scheduled job. */
export function Runs(props: RunsProps): ReactNode {
  const { data, error } = useRuns(props);
  if (data === undefined) return <LoadingOrError error={error} />;
  return (
    <Table
      columns={columns}
      rows={data}
      renderRow={(run) => renderRun(props.id, run)}
      empty="This job has not run yet."
    />
  );
}

function getOutcome({ Outcome, Err }: JobRun): string {
  return Outcome === "running" && Err !== undefined ? "retrying" : Outcome;
}

function renderRun(serviceId: string, run: JobRun): ReactNode {
  const { Due, StartedAt, EndedAt, ExitCode, Err } = run;
  const outcome = getOutcome(run);
  return (
    <tr key={`${Due} ${run.JobIteration?.Index}`}>
      <th scope="row">
        <time dateTime={Due}>{formatDateTime(Due)}</time>
      </th>
      <td>
        <Badge tone={tones[outcome] ?? "off"}>{outcome}</Badge>
      </td>
      <td className="soft">{StartedAt && EndedAt && formatTimeSpan(Date.parse(EndedAt) - Date.parse(StartedAt))}</td>
      <td>{ExitCode}</td>
      <td className={tones[outcome] === "bad" ? "failure" : "soft"}>{Err}</td>
      <td>
        {StartedAt !== undefined && (
          <Link href={getOutputPath(serviceId, run)} aria-label={`View logs of the run at ${formatDateTime(Due)}`}>
            View logs
          </Link>
        )}
      </td>
    </tr>
  );
}

/** The service's log outlives the task history. Its time range has a margin, because the clocks of nodes differ. */
function getOutputPath(serviceId: string, { TaskID, StartedAt = "", EndedAt }: JobRun): string {
  if (TaskID !== undefined) return `/tasks/${TaskID}/logs`;
  const shift = (time: string, ms: number): string => new Date(Date.parse(time) + ms).toISOString();
  const range = { since: shift(StartedAt, -1_000), ...(EndedAt !== undefined && { until: shift(EndedAt, 1_000) }) };
  return `/services/${serviceId}/logs?${new URLSearchParams(range)}`;
}

/** Summarizes the recent runs in one line. */
export function RecentRuns(props: RunsProps): ReactNode {
  const { data, error } = useRuns(props);
  const runs = data?.slice(0, 10).reverse() ?? [];
  const last = runs.at(-1);
  if (last === undefined) return <span className="soft">{data === undefined ? error : "none yet"}</span>;
  return (
    <span className="count">
      <span className="pips" aria-hidden="true">
        {runs.map((run) => (
          <i
            key={run.Due}
            className={tones[getOutcome(run)] ?? "off"}
            title={`${formatDateTime(run.Due)}: ${getOutcome(run)}`}
          />
        ))}
      </span>
      <span>
        {getOutcome(last)}, <RelativeTime at={Date.parse(last.Due)} /> ago
      </span>
    </span>
  );
}

export function RunNow({ service: { id, name, stack } }: { readonly service: LiveService }): ReactNode {
  return (
    <Action
      label="Run now"
      icon={Play}
      stack={stack}
      description={`Runs ${name} immediately, replacing any run in progress.`}
      command={`skein service restart ${name}`}
      run={(signal) => callApi(`/skein/v1/services/${id}/restart`, { method: "POST", signal })}
    />
  );
}
