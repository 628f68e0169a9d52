// Compatibility: live nodes up to 0.3, which revoke a grant without ending its sessions.

import { invalid } from "../../../base/error.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getHostname } from "../../../model/node/description.ts";
import { versionLabel } from "../../../model/node/node.ts";

export function requireSessionSupport(view: View): void {
  const names = [...view.nodes()]
    .filter(
      ({ role, description }) => role === "manager" && description?.engineLabels[versionLabel]?.startsWith("0.3."),
    )
    .map(getHostname);
  if (names.length > 0)
    throw invalid(`sign-in with OpenID Connect needs Skein 0.4 on all managers: upgrade ${names.sort().join(", ")}`);
}
