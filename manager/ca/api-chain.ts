import type { Cluster } from "../../model/cluster/cluster.ts";
import { joinPem } from "../../model/cluster/root-ca.ts";

/**
 * Returns the chain (PEM) that a server must send after its own certificate, so that clients trusting any previous root
 * CA accept it. Each root certificate is cross-signed by its predecessor. Empty until the first CA rotation.
 */
export function getApiChain({ nextRoot, formerRoots = [] }: Pick<Cluster, "nextRoot" | "formerRoots">): string {
  const successors = formerRoots.map(({ successor }) => successor).reverse();
  return joinPem([...(nextRoot === undefined ? [] : [nextRoot.crossSigned]), ...successors]);
}
