import type { Instant } from "../../base/clock.ts";
import { dumpsPrimary } from "../../model/backup/primary-dump.ts";
import { hasGoodBackup } from "../../model/backup/run.ts";
import type { Labels } from "../../model/cluster/meta.ts";
import type { View } from "../../model/cluster/view.ts";
import { type Volume, volumeId } from "../../model/cluster/volume.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import { backupLabel } from "../../model/labels/features/backups.ts";
import { getNodeName } from "../../model/node/description.ts";
import { getServingService } from "../../model/release/hold.ts";
import type { Service } from "../../model/service/service.ts";
import type { Task } from "../../model/task/task.ts";
import {
  getOldCopy,
  getReservation,
  getRetirementTime,
  getStandbyState,
  mayHoldLocalData,
} from "../../model/volume/copy-state.ts";
import {
  type CompleteStandby,
  findService,
  listCompleteStandbys,
  listStandbyCopies,
  listUnownedStandbys,
} from "../../model/volume/standby.ts";
import { findMove, listFailovers } from "../../model/volume/switch.ts";
import { isCopied } from "./copied-mounts.ts";
import { followsVolumes, getAvailability, getSlotTask, getTemplateNode, getVolumeNames, isDetached } from "./copies.ts";
import {
  describeMovedCopy,
  explainBehindCopies,
  formatSlotFlag,
  formatUseSpareCopy,
  formatVolumeRollbackHint,
  hasNoReportedFiles,
} from "./hints.ts";
import { findReplicaCopies, type ReplicaData, type SpareCopy } from "./replica-copies.ts";

/* Chooses the best way to continue after a replica's data is lost. Task errors carry this advice to every client. */

interface LostData extends ReplicaData {
  readonly serviceName: string;
  readonly labels: Labels;
  readonly slot: number;
  /** Set if the node still has the replica's other volumes, so that a backup is restored in place. */
  readonly hasOtherData?: boolean;
}

interface Recovery {
  /** The time of the data that the recovery brings back. */
  readonly dataAt: Instant;
  readonly advice: string;
}

/** Returns the best standby copy, backup and earlier copy. The recovery that loses the fewest writes comes first. */
function listRecoveries(view: View, lost: LostData): readonly Recovery[] {
  const spares = findReplicaCopies(view, lost).slice(0, 1);
  return [
    ...spares.map((spare) => ({ dataAt: spare.dataAt, advice: formatSpareCopyHint(view, lost, spare) })),
    ...listStandbyRecoveries(view, lost),
    ...listUnownedRecoveries(view, lost),
    ...listBackupRecoveries(view, lost),
  ].sort((left, right) => right.dataAt - left.dataAt);
}

/**
 * Returns the ways to continue without a node's data. Starting with an empty volume is offered only if there is no
 * standby copy, backup or old copy, or if the volumes are so new that there may be no backup yet.
 */
export function formatLostDataHint(view: View, lost: LostData): string {
  const { names, hostname } = lost;
  const fixes = listRecoveries(view, lost).map(({ advice }) => advice);
  const lastResort = `start with an empty volume by running "skein volume forget ${names.join(" ")} --node ${hostname}"`;
  if (fixes.length === 0 || hasNoReportedFiles(view, names)) fixes.push(lastResort);
  // A node is also marked as down if only its skeind is unreachable, and its primary then keeps the traffic.
  const hasPrimary = Object.keys(lost.labels).some((key) => key.startsWith("skein.primary."));
  const condition = hasPrimary ? " and another member is the primary" : "";
  return `if the data is permanently lost${condition}, ${[...listCleanupFixes(view, lost), ...fixes].join(", or ")}`;
}

/** Offers both choices for a replica whose copies have gone back in time: the newest other copy, or these copies. */
export function explainRestoredReplica(
  view: View,
  copies: readonly [Volume, ...Volume[]],
  { service, slot }: { readonly service: Service; readonly slot: number },
): string {
  const [{ hostname, nodeId }] = copies;
  const node = getTemplateNode(nodeId, view.node(nodeId), hostname);
  const names = getVolumeNames(getSlotTask(view, getServingService(service), slot), node);
  const lost = { names, hostname, serviceName: service.spec.Name, labels: service.spec.Labels, slot };
  const spares = findReplicaCopies(view, lost).map((spare) => ({
    dataAt: spare.dataAt,
    advice: `select the old copy with ${formatUseSpareCopy(view, lost, spare)}`,
  }));
  const [best] = [...listStandbyRecoveries(view, lost), ...spares].sort((left, right) => right.dataAt - left.dataAt);
  return explainBehindCopies(
    copies,
    best && `to continue with the data from ${new Date(best.dataAt).toISOString()}, ${best.advice}`,
  );
}

