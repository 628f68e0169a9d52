import type { Problem } from "../../../model/api/live.ts";
import type { View } from "../../../model/cluster/view.ts";
import { awaitsEncryption } from "../../../model/network/encryption.ts";
import { getEncryptionStatus } from "../../../model/network/encryption-progress.ts";
import { formatHostnames } from "../../../model/node/description.ts";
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
  const waiting = [...view.nodes()].filter(({ id }) => awaitsEncryption(cluster, id));
  const names = formatHostnames(waiting);
  const subject = waiting.length === 1 ? `Node ${names} serves` : `Nodes ${names} serve`;
  return [
    {
      id: "encryption",
      level: "warning",
      about: { kind: "swarm", id: cluster.id, name: cluster.spec.Name },
      title:
        waiting.length === 0
          ? "Traffic between the nodes is not encrypted yet"
          : `${subject} no traffic until the cluster is encrypted`,
      cause: WaitingFor.slice(0, 3).join("; "),
      since: cluster.meta.updatedAt,
      command: "skein doctor",
    },
  ];
}
