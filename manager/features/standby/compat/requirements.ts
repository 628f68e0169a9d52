import type { View } from "../../../../model/cluster/view.ts";
import { listManagersWithout, requireCapability } from "../../../../model/compat/capabilities.ts";
import { standbyLabels } from "../../../../model/labels/features/standby.ts";

/** Throws PRECONDITION if a manager would stop refreshing standby copies after it became the leader. */
export function requireStandbyManagers(view: View): void {
  requireCapability(
    listManagersWithout(view.nodes(), "standby"),
    "standby",
    (name) => `label ${standbyLabels.every}: manager ${name} runs an older version of Skein: upgrade it first`,
  );
}
