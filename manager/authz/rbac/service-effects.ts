import { omit } from "../../../base/collections.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import type { View } from "../../../model/cluster/view.ts";
import { backupLabels, hasBackupSettings } from "../../../model/labels/features/backups.ts";
import { followLabel } from "../../../model/labels/features/follow.ts";
import { getNodeVolumeSources } from "../../../model/labels/volume-affinity.ts";
import { getRequestedService, listConfigs } from "../../../model/release/hold.ts";
import { releaseLabels } from "../../../model/release/release-command.ts";
import type { Service, TaskConfig } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { movesVolumesOnDrain } from "../../../model/volume/move-labels.ts";
import { notFoundError } from "./errors.ts";
import { listReachableVolumes, requireMovableVolumes, requireOwnData } from "./own-data.ts";
import { requireOwnLabels } from "./own-names.ts";
import { authorizeRollbackTarget } from "./rollback-target.ts";
import { authorizeSpecContents } from "./service-spec.ts";
import type { ClusterViews } from "./visible-view.ts";
import { isVisible, VisibleView } from "./visible-view.ts";

/** A service before and after a command. */
export interface ServiceChange {
  readonly before: Service | undefined;
  readonly after: Service;
}

/**
 * Throws unless the caller may make this change to a service's spec. The check reads only the stored service, so it is
 * the same for every command that leads there: a create, an update, a rollback or a restart. `all` is the cluster state
 * before the command.
 */
export function authorizeServiceChange(caller: Caller, { before, after }: ServiceChange, all: View): void {
  if (caller.role === "admin") return;
  if (before !== undefined && !isVisible(caller, "service", before)) throw notFoundError("service", before.spec.Name);
  const rows = { all, visible: new VisibleView(caller, all) };
  const { spec } = getRequestedService(after);
  const previous = before && getRequestedService(before).spec;
  requireOwnLabels(caller, "service", spec);
  authorizeSpecContents(caller, spec, { ...rows, before: previous });
  if (before !== undefined) authorizeRollbackTarget(caller, { before, after }, rows);
  // The labels take effect at once, also for the tasks that keep an older config.
  for (const config of listConfigs(all, after)) {
    if (config.TaskTemplate === spec.TaskTemplate) continue;
    authorizeSpecContents(caller, applyLabels(spec, config), {
      ...rows,
      before: previous && applyLabels(previous, config),
    });
  }
  authorizeDataLabels(caller, { before, after }, rows);
}

/** These labels never act on an older config. The release command and automatic updates use the requested config. */
const requestedConfigLabels = [...Object.values(releaseLabels), followLabel];

/** Combines the spec's labels with an older task config, as backup commands and templates do. */
function applyLabels(spec: ServiceSpec, config: TaskConfig): ServiceSpec {
  const { TaskTemplate, Networks = [] } = config;
  return { ...spec, Labels: omit(spec.Labels, requestedConfigLabels), TaskTemplate, Networks };
}

/** Authorizes the labels that make the leader move or back up the service's volumes later. */
function authorizeDataLabels(caller: Caller, { before, after }: ServiceChange, rows: ClusterViews): void {
  const { Labels, TaskTemplate } = getRequestedService(after).spec;
  if (movesVolumesOnDrain(after.spec) && (before === undefined || !movesVolumesOnDrain(before.spec)))
    requireMovableVolumes(caller, after, rows);
  if (backupLabels.every((label) => Labels[label] === before?.spec.Labels[label])) return;
  // A deployer who replaces the mount may also turn off the backups, even before the old tasks have stopped.
  const volumes = hasBackupSettings(Labels)
    ? listReachableVolumes(rows.all, after)
    : getNodeVolumeSources(TaskTemplate);
  requireOwnData(caller, after, volumes, rows.all);
}
