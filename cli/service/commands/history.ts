import { formatApproximateDuration } from "../../../client/text/duration.ts";
import { withoutDigest } from "../../../client/text/image.ts";
import type { Revision } from "../../../model/api/responses.ts";
import { command } from "../../command.ts";
import { boolFlag } from "../../flag.ts";
import { formatFlag, type Listing, printList } from "../../template/list.ts";

export const history = command({
  usage: "service history [OPTIONS] SERVICE",
  summary: "List the revisions of a service",
  about:
    "List a service's revisions, newest first, with the time, author and changed fields. An asterisk marks the current " +
    "revision. If the update to a revision failed, the ERROR column shows the cause. " +
    "Up to ten revisions are kept in addition to the current revision. Restarting, stopping or starting a service does not create a revision.",
  examples: [
    ["skein service history web", "List all stored revisions"],
    ["skein service history --format '{{.Revision}} {{.Image}}' web", "Show the image of each revision"],
  ],
  next: "run 'skein service rollback --to REVISION NAME' to roll back to a revision",
  flags: {
    format: formatFlag("{{.Revision}} {{.Changes}}"),
    quiet: boolFlag("Only display revision numbers", "q"),
  },
  arguments: { min: 1, max: 1 },
  run: async ({ api, terminal, now }, values, [name = ""]) => {
    const revisions = await api.get(`/skein/v1/services/${encodeURIComponent(name)}/history`);
    printList(terminal, buildRevisionListing(revisions, now()), values);
    return 0;
  },
});

function buildRevisionListing(revisions: readonly Revision[], now: number): Listing {
  const errorColumn = revisions.some(({ Failure }) => Failure !== undefined) ? "\t{{.Error}}" : "";
  const rollbackColumn = revisions.some(({ RolledBackTo }) => RolledBackTo !== undefined) ? "\t{{.RolledBackTo}}" : "";
  return {
    titles: {
      ID: "ID",
      Revision: "REVISION",
      Running: "",
      Created: "CREATED",
      By: "BY",
      Image: "IMAGE",
      Changes: "CHANGES",
      RolledBackTo: "ROLLED BACK TO",
      Error: "ERROR",
    },
    table: `{{.Revision}} {{if .Running}}*{{else}} {{end}}\t{{.Created}}\t{{.By}}\t{{.Image}}\t{{.Changes}}${rollbackColumn}${errorColumn}`,
    rows: revisions.map(
      ({ Revision: number, CreatedAt, By = "", Running, Changes, RolledBackTo = "", Failure, Spec }) => ({
        ID: number,
        Revision: number,
        Running,
        Created: `${formatApproximateDuration(now - Date.parse(CreatedAt))} ago`,
        By,
        Image: withoutDigest(Spec.TaskTemplate.ContainerSpec.Image),
        Changes: Changes.join(", "),
        RolledBackTo,
        Error: Failure === undefined ? "" : `update failed: ${Failure.Cause.replaceAll(/\s+/g, " ")}`,
      }),
    ),
  };
}
