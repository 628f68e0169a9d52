import type { Instant } from "../../../base/clock.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getStandbyPolicy } from "../../../model/labels/features/standby.ts";
import { hasOlderVersion } from "../../../model/node/version.ts";
import { getServingService } from "../../../model/release/hold.ts";
import { isRunning } from "../../../model/task/task.ts";
import type { HistoryRequest } from "../../../model/volume/restore-point.ts";
import { findService, type Standby } from "../../../model/volume/standby.ts";
import { listTasks, listVolumes } from "../../operations/replica.ts";

/** This is below the leader's deadline for the operation. */
const maxTimeoutMs = 50 * 60_000;

/** Returns undefined if the service no longer has standby copies, or if the standby's node cannot store restore points. */
export function planHistory(view: View, standby: Standby, now: Instant): HistoryRequest | undefined {
  const { stack, slot, from, to } = standby;
  const stored = findService(view, standby);
  const policy = stored && getStandbyPolicy(stored.spec);
  if (stored === undefined || policy === undefined || hasOlderVersion(to && view.node(to)?.description))
    return undefined;
  const replica = { service: getServingService(stored), slot };
  const { Name: service, TaskTemplate } = replica.service.spec;
  const { Image: image } = (listTasks(view, replica).find(isRunning)?.spec ?? TaskTemplate).ContainerSpec;
  const mounts = listVolumes(view, replica, from).map(({ name, path }) => ({ name, path }));
  return {
    owner: { service, ...(stack !== undefined && { stack }), slot, image, isLive: policy.mode === "live", mounts },
    now,
    // A restore point must not make the copy too old.
    timeoutMs: Math.min(policy.maxAgeMs / 2, maxTimeoutMs),
  };
}
