import type { Problem } from "../../../model/api/live.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getEncryptionStatus } from "../../../model/network/encryption-progress.ts";
import type { Feature } from "../feature.ts";
import { encryptionRoutes } from "./api/routes.ts";

/** Reports whether the traffic between the nodes is encrypted. */
export const encryption: Feature = {
  createRoutes: encryptionRoutes,
  findClusterProblems: findEncryptionProblems,
};

function findEncryptionProblems(view: View): readonly Problem[] {
  const cluster = view.cluster();
  const { State, WaitingFor } = getEncryptionStatus(view);
  if (cluster === undefined || State !== "enabling") return [];
  return [
    {
      id: "encryption",
      level: "warning",
      about: { kind: "swarm", id: cluster.id, name: cluster.spec.Name },
      title: "Traffic between the nodes is not encrypted yet",
      cause: WaitingFor.slice(0, 3).join("; "),
      since: cluster.meta.updatedAt,
      command: "skein doctor",
    },
  ];
}
