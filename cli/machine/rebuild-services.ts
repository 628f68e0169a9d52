import { describeUnconvergedService, formatServiceLine } from "../../client/service/progress.ts";
import type { Rollout } from "../../client/service/rollout.ts";
import type { ServiceWithRollout } from "../../model/api/rollout-responses.ts";
import type { NodeApi } from "./node-api.ts";
import { getCliMessage, type Session, waitUntil } from "./session.ts";

/** The new servers have to pull every image. */
const timeoutMs = 600_000;

/** Waits until each service of a rebuilt cluster runs or has failed. Returns the error for the services that do not run. */
export async function waitForServices(session: Session, cluster: NodeApi): Promise<string | undefined> {
  let unfinished: readonly Rollout[] = [];
  const failure = await waitUntil(session, "the services to run", timeoutMs, async () => {
    const services = await cluster.get<readonly ServiceWithRollout[]>("/services?rollout=true");
    unfinished = services
      .map(({ RolloutStatus, Spec }) => ({ ...RolloutStatus, name: Spec.Name, hasRoutes: false }))
      .filter(({ State, Goal }) => State !== "converged" && Goal !== "scheduled" && Goal !== "stopped");
    const starting = unfinished.filter(({ State }) => State === "starting" || State === "monitoring");
    return starting.length === 0 ? undefined : starting.map(formatServiceLine).join(", ");
  }).catch(getCliMessage);
  const reasons = unfinished.length > 0 ? unfinished.map(describeUnconvergedService) : [failure ?? []].flat();
  if (reasons.length === 0) return undefined;
  return [
    "The cluster is rebuilt, but not all services run:",
    ...reasons,
    "For details, run `skein service explain SERVICE`.",
  ].join("\n");
}
