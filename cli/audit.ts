import type { AuditedChange } from "../model/api/responses.ts";
import { command } from "./command.ts";
import { text } from "./flag.ts";
import { type Listing, printList } from "./template/list.ts";
import { sinceText } from "./text/since.ts";

export const audit = command({
  usage: "audit [OPTIONS]",
  summary: "List who changed what",
  about:
    "Lists what people and programs have changed lately, at least a thousand changes, the newest first: when, who, from where, what, and " +
    "how it ended. Refused ones are listed as well; those that are alike share a line. What managers do by themselves is not listed.",
  examples: [
    ["skein audit --since 2h", "the last two hours"],
    ["skein audit --by ci --format json", "all that the user ci did, for a program"],
  ],
  next: "skein service history NAME shows a service's specs, and who made them",
  flags: {
    since: text("Only changes since a time (2026-01-02T13:23:37Z) or for a while (2h)"),
    by: text("Only what this user asked for"),
    format: text("table, json, or a Go template such as '{{.By}} {{.Change}}'"),
  },
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal, now }, { since, by, format }) => {
    const query = {
      ...(since !== undefined && { since: sinceText(since, now()) }),
      ...(by !== undefined && { by }),
    };
    printList(terminal, listing(await api.get<readonly AuditedChange[]>("/skein/v1/audit", query)), { format });
    return 0;
  },
});

function listing(changes: readonly AuditedChange[]): Listing {
  return {
    titles: { Time: "TIME", By: "BY", From: "FROM", Change: "CHANGE", Details: "DETAILS", Result: "RESULT" },
    table: "{{.Time}}\t{{.By}}\t{{.From}}\t{{.Change}}\t{{.Details}}\t{{.Result}}",
    rows: changes.map((change) => ({
      Time: change.Time.replace(/\.\d+Z$/, "Z"),
      By: change.By,
      From: change.From ?? "",
      Change: change.Asked,
      Details: change.Details,
      Result: resultOf(change),
    })),
  };
}

function resultOf({ Error: error, Count: count = 1 }: AuditedChange): string {
  if (error === undefined) return "done";
  return count === 1 ? `refused: ${error}` : `refused ${count} times: ${error}`;
}
