import { describeReservedCopy } from "../../base/reserved-volume.ts";
import { CliError } from "../../client/error.ts";
import type { VolumeCopy, VolumeDecision } from "../../model/api/volume-responses.ts";
import { type Context, command, createUsageError } from "../command.ts";
import { boolFlag, stringFlag } from "../flag.ts";
import { forEachName } from "../for-each-name.ts";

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
  },
  arguments: { min: 1 },
  run: async (context, { node, empty }, names) => {
    const query = { node: requireNode(node, useUsage), empty: empty === true ? "true" : undefined };
    if (names.length > 1) await requireUsable(context, names, query.node, empty === true);
    return await postVolumeDecisions(context, names, { action: "use", query });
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
  flags: { node: stringFlag("Node that has the copy to abandon (required)") },
  arguments: { min: 1 },
  run: (context, { node }, names) =>
    postVolumeDecisions(context, names, { action: "forget", query: { node: requireNode(node, forgetUsage) } }),
});

function requireNode(node: string | undefined, usage: string): string {
  if (node === undefined || node === "") throw createUsageError("skein: the flag --node is required", usage, 1);
  return node;
}

/** Checks all volumes first, because a task cannot start if only some of its volumes are switched to another node. */
async function requireUsable(
  { api }: Context,
  names: readonly string[],
  node: string,
  allowsEmpty: boolean,
): Promise<void> {
  const copies = await api.get<readonly VolumeCopy[]>("/skein/v1/volumes", { node });
  const existing = copies.filter(({ Availability }) => Availability !== "missing" && Availability !== "removed");
  const reserved = existing.find(({ Name, Reserved }) => Reserved === true && names.includes(Name));
  if (reserved !== undefined) throw new CliError(describeReservedCopy(reserved.Name, node));
  const missing = names.filter((name) => !existing.some(({ Name, Content }) => Name === name && Content !== "empty"));
  if (missing.length > 0 && !allowsEmpty)
    throw new CliError(
      `volume ${missing.join(", ")} has no data on ${node}, so no volume was changed: copy the data there first, or add --empty to start with an empty volume`,
    );
}

function postVolumeDecisions(
  context: Context,
  names: readonly string[],
  { action, query }: { readonly action: string; readonly query: Readonly<Record<string, string | undefined>> },
): Promise<number> {
  return forEachName(context, names, async (name) => {
    const path = `/skein/v1/volumes/${encodeURIComponent(name)}/${action}`;
    const { Warnings } = await context.api.post<VolumeDecision>(path, { query });
    for (const warning of Warnings) context.terminal.warn(`Warning: ${warning}\n`);
    return name;
  });
}
