import { expect, test } from "vitest";
import { formatList } from "../../template/list.ts";
import { buildRunListing } from "./runs.ts";

test("lists job runs, and shows missing fields as empty cells", () => {
  const listing = buildRunListing([
    { Due: "2026-01-01T01:00:00Z", Outcome: "missed" },
    {
      Due: "2026-01-01T02:00:00Z",
      JobIteration: { Index: 1 },
      StartedAt: "2026-01-01T02:00:00Z",
      EndedAt: "2026-01-01T02:00:07Z",
      Outcome: "complete",
    },
    { Due: "2026-01-01T03:00:00Z", JobIteration: { Index: 2 }, Outcome: "failed", Err: "task: non-zero exit (3)" },
  ]);
  const lines = formatList(listing, {}).trimEnd().split("\n");
  expect(lines.map((line) => line.split(/\s+/).filter((word) => word !== ""))).toEqual([
    ["RUN", "DUE", "STARTED", "ENDED", "OUTCOME", "ERROR"],
    ["2026-01-01T01:00:00Z", "missed"],
    ["1", "2026-01-01T02:00:00Z", "2026-01-01T02:00:00Z", "2026-01-01T02:00:07Z", "complete"],
    ["2", "2026-01-01T03:00:00Z", "failed", "task:", "non-zero", "exit", "(3)"],
  ]);
});
