import { CliError } from "../../client/error.ts";
import { waitForServices } from "../../client/service/wait.ts";
import { formatApproximateDuration } from "../../client/text/duration.ts";
import { optionalField } from "../../client/text/strings.ts";
import type { Service } from "../../model/api/responses.ts";
import type { RunRequest, RunResponse } from "../../model/backup/api.ts";
import { type Context, command, createUsageError } from "../command.ts";
import { confirmDataLoss, yesFlag } from "../confirm.ts";
import { boolFlag, type FlagValues, stringFlag } from "../flag.ts";
import { withGate } from "../gate.ts";
import { backupFlags, startRuns, toRunRequest } from "./run.ts";
import { findStack, listRestoredSlots, orderRestores, rejectServiceFlags, type Stack } from "./stack.ts";
import { printWarnings, runFlags, runsPath, waitForRuns } from "./wait.ts";

const restoreFlags = {
  ...backupFlags,
  "dry-run": boolFlag("Show the selected backup, its age and the volumes that it replaces, without restoring it"),
  yes: yesFlag,
  ...runFlags,
};

export const restore = command({
  usage: "backup restore [OPTIONS] SERVICE|STACK",
  summary: "Restore a service's volumes from a backup",
  about:
    "Restore a backup into new volumes while the service keeps running. Then stop the task, switch it to the restored data, and " +
    "start it again. Volumes that are not in the backup are not changed. The previous data is kept in volumes named VOLUME.before-RUN, until you remove them. " +
    "A dump of a service with a primary check is instead loaded into the running primary, after a backup of the current data. " +
    "For a stack, restore the newest backup of each replica.",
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

const recoverUsage = "service recover --from-backup [OPTIONS] SERVICE|STACK";

export const recover = command({
  usage: recoverUsage,
  summary: "Recover a service from a backup after its node has failed",
  about:
    "Restore a backup on another node, and start the service there. Changes that were made after the backup are lost, so the " +
    "command first shows the age of the backup. The node that has the data must be down or removed. Make sure that it is " +
    "powered off, because a node that is merely disconnected keeps running the old task. For a stack, recover each replica whose node is down or removed.",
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

type Values = FlagValues<typeof restoreFlags>;

interface Restore {
  readonly service: string;
  readonly action: "restore" | "recover";
  readonly request: RunRequest;
}

interface PlannedRestore extends Restore {
  readonly plan: NonNullable<RunResponse["Plan"]>;
  readonly warnings: readonly string[];
}

async function restoreService(context: Context, subject: Restore, values: Values): Promise<number> {
  const stack = await findStack(context.api, subject.service);
  if (stack !== undefined) return await restoreStack(context, stack, subject, values);
  const planned = await planRestore(context, subject);
  printPlan(context, formatPlan(planned.plan), values);
  if (values["dry-run"] === true) return 0;
  const { action, request, plan } = planned;
  // The leader's gate asks before a restore. It lets a recovery pass, so that a script can react to a failed node.
  if (action === "recover") await confirmDataLoss(context, { yes: values.yes });
  // Specify the node in the request, so that the recovery matches the plan that was shown to the user.
  const confirmed = { ...planned, request: { ...request, ...(action === "recover" && { Node: plan.NodeID }) } };
  const { exitCode, runId } = await runRestore(context, confirmed, values);
  return exitCode === 0 ? await waitForReplica(context, planned, runId, values) : exitCode;
}

/** The leader's reasons for rejecting a replica that no longer exists, or that needs no recovery. */
const needlessPattern = /has no replica \d|, which is available:/;

async function restoreStack(context: Context, stack: Stack, subject: Restore, values: Values): Promise<number> {
  rejectServiceFlags(stack, values);
  const { action } = subject;
  let exitCode = 0;
  const attempt = async <Result>(service: string, work: Promise<Result>): Promise<readonly Result[]> => {
    try {
      return [await work];
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      if (needlessPattern.test(error.message)) return [];
      context.terminal.warn(`${service}: ${error.message}\n`);
      // The members of a replicated database need no backup to recover.
      if (!error.message.includes("copy their data from the primary")) exitCode = 1;
      return [];
    }
  };
  const plans: PlannedRestore[] = [];
  for (const row of stack.services) {
    const { Name: service, Mode } = row.Spec;
    if (Mode.Replicated === undefined) continue;
    for (const slot of await listRestoredSlots(context.api, stack, row, values.target)) {
      const request = { ...subject.request, ...optionalField("Slot", slot) };
      plans.push(...(await attempt(service, planRestore(context, { service, action, request }))));
    }
  }
  // Half of a stack's data must not go back in time by accident. After a node failure, every recovery helps.
  if (exitCode !== 0 && action === "restore")
    throw new CliError("nothing was changed: fix these errors, or restore the other services by name");
  if (plans.length === 0) throw new CliError(`stack ${stack.name} has no replica to ${action} from a backup`);
  const needed = orderRestores(plans, action);
  for (const { service, plan } of needed)
    printPlan(context, `${service}.${plan.Backup.Slot}:\n${formatPlan(plan)}\n`, values);
  if (action === "recover" && needed.length > 1 && subject.request.Node === undefined)
    printPlan(
      context,
      "Each recovery after the first may use another node, because the load will have changed.\n",
      values,
    );
  if (values["dry-run"] === true) return exitCode;
  const unattendedError = `the restore replaces the data of stack ${stack.name}: to accept that, add --yes`;
  await confirmDataLoss(context, { yes: values.yes, ...(action === "restore" && { unattendedError }) });
  // A recovery selects its node again, because an earlier recovery may have taken that node, or placed a shared volume.
  const restored: (readonly [PlannedRestore, string])[] = [];
  for (const planned of needed) {
    const [run] = await attempt(planned.service, runRestore(withGate(context, true), planned, values));
    if (run?.exitCode === 0) restored.push([planned, run.runId]);
    else if (run !== undefined) exitCode = 1;
  }
  // An application may be unable to start before its database is back.
  for (const [planned, runId] of restored)
    await attempt(planned.service, waitForReplica(context, planned, runId, values));
  return exitCode;
}

async function planRestore(context: Context, subject: Restore): Promise<PlannedRestore> {
  const { service, action, request } = subject;
  const { Plan: plan, Warnings: warnings } = await startRuns(context, service, action, { ...request, DryRun: true });
  if (plan === undefined) throw new CliError("invalid response from daemon: the restore plan is missing");
  return { ...subject, plan, warnings };
}

function printPlan({ terminal }: Context, text: string, values: Values): void {
  const printsOnlyIds = (values.quiet === true || values.detach === true) && values["dry-run"] !== true;
  (printsOnlyIds ? terminal.warn : terminal.print)(text);
}

async function runRestore(
  context: Context,
  { service, action, request, plan, warnings }: PlannedRestore,
  values: Values,
): Promise<{ readonly exitCode: number; readonly runId: string }> {
  const { Runs } = await startRuns(context, service, action, { ...request, Backup: plan.Backup.ID }, warnings);
  return { exitCode: await waitForRuns(context, Runs, values), runId: Runs[0] ?? "" };
}

async function waitForReplica(
  context: Context,
  { service, plan }: PlannedRestore,
  runId: string,
  values: Values,
): Promise<number> {
  const { api } = context;
  if (values.detach === true || plan.Primary !== undefined) return 0;
  const { ID, UpdateStatus, PreviousSpec } = await api.get<Service>(`/services/${encodeURIComponent(service)}`);
  if (UpdateStatus?.Phase !== undefined && PreviousSpec === undefined) {
    printWarnings(context, [`service ${service} starts only after its release command has succeeded`]);
    return 0;
  }
  // The result of an update is not the result of the restore, so wait only for the replicas.
  const { Slot: restoredSlot = 0, EndedAt: restoredAt } = await api.get(`${runsPath}/${runId}`);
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
