import { checkLabels } from "../../../model/labels/checks.ts";
import type { Service } from "../../../model/service/service.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { getTaskChecks } from "../../../model/task/checks.ts";
import type { RowChange } from "../../assign/feature-assignments.ts";
import type { IndexedView } from "../../store/reads.ts";
import type { ManagerFeature } from "../feature.ts";
import { rejectUncheckedMembers } from "./spec-warnings.ts";

export const managerFeature: ManagerFeature = {
  commands: {},
  checkService: (_, spec, check) => {
    rejectUncheckedMembers(spec, check);
    return [];
  },
  assignments: {
    extendTask(_, service, task, item) {
      const checks = service === undefined ? {} : getTaskChecks(service, task);
      return (checks.ready ?? checks.primary) === undefined ? item : { ...item, checks };
    },
    findAffectedNodes,
  },
};

function findAffectedNodes(view: IndexedView, changes: readonly RowChange[]): readonly NodeId[] {
  return changes.flatMap(({ table, row, before }) => {
    if (table !== "service" || row === undefined || before === undefined || row.spec === before.spec) return [];
    return hasChecks(row) || hasChecks(before) ? view.tasksOfService(row.id).flatMap(({ nodeId }) => nodeId ?? []) : [];
  });
}

/** The previous spec counts too, because the tasks that an update has yet to replace keep its checks. */
function hasChecks({ spec, previousSpec }: Service): boolean {
  return checkLabels.some((label) => label in spec.Labels || label in (previousSpec?.Labels ?? {}));
}
