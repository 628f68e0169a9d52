import { CliError } from "../../client/error.ts";
import { waitFor } from "../../client/wait.ts";
import type { VolumeCopy } from "../../model/api/volume-responses.ts";
import { parseStorageName } from "../../model/shared/standby-storage.ts";
import { type Context, command } from "../command.ts";
import { confirmDataLoss, yesFlag } from "../confirm.ts";
import { boolFlag, stringFlag } from "../flag.ts";
import { removeEach } from "../for-each-name.ts";
import {
  type CopyQuery,
  dryRunFlag,
  fetchEffects,
  formatEffects,
  getVolumePath,
  printDryRun,
  requireNode,
} from "./preview.ts";
import { prepareCopyRemoval } from "./standby-copies.ts";

const usage = "volume rm [OPTIONS] VOLUME [VOLUME...]";
const reportTimeoutMs = 60_000;

export const remove = command({
  usage,
  summary: "Remove a node's unused copy of a volume",
  about:
    "Delete an old, abandoned or kept copy of a volume, together with the exited task containers that refer to it. This cannot be undone. A current copy is never removed: abandon it first with 'skein volume forget'.",
  examples: [
    ["skein volume rm shop_data --node w1", "Remove the old copy after a move from w1"],
    ["skein volume rm shop_data --node w1 --dry-run", "Check whether the copy can be removed"],
  ],
  next: "skein volume ls",
  flags: {
    "dry-run": dryRunFlag,
    force: boolFlag("Remove the last usable copy, and stopped or orphaned containers that mount the copy", "f"),
    node: stringFlag("Node that has the copy to remove (required)"),
    yes: yesFlag,
  },
  arguments: { min: 1 },
  run: async (context, values, names) => {
    const query = { node: requireNode(values.node, usage), force: values.force === true ? "true" : undefined };
    const removals = new Map<string, Removal>();
    for (const name of names) removals.set(name, await prepareRemoval(context, name, query));
    const effects = [...removals.values()].flatMap((removal) => removal.effects);
    if (values["dry-run"] === true) return printDryRun(context, effects);
    await confirmDataLoss(context, { yes: values.yes, summary: formatEffects(effects).join("\n") });
    return await removeEach(context, [...removals.keys()], async (name) => void (await removals.get(name)?.run()));
  },
});

interface Removal {
  readonly effects: readonly string[];
  readonly run: () => Promise<unknown>;
}

async function prepareRemoval(
  context: Context,
  name: string,
  query: CopyQuery & { readonly node: string },
): Promise<Removal> {
  const standbyId = parseStorageName(name);
  if (standbyId !== undefined) return await prepareCopyRemoval(context.api, standbyId, query);
  return {
    effects: await fetchEffects(context, getVolumePath(name), { ...query, action: "remove" }),
    run: () => removeCopy(context, name, query),
  };
}

/** Waits until the node has reported the removal, because the copy blocks a move to that node until then. */
export async function removeCopy(
  context: Context,
  name: string,
  query: CopyQuery & { readonly node: string },
): Promise<void> {
  const { node } = query;
  const fetchCopy = async (): Promise<VolumeCopy | undefined> =>
    (await context.api.get("/skein/v1/volumes", { node })).find(({ Name }) => Name === name);
  const before = await fetchCopy();
  await context.api.delete(getVolumePath(name), query);
  const poll = async () => {
    const copy = await fetchCopy();
    // A move that was waiting for the removal can put a new copy on the node between two polls.
    return copy !== undefined && copy.State === before?.State ? {} : { done: { result: undefined } };
  };
  const onExpiry = (): never => {
    throw new CliError(
      `node ${node} has not confirmed the removal of volume ${name}: check "skein volume ls", and retry`,
    );
  };
  await waitFor(context, poll, { timeout: { ms: reportTimeoutMs, onExpiry } });
}
