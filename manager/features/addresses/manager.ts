import type { ManagerFeature } from "../feature.ts";
import { diagnoseAddresses } from "./diagnosis.ts";

export const managerFeature: ManagerFeature = {
  commands: {},
  checkCluster: async (nodes, { manager, report }) => {
    for (const node of nodes) {
      const found = diagnoseAddresses(manager.view(), node);
      if (found === undefined) continue;
      report.add("node", [node], {
        cause: `no longer has the address ${found.addresses}`,
        fix: `restore the address, or run \`${found.command}\` ${found.steps}`,
        isWarning: found.isOnlyNode,
      });
    }
  },
};