/** Returns the advice for a copy that these services need, if its node is down or no longer has the data. */
export function findRecoveryHint(view: View, copy: Volume, users: readonly Service[]): string | undefined {
  const isLost = isDetached(view, copy) || view.node(copy.nodeId)?.status.state === "down";
  if (!isLost || !mayHoldLocalData(copy)) return undefined;
  const node = getTemplateNode(copy.nodeId, view.node(copy.nodeId), copy.hostname);
  const replicas = users.filter(followsVolumes).flatMap((service) => {
    const slots = new Set([...view.tasksOfService(service.id), ...view.replicasOf(service.id)].map(({ slot }) => slot));
    return [...slots].flatMap((slot): LostData[] => {
      const names = getVolumeNames(getSlotTask(view, getServingService(service), slot), node);
      const lastNodeId = view.replica(service.id, slot)?.nodeId ?? copy.nodeId;
      if (lastNodeId !== copy.nodeId || !names.includes(copy.name)) return [];
      const own = names.flatMap((name) => view.volume(volumeId(copy.nodeId, name)) ?? []);
      const intact = own.filter((each) => getAvailability(view, each) === "available");
      const { Name: serviceName, Labels: labels } = service.spec;
      const lostNames = names.filter((name) => !intact.some((each) => each.name === name));
      return [
        {
          names: lostNames,
          hostname: copy.hostname,
          serviceName,
          labels,
          slot,
          hasOtherData: intact.some(mayHoldLocalData),
        },
      ];
    });
  });
  // If services share the volume, only one of them may have a standby copy or a backup.
  const getDataTime = (lost: LostData): number => listRecoveries(view, lost)[0]?.dataAt ?? -1;
  const [best] = replicas.sort((left, right) => getDataTime(right) - getDataTime(left));
  return best && formatLostDataHint(view, best);
}

/** Only the target of a failed move knows whether it has received all of the data. */
function listCleanupFixes(view: View, { names, serviceName }: LostData): readonly string[] {
  const service = view.serviceByName(serviceName);
  const move = service && (findMove(view, service.id) ?? service.move);
  if (move?.stoppedAt === undefined) return [];
  const copy = names
    .flatMap((name) => [...view.volumesNamed(name)])
    .find((each) => getReservation(each)?.by === move.id);
  if (copy === undefined || isDetached(view, copy)) return [];
  return [`wait until ${copy.hostname} is up and has checked whether a failed move left a complete copy there`];
}

function formatSpareCopyHint(view: View, lost: LostData, spare: SpareCopy): string {
  const [first] = spare.copies;
  const command = formatUseSpareCopy(view, lost, spare);
  return getOldCopy(first)?.why === "failed-move"
    ? `use ${describeMovedCopy(first)} with ${command}`
    : `return to the older data on ${first.hostname}, from before ${new Date(spare.dataAt).toISOString()}, with ${command}`;
}

/** A backup of unknown age comes last. It may not exist, or may be from before the service was created. */
function listBackupRecoveries(view: View, lost: LostData): readonly Recovery[] {
  const { serviceName, labels, slot } = lost;
  const service = view.serviceByName(serviceName);
  if (!(backupLabel.to in labels) && !hasGoodBackup(service && view.backupSchedule(service.id))) return [];
  // The other members have newer data, and a dump of the primary cannot replace one member.
  if (service !== undefined && dumpsPrimary(service.spec)) return [];
  const restore =
    lost.hasOtherData === true ? `backup restore ${serviceName}` : `service recover ${serviceName} --from-backup`;
  const dataAt = (service && view.backupSchedule(service.id)?.slots[slot]?.lastGoodAt) ?? 0;
  return [{ dataAt, advice: `restore a backup with "skein ${restore}${formatSlotFlag(service, slot)}"` }];
}

function listStandbyRecoveries(view: View, lost: LostData): readonly Recovery[] {
  const { names, hostname, serviceName, labels } = lost;
  const standbys = listStandbyCopies(view).filter(({ volumes }) => names.some((name) => volumes.includes(name)));
  const own = standbys.filter(({ serviceId }) => view.service(serviceId)?.spec.Name === serviceName);
  if (own.length > 0) {
    const failover = formatFailoverHint(serviceName, formatSlotFlag(view.serviceByName(serviceName), lost.slot));
    const uncopied = names.flatMap((name) => own.flatMap(({ from }) => (isCopied(view, from, name) ? [] : name)));
    const isUsable = own.some(({ volumes }) =>
      names.every((name) => volumes.includes(name) || uncopied.includes(name)),
    );
    const files = own.flatMap(({ from, to }) => listStrandedFiles(view, names, { from, to }));
    const advice = [
      ...(isUsable ? [] : [formatVolumeRollbackHint(serviceName)]),
      ...(files.length === 0 ? [] : [formatAbandonFilesHint([...new Set(files)], hostname)]),
      failover,
    ].join(", and then ");
    return [{ advice, dataAt: Math.max(...own.map(({ capturedAt }) => capturedAt)) }];
  }
  // After a rename, the copy belongs to the service with the old name. Services of other stacks must stay hidden.
  return standbys.flatMap(({ serviceId, slot, stack, from, capturedAt }) => {
    const owner = view.service(serviceId);
    const isSameData = names.some((name) => view.volume(volumeId(from, name))?.hostname === hostname);
    return owner !== undefined && owner.removedAt === undefined && stack === labels[stackLabel] && isSameData
      ? [{ advice: formatFailoverHint(owner.spec.Name, formatSlotFlag(owner, slot)), dataAt: capturedAt }]
      : [];
  });
}

