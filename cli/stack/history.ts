import { CliError } from "../../client/error.ts";
import { describeMessage, isPartlyRunning, listRevisions } from "../../client/stack/revisions.ts";
import { listStackServices } from "../../client/stack/services.ts";
import { formatApproximateDuration } from "../../client/text/duration.ts";
import { shortenDigests } from "../../client/text/image.ts";
import { truncate } from "../../client/text/table.ts";
import { formatExceptions } from "../../model/shared/kept-services.ts";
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
  Running: "RUNNING",
  Changed: "CHANGED",
  Images: "IMAGES",
  Message: "MESSAGE",
  Error: "ERROR",
};

export const history = command({
  usage: "stack history [OPTIONS] STACK",
  summary: "List the revisions of a stack",
  about:
    "List a stack's deploys and rollbacks, newest first, with the time, author, result, changed services and images. RUNNING marks the revision that the services have now, or names the services if they have different revisions. " +
    "A rollback shows the message of the deploy that it restores. An unchanged deploy creates no revision. " +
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
    const formatNames = (names: readonly string[]): string =>
      shorten(names.map((name) => name.replace(`${stack}_`, "")).join(", "));
    const isMixed = isPartlyRunning(revisions);
    const formatRunning = ({ Running = [] }: StackRevisionSummary): string =>
      isMixed || Running.length === 0 ? formatNames(Running) : "yes";
    const formatImages = (revision: StackRevisionSummary): string => {
      const text = listImages(revision).join(", ");
      return isComplete ? text : shorten(shortenDigests(text));
    };
    const rows = revisions.toReversed().map((revision) => ({
      ID: revision.Number,
      Revision: revision.Number,
      Created: `${formatApproximateDuration(now() - Date.parse(revision.CreatedAt))} ago`,
      CreatedAt: revision.CreatedAt,
      By: revision.By ?? "",
      Action: describeAction(revision),
      State: revision.State,
      Running: formatRunning(revision),
      Changed: formatNames(revision.Changed),
      Images: formatImages(revision),
      Message: shorten(describeMessage(revision)),
      Error: shorten(revision.Error ?? ""),
    }));
    const errorColumn = rows.some((row) => row.Error !== "") ? "\t{{.Error}}" : "";
    const table = `{{.Revision}}\t{{.Created}}\t{{.By}}\t{{.Action}}\t{{.State}}\t{{.Running}}\t{{.Changed}}\t{{.Images}}\t{{.Message}}${errorColumn}`;
    printList(terminal, { titles, table, rows }, values);
    return 0;
  },
});

/** The images of the changed services come first, because the column may be truncated. */
function listImages({ Changed, Images = {} }: StackRevisionSummary): readonly string[] {
  return [...new Set([...Changed.flatMap((name) => Images[name] ?? []), ...Object.values(Images)])];
}

function describeAction({ Kind, RollbackTo, Kept }: StackRevisionSummary): string {
  return Kind === "rollback" ? `rollback to ${RollbackTo}${formatExceptions(Kept)}` : Kind;
}
