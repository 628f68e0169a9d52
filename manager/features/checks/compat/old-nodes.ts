// Compatibility: live nodes up to 0.3, which run no checks.

import { compareVersions } from "../../../../base/release.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { probeLabels } from "../../../../model/labels/checks.ts";
import { getHostname } from "../../../../model/node/description.ts";
import { versionLabel } from "../../../../model/node/node.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";

export function getOldNodeWarnings(view: View, { Name, Labels }: ServiceSpec): readonly string[] {
  if (!probeLabels.some((label) => label in Labels)) return [];
  const names = [...view.nodes()]
    .filter(({ description }) => {
      const version = description?.engineLabels[versionLabel];
      return version !== undefined && compareVersions(version.split(".").slice(0, 2).join("."), "0.4") < 0;
    })
    .map(getHostname);
  if (names.length === 0) return [];
  return [
    `the checks of service ${Name} do not run on nodes with Skein 0.3, where a running task counts as ready and is never the primary: upgrade ${names.sort().join(", ")}`,
  ];
}
