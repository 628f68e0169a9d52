import type { Instant } from "../../../../base/clock.ts";
import type { StandbyStatus } from "../../../../model/api/volume-responses.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { volumeId } from "../../../../model/cluster/volume.ts";
import { getStandbyPolicy } from "../../../../model/labels/features/standby.ts";
import type { Service } from "../../../../model/service/service.ts";
import { getStorageName } from "../../../../model/shared/standby-storage.ts";
import { isBehindCopy } from "../../../../model/volume/copy-state.ts";
import { type CompleteStandby, isKeptForUser } from "../../../../model/volume/standby.ts";
import { formatRfc3339 } from "../../../api/convert/meta.ts";
import { findServiceProblem, findSourceProblem, findTargetProblem } from "../../../volume/move-checks.ts";
import { findSharingProblem } from "../../../volume/sharing-services.ts";
import { findStartProblem } from "../failover.ts";
import { describeLostWrites } from "../lost-writes.ts";
import { describeOmittedData } from "../omitted-data.ts";
import { type FailoverPlan, getNodeName, isSourceLost, listSelectableCopies, type Source } from "../replica.ts";
import { findLag, getRefreshDelayMs, getUsualDurationMs } from "../schedule.ts";
import { listReplicaStates, type ReplicaState } from "../status.ts";

export function describeStandbys(view: View, service: Service, now: Instant): readonly StandbyStatus[] {
  return listReplicaStates(view, service).map((state) => {
    const obstacle = state.copy && findFailoverObstacle(view, service, state.source, state.copy);
    const omitted = state.copy && describeOmittedData(view, state.source);
    return { ...convertState(view, service, { ...state, obstacle }, now), ...(omitted && { OmittedData: omitted }) };
  });
}

/** Returns the replica's status with a selected copy in place of the default copy. */
export function describeSelectedCopy(view: View, service: Service, plan: FailoverPlan, now: Instant): StandbyStatus {
  const state = { source: plan.source, copy: plan.standby, active: undefined, error: undefined };
  return convertState(view, service, { ...state, obstacle: findStartProblem(view, service, plan) }, now);
}

type DescribedState = Omit<ReplicaState, "isBlocked"> & { readonly obstacle: string | undefined };

function convertState(view: View, service: Service, state: DescribedState, now: Instant): StandbyStatus {
  const { source, active, copy, error, obstacle } = state;
  const policy = getStandbyPolicy(service.spec);
  // A successor has no copy of its own until its first refresh has finished.
  const refreshed = active && copy && { ...active, capturedAt: copy.capturedAt };
  const slowdown = policy && refreshed && !isSourceLost(view, source) ? findLag(policy, refreshed, now) : undefined;
  const to = (copy ?? active)?.to;
  const lostWrites = describeLostWrites(view, service, source.slot);
  const kept = listKeptCopies(view, service, source);
  return {
    ServiceID: service.id,
    ServiceName: service.spec.Name,
    Slot: source.slot,
    Volumes: source.volumes,
    Source: {
      NodeID: source.from,
      Hostname: getNodeName(view, source.from),
      ...(view.node(source.from) === undefined && { IsRemoved: true }),
    },
    IsSourceLost: isSourceLost(view, source),
    ...(isSourceLost(view, source) && view.node(source.from)?.status.state === "ready" && { IsVolumeMissing: true }),
    ...(isOutdated(view, source) && { IsVolumeOutdated: true }),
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
    ...(policy &&
      active && {
        IntervalSeconds: Math.ceil(Math.max(getRefreshDelayMs(policy, active), getUsualDurationMs(active)) / 1_000),
      }),
    ...(slowdown && {
      Slowdown: { MaxLossSeconds: Math.ceil(slowdown.maxLossMs / 1_000), Message: slowdown.description },
    }),
    ...(policy?.mode === "live" && { IsLive: true }),
    ...(error !== undefined && { Error: error }),
    ...(obstacle !== undefined && { Obstacle: obstacle }),
    ...(kept.length > 0 && { KeptCopies: kept }),
    ...(active?.historyError !== undefined && { RestorePointError: active.historyError }),
    ...(lostWrites !== undefined && { LostWrites: lostWrites }),
  };
}

function findFailoverObstacle(view: View, service: Service, source: Source, copy: CompleteStandby): string | undefined {
  // After a leader change or a state restore, the node may be either available or down.
  if (!isSourceLost(view, source) && view.node(source.from)?.status.state === "unknown")
    return `node ${getNodeName(view, source.from)} has not connected to the leader yet: retry when "skein node ls" shows it as Ready or Down`;
  return isSourceLost(view, source)
    ? findStartProblem(view, service, { source, standby: copy })
    : (findServiceProblem(service) ??
        findTargetProblem(view, service, { ...source, to: copy.to }) ??
        findSharingProblem(view, service, { ...source, to: copy.to }) ??
        findSourceProblem(view, service, source));
}

function isOutdated(view: View, { from, volumes }: Source): boolean {
  return volumes.some((name) => isBehindCopy(view.volume(volumeId(from, name))));
}

function listKeptCopies(view: View, service: Service, source: Source): NonNullable<StandbyStatus["KeptCopies"]> {
  // "skein volume forget" drops the record of a deleted volume, so a missing record also means lost data.
  const isLost = (standby: CompleteStandby): boolean =>
    isSourceLost(view, standby) ||
    standby.volumes.some((name) => view.volume(volumeId(standby.from, name)) === undefined);
  // Until a user has chosen, such a copy is the default for a failover.
  const isOffered = ({ isNewerThanSource }: CompleteStandby): boolean =>
    isNewerThanSource === true && isOutdated(view, source);
  return listSelectableCopies(view, service, source)
    .filter(
      (standby) => (isKeptForUser(standby) && !isOffered(standby)) || (standby.from !== source.from && isLost(standby)),
    )
    .map(({ id, to, capturedAt }) => ({
      Hostname: getNodeName(view, to),
      Volume: getStorageName(id),
      CapturedAt: formatRfc3339(capturedAt),
    }));
}
