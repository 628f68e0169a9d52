import type { JobRun } from "../../../model/api/responses.ts";
import { command } from "../../command.ts";
import { formatFlag, type Listing, printList } from "../../template/list.ts";

export const runs = command({
  usage: "service runs [OPTIONS] SERVICE",
  summary: "List the runs of a scheduled job",
  about:
    "List the last ten runs of a job that has the skein.schedule label, with the scheduled time, start and end times, and outcome of each run.",
  examples: [
    ["skein service runs backup", "List the last ten runs, oldest first"],
    ["skein service runs --format '{{.Due}} {{.Outcome}}' backup", "Show the scheduled time and outcome of each run"],
  ],
  next: "run 'skein service update --force NAME' to start a run now",
  flags: { format: formatFlag("{{.Due}} {{.Outcome}}") },
  arguments: { min: 1, max: 1 },
  run: async ({ api, terminal }, values, [name = ""]) => {
    const response = await api.get(`/skein/v1/services/${encodeURIComponent(name)}/runs`);
    printList(terminal, buildRunListing(response), values);
    return 0;
  },
});

/** Builds the table of job runs. Missing fields are left empty. */
export function buildRunListing(response: readonly JobRun[]): Listing {
  return {
    titles: { Run: "RUN", Due: "DUE", Started: "STARTED", Ended: "ENDED", Outcome: "OUTCOME", Error: "ERROR" },
    table: "{{.Run}}\t{{.Due}}\t{{.Started}}\t{{.Ended}}\t{{.Outcome}}\t{{.Error}}",
    rows: response.map((run) => ({
      Run: run.JobIteration?.Index ?? "",
      Due: run.Due,
      Started: run.StartedAt ?? "",
      Ended: run.EndedAt ?? "",
      Outcome: run.Outcome,
      Error: run.Err ?? "",
    })),
  };
}
