// Compatibility: live nodes up to 0.3, which would neither isolate nor remove a preview as the leader.

import { precondition } from "../../../../base/error.ts";
import { compareVersions } from "../../../../base/release.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { getHostname } from "../../../../model/node/description.ts";
import { versionLabel } from "../../../../model/node/node.ts";

export function rejectOldManagers(view: View): void {
  const names = [...view.nodes()]
    .filter(({ spec, description }) => {
      const version = description?.engineLabels[versionLabel]?.split(".").slice(0, 2).join(".");
      return spec.Role === "manager" && version !== undefined && compareVersions(version, "0.4") < 0;
    })
    .map(getHostname);
  if (names.length > 0)
    throw precondition(`previews require Skein 0.4 on all managers: upgrade ${names.sort().join(", ")}`);
}
