import type { Labels } from "../../model/cluster/meta.ts";
import type { clusterNameLabel } from "../../model/cluster/name.ts";

const label: typeof clusterNameLabel = "skein.name";

/** Sets the cluster's name in the swarm's labels. An empty name removes the label. */
export function withClusterName(labels: Labels | null, name: string): Labels {
  return { ...labels, [label]: name };
}
