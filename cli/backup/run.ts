import { ApiError } from "../../client/api/api.ts";
import { CliError } from "../../client/error.ts";
import { optionalField } from "../../client/text/strings.ts";
import type { RunRequest, RunResponse } from "../../model/backup/api.ts";
import { type Context, command, createUsageError } from "../command.ts";
import { boolFlag, type FlagValues, stringFlag, uintFlag } from "../flag.ts";
import { forEachName } from "../for-each-name.ts";
import { findStack, rejectServiceFlags, type Stack } from "./stack.ts";
import { printWarnings, runFlags, runsPath, waitForRuns } from "./wait.ts";

/** The flags that select a stored backup. */
export const backupFlags = {
  backup: stringFlag("ID of the backup, or a unique prefix (default: the newest backup)"),
  from: stringFlag("Use the backups of another service, such as one that was renamed or removed"),
  slot: uintFlag("Replica number, if the service has more than one replica"),
  target: stringFlag("Backup target to read from (default: the target in the service's labels)"),
};

const runUsage = "backup run [OPTIONS] [SERVICE|STACK]";

export const run = command({
  usage: runUsage,
  summary: "Back up a service, a stack or the cluster state now",
  about:
    "Back up a service's volumes according to its skein.backup labels, and wait until the backup is complete. " +
    "For a stack, back up each of its services that has data. With --cluster, back up the cluster state instead.",
  examples: [
    ["skein backup run shop", "Back up all data of a stack"],
    ["skein backup run --cluster --target offsite", "Back up the cluster state"],
  ],
  next: "skein backup ls SERVICE",
  flags: {
    slot: uintFlag("Back up only this replica"),
    cluster: boolFlag("Back up the cluster state"),
    target: stringFlag("Backup target to use with --cluster (default: the default target)"),
    ...runFlags,
  },
  arguments: { min: 0, max: 1 },
  run: async (context, values, [service]) => {
    const { cluster, target, slot } = values;
    if (cluster !== true && service !== undefined && target === undefined) {
      const stack = await findStack(context.api, service);
      if (stack !== undefined) return await backUpStack(context, stack, values);
      const { Runs } = await startRuns(context, service, "backup", optionalField("Slot", slot));
      return await waitForRuns(context, Runs, values);
    }
    if (cluster !== true || (service ?? slot) !== undefined)
      throw createUsageError("skein: specify either a service or --cluster", runUsage, 1);
    const name = target ?? (await findDefaultTarget(context));
    const { Runs, Warnings } = await context.api.post(`/skein/v1/backups/targets/${encodeURIComponent(name)}/backup`);
    printWarnings(context, Warnings);
    return await waitForRuns(context, Runs, values);
  },
});

export async function findDefaultTarget({ api }: Context): Promise<string> {
  const target = (await api.get("/skein/v1/backups/targets")).find(({ Default }) => Default);
  if (target === undefined) throw new CliError("the cluster has no default backup target: specify --target");
  return target.Name;
}

/** A service that cannot be backed up fails the command, but the other services still get their backups. */
async function backUpStack(context: Context, stack: Stack, values: FlagValues<typeof runFlags>): Promise<number> {
  rejectServiceFlags(stack, values);
  if (stack.covered.length === 0)
    throw new CliError(
      `stack ${stack.name} has no service with data and a backup target: check "skein backup target ls"`,
    );
  const ids: string[] = [];
  let exitCode = 0;
  for (const service of stack.covered) {
    try {
      ids.push(...(await startRuns(context, service, "backup", {})).Runs);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      context.terminal.warn(`${service}: ${error.message}\n`);
      exitCode = 1;
    }
  }
  return Math.max(exitCode, await waitForRuns(context, ids, values));
}

export const verify = command({
  usage: "backup verify [OPTIONS] SERVICE",
  summary: "Test a backup by restoring it into scratch volumes",
  about:
    "Restore a backup into scratch volumes. If the service has the label skein.backup.verify-command, start a copy of the " +
    "service with these volumes and no network access, and run the command in it. The service and its data are not affected. " +
    "The verification fails if the node has no disk space for a second copy of the data.",
  examples: [
    ["skein backup verify shop_db", "Verify the newest backup"],
    ["skein backup verify --backup k3v9 shop_db", "Verify an older backup"],
  ],
  next: "set the label skein.backup.verify to a cron schedule to verify backups regularly",
  flags: { ...backupFlags, ...runFlags },
  arguments: { min: 1, max: 1 },
  run: async (context, values, [service = ""]) =>
    await waitForRuns(context, (await startRuns(context, service, "verify", toRunRequest(values))).Runs, values),
});

export const cancel = command({
  usage: "backup cancel RUN [RUN...]",
  summary: "Cancel one or more backup runs",
  about: "Cancel backup, restore or verification runs. A paused or stopped task resumes with its original data.",
  examples: [
    ["skein backup cancel k3v9x1m2p7q4w8r5t6y0z1a2b", "Cancel a run"],
    ["skein backup cancel $(skein backup run --detach shop_db)", "Start a backup and cancel it"],
  ],
  next: "skein backup runs",
  flags: {},
  arguments: { min: 1 },
  run: (context, _, ids) =>
    forEachName(context, ids, async (id) => {
      await context.api.post(`${runsPath}/${encodeURIComponent(id)}/cancel`);
      return id;
    }),
});

export function toRunRequest(values: {
  readonly backup: string | undefined;
  readonly from: string | undefined;
  readonly slot: number | undefined;
  readonly target: string | undefined;
}): RunRequest {
  return {
    ...optionalField("Backup", values.backup),
    ...optionalField("From", values.from),
    ...optionalField("Slot", values.slot),
    ...optionalField("Target", values.target),
  };
}

/** Starts the backups, and prints each warning from the response that is not already in `shown`. */
export async function startRuns(
  context: Context,
  service: string,
  action: "backup" | "verify" | "restore" | "recover",
  body: RunRequest,
  shown: readonly string[] = [],
): Promise<RunResponse> {
  const response = await context.api.post(`/skein/v1/services/${encodeURIComponent(service)}/${action}`, {
    body,
  });
  printWarnings(
    context,
    response.Warnings.filter((warning) => !shown.includes(warning)),
  );
  return response;
}
