import { backupLabel } from "../../../../model/labels/features/backups.ts";
import { type Controller, type LeaderPort, planLazily } from "../../../io/controller/controller.ts";

/**
 * Starts scheduled backups, advances running backups and polls the nodes for results. All progress is stored in the
 * cluster state, so a new leader can continue the work.
 */
export function createBackupController(port: LeaderPort): Controller {
  let isInUse = false;
  return {
    name: "backups",
    watches: ({ table, id, row }) => {
      if (table === "backupTarget") return true;
      if (!isInUse) return false;
      // An unfinished run may be waiting for any task, node or volume.
      if (table === "backupRun" || table === "cluster" || port.view().has("backupRun", "state", "unfinished"))
        return true;
      return (
        table === "service" && (row?.spec.Labels[backupLabel.to] !== undefined || !!port.view().backupSchedule(id))
      );
    },
    plan: planLazily(
      (view) => [...view.backupTargets(), ...view.all("backupSchedule")].length > 0,
      async () => {
        isInUse = true;
        const { planBackups } = await import("./backup-jobs.ts");
        return (context) => planBackups(port, context);
      },
    ),
  };
}
