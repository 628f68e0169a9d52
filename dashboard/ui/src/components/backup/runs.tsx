import { CircleCheck, CircleX, LoaderCircle, TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";
import { formatSeconds } from "../../../../../base/duration.ts";
import type { RunKind, RunState, RunSummary } from "../../../../../model/backup/api.ts";
import { toSentence } from "../../data/error-text.ts";
import { useService } from "../../data/lookup.ts";
import { sendChange, useRefreshingFetch } from "../../data/refresh.ts";
import type { FetchState } from "../../data/use-fetch.ts";
import { Action } from "../action.tsx";
import { Badge, type Tone } from "../common.tsx";
import { formatBytes } from "../format.ts";
import { Table } from "../table.tsx";
import { Banner, formatCommand, ServiceLinks, Timestamp, useIsRecent, VolumeLinks } from "../volume/shared.tsx";
import { backupsPath } from "./status.tsx";

const runKindLabels: Readonly<Record<RunKind, string>> = {
  backup: "Backup",
  restore: "Restore",
  recover: "Recovery",
  verify: "Verification",
  prune: "Cleanup",
};
const tones: Readonly<Record<RunState, Tone>> = { queued: "busy", running: "busy", complete: "good", failed: "bad" };

function isUnfinished({ State }: RunSummary): boolean {
  return State === "queued" || State === "running";
}

/** Polls the recent runs of one service, or of the whole cluster, newest first. */
export function useRuns(serviceId?: string): FetchState<readonly RunSummary[]> {
  const query = serviceId === undefined ? "" : (`?service=${serviceId}` as const);
  return useRefreshingFetch(`${backupsPath}/runs${query}`, {
    isActive: (runs) => runs.some(isUnfinished),
  });
}

/** Returns a string that changes whenever a run ends. */
export function getRunsVersion(runs: readonly RunSummary[] = []): string {
  return runs.reduce((latest, { EndedAt = "" }) => (EndedAt > latest ? EndedAt : latest), "");
}

export function RunTable({
  runs,
  empty,
}: {
  readonly runs: readonly RunSummary[];
  readonly empty: ReactNode;
}): ReactNode {
  const columns = {
    Run: "8.5rem",
    Service: "2fr",
    State: "7.5rem",
    Started: "7rem",
    Details: "4fr",
    Actions: "7.5rem",
  };
  return <Table columns={columns} rows={runs} renderRow={(run) => <RunRow key={run.ID} run={run} />} empty={empty} />;
}

function RunRow({ run }: { readonly run: RunSummary }): ReactNode {
  return (
    <tr>
      <th scope="row" title={run.ID}>
        {runKindLabels[run.Kind]}
        <span className="cell-note">{run.Scheduled ? "scheduled" : run.ID.slice(0, 12)}</span>
      </th>
      <td>
        {run.Service === undefined ? "Cluster state" : <ServiceLinks names={[run.Service]} />}
        <span className="cell-note">
          {[run.Slot > 1 && `replica ${run.Slot}`, run.Hostname, run.Target].filter(Boolean).join(" · ")}
        </span>
      </td>
      <td>
        <Badge tone={tones[run.State]}>{run.State}</Badge>
      </td>
      <td>
        <Timestamp at={run.CreatedAt} />
      </td>
      <td className={run.State === "failed" ? "failure" : "said"}>{describeRun(run)}</td>
      <td className="actions">{isUnfinished(run) && <CancelRun run={run} />}</td>
    </tr>
  );
}

function describeRun(run: RunSummary): string {
  const { Message = "waiting to start", Bytes, TotalBytes, AddedBytes, DowntimeMs } = run;
  if (run.State === "failed") return toSentence(run.Error ?? "");
  if (isUnfinished(run)) {
    const total = TotalBytes ? ` of ${formatBytes(TotalBytes)}` : "";
    return Bytes ? `${Message} (${formatBytes(Bytes)}${total})` : Message;
  }
  const details = [
    run.Kind !== "backup" && run.Backup !== undefined && `backup ${run.Backup.slice(0, 12)}`,
    Bytes !== undefined && formatBytes(Bytes),
    AddedBytes !== undefined && `${formatBytes(AddedBytes)} new`,
    DowntimeMs !== undefined && `downtime ${formatSeconds(DowntimeMs)}`,
    ...(run.Warnings ?? []).map(toSentence),
  ];
  return details.filter(Boolean).join(" · ");
}

function CancelRun({ run }: { readonly run: RunSummary }): ReactNode {
  const service = useService(run.Service ?? "");
  return (
    <Action
      label="Cancel run"
      stack={service?.stack}
      requiresAdmin={run.Service === undefined}
      description={`Cancels this ${runKindLabels[run.Kind].toLowerCase()} of ${run.Service ?? "the cluster state"}. The current data and the existing backups are kept.`}
      command={formatCommand("backup cancel", run.ID)}
      run={(signal) => sendChange(`${backupsPath}/runs/${run.ID}/cancel`, { signal })}
    />
  );
}

/**
 * Shows the progress of a service's unfinished runs. If there are none, shows the result of the last manually started
 * run.
 */
export function RunBanners({
  runs,
  problems,
  isOutdated,
}: {
  readonly runs: readonly RunSummary[];
  readonly problems: readonly string[];
  /** Whether a later event has made the result of a run misleading. */
  readonly isOutdated: (run: RunSummary) => boolean;
}): ReactNode {
  const activeRuns = runs.filter((run) => isUnfinished(run) && run.Kind !== "prune");
  const lastManualRun = runs.find(({ Kind, Scheduled }) => Kind !== "prune" && !Scheduled);
  const isRecent = useIsRecent(lastManualRun?.EndedAt);
  // Do not repeat the error of a failed backup or verification if the page already lists it as a problem.
  const isReported = problems.some(
    (problem) => lastManualRun?.Error !== undefined && problem.endsWith(lastManualRun.Error),
  );
  if (activeRuns.length === 0)
    return (
      lastManualRun !== undefined &&
      isRecent &&
      !isReported &&
      !isOutdated(lastManualRun) && <RunResult run={withoutReported(lastManualRun, problems)} />
    );
  return activeRuns.slice(0, 3).map((run) => (
    <Banner
      key={run.ID}
      tone="busy"
      icon={LoaderCircle}
      title={`${runKindLabels[run.Kind]} in progress`}
      actions={<CancelRun run={run} />}
    >
      <p>{describeRun(run)}</p>
      <progress aria-label="Progress" max={run.TotalBytes || 1} value={run.TotalBytes ? (run.Bytes ?? 0) : undefined} />
    </Banner>
  ));
}

function withoutReported({ Warnings = [], ...run }: RunSummary, problems: readonly string[]): RunSummary {
  const unreported = Warnings.filter((warning) => !problems.some((problem) => problem.endsWith(warning)));
  return { ...run, ...(unreported.length > 0 && { Warnings: unreported }) };
}

function RunResult({ run }: { readonly run: RunSummary }): ReactNode {
  const { Kind, State, PreviousVolumes = [] } = run;
  const [hasFailed, hasWarnings] = [State === "failed", run.Warnings !== undefined];
  return (
    <Banner
      tone={hasFailed ? "bad" : hasWarnings ? "busy" : "good"}
      icon={hasFailed ? CircleX : hasWarnings ? TriangleAlert : CircleCheck}
      title={`${runKindLabels[Kind]} ${hasFailed ? "failed" : "completed"}`}
    >
      <p>
        {describeRun(run)} <span className="soft">{run.EndedAt !== undefined && <Timestamp at={run.EndedAt} />}</span>
      </p>
      {PreviousVolumes.length > 0 && (
        <p className="soft">
          The previous data is kept on {run.Hostname} in <VolumeLinks names={PreviousVolumes} />
        </p>
      )}
    </Banner>
  );
}
