import type { Instant } from "../../../base/clock.ts";
import type { ServiceId } from "../../../base/id.ts";
import type { RolloutStatus } from "../../../model/api/rollout-responses.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import { findCrashLoop } from "./crash-loop.ts";
import { evaluateReplicas } from "./health.ts";

/** Evaluates the services that one command waits for, with the same rules as the services of a stack revision. */
export function describeRollouts(
  view: View,
  services: readonly Service[],
  now: Instant,
): ReadonlyMap<ServiceId, RolloutStatus> {
  const all = services
    .map(getRequestedService)
    .map((service) => ({ service, health: evaluateReplicas(view, service) }));
  return new Map(
    all.map(({ service: { id, meta }, health }): [ServiceId, RolloutStatus] => {
      const loop = findCrashLoop(health, all, meta.updatedAt);
      if (loop !== undefined) return [id, { State: "crash-loop", Message: loop.message }];
      if ("message" in health) return [id, { State: health.kind, Message: health.message }];
      return [id, { State: health.kind === "running" && health.stableAt > now ? "monitoring" : "converged" }];
    }),
  );
}
