import { formatChange } from "../../client/stack/changes.ts";
import { previewRollback, rollbackStack } from "../../client/stack/rollback.ts";
import { command } from "../command.ts";
import { stringListFlag, uintFlag } from "../flag.ts";
import { findPrompt } from "./prompt.ts";
import { revisionFlags } from "./revision-flags.ts";

export const rollback = command({
  usage: "stack rollback [OPTIONS] STACK",
  summary: "Restore an earlier revision of a stack",
  about:
    "Restore the service specs, image digests, configs and secrets of a successful revision, and wait until the services converge. Only services that differ are " +
    "restarted, and services that later revisions added are removed. A rollback runs no release commands or jobs, and does not undo migrations or changes to volumes. " +
    "On a terminal, it asks before it switches a service to other data, or restores a version that was rolled back.",
  examples: [
    ["skein stack rollback shop", "Undo the latest deploy"],
    ["skein stack rollback --to 7 --keep db shop", "Restore revision 7, but leave the service db as it is"],
  ],
  next: "run 'skein stack history STACK' to list the revisions",
  flags: {
    ...revisionFlags,
    keep: stringListFlag(
      "Service to leave on its version, such as an upgraded database (after a failed rollback: the version before that rollback)",
    ),
    to: uintFlag("Revision to restore (default: the last successful revision before the latest deploy)"),
  },
  arguments: { min: 1, max: 1 },
  run: async (context, values, [stack = ""]) => {
    const { terminal } = context;
    const request = {
      stack,
      to: values.to,
      keep: values.keep,
      options: values,
      confirm: findPrompt(context, values.yes),
    };
    if (values["dry-run"] !== true) return rollbackStack(context, request);
    const { to, changes } = await previewRollback(context, request);
    terminal.printLine(`Changes to restore revision ${to} of stack ${stack}:`);
    for (const change of changes) terminal.printLine(formatChange(change));
    return 0;
  },
});
