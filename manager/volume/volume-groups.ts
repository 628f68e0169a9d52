import type { NodeId } from "../../base/id.ts";
import type { View } from "../../model/cluster/view.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import { getNodeVolumeSources, keepsVolumes } from "../../model/labels/volume-affinity.ts";
import { getServingService } from "../../model/release/hold.ts";
import { getMode, type Service } from "../../model/service/service.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import { listPendingSpecs } from "../../model/stack/stack.ts";
import { isAssigned, isLive, type Task } from "../../model/task/task.ts";
import { mayHoldLocalData } from "../../model/volume/copy-state.ts";
import { getConstraints, satisfiesConstraints } from "../../scheduler/constraint.ts";

/*
 * A service that mounts several volumes, such as a backup, can only start if they are on one node. Such services connect
 * a stack's volumes into groups. With `depends_on`, the connecting service is created last, so the groups also include
 * the services that the running deploy has yet to create.
 */

/** Returns the nodes on which the service should create its new volumes, best first, or nothing if any node will do. */
export function listVolumeGroupNodes(view: View, own: Service): readonly NodeId[] {
  const { id, spec } = getServingService(own);
  const stack = spec.Labels[stackLabel];
  if (stack === undefined) return [];
  const pending = listPendingSpecs(view, stack);
  const names = new Set(listNames(spec));
  const members = new Map<string, ServiceSpec>();
  // The loop also visits the names that it adds.
  for (const name of names) {
    const deployed = [...view.servicesMounting(name)].filter(({ removedAt }) => removedAt === undefined);
    for (const other of [...pending, ...deployed.map((service) => getServingService(service).spec)]) {
      if (members.has(other.Name) || other.Labels[stackLabel] !== stack || !listNames(other).includes(name)) continue;
      members.set(other.Name, other);
      for (const next of listNames(other)) names.add(next);
    }
  }
  if (members.size < 2) return [];
  const withData = [...names].flatMap((name) => [...view.volumesNamed(name)]).filter(mayHoldLocalData);
  // The deploy that renames a volume may also send a member to another node.
  const mayStay = ({ nodeId, serviceName }: Task): boolean => {
    const [node, next] = [nodeId && view.node(nodeId), members.get(serviceName)];
    return node !== undefined && next !== undefined && satisfiesConstraints(getConstraints(next.TaskTemplate), node);
  };
  const tasks = [...members.keys()]
    .flatMap((name) => view.serviceByName(name) ?? [])
    .flatMap((service) => (service.id === id ? [] : [...view.tasksOfService(service.id)]))
    .filter((task) => isLive(task) && isAssigned(task) && mayStay(task));
  const used = [withData, tasks].flatMap((items) => items.flatMap(({ nodeId }) => nodeId ?? []).sort());
  return used.length > 0 ? [...new Set(used)] : listCommonNodes(view, spec, [...members.values()]);
}

/** Returns the nodes that satisfy the constraints of all members, unless the service's own constraints suffice. */
function listCommonNodes(view: View, own: ServiceSpec, members: readonly ServiceSpec[]): readonly NodeId[] {
  const eligible = [...view.nodes()].filter((node) => satisfiesConstraints(getConstraints(own.TaskTemplate), node));
  const common = eligible.filter((node) =>
    members.every(({ TaskTemplate }) => satisfiesConstraints(getConstraints(TaskTemplate), node)),
  );
  return common.length === eligible.length ? [] : common.map(({ id }) => id).sort();
}

/** A service with several tasks connects no volumes, because each of its nodes has its own copies. */
function listNames(spec: ServiceSpec): readonly string[] {
  const mode = getMode(spec.Mode);
  const isSingle =
    mode.kind === "replicated" ? mode.replicas <= 1 : mode.kind === "replicated-job" && mode.completions <= 1;
  return isSingle && keepsVolumes(spec)
    ? getNodeVolumeSources(spec.TaskTemplate).filter((source) => !source.includes("{{"))
    : [];
}
