import { type ManagerFeature, rejectNewRisk } from "../feature.ts";
import { describeUnrestorableDump } from "./ambiguous-dump.ts";
import { checkRestic } from "./api/doctor.ts";
import { assignments } from "./assignments.ts";
import { commands } from "./control/commands.ts";
import { requestReadBacks } from "./control/damage.ts";
import { dropUnfinishedRuns } from "./control/runs.ts";
import { rejectUnknownTarget } from "./control/targets.ts";
import { createBackupController } from "./io/backup-controller.ts";
import { describeMissingPause, listPauseWarnings } from "./pause-warning.ts";

export const managerFeature: ManagerFeature = {
  commands,
  createControllers: (port) => [createBackupController(port)],
  checkService: (draft, spec, check) => {
    const { service } = check;
    rejectNewRisk(describeMissingPause, spec, check);
    rejectNewRisk(describeUnrestorableDump, spec, check);
    rejectUnknownTarget(draft, spec, service);
    return listPauseWarnings(draft, spec, service?.id);
  },
  listMeasuredCosts: listPauseWarnings,
  onClusterRestore(draft, now) {
    dropUnfinishedRuns(draft, now);
    requestReadBacks(draft);
  },
  // Both clusters would write backups to the same repositories, and prune them.
  findWorkToSuspend: (view) => ([...view.backupTargets()].length > 0 ? { SuspendedBackups: true } : undefined),
  checkNode: checkRestic,
  assignments,
};
