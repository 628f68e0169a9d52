import { formatSeconds } from "../../base/duration.ts";
import { formatApproximateDuration } from "../../client/text/duration.ts";
import { formatBytes } from "../../client/text/size.ts";
import type { BackupStatus, BackupSummary, RunSummary } from "../../model/backup/api.ts";
import { command, createUsageError } from "../command.ts";
import { boolFlag, stringFlag } from "../flag.ts";
import { formatFlag, type Listing, printList } from "../template/list.ts";
import { findDefaultTarget } from "./run.ts";
import { formatRunTarget, printWarnings, runsPath } from "./wait.ts";

const listUsage = "backup ls [OPTIONS] [SERVICE]";

export const list = command({
  usage: listUsage,
  summary: "List backups",
  about:
    "List the complete backups of a service or of the cluster state, newest first. The list is read from the backup target, " +
    "so you can also list the backups of a service that was removed. " +
    "Without --target, the list includes the restore points of a service with a standby copy. " +
    "Without arguments, list each service that has backups enabled, with its last good backup and any problems.",
  examples: [
    ["skein backup ls", "Check that all backups are recent"],
    ["skein backup ls shop_db", "List the backups of a service"],
  ],
  next: "skein backup restore --backup ID SERVICE",
  flags: {
    cluster: boolFlag("List the backups of the cluster state"),
    target: stringFlag("Backup target to read from (default: the service's target, or the default target)"),
    format: formatFlag("{{.ID}}"),
    quiet: boolFlag("Only display IDs", "q"),
  },
  arguments: { min: 0, max: 1 },
  run: async (context, values, [service]) => {
    const { api, terminal, now } = context;
    const { cluster = false } = values;
    if (cluster && service !== undefined)
      throw createUsageError("skein: specify either a service or --cluster", listUsage, 1);
    const target = values.target ?? (cluster ? await findDefaultTarget(context) : undefined);
    if (cluster || service !== undefined) {
      const query = { service, target, cluster: cluster ? "true" : undefined, warnings: "true", points: "true" };
      const { Backups, Warnings } = await api.get("/skein/v1/backups/snapshots", query);
      printList(terminal, buildBackupListing(Backups, now()), values);
      printWarnings(context, Warnings);
      return 0;
    }
    const statuses = await api.get("/skein/v1/backups");
    const selectedStatuses = statuses.filter(({ Target }) => target === undefined || Target === target);
    printList(terminal, buildStatusListing(selectedStatuses, now()), values);
    return 0;
  },
});

export const runs = command({
  usage: "backup runs [OPTIONS] [SERVICE]",
  summary: "List recent backup, restore and verification runs",
  about: "List active and recent backup, restore and verification runs, newest first, with their progress or error.",
  examples: [
    ["skein backup runs", "List the runs of all services"],
    ["skein backup runs --format '{{.State}} {{.Message}}' shop_db", "Show why a backup failed"],
  ],
  next: "skein backup cancel RUN",
  flags: { format: formatFlag("{{.ID}}"), quiet: boolFlag("Only display IDs", "q") },
  arguments: { min: 0, max: 1 },
  run: async ({ api, terminal, now }, values, [service]) => {
    printList(terminal, buildRunListing(await api.get(runsPath, { service }), now()), values);
    return 0;
  },
});

function buildStatusListing(statuses: readonly BackupStatus[], now: number): Listing {
  return {
    titles: {
      ID: "ID",
      Name: "NAME",
      Target: "TARGET",
      Mode: "MODE",
      Schedule: "SCHEDULE",
      Keep: "KEEP",
      NextRunAt: "NEXT RUN",
      LastGood: "LAST GOOD",
      LastVerified: "LAST VERIFIED",
      Problems: "PROBLEMS",
    },
    table: "{{.Name}}\t{{.Target}}\t{{.Mode}}\t{{.Schedule}}\t{{.LastGood}}\t{{.LastVerified}}\t{{.Problems}}",
    rows: statuses.map((status) => ({
      ID: status.Service ?? "",
      Name: status.Service ?? "(cluster state)",
      Target: status.Target,
      Mode: status.Mode ?? "",
      Schedule: status.Schedule === undefined ? "" : `${status.Schedule}${status.Suspended ? " (suspended)" : ""}`,
      Keep: status.Keep ?? "",
      NextRunAt: status.NextRunAt ?? "",
      LastGood: formatAge(status.LastGoodAt, now),
      LastVerified: formatAge(status.LastVerifiedAt, now),
      Problems: status.Problems.join("; "),
    })),
  };
}

