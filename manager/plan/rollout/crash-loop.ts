import { type Instant, never } from "../../../base/clock.ts";
import { getMaximum } from "../../../base/collections.ts";
import { getMonitorMs } from "../../../model/service/monitor-period.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import type { Crash, Failed, Health } from "./health.ts";

export interface EvaluatedService {
  readonly service: ConfiguredService;
  readonly health: Health;
}

const minCrashes = 3;
/** How long a replica must keep crashing after all other services have started. */
const graceMs = 60_000;
/** A rejected task has no application that waits for a database, but its registry may have a brief outage. */
const rejectionGraceMs = 15_000;

/**
 * Decides when waiting for a crashing service is pointless. `peers` are the services that start together, at `since`.
 * Many applications exit until their database accepts connections. Crashes therefore count only once no peer is still
 * starting, and the database then gets a grace period. A rejected task does not depend on other services.
 */
export function findCrashLoop(health: Health, peers: readonly EvaluatedService[], since: Instant): Failed | undefined {
  const crash = getRepeatedCrash(health);
  if (crash === undefined) return undefined;
  const { isRejection, error, taskId, at } = crash;
  const dueAt = isRejection ? since + rejectionGraceMs : getMaximum([since, ...peers.map(getStartTime)]) + graceMs;
  const message = `its tasks keep ${isRejection ? "being rejected" : "exiting"}: ${error}`;
  return at < dueAt ? undefined : { kind: "failed", cause: "crash-loop", message, taskId };
}

function getRepeatedCrash(health: Health): Crash | undefined {
  return health.kind === "starting" && (health.crash?.count ?? 0) >= minCrashes ? health.crash : undefined;
}

/** A peer that keeps crashing too does not delay the decision. */
function getStartTime({ service, health }: EvaluatedService): Instant {
  if (health.kind === "running") return health.stableAt - getMonitorMs(service.spec.UpdateConfig);
  return health.kind === "starting" && getRepeatedCrash(health) === undefined ? never : 0;
}
