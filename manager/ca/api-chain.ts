import type { Cluster } from "../../model/cluster/cluster.ts";
import { joinPem } from "../../model/cluster/root-ca.ts";

/**
 * Returns the chain (PEM) that a server must send after its own certificate. With this chain, clients that trust any
 * previous root CA accept the server. Each root certificate is cross-signed by its predecessor. The chain is empty
 * until the first CA rotation.
 */
export function getApiChain({ nextRoot, formerRoots = [] }: Pick<Cluster, "nextRoot" | "formerRoots">): string {
  const successors = formerRoots.map(({ successor }) => successor).reverse();
  return joinPem([...(nextRoot === undefined ? [] : [nextRoot.crossSigned]), ...successors]);
}
