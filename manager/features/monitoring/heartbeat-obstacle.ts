import type { NodeId } from "../../../base/id.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getConditions } from "../../../model/node/condition.ts";
import type { Node } from "../../../model/node/node.ts";

/** Returns the reason why no heartbeat is sent. A heartbeat from a cluster that does not work would hide its outage. */
export function findHeartbeatObstacle(view: View, leaderId: NodeId | undefined): string | undefined {
  // The heartbeats of a restored cluster would hide an outage of the original.
  if (view.cluster()?.schedulesSuspendedAt !== undefined) return 'suspended until "skein swarm resume" is run';
  if (leaderId !== undefined && !canRunTasks(view.node(leaderId)))
    return `suspended while the leader's node cannot run tasks: see "skein node ls"`;
  for (const node of view.nodes()) if (canRunTasks(node) && node.spec.Availability !== "drain") return undefined;
  return 'suspended while no node can run tasks: see "skein node ls"';
}

function canRunTasks(node: Node | undefined): boolean {
  // A hung runtime counts even if it is too widespread to move any task.
  return node?.status.state === "ready" && !getConditions(node).some(({ kind }) => kind === "runtime-hung");
}
