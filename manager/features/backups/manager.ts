import type { ChannelAuthorizer } from "../../../model/node/channel.ts";
import { type HistoryChannelRequest, historyChannel } from "../../../model/volume/restore-point.ts";
import { type ManagerFeature, rejectNewRisk } from "../feature.ts";
import { describeUnrestorableDump } from "./ambiguous-dump.ts";
import { checkDefaultTarget, checkRestic } from "./api/doctor.ts";
import { assignments } from "./assignments.ts";
import { backUpBeforeUpdate, describeBackupBeforeUpdate } from "./control/backup-first.ts";
import { commands } from "./control/commands.ts";
import { requestReadBacks } from "./control/damage.ts";
import { dropUnfinishedRuns } from "./control/runs.ts";
import { rejectUnknownTarget } from "./control/targets.ts";
import { createBackupController } from "./io/backup-controller.ts";
import { createListingController } from "./io/listing-controller.ts";
import { describeMissingPause, listPauseWarnings } from "./pause-warning.ts";

/** A node may read restore points only while it runs a job that restores one of them. */
const authorizeHistory: ChannelAuthorizer = (view, { from, to, body }) => {
  const request: Partial<Record<keyof HistoryChannelRequest, unknown>> = typeof body === "object" && body ? body : {};
  return [...view.unfinishedBackupRuns()].some(({ nodeId, job }) => {
    const history = job?.spec.kind === "restore" ? job.spec.history : undefined;
    return nodeId === from && history?.nodeId === to && history.volume === request.volume;
  });
};

export const managerFeature: ManagerFeature = {
  channels: { [historyChannel]: authorizeHistory },
  commands,
  createControllers: (port) => [createBackupController(port), createListingController(port)],
  checkService: (draft, spec, check) => {
    const { service } = check;
    rejectNewRisk(describeMissingPause, spec, check);
    rejectNewRisk(describeUnrestorableDump, spec, check);
    rejectUnknownTarget(draft, spec, service);
    return listPauseWarnings(draft, spec, service?.id);
  },
  onServiceUpdate: backUpBeforeUpdate,
  listMeasuredCosts: (view, spec, id) => [
    ...listPauseWarnings(view, spec, id),
    ...describeBackupBeforeUpdate(view, id),
  ],
  onClusterRestore(draft, now) {
    dropUnfinishedRuns(draft, now);
    requestReadBacks(draft);
  },
  // Both clusters would write backups to the same repositories, and prune them.
  findWorkToSuspend: (view) => ([...view.backupTargets()].length > 0 ? { SuspendedBackups: true } : undefined),
  checkNode: checkRestic,
  checkCluster: checkDefaultTarget,
  assignments,
};
