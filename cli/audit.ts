import type { AuditedChange } from "../model/api/responses.ts";
import { command } from "./command.ts";
import { stringFlag } from "./flag.ts";
import { parseSinceFlag } from "./since.ts";
import { formatFlag, type Listing, printList } from "./template/list.ts";

export const audit = command({
  usage: "audit [OPTIONS]",
  summary: "Show the audit log",
  about:
    "Show the audit log, newest first. Each entry has the time, user, source address, change and result. At least the last 1000 changes are kept. " +
    "Rejected requests are included, and identical rejections are grouped. Automatic changes by the managers are not logged.",
  examples: [
    ["skein audit --since 2h", "Show changes from the last two hours"],
    ["skein audit --by ci --format json", "Show all changes by the user ci as JSON"],
  ],
  next: "run 'skein service history NAME' to see a service's revisions and their authors",
  flags: {
    since: stringFlag('Show changes since a timestamp (e.g. "2026-01-02T13:23:37Z") or relative time (e.g. "2h")'),
    by: stringFlag("Only show changes requested by this user"),
    format: formatFlag("{{.By}} {{.Change}}"),
  },
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal, now }, { since, by, format }) => {
    const query = {
      ...(since !== undefined && { since: parseSinceFlag(since, now()) }),
      ...(by !== undefined && { by }),
    };
    printList(terminal, buildAuditListing(await api.get("/skein/v1/audit", query)), {
      format,
    });
    return 0;
  },
});

function buildAuditListing(changes: readonly AuditedChange[]): Listing {
  return {
    titles: { Time: "TIME", By: "BY", From: "FROM", Change: "CHANGE", Details: "DETAILS", Result: "RESULT" },
    table: "{{.Time}}\t{{.By}}\t{{.From}}\t{{.Change}}\t{{.Details}}\t{{.Result}}",
    rows: changes.map((change) => ({
      Time: change.Time.replace(/\.\d+Z$/, "Z"),
      By: change.By,
      From: change.From ?? "",
      Change: change.Asked,
      Details: change.Details,
      Result: formatResult(change),
    })),
  };
}

function formatResult({ Error: error, Count: count = 1 }: AuditedChange): string {
  if (error === undefined) return "done";
  return count === 1 ? `rejected: ${error}` : `rejected ${count} times: ${error}`;
}
