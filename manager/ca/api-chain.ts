import type { Cluster } from "../../model/cluster/cluster.ts";
import { joinPem } from "../../model/cluster/root-ca.ts";

/**
 * Returns the chain (PEM) that a server must send after its own certificate. The chain makes the server acceptable to
 * clients that still trust a previous root CA. Each root certificate in the chain is cross-signed by its predecessor.
 * The chain is empty until the first CA rotation.
 */
export function getApiChain({ nextRoot, formerRoots = [] }: Pick<Cluster, "nextRoot" | "formerRoots">): string {
  const successors = formerRoots.map(({ successor }) => successor).reverse();
  return joinPem([...(nextRoot === undefined ? [] : [nextRoot.crossSigned]), ...successors]);
}
