import type { View } from "../../../../model/cluster/view.ts";
import { hasBackupSettings } from "../../../../model/labels/features/backups.ts";
import { asId } from "../../../../model/shared/id.ts";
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
      if (table === "backupTarget" || table === "backupRun") return true;
      if (!isInUse) return false;
      // An unfinished run may be waiting for any task, node or volume.
      if (table === "cluster" || port.view().has("backupRun", "state", "unfinished")) return true;
      if (table === "service") return hasBackupSettings(row?.spec.Labels ?? {}) || hasData(port.view(), id);
      // A service's first file starts its backups.
      return table === "replica" || table === "volume";
    },
    plan: planLazily(
      (view) => [...view.backupTargets(), ...view.all("backupSchedule"), ...view.unfinishedBackupRuns()].length > 0,
      async () => {
        isInUse = true;
        const { planBackups } = await import("./backup-jobs.ts");
        return (context) => planBackups(port, context);
      },
    ),
  };
}

function hasData(view: View, serviceId: string): boolean {
  const replicas = [...view.replicasOf(asId(serviceId))];
  return view.backupSchedule(serviceId) !== undefined || replicas.some(({ mounts }) => mounts.length > 0);
}
