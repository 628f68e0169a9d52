import { escapeLine } from "../../client/text/escape.ts";
import { optionalField } from "../../client/text/strings.ts";
import type { RunRequest } from "../../model/backup/api.ts";
import { type Context, command, createUsageError } from "../command.ts";
import { confirmDataLoss, yesFlag } from "../confirm.ts";
import { boolFlag, stringFlag } from "../flag.ts";
import { findDefaultTarget } from "./run.ts";
import { formatRunTarget, printWarnings, runFlags, waitForRuns } from "./wait.ts";

const usage = "backup prune [OPTIONS] [SERVICE]";

export const prune = command({
  usage,
  summary: "Remove expired backups now",
  about:
    "Apply the retention policy now, to free space in a full target. Backups from the last 24 hours and manual backups " +
    "from the last 14 days are kept, unless you use --include-recent. The newest backup is always kept.",
  examples: [
    ["skein backup prune shop_db", "Remove the backups that skein.backup.keep does not keep"],
    [
      "skein backup prune --include-recent --cluster --target offsite",
      "Apply --cluster-keep to all cluster state backups",
    ],
  ],
  next: "skein backup run SERVICE",
  flags: {
    "include-recent": boolFlag("Apply the retention policy to recent and manual backups too"),
    cluster: boolFlag("Remove backups of the cluster state"),
    target: stringFlag("Backup target to use with --cluster (default: the default target)"),
    "dry-run": boolFlag("List the backups that would be removed, without removing them"),
    yes: yesFlag,
    ...runFlags,
  },
  arguments: { min: 0, max: 1 },
  run: async (context, values, [service]) => {
    const { cluster = false } = values;
    if (cluster === (service !== undefined) || (!cluster && values.target !== undefined))
      throw createUsageError("skein: specify either a service or --cluster", usage, 1);
    const target = values.target ?? (cluster ? await findDefaultTarget(context) : undefined);
    const includesRecent = values["include-recent"] === true;
    if (values["dry-run"] === true) {
      const prune = includesRecent ? "recent" : "expired";
      return await printExpiredBackups(context, { service, target, cluster: cluster ? "true" : undefined, prune });
    }
    const scope = includesRecent ? ", including recent and manual backups" : "";
    const summary = `This permanently removes the expired backups of ${service ?? "the cluster state"}${scope}. To list them, use --dry-run.`;
    await confirmDataLoss(context, { yes: values.yes, summary });
    const path =
      `/skein/v1/${cluster ? "backups/targets" : "services"}/${encodeURIComponent(service ?? target ?? "")}/prune` as const;
    const body: RunRequest = optionalField("IncludeRecent", values["include-recent"]);
    const { Runs, Warnings } = await context.api.post(path, { body });
    printWarnings(context, Warnings);
    return await waitForRuns(context, Runs, values);
  },
});

async function printExpiredBackups(
  context: Context,
  query: Readonly<Record<string, string | undefined>>,
): Promise<number> {
  const { api, terminal } = context;
  const list = await api.get("/skein/v1/backups/snapshots", query);
  const expired = list.Backups.filter(({ ID }) => list.Expired?.includes(ID));
  for (const backup of expired)
    terminal.printLine(
      escapeLine(`Would remove backup ${backup.ID} of ${formatRunTarget(backup)} from ${backup.CreatedAt}`),
    );
  terminal.printLine(`Backups to remove: ${expired.length} of ${list.Backups.length}`);
  printWarnings(context, list.Warnings);
  return 0;
}
