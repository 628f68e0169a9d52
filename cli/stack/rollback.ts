import { formatChange } from "../../client/stack/changes.ts";
import { previewRollback, rollbackStack } from "../../client/stack/rollback.ts";
import { printWarnings } from "../../client/stack/warnings.ts";
import { command } from "../command.ts";
import { uintFlag } from "../flag.ts";
import { revisionFlags } from "./revision-flags.ts";

export const rollback = command({
  usage: "stack rollback [OPTIONS] STACK",
  summary: "Restore an earlier revision of a stack",
  about:
    "Restore the service specs, image digests, configs and secrets of a successful revision, and wait until the services converge. Only services that differ are " +
    "restarted, and services that later revisions added are removed. A rollback runs no release commands or jobs, and does not undo migrations or changes to volumes.",
  examples: [
    ["skein stack rollback shop", "Undo the latest deploy"],
    ["skein stack rollback --dry-run --to 7 shop", "Show the changes that would restore revision 7"],
  ],
  next: "run 'skein stack history STACK' to list the revisions",
  flags: {
    ...revisionFlags,
    to: uintFlag("Revision to restore (default: the last successful revision before the latest deploy)"),
  },
  arguments: { min: 1, max: 1 },
  run: async (context, values, [stack = ""]) => {
    const { api, terminal } = context;
    if (values["dry-run"] !== true) return rollbackStack(context, { stack, to: values.to, options: values });
    const { to, changes, warnings } = await previewRollback(api, { stack, to: values.to });
    printWarnings(terminal, warnings);
    terminal.printLine(`Changes to restore revision ${to} of stack ${stack}:`);
    for (const change of changes) terminal.printLine(formatChange(change));
    return 0;
  },
});
