import { digestStrings } from "../../base/io/digest.ts";
import { type Cluster, getParentTokens } from "../../model/cluster/cluster.ts";

/**
 * Returns the key that signs volume marks. The key must be in every backup that predates a mark.
 * It is therefore derived from a secret that every cluster already has: the root CA's key, or the
 * manager join token if an external CA holds that key. The key is stored before that secret is first rotated.
 */
export function getMarkKey(cluster: Cluster): string {
  const { markKey, rootCa } = cluster;
  return markKey ?? digestStrings(["volume marks", JSON.stringify(rootCa.key || getParentTokens(cluster).manager)]);
}
