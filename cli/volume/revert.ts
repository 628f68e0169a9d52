import { escapeLine } from "../../client/text/escape.ts";
import { command } from "../command.ts";
import { confirmDataLoss, yesFlag } from "../confirm.ts";
import { stringFlag } from "../flag.ts";
import { dryRunFlag, fetchEffects, formatEffects, getVolumePath, printDryRun, requireNode } from "./preview.ts";

const usage = "volume revert [OPTIONS] VOLUME";

export const revert = command({
  usage,
  summary: "Return to the data from before a restore or failover",
  about:
    "Put the files of a volume named NAME.before-ID back into NAME, together with the other volumes that have this ID. The replaced files are kept in a new volume of the same kind. Stop the services first.",
  examples: [
    ["skein volume revert shop_data.before-k3v9 --node w1", "Undo a restore"],
    ["skein volume revert shop_data.before-k3v9 --node w1 --dry-run", "Show the affected volumes"],
  ],
  next: "skein service start SERVICE",
  flags: { "dry-run": dryRunFlag, node: stringFlag("Node that has the volume (required)"), yes: yesFlag },
  arguments: { min: 1, max: 1 },
  run: async (context, values, [name = ""]) => {
    const query = { node: requireNode(values.node, usage) };
    const effects = await fetchEffects(context, getVolumePath(name), { ...query, action: "revert" });
    if (values["dry-run"] === true) return printDryRun(context, effects);
    await confirmDataLoss(context, { yes: values.yes, summary: formatEffects(effects).join("\n") });
    await context.api.post(`${getVolumePath(name)}/revert`, { query });
    for (const effect of effects) context.terminal.printLine(escapeLine(`${effect.replace(/^move /, "Moved ")}.`));
    return 0;
  },
});
