import type { View } from "../../model/cluster/view.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import { getNodeVolumeSources, keepsVolumes } from "../../model/labels/volume-affinity.ts";
import type { Node } from "../../model/node/node.ts";
import { getServingService } from "../../model/release/hold.ts";
import { getMode, type Service } from "../../model/service/service.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import type { NodeId } from "../../model/shared/id.ts";
import { findPendingPlan, type StackPlan } from "../../model/stack/stack.ts";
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
  const eligible = [...view.nodes()].filter((node) => satisfiesConstraints(getConstraints(spec.TaskTemplate), node));
  if (eligible.length === 0) return [];
  const pending = groupPendingSpecs(view, stack);
  const names = new Set(listNames(spec));
  const members = new Map<string, ServiceSpec>();
  // The loop also visits the names that it adds.
  for (const name of names) {
    const deployed = [...view.servicesMounting(name)].filter(({ removedAt }) => removedAt === undefined);
    for (const other of [...(pending.get(name) ?? []), ...deployed.map((service) => getServingService(service).spec)]) {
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
  return used.length > 0 ? [...new Set(used)] : listCommonNodes(eligible, [...members.values()]);
}

/** A plan and its specs never change, and each new task of the deploy needs this lookup. */
const pendingSpecs = new WeakMap<StackPlan, ReadonlyMap<string, readonly ServiceSpec[]>>();

/** Returns the specs of the stack's running deploy by volume name. */
function groupPendingSpecs(view: View, stack: string): ReadonlyMap<string, readonly ServiceSpec[]> {
  const plan = findPendingPlan(view, stack);
  if (plan === undefined) return new Map();
  const known = pendingSpecs.get(plan);
  if (known !== undefined) return known;
  const groups = new Map<string, ServiceSpec[]>();
  for (const spec of plan.services.flatMap(({ specId }) => view.stackSpec(specId)?.spec ?? []))
    for (const name of listNames(spec)) {
      const group = groups.get(name) ?? [];
      group.push(spec);
      groups.set(name, group);
    }
  pendingSpecs.set(plan, groups);
  return groups;
}

/** Returns the nodes that satisfy the constraints of all members, unless the service's own constraints suffice. */
function listCommonNodes(eligible: readonly Node[], members: readonly ServiceSpec[]): readonly NodeId[] {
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
