import { asId, type NodeId } from "../../../../model/shared/id.ts";
import { type Controller, type LeaderPort, planLazily } from "../../../io/controller/controller.ts";
import type { IndexedView } from "../../../store/reads.ts";

/** Places and refreshes standby copies, runs failovers, and deletes the copies that are no longer needed. */
export function createStandbyController(port: LeaderPort): Controller {
  return {
    name: "standby copies",
    watches: ({ table, id }) =>
      table === "standby" ||
      ((table === "node" || table === "volumeReport") && hasStandbyFiles(port.view(), asId(id))) ||
      ((table === "service" ||
        table === "replica" ||
        table === "node" ||
        table === "volume" ||
        table === "backupRun") &&
        isInUse(port.view())),
    plan: planLazily(isNeeded, async () => {
      const { planStandbyJobs } = await import("./planner.ts");
      return (context) => planStandbyJobs(port, context);
    }),
  };
}

function isInUse(view: IndexedView): boolean {
  return view.has("service", "trait", "standby") || [...view.standbys()].length > 0;
}

function isNeeded(view: IndexedView): boolean {
  return isInUse(view) || [...view.nodes()].some(({ id }) => hasStandbyFiles(view, id));
}

function hasStandbyFiles(view: IndexedView, id: NodeId): boolean {
  const { standbyIds, historyVolumes } = view.volumeReport(id) ?? {};
  return (standbyIds ?? historyVolumes) !== undefined;
}
