import type { View } from "../../../../model/cluster/view.ts";
import { hasCapability } from "../../../../model/compat/capabilities.ts";
import { getNodeName } from "../../../../model/node/description.ts";

/** Warns after a push if a manager has no image store. */
export function listOlderManagerWarnings(view: View): readonly string[] {
  const manager = [...view.nodes()].find((node) => node.manager !== undefined && !hasCapability(node, "imageStore"));
  if (manager === undefined) return [];
  const effect = "nodes cannot pull pushed images while that manager is the leader";
  return [`manager ${getNodeName(view, manager.id)} runs an older version of Skein, so ${effect}: upgrade the manager`];
}
