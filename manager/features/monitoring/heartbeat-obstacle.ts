import type { View } from "../../../model/cluster/view.ts";
import { getConditions } from "../../../model/node/condition.ts";
import type { Node } from "../../../model/node/node.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { failedOnFullDisk, isLive, type Task } from "../../../model/task/task.ts";

/** Returns the reason why no heartbeat is sent. A heartbeat from a cluster that does not work would hide its outage. */
export function findHeartbeatObstacle(view: View, leaderId: NodeId | undefined): string | undefined {
  // The heartbeats of a restored cluster would hide an outage of the original.
  if (view.cluster()?.schedulesSuspendedAt !== undefined) return 'suspended until "skein swarm resume" is run';
  if (leaderId !== undefined && !canRunTasks(view, view.node(leaderId)))
    return `suspended while the leader's node cannot run tasks: see "skein node ls"`;
  for (const node of view.nodes()) if (canRunTasks(view, node) && node.spec.Availability !== "drain") return undefined;
  return 'suspended while no node can run tasks: see "skein node ls"';
}

function canRunTasks(view: View, node: Node | undefined): boolean {
  if (node?.status.state !== "ready") return false;
  // A hung runtime counts even if it is too widespread to move any task.
  return !getConditions(node).some(
    ({ kind }) => kind === "runtime-hung" || (kind === "disk-full" && isBlockedByFullDisk(view, node)),
  );
}

/** Containers often keep running on a full disk, so it counts only while it keeps a replica from starting. */
function isBlockedByFullDisk(view: View, node: Node): boolean {
  const tasks = [...view.tasksOfNode(node.id)];
  const getReplica = ({ serviceId, slot }: Task): string => `${serviceId}/${slot}`;
  const blocked = new Set(tasks.filter(failedOnFullDisk).map(getReplica));
  const byReplica = Map.groupBy(tasks.filter(isLive), getReplica);
  return [...blocked].some((replica) => byReplica.get(replica)?.every(({ status }) => status.state !== "running"));
}
