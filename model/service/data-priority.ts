import { nanosPerMs } from "../../base/clock.ts";
import { times } from "../shared/limit.ts";
import { writesFiles } from "./mount-kind.ts";
import type { ContainerSpec } from "./spec.ts";

/*
 * The defaults that protect a task with data. They are never written into a spec, because a changed spec would replace
 * the task.
 */

/** Only the task's node can tell whether the image declares a volume, so the worker passes `hasData` itself. */
export function getStopGraceMs(spec: ContainerSpec, hasData = writesFiles({ ContainerSpec: spec })): number {
  if (spec.StopGracePeriod !== undefined) return spec.StopGracePeriod / nanosPerMs;
  return hasData ? times.dataStopGraceMs : times.stopGraceMs;
}

/** The kernel counts a difference of 500 as half of the memory. */
const oomScoreDistance = 500;

/**
 * Returns the task's `oom_score_adj`. A negative score needs a privilege that containerized hosts lack. On such a host,
 * the tasks without data get a higher score instead. Docker's API does not distinguish 0 from an unset score.
 */
export function getOomScore(
  spec: ContainerSpec,
  { hasData, canLowerScore }: { readonly hasData: boolean; readonly canLowerScore: boolean },
): number {
  return spec.OomScoreAdj || (canLowerScore ? 0 : oomScoreDistance) - (hasData ? oomScoreDistance : 0);
}
