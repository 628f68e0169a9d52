import type { Cluster } from "../../model/cluster/cluster.ts";
import { joinPem } from "../../model/cluster/root-ca.ts";

/**
 * The certificates (PEM) that a server has to send after its own, so that clients that trust any former root accept it: each root's
 * certificate, signed by the root before it. Empty as long as the swarm's first root is in use.
 */
export function apiChain({ nextRoot, formerRoots = [] }: Pick<Cluster, "nextRoot" | "formerRoots">): string {
  const successors = formerRoots.map(({ successor }) => successor).reverse();
  return joinPem([...(nextRoot === undefined ? [] : [nextRoot.crossSigned]), ...successors]);
}
