import type { Instant } from "../../../../base/clock.ts";
import type { StandbyStatus } from "../../../../model/api/volume-responses.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { volumeId } from "../../../../model/cluster/volume.ts";
import { getStandbyPolicy } from "../../../../model/labels/features/standby.ts";
import type { Service } from "../../../../model/service/service.ts";
import { type CompleteStandby, listCompleteStandbys } from "../../../../model/volume/standby.ts";
import { getStorageName } from "../../../../model/volume/standby-protocol.ts";
import { formatRfc3339 } from "../../../api/convert/meta.ts";
import { findServiceProblem, findSourceProblem, findTargetProblem } from "../../../volume/move-checks.ts";
import { findSharingProblem } from "../../../volume/sharing-services.ts";
import { findStartProblem } from "../failover.ts";
import { getNodeName, isSourceLost, type Source } from "../replica.ts";
import { getRefreshDelayMs, listReplicaStates } from "../status.ts";

export function describeStandbys(view: View, service: Service, now: Instant): readonly StandbyStatus[] {
  const policy = getStandbyPolicy(service.spec);
  return listReplicaStates(view, service).map(({ source, active, copy, error }) => {
    const to = (copy ?? active)?.to;
    const obstacle = copy && findFailoverObstacle(view, service, source, copy);
    const kept = listKeptCopies(view, service, source);
    return {
      ServiceID: service.id,
      ServiceName: service.spec.Name,
      Slot: source.slot,
      Volumes: source.volumes,
      Source: { NodeID: source.from, Hostname: getNodeName(view, source.from) },
      IsSourceLost: isSourceLost(view, source),
      ...(to !== undefined && { Target: { NodeID: to, Hostname: getNodeName(view, to) } }),
      ...(copy && {
        Copy: {
          ID: copy.id,
          CapturedAt: formatRfc3339(copy.capturedAt),
          AgeSeconds: Math.max(0, Math.floor((now - copy.capturedAt) / 1_000)),
          ...(copy.restoredAt !== undefined && { MissedRestoreAt: formatRfc3339(copy.restoredAt) }),
          ...(copy.taskError !== undefined && { TaskError: copy.taskError }),
        },
      }),
      ...(active?.pausedMs !== undefined && { PausedMs: active.pausedMs }),
      ...(policy && active && { IntervalSeconds: Math.ceil(getRefreshDelayMs(policy, active) / 1_000) }),
      ...(error !== undefined && { Error: error }),
      ...(obstacle !== undefined && { Obstacle: obstacle }),
      ...(kept.length > 0 && { KeptCopies: kept }),
    };
  });
}

function findFailoverObstacle(view: View, service: Service, source: Source, copy: CompleteStandby): string | undefined {
  return isSourceLost(view, source)
    ? findStartProblem(view, service, source, copy)
    : (findServiceProblem(service) ??
        findTargetProblem(view, service, { ...source, to: copy.to }) ??
        findSharingProblem(view, service, { ...source, to: copy.to }) ??
        findSourceProblem(view, service, source));
}

function listKeptCopies(view: View, service: Service, source: Source): NonNullable<StandbyStatus["KeptCopies"]> {
  // "skein volume forget" drops the record of a deleted volume, so a missing record also means lost data.
  const isLost = (standby: CompleteStandby): boolean =>
    isSourceLost(view, standby) ||
    standby.volumes.some((name) => view.volume(volumeId(standby.from, name)) === undefined);
  return listCompleteStandbys(view, service.id, source.slot)
    .filter((standby) => standby.from !== source.from && isLost(standby))
    .map(({ id, to, capturedAt }) => ({
      Hostname: getNodeName(view, to),
      Volume: getStorageName(id),
      CapturedAt: formatRfc3339(capturedAt),
    }));
}
