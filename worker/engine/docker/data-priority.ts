import { execFile } from "node:child_process";
import { nanosPerMs } from "../../../base/clock.ts";
import { getOomScore, getStopGraceMs } from "../../../model/service/data-priority.ts";
import { writesFiles } from "../../../model/service/mount-kind.ts";
import type { ContainerPlan } from "../plan.ts";

/** Fills in the OOM score, and the time that the engine gives the container to stop when the host shuts down. */
export async function withDataPriority(
  plan: ContainerPlan,
  listImageVolumes: () => Promise<readonly string[]>,
): Promise<ContainerPlan> {
  const spec = plan.spec.ContainerSpec;
  const hasData =
    writesFiles(plan.spec) ||
    (await listImageVolumes()).some((path) => spec.Mounts?.some(({ Target }) => Target === path) !== true);
  const ContainerSpec = {
    ...spec,
    OomScoreAdj: getOomScore(spec, { hasData, canLowerScore: await canLowerOomScore() }),
    ...(hasData && { StopGracePeriod: getStopGraceMs(spec, hasData) * nanosPerMs }),
  };
  return { ...plan, spec: { ...plan.spec, ContainerSpec } };
}

let probe: Promise<boolean> | undefined;

/** A container with a negative score fails to start on a host without CAP_SYS_RESOURCE, such as an LXC container. */
function canLowerOomScore(): Promise<boolean> {
  probe ??= new Promise((resolve) => {
    execFile("sh", ["-c", "echo -500 >/proc/self/oom_score_adj"], (error) => resolve(error === null));
  });
  return probe;
}
