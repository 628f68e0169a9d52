import type * as answer from "../../../model/api/responses.ts";
import type { JobRun } from "../../../model/service/job-run.ts";
import type { Service } from "../../../model/service/service.ts";
import { buildResponse, formatOptionalRfc3339, formatRfc3339 } from "./meta.ts";

/** Returns the runs of a scheduled job, oldest first. A queued run comes last. */
export function convertRuns({ runs }: Service): readonly answer.JobRun[] {
  const pastRuns = (runs?.history ?? []).map(convertRun);
  return runs?.queued === undefined ? pastRuns : [...pastRuns, { Due: formatRfc3339(runs.queued), Outcome: "queued" }];
}

function convertRun({ due, iteration, startedAt, endedAt, outcome, error }: JobRun): answer.JobRun {
  return buildResponse<answer.JobRun>({
    Due: formatRfc3339(due),
    JobIteration: iteration === undefined ? undefined : { Index: iteration },
    StartedAt: formatOptionalRfc3339(startedAt),
    EndedAt: formatOptionalRfc3339(endedAt),
    Outcome: outcome,
    Err: error,
  });
}
