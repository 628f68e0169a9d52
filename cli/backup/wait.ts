import { formatSeconds } from "../../base/duration.ts";
import { formatBytes } from "../../client/text/size.ts";
import { type Progress, waitFor } from "../../client/wait.ts";
import type { RunResponse, RunSummary } from "../../model/backup/api.ts";
import type { Context } from "../command.ts";
import { boolFlag } from "../flag.ts";

export const runsPath = "/skein/v1/backups/runs";
const pollIntervalMs = 250;

export const runFlags = {
  detach: boolFlag("Print the run IDs and exit instead of waiting", "d"),
  quiet: boolFlag("Print only the run IDs and errors", "q"),
};

export function printWarnings({ terminal }: Context, warnings: readonly string[]): void {
  for (const warning of warnings) terminal.warn(`Warning: ${warning}\n`);
}

/** Shows the progress of the backup runs until they have finished. Returns exit code 1 if any run failed. */
export async function waitForRuns(
  context: Context,
  ids: RunResponse["Runs"],
  { detach, quiet }: { readonly detach?: boolean | undefined; readonly quiet?: boolean | undefined },
): Promise<number> {
  const { api, terminal } = context;
  if (detach === true || quiet === true) for (const id of ids) terminal.printLine(id);
  if (detach === true) return 0;
  const runs = new Map<string, RunSummary>();
  const isPending = (id: string): boolean => !/^(complete|failed)$/.test(runs.get(id)?.State ?? "");
  const poll = async (): Promise<Progress<void>> => {
    for (const id of ids.filter(isPending)) runs.set(id, await api.get(`${runsPath}/${id}`));
    const pendingRuns = [...runs.values()].filter(({ ID }) => isPending(ID));
    return {
      done: pendingRuns.length === 0 ? { result: undefined } : undefined,
      lines: pendingRuns.map(formatProgress),
      plainLines: pendingRuns.flatMap((run) =>
        run.Message === undefined ? [] : [`${formatRunTarget(run)}: ${run.Message}`],
      ),
    };
  };
  try {
    await waitFor(context, poll, { quiet, intervalMs: pollIntervalMs });
  } catch (error) {
    terminal.warn(
      `The operation continues in the cluster. To cancel it, run: skein backup cancel ${ids.filter(isPending).join(" ")}\n`,
    );
    throw error;
  }
  for (const run of runs.values()) {
    if (run.State === "failed") terminal.warn(`${formatRunTarget(run)}: ${run.Kind} ${run.ID} failed: ${run.Error}\n`);
    else if (quiet !== true) terminal.printLine(formatResult(run));
    printWarnings(
      context,
      (run.Warnings ?? []).map((warning) => `${formatRunTarget(run)}: ${warning}`),
    );
  }
  return [...runs.values()].some(({ State }) => State === "failed") ? 1 : 0;
}

export function formatRunTarget({ Service, Slot }: Pick<RunSummary, "Service" | "Slot">): string {
  return Service === undefined ? "cluster state" : Slot === 0 ? Service : `${Service}.${Slot}`;
}

function formatProgress(run: RunSummary): string {
  const { Message = run.State, Bytes, TotalBytes } = run;
  const total = TotalBytes ? ` of ${formatBytes(TotalBytes)}` : "";
  return `${formatRunTarget(run)}: ${Message}${Bytes ? ` (${formatBytes(Bytes)}${total})` : ""}`;
}

export function formatResult(run: RunSummary): string {
  const { ID, Kind, Backup, Hostname, Bytes, AddedBytes, DowntimeMs, PreviousVolumes = [] } = run;
  if (Kind === "prune") return `${formatRunTarget(run)}: the expired backups are removed`;
  const details = [
    ...(Bytes === undefined ? [] : [formatBytes(Bytes)]),
    ...(AddedBytes === undefined ? [] : [`${formatBytes(AddedBytes)} new`]),
    ...(DowntimeMs === undefined ? [] : [`downtime ${formatSeconds(DowntimeMs)}`]),
  ];
  const outcome =
    Kind === "backup"
      ? `backup ${ID} is complete`
      : `backup ${Backup} was ${Kind === "verify" ? "verified" : "restored"} on ${Hostname}`;
  const copies = run.PreviousBackup === undefined ? PreviousVolumes : [`backup ${run.PreviousBackup}`];
  const previousDataNote = copies.length === 0 ? "" : `; the previous data is kept in ${copies.join(", ")}`;
  return `${formatRunTarget(run)}: ${outcome}${details.length === 0 ? "" : ` (${details.join(", ")})`}${previousDataNote}`;
}
