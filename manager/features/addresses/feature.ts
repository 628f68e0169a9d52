import type { Problem } from "../../../model/api/live.ts";
import { getHostname } from "../../../model/node/description.ts";
import type { Feature } from "../feature.ts";
import { diagnoseAddresses } from "./diagnosis.ts";

/** Reports nodes whose address has left their host. */
export const addresses: Feature = {
  findClusterProblems: (view) =>
    [...view.nodes()].flatMap((node): readonly Problem[] => {
      const found = diagnoseAddresses(view, node);
      if (found === undefined) return [];
      const name = getHostname(node);
      return [
        {
          id: `node-address/${node.id}`,
          level: found.isOnlyNode ? "warning" : "error",
          about: { kind: "node", id: node.id, name },
          title: `Node ${name} no longer has the address ${found.addresses}`,
          cause: `other nodes cannot reach it; restore the address, or run the command ${found.steps}`,
          since: node.meta.updatedAt,
          command: found.command,
        },
      ];
    }),
  loadManager: () => import("./manager.ts"),
};
