import { CliError } from "../../client/error.ts";
import { listRevisions } from "../../client/stack/revisions.ts";
import { listStackServices } from "../../client/stack/services.ts";
import { formatApproximateDuration } from "../../client/text/duration.ts";
import { truncate } from "../../client/text/table.ts";
import type { StackRevisionSummary } from "../../model/stack/api.ts";
import { command } from "../command.ts";
import { boolFlag } from "../flag.ts";
import { formatFlag, printList } from "../template/list.ts";

const maxCellLength = 50;
const titles = {
  ID: "ID",
  Revision: "REVISION",
  Created: "CREATED",
  CreatedAt: "CREATED AT",
  By: "BY",
  Action: "ACTION",
  State: "STATE",
  Changed: "CHANGED",
  Message: "MESSAGE",
  Error: "ERROR",
};

export const history = command({
  usage: "stack history [OPTIONS] STACK",
  summary: "List the revisions of a stack",
  about:
    "List a stack's deploys and rollbacks, newest first, with the time, author, result and changed services. An unchanged deploy creates no revision. " +
    "The next deploy records changes by 'docker stack deploy' or 'service update' as an import.",
  examples: [
    ["skein stack history shop", "List all stored revisions"],
    ["skein stack history --format '{{.Revision}} {{.State}} {{.Message}}' shop", "Show the result of each revision"],
  ],
  next: "run 'skein stack rollback --to REVISION STACK' to restore a revision",
  flags: {
    format: formatFlag("{{.Revision}} {{.State}}"),
    "no-trunc": boolFlag("Do not truncate output"),
    quiet: boolFlag("Only display revision numbers", "q"),
  },
  arguments: { min: 1, max: 1 },
  run: async ({ api, terminal, now }, values, [stack = ""]) => {
    const revisions = await listRevisions(api, stack);
    if (revisions.length === 0) {
      if ((await listStackServices(api, stack)).length === 0) throw new CliError(`nothing found in stack: ${stack}`);
      terminal.warn(
        `Stack ${stack} has no history yet. The history starts when "skein stack deploy" changes the stack.\n`,
      );
    }
    const isComplete = values["no-trunc"] === true || values.format !== undefined;
    const shorten = (text: string): string =>
      isComplete ? text : truncate(text.replaceAll(/\s+/g, " "), maxCellLength);
    const rows = revisions.toReversed().map((revision) => ({
      ID: revision.Number,
      Revision: revision.Number,
      Created: `${formatApproximateDuration(now() - Date.parse(revision.CreatedAt))} ago`,
      CreatedAt: revision.CreatedAt,
      By: revision.By ?? "",
      Action: describeAction(revision),
      State: revision.State,
      Changed: shorten(revision.Changed.map((name) => name.replace(`${stack}_`, "")).join(", ")),
      Message: shorten(revision.Message ?? ""),
      Error: shorten(revision.Error ?? ""),
    }));
    const errorColumn = rows.some((row) => row.Error !== "") ? "\t{{.Error}}" : "";
    const table = `{{.Revision}}\t{{.Created}}\t{{.By}}\t{{.Action}}\t{{.State}}\t{{.Changed}}\t{{.Message}}${errorColumn}`;
    printList(terminal, { titles, table, rows }, values);
    return 0;
  },
});

function describeAction({ Kind, RollbackTo }: StackRevisionSummary): string {
  return Kind === "rollback" ? `rollback to ${RollbackTo}` : Kind;
}
