import { CliError } from "../../client/error.ts";
import { waitForServices } from "../../client/service/wait.ts";
import { formatApproximateDuration } from "../../client/text/duration.ts";
import { optionalField } from "../../client/text/strings.ts";
import type { Service } from "../../model/api/responses.ts";
import type { RunRequest, RunResponse, RunSummary } from "../../model/backup/api.ts";
import { type Context, command, createUsageError } from "../command.ts";
import { confirmDataLoss, yesFlag } from "../confirm.ts";
import { boolFlag, type FlagValues, stringFlag } from "../flag.ts";
import { backupFlags, startRuns, toRunRequest } from "./run.ts";
import { printWarnings, runFlags, runsPath, waitForRuns } from "./wait.ts";

const restoreFlags = {
  ...backupFlags,
  "dry-run": boolFlag("Show the selected backup, its age and the volumes that it replaces, without restoring it"),
  yes: yesFlag,
  ...runFlags,
};

export const restore = command({
  usage: "backup restore [OPTIONS] SERVICE",
  summary: "Restore a service's volumes from a backup",
  about:
    "Restore a backup into new volumes while the service keeps running. Then stop the task, switch it to the restored data, and " +
    "start it again. Volumes that are not in the backup are not changed. The previous data is kept in volumes named VOLUME.before-RUN, until you remove them. " +
    "A dump of a service with a primary check is instead loaded into the running primary, after a backup of the current data.",
  examples: [
    ["skein backup restore shop_db", "Restore the newest backup"],
    [
      "skein backup restore --backup k3v9 shop_db",
      "Restore a specific backup, using an ID from 'skein backup ls shop_db'",
    ],
  ],
  next: "check the data, and then remove the previous volumes with 'skein volume rm', or return to them with 'skein volume revert'",
  flags: {
    ...restoreFlags,
    "skip-backup": boolFlag("Load a dump into a primary without backing up its current data first"),
  },
  arguments: { min: 1, max: 1 },
  run: (context, values, [service = ""]) =>
    restoreService(
      context,
      {
        service,
        action: "restore",
        request: { ...toRunRequest(values), ...optionalField("SkipBackup", values["skip-backup"]) },
      },
      values,
    ),
});

const recoverUsage = "service recover --from-backup [OPTIONS] SERVICE";

export const recover = command({
  usage: recoverUsage,
  summary: "Recover a service from a backup after its node has failed",
  about:
    "Restore a backup on another node, and start the service there. Changes that were made after the backup are lost, so the " +
    "command first shows the age of the backup. The node that has the data must be down or removed. Make sure that it is " +
    "powered off, because a node that is merely disconnected keeps running the old task.",
  examples: [
    ["skein service recover --from-backup --dry-run shop_db", "Show the age of the backup without restoring it"],
    ["skein service recover --from-backup --node w2 shop_db", "Start the service on w2 from the newest backup"],
  ],
  next: "skein service ps SERVICE",
  flags: {
    "from-backup": boolFlag("Restore the data from a backup (required)"),
    node: stringFlag("Node to restore the data to (default: the eligible node with the fewest tasks)"),
    ...restoreFlags,
  },
  arguments: { min: 1, max: 1 },
  run: (context, values, [service = ""]) => {
    if (values["from-backup"] !== true)
      throw createUsageError("skein: the flag --from-backup is required", recoverUsage, 1);
    const request = { ...toRunRequest(values), ...optionalField("Node", values.node) };
    return restoreService(context, { service, action: "recover", request }, values);
  },
});

async function restoreService(
  context: Context,
  {
    service,
    action,
    request,
  }: { readonly service: string; readonly action: "restore" | "recover"; readonly request: RunRequest },
  values: FlagValues<typeof restoreFlags>,
): Promise<number> {
  const { api, terminal } = context;
  const { Plan: plan, Warnings } = await startRuns(context, service, action, { ...request, DryRun: true });
  if (plan === undefined) throw new CliError("invalid response from daemon: the restore plan is missing");
  const printsOnlyIds = (values.quiet === true || values.detach === true) && values["dry-run"] !== true;
  (printsOnlyIds ? terminal.warn : terminal.print)(formatPlan(plan));
  if (values["dry-run"] === true) return 0;
  // The leader's gate asks before a restore. It lets a recovery pass, so that a script can react to a failed node.
  if (action === "recover") await confirmDataLoss(context, { yes: values.yes });
  // Specify the backup ID and the node in the request, so that the restore matches the plan that was shown to the user.
  const confirmedRequest = { ...request, Backup: plan.Backup.ID, ...(action === "recover" && { Node: plan.NodeID }) };
  const { Runs } = await startRuns(context, service, action, confirmedRequest, Warnings);
  const exitCode = await waitForRuns(context, Runs, values);
  if (exitCode !== 0 || values.detach === true || plan.Primary !== undefined) return exitCode;
  const { ID, UpdateStatus, PreviousSpec } = await api.get<Service>(`/services/${encodeURIComponent(service)}`);
  if (UpdateStatus?.Phase !== undefined && PreviousSpec === undefined) {
    printWarnings(context, [`service ${service} starts only after its release command has succeeded`]);
    return 0;
  }
  // The result of an update is not the result of the restore, so wait only for the replicas.
  const { Slot: restoredSlot = 0, EndedAt: restoredAt } = await api.get<RunSummary>(`${runsPath}/${Runs[0]}`);
  const target = {
    id: ID,
    previousUpdateStartTime: UpdateStatus?.StartedAt,
    ignoresReleaseAndCanary: true,
    restoredSlot,
    restoredAt,
  };
  if ((await waitForServices(context, [target], { quiet: values.quiet })) === 0) return 0;
  throw new CliError(
    `the backup was restored, but service ${service} does not start, or does not keep running with the restored data`,
  );
}

function formatPlan({
  Backup,
  AgeSeconds,
  Hostname,
  Volumes,
  Abandons,
  Primary,
  BacksUpFirst,
}: NonNullable<RunResponse["Plan"]>): string {
  const age = formatApproximateDuration(AgeSeconds * 1_000).toLowerCase();
  const summary = `Backup ${Backup.ID} was made at ${Backup.CreatedAt}, so its data is ${age} old.`;
  if (Primary !== undefined)
    return `${summary}\nThe restore command writes the dump into the live database of the primary, ${Primary} on ${Hostname}. The current data is ${BacksUpFirst ? "backed up first" : "not kept"}.\n`;
  const lines = [
    summary,
    `The backup contains ${Backup.Snapshots.map(({ Volume }) => (Volume === undefined ? "a dump" : `volume ${Volume}`)).join(", ")}.`,
    `The restore replaces ${Volumes.join(", ")} on ${Hostname}. Changes made after the backup will be missing from the restored data.`,
    ...(Backup.Snapshots.some(({ Volume }) => Volume === undefined)
      ? [
          "The dump is loaded into empty volumes. Other databases and files in these volumes, such as uploads, will be missing too.",
        ]
      : []),
    ...(Abandons.length === 0
      ? []
      : [`The data on ${Abandons.join(", ")} is kept as an old copy, which no task uses, even if the node returns.`]),
  ];
  return `${lines.join("\n")}\n`;
}
