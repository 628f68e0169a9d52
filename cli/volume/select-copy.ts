import { CliError } from "../../client/error.ts";
import { describeReservedCopy } from "../../model/shared/reserved-volume.ts";
import { type Context, command } from "../command.ts";
import { confirmDataLoss, yesFlag } from "../confirm.ts";
import { boolFlag, stringFlag } from "../flag.ts";
import { forEachName } from "../for-each-name.ts";
import {
  type CopyQuery,
  dryRunFlag,
  fetchEffects,
  formatEffects,
  getVolumePath,
  printDryRun,
  requireNode,
} from "./preview.ts";

const useUsage = "volume use [OPTIONS] VOLUME [VOLUME...]";
const forgetUsage = "volume forget [OPTIONS] VOLUME [VOLUME...]";

export const use = command({
  usage: useUsage,
  summary: "Select which node's copy of a volume to use",
  about:
    "Make tasks use the copy of a volume on the specified node. The copies on other nodes are abandoned and no longer affect scheduling, unless other replicas use them. No files are deleted.",
  examples: [
    ["skein volume use shop_data --node w2", "Use the copy of the volume on w2"],
    ["skein volume use shop_data --node w2 --empty", "Start the task on w2 with an empty volume"],
  ],
  next: "skein service ps SERVICE",
  flags: {
    node: stringFlag("Node that has the copy to use (required)"),
    empty: boolFlag("Allow selecting a node whose copy of the volume is missing or empty"),
    "dry-run": dryRunFlag,
    yes: yesFlag,
  },
  arguments: { min: 1 },
  run: async (context, { node, empty, ...flags }, names) => {
    const query = { node: requireNode(node, useUsage), empty: empty === true ? "true" : undefined };
    if (names.length > 1) await requireUsable(context, names, query.node, empty === true);
    return await postVolumeDecisions(context, names, { action: "use", query, ...flags });
  },
});

export const forget = command({
  usage: forgetUsage,
  summary: "Abandon a node's copy of a volume",
  about:
    "Abandon the copy of a volume on the specified node, which may be down or removed. Tasks waiting for that copy start on other nodes, with an empty volume if there is no other copy. No files are deleted.",
  examples: [
    ["skein volume forget shop_data --node w1", "Abandon a volume on a permanently failed node"],
    ["skein volume forget $(skein volume ls -q --node w1) --node w1", "Abandon all volumes on w1"],
  ],
  next: "skein service ps SERVICE",
  flags: { node: stringFlag("Node that has the copy to abandon (required)"), "dry-run": dryRunFlag, yes: yesFlag },
  arguments: { min: 1 },
  run: (context, { node, ...flags }, names) =>
    postVolumeDecisions(context, names, {
      action: "forget",
      query: { node: requireNode(node, forgetUsage) },
      ...flags,
    }),
});

/** Checks all volumes first, because a task cannot start if only some of its volumes are switched to another node. */
async function requireUsable(
  { api }: Context,
  names: readonly string[],
  node: string,
  allowsEmpty: boolean,
): Promise<void> {
  const copies = await api.get("/skein/v1/volumes", { node });
  const existing = copies.filter(({ Availability }) => Availability !== "missing" && Availability !== "removed");
  const reserved = existing.find(({ Name, Reserved }) => Reserved === true && names.includes(Name));
  if (reserved !== undefined) throw new CliError(describeReservedCopy(reserved.Name, node));
  const missing = names.filter((name) => !existing.some(({ Name, Content }) => Name === name && Content !== "empty"));
  if (missing.length > 0 && !allowsEmpty)
    throw new CliError(
      `volume ${missing.join(", ")} has no data on ${node}, so no volume was changed: copy the data there first, or add --empty to start with an empty volume`,
    );
}

interface Decision {
  readonly action: "use" | "forget";
  readonly query: CopyQuery;
  readonly "dry-run"?: boolean | undefined;
  readonly yes?: boolean | undefined;
}

async function postVolumeDecisions(
  context: Context,
  names: readonly string[],
  { action, query, "dry-run": isDryRun, yes }: Decision,
): Promise<number> {
  const effects: string[] = [];
  // The leader's gate asks before `forget` abandons data.
  const prompts = action === "use" && yes !== true;
  for (const name of prompts || isDryRun === true ? names : []) {
    try {
      effects.push(...(await fetchEffects(context, getVolumePath(name), { ...query, action })));
    } catch (error) {
      if (isDryRun === true || !(error instanceof CliError)) throw error;
      // One rejected volume does not stop the changes to the other volumes.
      effects.push(`try to ${action} volume ${name} on ${query["node"]} (${error.message})`);
    }
  }
  if (isDryRun === true) return printDryRun(context, effects);
  if (prompts) await confirmDataLoss(context, { yes, summary: formatEffects(effects).join("\n") });
  return await forEachName(context, names, async (name) => {
    const path = `${getVolumePath(name)}/${action}` as const;
    const { Warnings } = await context.api.post(path, { query });
    for (const warning of Warnings) context.terminal.warn(`Warning: ${warning}\n`);
    return name;
  });
}
