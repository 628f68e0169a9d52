import type { VolumeDecision } from "../../model/api/volume-responses.ts";
import { type Context, command, usageFailure } from "../command.ts";
import { present, text } from "../flag.ts";
import { forEachName } from "../for-each-name.ts";

const useUsage = "volume use [OPTIONS] VOLUME [VOLUME...]";
const forgetUsage = "volume forget [OPTIONS] VOLUME [VOLUME...]";

export const use = command({
  usage: useUsage,
  summary: "Choose the valid copy of volumes",
  about:
    "Makes tasks use the copy on one node. The copies on all other nodes are abandoned: tasks no longer follow them. No files are deleted.",
  examples: [
    ["skein volume use shop_data --node w2", "w2 has the right data"],
    ["skein volume use shop_data --node w2 --empty", "start on w2 without the data"],
  ],
  next: "skein service ps SERVICE",
  flags: { node: text("The node with the valid copy (required)"), empty: present("Accept a node that has no data") },
  arguments: { min: 1 },
  run: (context, { node, empty }, names) => {
    const query = { node: requireNode(node, useUsage), empty: empty === true ? "true" : undefined };
    return decideEach(context, names, { action: "use", query });
  },
});

export const forget = command({
  usage: forgetUsage,
  summary: "Abandon one node's copy of volumes",
  about:
    "Abandons the data on one node, which may be down or removed. Tasks that wait for it start elsewhere, with an empty volume if there is no other copy. No files are deleted.",
  examples: [
    ["skein volume forget shop_data --node w1", "w1 will not return"],
    ["skein volume forget $(skein volume ls -q --node w1) --node w1", "all volumes of w1"],
  ],
  next: "skein service ps SERVICE",
  flags: { node: text("The node with the copy to abandon (required)") },
  arguments: { min: 1 },
  run: (context, { node }, names) =>
    decideEach(context, names, { action: "forget", query: { node: requireNode(node, forgetUsage) } }),
});

function requireNode(node: string | undefined, usage: string): string {
  if (node === undefined || node === "") throw usageFailure("skein: the flag --node is required", usage, 1);
  return node;
}

function decideEach(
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
