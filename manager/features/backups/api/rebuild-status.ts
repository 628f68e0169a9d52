import type { RebuildStatus } from "../../../../model/backup/api.ts";
import { dumpsPrimary } from "../../../../model/backup/primary-dump.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { type Volume, volumeId } from "../../../../model/cluster/volume.ts";
import { stackLabel } from "../../../../model/labels/affinity.ts";
import { isBackupOff } from "../../../../model/labels/features/backups.ts";
import { dependsOnLabel } from "../../../../model/labels/stack.ts";
import { isStopped } from "../../../../model/labels/stopped.ts";
import { getServingService } from "../../../../model/release/hold.ts";
import { isDatabaseService } from "../../../../model/service/database-service.ts";
import type { ConfiguredService } from "../../../../model/service/service.ts";
import { findPreview } from "../../../../model/stack/preview.ts";
import { attractsTasks } from "../../../../model/volume/copy-state.ts";
import { listVisibleServices } from "../../../api/rows.ts";
import { isNodeLost, listVolumes, type Replica } from "../../../operations/replica.ts";
import { listSlots } from "../../../operations/slots.ts";
import { followsVolumes } from "../../../volume/copies.ts";
import { findLastNode } from "../../../volume/slot-data.ts";
import { lacksImage } from "../lost-image.ts";
import { findPrimaryTask } from "../primary.ts";
import { isDataLost } from "../restore-plan.ts";

/* Derives the remaining work of a rebuild from the cluster state, so that an interrupted command can continue. */

type LostReplica = RebuildStatus["LostReplicas"][number];

export function getRebuildStatus(view: View): RebuildStatus {
  const rebuild = view.cluster()?.rebuild;
  const allServices = rebuild === undefined ? [] : listVisibleServices(view);
  const services = allServices
    .filter(followsVolumes)
    .map(getServingService)
    .filter(({ spec }) => spec.Mode.Replicated !== undefined);
  return {
    InProgress: rebuild !== undefined,
    PreviousNodes: rebuild?.nodeIds ?? [],
    LostReplicas: services
      .flatMap((service) => listSlots(view, service).map((slot) => ({ service, slot })))
      .filter((replica) => isDataLost(view, replica))
      .map((replica) => describeLostReplica(view, replica)),
    MissingImages: allServices
      .map(getServingService)
      .filter((service) => lacksImage(view, service))
      .map(({ spec }) => spec.Name)
      .sort(),
    PendingDumps: services
      .filter((service) => isRestoredThroughPrimary(view, service))
      .filter((service) => !hasSurvivingMember(view, service) && !hasLoadedDump(view, service))
      .map((service) => {
        const primary = findPrimaryTask(view, service);
        return {
          Service: service.spec.Name,
          StoppedServices: listStoppedServices(view, service),
          ...("obstacle" in primary && { Obstacle: primary.obstacle }),
        };
      }),
  };
}

function describeLostReplica(view: View, replica: Replica): LostReplica {
  const { service, slot } = replica;
  const nodeId = findLastNode(view, replica);
  const ids = nodeId === undefined ? [] : listVolumes(view, replica, nodeId).map(({ name }) => volumeId(nodeId, name));
  const copies = ids.flatMap((id) => view.volume(id) ?? []).filter(attractsTasks);
  return {
    Service: service.spec.Name,
    Slot: slot,
    NodeID: nodeId ?? "",
    Volumes: copies.map(({ name }) => name),
    Source: getSource(view, service, copies),
  };
}

function getSource(view: View, service: ConfiguredService, copies: readonly Volume[]): LostReplica["Source"] {
  if (isExempt(view, service)) return "none";
  if (isRestoredThroughPrimary(view, service)) return "primary";
  // Backups are scheduled with the first file.
  const isUnused = view.backupSchedule(service.id) === undefined && copies.every(({ content }) => content !== "data");
  return isUnused && copies.length > 0 ? "optional" : "backup";
}

function isExempt(view: View, { spec }: ConfiguredService): boolean {
  return isBackupOff(spec.Labels) || findPreview(view, spec.Labels) !== undefined;
}

function isRestoredThroughPrimary(view: View, service: ConfiguredService): boolean {
  const wasRunning = view.cluster()?.rebuild?.serviceIds.includes(service.id) === true;
  return wasRunning && dumpsPrimary(service.spec) && !isExempt(view, service);
}

/** A member on a node that has survived has newer data than any dump. */
function hasSurvivingMember(view: View, service: ConfiguredService): boolean {
  const previousNodes = view.cluster()?.rebuild?.nodeIds ?? [];
  return listSlots(view, service)
    .flatMap((slot) => findLastNode(view, { service, slot }) ?? [])
    .some((nodeId) => previousNodes.includes(nodeId) && !isNodeLost(view, nodeId));
}

/** The nodes in the backup have other IDs than the new nodes, so no clock is involved. */
function hasLoadedDump(view: View, { id }: ConfiguredService): boolean {
  const previousNodes = view.cluster()?.rebuild?.nodeIds ?? [];
  return [...view.backupRuns()].some(
    ({ service, loadsIntoPrimary, state, nodeId }) =>
      service?.id === id && loadsIntoPrimary && state === "complete" && nodeId && !previousNodes.includes(nodeId),
  );
}

/** Members may need another database, such as etcd, to elect a primary. An application must not start in a drill. */
function listStoppedServices(view: View, { spec }: ConfiguredService): readonly string[] {
  const dependencies = (spec.Labels[dependsOnLabel]?.split(",") ?? [])
    .flatMap((key) => view.serviceByName(`${spec.Labels[stackLabel]}_${key}`) ?? [])
    .map((service) => getServingService(service).spec)
    .filter(isDatabaseService);
  return [...dependencies, spec].filter(isStopped).map(({ Name }) => Name);
}
