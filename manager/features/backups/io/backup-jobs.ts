import { asId } from "../../../../model/shared/id.ts";
import {
  createFailingJob,
  type Job,
  type LeaderPort,
  type Plan,
  type PlanContext,
} from "../../../io/controller/controller.ts";
import { createDraft } from "../../../store/draft.ts";
import { advanceBackups } from "../control/advance.ts";
import { planUnlocks } from "./left-locks.ts";
import { StepPoller } from "./supervise-step.ts";

export function planBackups(port: LeaderPort, { view, now }: PlanContext): Plan {
  const { self: leaderId, getPlanningTime, submit } = port;
  const jobs: Job[] = view
    .find("backupRun", "state", "unfinished")
    .filter(({ step }) => step !== undefined && step !== "stopping")
    .flatMap((run) => [new StepPoller(port, run), ...planUnlocks(port, view, run)]);
  const advance = { key: "advance", failure: "failed to update the state of backup runs; retrying" };
  try {
    // Do a dry run first, and submit the command only if it would change something. This avoids an unnecessary
    // planning cycle on the leader.
    const [draft, planningTime] = [createDraft(view), getPlanningTime()];
    const dueAt = advanceBackups(draft, { now: planningTime, mint: () => asId("trial"), leaderId });
    if (!draft.empty) jobs.push({ ...advance, run: (signal) => submit({ kind: "advanceBackups", leaderId }, signal) });
    return { jobs, wakeAt: now + dueAt - planningTime };
  } catch (error) {
    return { jobs: [...jobs, createFailingJob(advance, error)] };
  }
}