/** A standby copy has no service after a state restore, or after its service was removed. */
function listUnownedRecoveries(view: View, { names, labels, serviceName, slot }: LostData): readonly Recovery[] {
  const [newest] = listUnownedStandbys(view, names, labels[stackLabel]);
  if (newest === undefined) return [];
  const flags = `${formatSlotFlag(view.serviceByName(serviceName), slot)} --copy ${newest.id}`;
  return [{ dataAt: newest.capturedAt, advice: formatFailoverHint(serviceName, flags) }];
}

/** Returns the single mounted files that keep a replica on `from`, because no standby copy contains them. */
export function listStrandedFiles(
  view: View,
  names: readonly string[],
  { from, to }: Pick<CompleteStandby, "from" | "to">,
): readonly string[] {
  return names.filter((name) => {
    const [source, target] = [from, to].map((nodeId) => view.volume(volumeId(nodeId, name)));
    return source?.isFile === true && mayHoldLocalData(source) && (target === undefined || !mayHoldLocalData(target));
  });
}

export function formatAbandonFilesHint(files: readonly string[], hostname: string): string {
  return `abandon the single files, which no standby copy contains, with "skein volume forget ${files.join(" ")} --node ${hostname}"`;
}

function formatFailoverHint(serviceName: string, flags: string): string {
  return `switch to the standby copy with "skein service failover ${serviceName}${flags}"`;
}

/** Names the newest standby copy of a volume, for an admin's command that cannot use it. `matches` narrows the search. */
export function describeStandbyOf(
  view: View,
  name: string,
  matches: (standby: CompleteStandby) => boolean = () => true,
  { isSelected } = { isSelected: false },
): string | undefined {
  const standby = listStandbyCopies(view).find((copy) => copy.volumes.includes(name) && matches(copy));
  if (standby === undefined) return undefined;
  const service = findService(view, standby);
  // Without --copy, a failover loses nothing if the source is available. Once another copy is selected, it needs --copy.
  const selection = getStandbyState(standby) === "standby" && !isSelected ? "" : ` --copy ${standby.id}`;
  const hint = formatFailoverHint(service?.spec.Name ?? "SERVICE", formatSlotFlag(service, standby.slot) + selection);
  return `${getNodeName(view, standby.to)} has a standby copy of volume ${name} from ${new Date(standby.capturedAt).toISOString()}: ${hint}`;
}

/** Names a standby copy that has newer data than the empty or retired copy that an admin selects. */
export function describeNewerStandby(
  view: View,
  chosen: Volume,
  options?: { readonly isSelected: boolean },
): string | undefined {
  const dataAt = chosen.content === "empty" ? 0 : getRetirementTime(chosen);
  return dataAt === undefined
    ? undefined
    : describeStandbyOf(view, chosen.name, ({ capturedAt }) => capturedAt > dataAt, options);
}

/** Returns the advice for a task that waits because of an old copy, if that node has newer data in a standby copy. */
export function findNewerStandbyHint(
  view: View,
  { serviceId, serviceName, slot }: Task,
  old: Volume,
): string | undefined {
  const standby = listCompleteStandbys(view, serviceId, slot).find(
    ({ to, volumes, capturedAt }) =>
      to === old.nodeId && volumes.includes(old.name) && capturedAt > (getRetirementTime(old) ?? 0),
  );
  if (standby === undefined || getReservation(old) !== undefined) return undefined;
  return `for newer data, ${formatFailoverHint(serviceName, `${formatSlotFlag(view.service(serviceId), slot)} --copy ${standby.id}`)}`;
}

/** Whether a failover will make its standby copy the current copy of this volume. */
export function isFailingOver(view: View, name: string): boolean {
  return listFailovers(view).some(({ volumes }) => volumes.includes(name));
}

/** Whether a switch to a standby copy on the same node, or the undoing of that switch, creates this volume again. */
export function isBeingReplaced(view: View, { name, nodeId }: Volume): boolean {
  return [...view.standbys()].some(
    (standby) => standby.to === nodeId && standby.volumes.includes(name) && getStandbyState(standby) === "installing",
  );
}
