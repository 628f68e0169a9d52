import { Play } from "lucide-react";
import type { ReactNode } from "react";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { JobRun } from "../../../../../model/api/responses.ts";
import { callApi } from "../../data/api.ts";
import { type FetchState, useFetch } from "../../data/use-fetch.ts";
import { Action } from "../action.tsx";
import { Badge, LoadingOrError, RelativeTime, type Tone } from "../common.tsx";
import { formatDateTime, formatTimeSpan } from "../format.ts";
import { Table } from "../table.tsx";

const tones: Readonly<Record<string, Tone>> = { complete: "good", running: "busy", failed: "bad" };
const columns = { Scheduled: "15rem", Outcome: "8rem", Duration: "6rem", Error: "1fr" };

interface RunsProps {
  readonly id: string;
  readonly version: unknown;
}

/** Fetches a job's runs, newest first. */
function useRuns({ id, version }: RunsProps): FetchState<readonly JobRun[]> {
  const { data, error } = useFetch<readonly JobRun[]>(`/skein/v1/services/${id}/runs`, version);
  return { data: data?.toSorted((left, right) => Date.parse(right.Due) - Date.parse(left.Due)), error };
}

/** Lists the recent runs of a scheduled job. */
export function Runs(props: RunsProps): ReactNode {
  const { data, error } = useRuns(props);
  if (data === undefined) return <LoadingOrError error={error} />;
  return <Table columns={columns} rows={data} renderRow={renderRun} empty="This job has not run yet." />;
}

function renderRun({ Due, Outcome, StartedAt, EndedAt, Err }: JobRun): ReactNode {
  return (
    <tr key={Due}>
      <th scope="row">
        <time dateTime={Due}>{formatDateTime(Due)}</time>
      </th>
      <td>
        <Badge tone={tones[Outcome] ?? "off"}>{Outcome}</Badge>
      </td>
      <td className="soft">{StartedAt && EndedAt && formatTimeSpan(Date.parse(EndedAt) - Date.parse(StartedAt))}</td>
      <td className="failure">{Err}</td>
    </tr>
  );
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
        {runs.map(({ Due, Outcome }) => (
          <i key={Due} className={tones[Outcome] ?? "off"} title={`${formatDateTime(Due)}: ${Outcome}`} />
        ))}
      </span>
      <span>
        {last.Outcome}, <RelativeTime at={Date.parse(last.Due)} /> ago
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
