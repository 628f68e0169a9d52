import { formatChange } from "../../client/stack/changes.ts";
import { previewRollback, rollbackStack } from "../../client/stack/rollback.ts";
import { command } from "../command.ts";
import { boolFlag, stringListFlag, uintFlag } from "../flag.ts";
import { revisionFlags } from "./revision-flags.ts";

export const rollback = command({
  usage: "stack rollback [OPTIONS] STACK",
  summary: "Restore an earlier revision of a stack",
  about:
    "Return the services to what was running before the latest deploy, and wait until they converge. Only services that differ are restarted, and services that " +
    "later revisions added are removed. The stack keeps its volumes, database images, newer secrets, access restrictions and backups, and the last lines name them. " +
    "A rollback runs no release commands or jobs, and does not undo migrations. Repeating it changes nothing.",
  examples: [
    ["skein stack rollback shop", "Undo the latest deploy"],
    ["skein stack rollback --to 7 --keep api shop", "Restore revision 7, but leave the service api as it is"],
  ],
  next: "run 'skein stack history STACK' to list the revisions",
  flags: {
    ...revisionFlags,
    keep: stringListFlag("Service to leave on its version (after a failed rollback: the version before that rollback)"),
    to: uintFlag("Revision to restore (default: what was running before the latest deploy)"),
    yes: boolFlag("Also restore the older volumes, database images, secrets, access restrictions and backups", "y"),
  },
  arguments: { min: 1, max: 1 },
  run: async (context, values, [stack = ""]) => {
    const { terminal } = context;
    const request = {
      stack,
      to: values.to,
      keep: values.keep,
      options: values,
      isExact: values.yes,
    };
    if (values["dry-run"] !== true) return rollbackStack(context, request);
    const { to, changes, kept } = await previewRollback(context, request);
    terminal.printLine(`Changes to restore revision ${to} of stack ${stack}:`);
    for (const change of changes) terminal.printLine(formatChange(change));
    for (const line of kept) terminal.printLine(`note: ${line}`);
    return 0;
  },
});
