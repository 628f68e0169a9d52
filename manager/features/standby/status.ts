import type { Instant } from "../../../base/clock.ts";
import type { Problem } from "../../../model/api/live.ts";
import type { View } from "../../../model/cluster/view.ts";
import { volumeId } from "../../../model/cluster/volume.ts";
import { getStandbyPolicy } from "../../../model/labels/features/standby.ts";
import type { Service } from "../../../model/service/service.ts";
import { getStandbyState, isBehindCopy } from "../../../model/volume/copy-state.ts";
import { getLastDecisionTime } from "../../../model/volume/mark.ts";
import {
  type CompleteStandby,
  findService,
  listCompleteStandbys,
  type Standby,
} from "../../../model/volume/standby.ts";
import { isMoveActive } from "../../../model/volume/switch.ts";
import { followsVolumes } from "../../volume/copies.ts";
import { formatSlotFlag } from "../../volume/hints.ts";
import { explainRestoredReplica } from "../../volume/recovery.ts";
import { listSlots } from "../../volume/slot-data.ts";
import { hasReceivedFirstFiles } from "./empty-source.ts";
import { describeOmittedData } from "./omitted-data.ts";
import {
  describeMissingCopy,
  findActiveStandby,
  findChangedVolumesProblem,
  findFailoverCopy,
  findRefreshSource,
  findStandbyNodeProblem,
  getNodeName,
  hasSameVolumes,
  isSourceLost,
  listSelectableCopies,
  type Source,
} from "./replica.ts";
import { describeLastError, describeOverrun, findOverrun, findSlowdown } from "./schedule.ts";

const startGraceMs = 5_000;

/**
 * Returns the time before which the standby's files are left alone. Deleting or copying them directly after a failover
 * would compete with the task's start and crash recovery.
 */
export function getQuietUntil(view: View, { serviceId, slot }: Standby, now: Instant): Instant {
  const failover = view.service(serviceId)?.failover;
  const endedAt = failover?.state === "completed" && failover.slot === slot ? failover.endedAt : undefined;
  // An end in the future means that the clock was set back.
  return endedAt === undefined || endedAt > now ? now : endedAt + startGraceMs;
}

export interface ReplicaState {
  readonly source: Source;
  readonly active: Standby | undefined;
  readonly copy: CompleteStandby | undefined;
  /** The reason why a failover is impossible, or else the error of the last refresh. */
  readonly error: string | undefined;
  /** Set if the copy was deleted, or if the replica could not switch to it or start on it. */
  readonly isBlocked: boolean;
}

export function listReplicaStates(view: View, service: Service): readonly ReplicaState[] {
  if (!followsVolumes(service)) return [];
  if (![...view.standbys()].some((row) => row.serviceId === service.id || !findService(view, row))) return [];
  return listSlots(view, service).flatMap((slot) => {
    const source = findRefreshSource(view, service, slot);
    if (source === undefined) return [];
    const [active, copy] = [findActiveStandby(view, service, slot), findFailoverCopy(view, service, source)];
    const missing = copy === undefined ? describeMissingCopy(view, service, source) : undefined;
    if (active === undefined && copy === undefined && missing === undefined)
      if (listSelectableCopies(view, service, source).length === 0) return [];
    const isReserved =
      (copy !== undefined && getStandbyState(copy) === "installing") ||
      isMoveActive(view.replica(service.id, slot)?.switch);
    const obstacle = copy && !isReserved ? findStandbyNodeProblem(view, service, source, copy.to) : undefined;
    const defect = missing ?? copy?.taskError;
    // The loss of the source interrupts a refresh, which does not affect the previous copy.
    const lastError =
      active === undefined || (copy !== undefined && isSourceLost(view, source)) || hasReceivedFirstFiles(view, active)
        ? undefined
        : describeLastError(getStandbyPolicy(service.spec), active);
    const refreshError = [...new Set([defect ?? [], lastError ?? []].flat())].join("; ") || undefined;
    const error = obstacle ?? findChangedVolumesProblem(view, service, source) ?? refreshError;
    return [{ source, active, copy, error, isBlocked: (obstacle ?? defect) !== undefined }];
  });
}

/** Returns the slots for which `findStandbyProblems` reports the outage, together with a failover that can end it. */
export function listFailoverSlots(view: View, service: Service): readonly number[] {
  return listReplicaStates(view, service)
    .filter(({ source, copy, isBlocked }) => copy !== undefined && !isBlocked && isSourceLost(view, source))
    .map(({ source }) => source.slot);
}

/** Returns a clause to append to the description of a failover. It is empty unless the copy predates a restore. */
export function formatRestoreNote({ restoredAt }: Standby): string {
  return restoredAt === undefined
    ? ""
    : `; the copy is from before the restore at ${new Date(restoredAt).toISOString()}, so a failover undoes that restore`;
}