function buildBackupListing(backups: readonly BackupSummary[], now: number): Listing {
  const nodesColumn = backups.some(({ Hostnames }) => Hostnames !== undefined) ? "\t{{.Nodes}}" : "";
  const noteColumn = backups.some((backup) => formatNote(backup) !== "") ? "\t{{.Note}}" : "";
  return {
    titles: {
      ID: "ID",
      Name: "NAME",
      CreatedAt: "CREATED AT",
      Created: "CREATED",
      Mode: "MODE",
      Image: "IMAGE",
      Repository: "REPOSITORY",
      Snapshots: "SNAPSHOTS",
      Nodes: "ONLY ON",
      Note: "NOTE",
    },
    table: `{{.ID}}\t{{.Name}}\t{{.CreatedAt}}\t{{.Created}}\t{{.Mode}}\t{{.Snapshots}}${nodesColumn}${noteColumn}`,
    rows: backups.map((backup) => ({
      ID: backup.ID,
      Name: formatRunTarget(backup),
      CreatedAt: backup.CreatedAt,
      Created: formatAge(backup.CreatedAt, now),
      Mode: backup.Mode ?? "",
      Image: backup.Image ?? "",
      Repository: backup.Repository,
      Nodes: backup.Hostnames?.join(", ") ?? "",
      Note: formatNote(backup),
      Snapshots: backup.Snapshots.map(
        ({ ID, Volume }) => `${Volume === undefined ? "" : `${Volume}=`}${ID.slice(0, 8)}`,
      ).join(", "),
    })),
  };
}

const restorePointNotes: Readonly<Record<NonNullable<BackupSummary["RestorePoint"]>, string>> = {
  hourly: "hourly restore point",
  restart: "restore point before a restart",
  deletion: "restore point before a deletion",
  replacement: "restore point of a replaced standby copy",
};

function formatNote({ RestorePoint, IsFromReplacedManager }: BackupSummary): string {
  if (RestorePoint !== undefined) return restorePointNotes[RestorePoint];
  return IsFromReplacedManager ? "made by a replaced manager" : "";
}

function buildRunListing(summaries: readonly RunSummary[], now: number): Listing {
  return {
    titles: {
      ID: "ID",
      Kind: "KIND",
      Name: "NAME",
      Target: "TARGET",
      Node: "NODE",
      State: "STATE",
      Created: "CREATED",
      Size: "SIZE",
      Downtime: "DOWNTIME",
      Message: "MESSAGE",
    },
    table: "{{.ID}}\t{{.Kind}}\t{{.Name}}\t{{.Node}}\t{{.State}}\t{{.Created}}\t{{.Size}}\t{{.Downtime}}\t{{.Message}}",
    rows: summaries.map((run) => ({
      ID: run.ID,
      Kind: run.Kind,
      Name: formatRunTarget(run),
      Target: run.Target,
      Node: run.Hostname ?? "",
      State: run.State,
      Created: formatAge(run.CreatedAt, now),
      Size: run.Bytes === undefined ? "" : formatBytes(run.Bytes),
      Downtime: run.DowntimeMs === undefined ? "" : formatSeconds(run.DowntimeMs),
      Message: run.Error ?? run.Message ?? run.Warnings?.join("; ") ?? "",
    })),
  };
}

function formatAge(time: string | undefined, now: number): string {
  return time === undefined ? "never" : `${formatApproximateDuration(now - Date.parse(time))} ago`;
}