function hasCopyOfOtherVolumes(view: View, { id }: Service, source: Source): boolean {
  return listCompleteStandbys(view, id, source.slot).some((copy) => !hasSameVolumes(copy, source));
}

export function findStandbyProblems(view: View, service: Service, now: Instant): readonly Problem[] {
  const { id, spec } = service;
  const policy = getStandbyPolicy(spec);
  return listReplicaStates(view, service).flatMap(({ source, active, copy, error, isBlocked }): Problem[] => {
    const about = { kind: "service", id, name: spec.Name } as const;
    const slotFlag = formatSlotFlag(service, source.slot);
    const replica = slotFlag === "" ? spec.Name : `${spec.Name}.${source.slot}`;
    const command = isBlocked ? `skein service explain ${spec.Name}` : `skein service failover ${spec.Name}${slotFlag}`;
    const [behind, ...more] = source.volumes
      .flatMap((name) => view.volume(volumeId(source.from, name)) ?? [])
      .filter(isBehindCopy);
    if (copy !== undefined && behind !== undefined) {
      const choices = explainRestoredReplica(view, [behind, ...more], { service, slot: source.slot });
      return [
        {
          id: `outdated/${id}/${source.slot}`,
          level: "error",
          about,
          volumes: source.volumes,
          state: "data unavailable",
          title: `The data of ${replica} on ${getNodeName(view, source.from)} is outdated`,
          cause: `${choices}${isBlocked ? `; ${error}` : ""}`,
          since: getLastDecisionTime(behind),
          command,
        },
      ];
    }
    if (copy !== undefined && isSourceLost(view, source)) {
      // This is when a leader marked the node as down. After a blackout, that is long after the last write.
      const lostAt = view.node(source.from)?.status.downSince;
      // The task keeps its traffic if only the node's skeind, engine or link to the leader has failed.
      const caution =
        view.node(source.from)?.status.state === "down"
          ? `; if ${getNodeName(view, source.from)} is still powered on, the task may be accepting writes that a failover would also lose, so repair the node instead`
          : "";
      const omitted = describeOmittedData(view, source);
      return [
        {
          id: `failover/${id}/${source.slot}`,
          level: "error",
          about,
          volumes: source.volumes,
          state: "data unavailable",
          title: `The data of ${replica} on ${getNodeName(view, source.from)} is unavailable`,
          cause: `${getNodeName(view, copy.to)} has a standby copy from ${new Date(copy.capturedAt).toISOString()}, so a failover loses all later writes${caution}${formatRestoreNote(copy)}${omitted ? `; ${omitted}` : ""}${isBlocked ? `; ${error}` : ""}`,
          since: lostAt ?? copy.capturedAt,
          command,
        },
      ];
    }
    if (policy === undefined || active === undefined) return [];
    const staleAt = (copy?.capturedAt ?? active.wantedSince) + policy.maxAgeMs;
    const [overrun, slowdown] = [findOverrun(policy, active), findSlowdown(policy, active, now)];
    // A higher limit does not end the problem. Only a successful refresh does.
    const isStalled =
      active.to === undefined ||
      active.overrun !== undefined ||
      active.emptyVolume !== undefined ||
      // The replica had a usable copy until its volumes changed.
      (copy === undefined && error !== undefined && hasCopyOfOtherVolumes(view, service, source));
    const isRefreshed = now < staleAt && !isStalled && !isBlocked;
    if (isRefreshed && slowdown === undefined) return [];
    const freshState = isStalled ? "is not being refreshed" : "is refreshed less often than requested";
    const state = now < staleAt ? (isBlocked ? "cannot be used" : freshState) : "is too old";
    const note = overrun === undefined ? slowdown?.description : describeOverrun(overrun);
    const reason = error ?? note ?? "a refresh has not finished yet, or is waiting for a node or another operation";
    const lostSince = isStalled || now >= staleAt ? copy?.capturedAt : undefined;
    const loss =
      lostSince === undefined ? "" : `a failover loses the writes since ${new Date(lostSince).toISOString()}; `;
    // After a user has lowered the interval, the slowdown is reported before a refresh has recorded it.
    const slowSince = isRefreshed ? active.slowSince || active.attemptedAt : undefined;
    return [
      {
        id: `standby/${id}/${source.slot}`,
        // A webhook that has received the warning about a slowdown is notified again only if the level changes.
        level: isRefreshed ? "warning" : "error",
        about,
        volumes: source.volumes,
        title: copy === undefined ? `${replica} has no standby copy` : `The standby copy of ${replica} ${state}`,
        cause: `${loss}${reason}`,
        since: now < staleAt ? (lostSince ?? slowSince ?? active.meta.createdAt) : staleAt,
        command: `skein service explain ${spec.Name}`,
      },
    ];
  });
}
